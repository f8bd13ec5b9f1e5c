"""Derive the settings and warnings of a single application from its trial."""
