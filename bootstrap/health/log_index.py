"""Search the log index: read only, over verified TLS, on any member that answers."""

from __future__ import annotations

import json
import urllib.parse
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bootstrap.base import paths
from bootstrap.health.net import SECONDS, Login, UnansweredError, get
from bootstrap.ssh import tunnel
from bootstrap.topology.model import Cluster

ROLE, MEMBERS = "logs", "elasticsearch"
SECRET = "elasticsearch-operator"  # noqa: S105 - its name
INDICES = "applogs-*"


@dataclass(frozen=True, slots=True)
class LogIndex:
    """The index. `addresses`: those of all members."""

    addresses: Sequence[str]
    port: int
    login: Login
    ca: Path

    def search(self, query: Mapping[str, Any], *, seconds: float = SECONDS) -> dict[str, Any]:
        """Return the answer to a search, without hits if there is no index yet. Raise UnansweredError."""
        body = urllib.parse.urlencode({"source": json.dumps(query), "source_content_type": "application/json"})
        path = f"/{INDICES}/_search?ignore_unavailable=true&allow_partial_search_results=true&{body}"
        why = UnansweredError("it has no member")
        for address in sorted(self.addresses, key=lambda each: bool(tunnel.trouble(each))):  # a dead one costs time
            try:
                answer = get(address, self.port, path, login=self.login, ca=self.ca, seconds=seconds)
            except UnansweredError as error:
                why = UnansweredError(f"{address} {error}")
                continue
            if answer.status == 200:
                return dict(answer.json())
            why = UnansweredError(f"{address} answers {answer.status}: {answer.body[:200].decode(errors='replace')}")
        raise why


def of(cluster: Cluster, login: Login) -> LogIndex:
    """Return the index of an environment."""
    port = cluster.port(MEMBERS, "http")
    addresses = [str(node.address) for node in cluster.with_role(MEMBERS)]
    return LogIndex(addresses, port, login, paths.state_dir(cluster.env) / "ca" / "ca.crt")
