"""Backups on the environment's own machines, until it has a destination."""
