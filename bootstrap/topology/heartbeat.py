"""The heartbeat: Alertmanager calls an outside monitor for as long as it and Prometheus work."""

from __future__ import annotations

import re

from bootstrap.topology import component_settings
from bootstrap.topology.model import Cluster

SECRET = "given-heartbeat-url"  # noqa: S105 - its name
# Alertmanager would quote a URL that it rejects. Later versions read braces as a template.
_URL = re.compile(
    r"https?://([\w.~:-]+@)?([a-zA-Z0-9.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?"
    r"([/?]([\w.~:/?@!$&()*+,;=-]|%[0-9a-fA-F]{2})*)?",
    re.ASCII,
)


def unused_secrets(cluster: Cluster) -> set[str]:
    """Return the secret of the URL, unless the heartbeat is switched on."""
    return set() if component_settings.of(cluster, "alertmanager")["heartbeat"] else {SECRET}


def problem(name: str, text: str) -> str:
    """Return why Alertmanager could not call this secret, or "". Other secrets have no such problem."""
    if name != SECRET or _URL.fullmatch(text):
        return ""
    return "must be one URL that starts with https:// or http://, with special characters written as %XX"
