"""Run one task for the Mesos agent: its files, limits, checks and status updates."""
