"""A guest list."""
