"""Turn the dump of another server into one that this server loads. Rows are never changed."""
