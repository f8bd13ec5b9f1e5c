"""Check the value that a request would run, whatever has produced it."""
