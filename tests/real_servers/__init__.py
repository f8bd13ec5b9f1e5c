"""Real third-party programs, and our own servers, each alone on loopback."""
