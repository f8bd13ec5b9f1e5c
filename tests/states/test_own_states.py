"""Salt renders the company's own states together with ours, from the files that the master serves."""

from __future__ import annotations

import re

from labs.operator_folder import add, enter, init, write

from bootstrap.base import paths
from bootstrap.phases import Context
from bootstrap.salt.files import STATES
from bootstrap.topology import config, plan


def test_the_example_of_the_guide(render, minions, tmp_path, monkeypatch):
    enter(tmp_path, monkeypatch)
    assert init("prod") == 0
    guide = (paths.CHECKOUT / "docs/operate/environments.md").read_text()
    blocks = dict(re.findall(r"```\w+\n# (\S+)\n(.*?)```", guide, re.DOTALL))
    add("prod", blocks.pop("prod/cluster.yaml"))
    for name, text in blocks.items():
        write(name, text)
    for name, (content, _) in Context(plan.make(config.load("prod")), print).state_files.items():
        write(name.replace(STATES, str(tmp_path / "served")), content.decode())
    nodes = minions("prod")
    edge, admin = render(tmp_path / "served", {name: nodes[name] for name in ("prod/edge-1", "prod/admin-1")}).values()
    assert edge["errors"] == admin["errors"] == []
    assert edge["files"]["/etc/motd"] == "edge-1: Authorised use only\n"
    assert "/etc/motd" not in admin["files"]
