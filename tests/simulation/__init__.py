"""The control plane in one process, with virtual time and seeded faults. README.md has the map."""
