"""An environment as `bootstrap init --host` writes it for production, on bare hosts with Debian 13."""

from __future__ import annotations

import os
import secrets
import shutil
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from typing import Any

from harness.story import Story

from bootstrap.ssh import known_hosts
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup
from labs import lab
from labs.backup_lab import BackupLab
from labs.bare_hosts import DEBIAN_13, JUMP, USER, Bare, BareHosts
from labs.vault import Destination
from utopia_lib.base import atomic

FIRST = "admin-1"


@dataclass(frozen=True)
class Production(BackupLab):
    """The environment, its hosts, and what its operator does."""

    hosts: BareHosts

    def address(self, last: int | str) -> str:
        return self.hosts.network.replace("0/24", str(last))

    def on(self, node: str, command: str, *, check: bool = True, timeout: float = 60) -> str:
        return lab.on_node(node, command, env=f"bare-{self.name}", check=check, timeout=timeout)

    def set(self, component: str, **values: Any) -> None:
        """Write settings into the topology."""
        self.change(lambda document: document["settings"].setdefault(component, {}).update(values))

    def rent(self, node: str, last: int, **facts: Any) -> None:
        """Create a bare host, and write it into the topology."""
        self.hosts.add(Bare(node, self.address(last), nested=True))
        self.hosts.give_sources(node)

        def write(document: dict[str, Any]) -> None:
            document["nodes"].setdefault(node, {}).update(address=self.address(last), **facts)
            document["driver"].setdefault("hosts", {})[node] = {"host_key": fingerprint(self.hosts, node)}

        self.change(write)

    def save_to(self, destination: Destination) -> None:
        """Write the destination for backups into the topology, and give it its secrets."""
        settings = {**destination.settings, "every": "never", "log_index": True}
        self.change(lambda document: document["settings"].update({backup.COMPONENT: settings}))
        atomic.write(Secrets(self.name).path(destination.secret), destination.login.read_text())
        self.give_password()

    def restore(self, destination: Destination, *words: str) -> lab.Run:
        """Restore with restic on the jump host."""
        access = f"--from={destination.settings['destination']}", f"--login-file={destination.login}"
        access += (*destination.options, f"--password-file={self.password_file}")
        via = f"--via={USER}@{self.hosts.jump_address}"
        return lab.bootstrap("restore", "--env", self.spec, *access, via, "--yes", self.name, *words, env=self._ssh())

    def _ssh(self) -> dict[str, str]:
        """Return variables with which `ssh` knows the jump host. It has no variable for another ~/.ssh."""
        folder = self.hosts.folder
        (folder / "known").write_text(f"{self.hosts.jump_address} {self.hosts.host_keys[JUMP]}\n")
        (folder / "config").write_text(f"IdentityFile {self.hosts.key}\nUserKnownHostsFile {folder}/known\n")
        (folder / "ssh").write_text(f'#!/bin/sh\nexec {shutil.which("ssh")} -F {folder}/config "$@"\n')
        (folder / "ssh").chmod(0o755)
        return {"PATH": f"{folder}:{os.environ['PATH']}"}


def fingerprint(hosts: BareHosts, host: str) -> str:
    return known_hosts.fingerprint(hosts.host_keys[host]).split()[1]


@contextmanager
def empty(story: Story, name: str, subnet: int) -> Iterator[Production]:
    """Yield the network 172.30.SUBNET.0/24 with only its jump host."""

    def make() -> BareHosts:
        hosts = BareHosts(name, f"172.30.{subnet}.0/24", f"172.30.{subnet}.5", story.folder / "keys", DEBIAN_13)
        story.at_end("machines", hosts.remove)
        hosts.make([], routed=True)
        hosts.give_sources(JUMP)
        return hosts

    with chdir(story.folder):
        yield Production(story.folder, name, story.once("network", make))


@contextmanager
def written(story: Story, name: str, subnet: int, *options: str) -> Iterator[Production]:
    """Yield one bare host, with its topology. `options`: of `bootstrap init`."""

    def write() -> None:
        hosts = site.hosts
        jump = f"--jump={hosts.jump_address}", f"--host-key={hosts.jump_address}={fingerprint(hosts, JUMP)}"
        host = f"--host={USER}@{site.address(10)}", f"--key={hosts.key}"
        lab.bootstrap("init", name, *host, *jump, f"--domain={name}.test", "--lab", *options).expect()
        site.rent(FIRST, 10)
        atomic.write(site.password_file, secrets.token_hex(16))
        lab.bootstrap("artifacts", "fetch", "--env", site.spec).expect()  # or each new admin node builds them

    with empty(story, name, subnet) as site:
        story.once("topology", write)
        yield site
