"""Whole setups: machines, networks, installations, or several services together."""
