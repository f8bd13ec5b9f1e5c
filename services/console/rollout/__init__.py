"""Conduct every change of an application with one state machine: observe, decide, apply."""
