"""Compare a canary with the release that it is to replace. README.md explains the statistics. Pure."""
