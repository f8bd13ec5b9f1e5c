"""Observe a release. Each probe runs with the code of any release, so it imports late what some of them lack."""
