"""Imitations of a service: simulated, scripted, or with fixed answers."""
