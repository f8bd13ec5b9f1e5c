"""Decide the next turn of a change from one snapshot. Pure: no module here reads a clock or calls a service."""
