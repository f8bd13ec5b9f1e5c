"""Say which host names of an application browsers reject. Pure: from the router's verdicts to text."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.console.phrases import joined

Verdicts = Mapping[str, Mapping[str, Any]]  # by host name
ADD = "utopia certificate add FILE --key FILE"


def in_deployment(verdicts: Verdicts) -> list[str]:
    """Return a line for each reason."""
    hosts: dict[str, list[str]] = {}
    for host, verdict in verdicts.items():
        if verdict["problem"]:
            hosts.setdefault(f"{verdict['problem']}; add one: {ADD}", []).append(host)
    return [f"no trusted certificate for {joined(names)}: {reason}" for reason, names in hosts.items()]
