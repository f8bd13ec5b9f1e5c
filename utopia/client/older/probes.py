"""Request a path of a local container, and keep only the status."""

from __future__ import annotations

from utopia.client.machine import probes


def get(port: int, path: str, seconds: float = 5.0) -> int | None:
    """Return the status of a GET request to this machine, or None without an HTTP answer."""
    return probes.request(port, path, f"127.0.0.1:{port}", seconds).status or None
