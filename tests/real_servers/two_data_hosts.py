"""Two agents with their real data servers, and the settings with which a console reaches them."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from bootstrap.state.certificates import Authority
from real_servers import data_agent
from services.console.settings import Agents


@contextmanager
def running(folder: Path, *names: str) -> Iterator[tuple[dict[str, data_agent.Agent], dict[str, Any]]]:
    """Yield the agents by name, and the settings."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(folder))
        authority = Authority("test")
        for name, address in (("console", data_agent.CONSOLE), ("agent", "127.0.0.1")):
            (folder / name).write_bytes(b"".join(authority.issue(name, [name], [address])))
    (folder / "ca").write_bytes(authority.ca_pem)
    files, own = (folder / "agent", folder / "ca"), str(folder / "console")
    with data_agent.running(*files) as one, data_agent.running(*files) as two, pytest.MonkeyPatch.context() as patch:
        patch.setattr("services.console.data.agents.SECONDS", 120.0)  # for a busy machine
        patch.setattr("services.agent.server.WORK_SECONDS", 60.0)
        patch.setattr("services.agent.data.copies.SYNC", "/bin/true")  # all tests write to this disk
        agents = dict(zip(names, (one, two), strict=True))
        (folder / "agents").write_text(json.dumps({name: agent.url for name, agent in agents.items()}))
        yield agents, {"certificate": own, "key": own, "agents": Agents(str(folder / "agents"), str(folder / "ca"))}
