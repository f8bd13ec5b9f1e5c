"""Run a task as a Docker container."""
