"""Reach applications' `data` folders, for the part `data`."""
