"""Build the images of databases, and run them on this machine."""
