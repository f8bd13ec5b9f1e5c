"""The context from which the image of a database is built."""
