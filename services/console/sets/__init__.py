"""Conduct sets: stored, ordered lists of ordinary releases."""
