"""Hide chosen variables of a container. Today, the executor chooses those that it shows."""

from __future__ import annotations

from typing import Any


def without_secrets(inspected: list[Any], names: set[str]) -> list[Any]:
    """Return the answer of `docker inspect` without these variables. Kept for callers of 0.2.0."""
    config = inspected[0].get("Config", {})
    kept = [variable for variable in config.get("Env") or [] if variable.partition("=")[0] not in names]
    return [{**inspected[0], "Config": {**config, "Env": kept}}, *inspected[1:]]
