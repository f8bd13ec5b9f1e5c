"""Write the playbook into a folder, and run it."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible_peer import machines, tasks
from bootstrap.base import paths
from bootstrap.ssh import config as ssh_config
from bootstrap.state.secrets import Secrets
from bootstrap.topology.plan import Plan

VENV = paths.CHECKOUT / ".venv-ansible"


def write(folder: Path, made: Plan, nodes: Iterable[tasks.Node]) -> None:
    """Write it for the machines that run now. It contains their secrets."""
    shutil.copytree(Path(__file__).parent, folder, dirs_exist_ok=True)
    _put(folder / "module_utils/znode.py", (paths.SALT / "_modules/znode.py").read_bytes())
    _put(folder / "inventory.json", json.dumps(_inventory(made)).encode())
    includes = [{"include_tasks": f"{{{{ inventory_hostname }}}}-{number}.json"} for number in range(len(tasks.PLAYS))]
    _put(folder / "site.json", json.dumps([{"hosts": "all", "tasks": [each]} for each in includes]).encode())
    for node in nodes:
        machine = machines.id_of(node.name)
        for number, play in enumerate(tasks.plays(node)):
            _put(folder / f"{node.name}-{number}.json", json.dumps(play, indent=1).encode())
            for copy in (task["copy"] for task in play if "copy" in task and "remote_src" not in task["copy"]):
                _put(folder / "files" / copy["src"], node.files[copy["dest"]].content.replace(machines.ANY_ID, machine))


def run(folder: Path) -> dict[str, Any]:
    """Run it. Return the number of changes, in the form of `bootstrap cluster --json`."""
    (plugins,) = VENV.glob("lib/python3*/site-packages/ansible_mitogen/plugins/strategy")
    env = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    env |= {"ANSIBLE_STRATEGY_PLUGINS": str(plugins), "LC_ALL": "C.UTF-8"}
    command = [str(VENV / "bin/ansible-playbook"), "site.json"]
    done = subprocess.run(command, cwd=folder, env=env, input="", capture_output=True, text=True, check=False)
    changes = re.findall(r" ok=\d+ +changed=(\d+)", done.stdout)
    if done.returncode or not changes:
        failures = re.findall(r"(?m)^(?:fatal|\[ERROR\]): .{,1000}", done.stdout)
        raise SystemExit("\n".join(["Ansible failed:", *failures, done.stderr]))
    return {"phases": [], "changes": sum(map(int, changes))}


def _inventory(made: Plan) -> dict[str, Any]:
    cluster, config = made.cluster, str(ssh_config.path_of(made.env))
    logins = [name for name in made.secrets["control-1"] if name.startswith(("zookeeper-", "mesos-", "marathon-"))]
    ports = {"admin": ["artifacts"], "marathon": ["http"], "ingress": ["http", "api"]}
    agent = {**made.pillar, **made.node_pillar["agent-1"]}
    shared = {
        "ssh_config": config,
        "ansible_ssh_args": shlex.join(["-F", config]),  # it keeps connections open, and has the hosts' keys
        "mitogen_ssh_compression": False,
        "secrets": {name: Secrets(made.env).value(name) for name in logins},
        "ports": {role: {name: cluster.port(role, name) for name in names} for role, names in ports.items()},
        "edge_names_port": agent["settings"]["container-names"]["edge_names_port"],
    }
    return {"all": {"hosts": {node.name: {"address": str(node.address)} for node in cluster.nodes}, "vars": shared}}


def _put(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
