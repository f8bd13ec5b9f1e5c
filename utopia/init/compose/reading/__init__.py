"""Read Compose files as Docker Compose does. `loading.load` is the entry point."""
