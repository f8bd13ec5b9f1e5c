"""Decide whether the services of a Compose project keep their names, or get those of a `project`."""
