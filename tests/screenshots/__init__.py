"""The programs of `make pictures`."""
