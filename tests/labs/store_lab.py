"""A store's real program on loopback, with the real `bootstrap recovery --store` and the nodes' real store-check.

Folders stand for nodes, and `start` and `stop` for systemd. There is no Salt, no lock, no TLS and no scheduler.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import random
import shutil
import subprocess
import tempfile
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path
from types import SimpleNamespace

import pytest
from harness.waiting import eventually
from stand_ins.failed_start import quote
from stand_ins.folder_nodes import FolderDisks

from bootstrap.base import paths, terminal
from bootstrap.base.errors import UnreachableError, UsageError
from bootstrap.base.process import Result
from bootstrap.base.report import Report
from bootstrap.cli import recovery
from bootstrap.operations.stores import conducting
from bootstrap.operations.stores.repair import Repair
from bootstrap.phases import Context
from bootstrap.phases.execute import execute
from bootstrap.state.journal import Journal
from bootstrap.topology import config, plan, release_record, stores
from bootstrap.topology.model import Node

KINDS = ("missing", "shortened", "changed")


def damage(file: Path, kind: str) -> None:
    """Damage the middle of a file. Zeros at its end do not count, because logs reserve space."""
    middle = len(file.read_bytes().rstrip(b"\0")) // 2
    if kind == "missing":
        file.unlink()
        return
    with file.open("r+b") as stream:
        stream.seek(middle)
        stream.truncate() if kind == "shortened" else stream.write(random.Random(88).randbytes(16))


class StoreLab(FolderDisks):
    """Subclasses define `launch`. `away`: nodes without SSH. `before_command`: may raise, to interrupt a repair."""

    store = ""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, members: int = 1) -> None:
        super().__init__(Path(tempfile.mkdtemp(prefix="utopia-store-test-", dir="/var/tmp")))
        self.folder.chmod(0o755)
        monkeypatch.setenv("UTOPIA_STATE_DIR", str(self.folder / "state"))
        net = f"127.88.{random.randrange(256)}"
        self.addresses = {f"n{number}": f"{net}.{number}" for number in range(1, members + 1)}
        self.nodes, self.processes, self.away, self.unit = list(self.addresses), {}, set(), stores.unit(self.store)
        self.before_command = lambda _node, _command: None
        small, roles = config.load("small", anew=release_record.Record()), (stores.role(self.store),)
        nodes = tuple(Node(name, IPv4Address(address), roles) for name, address in self.addresses.items())
        self.cluster = replace(small, nodes=nodes)
        self.plan = replace(plan.make(small), cluster=self.cluster)
        release_record.keep(small.env, release_record.Record())
        for node in self.nodes:
            for folder in stores.folders(self.cluster, self.store):
                Path(self.moved(node, folder)).mkdir(parents=True)
        salt = SimpleNamespace(call=lambda nodes, *_, **__: {node: self.journal(node) for node in nodes})
        monkeypatch.setattr(Context, "hosts", self)
        monkeypatch.setattr(Context, "salt", salt)
        monkeypatch.setattr(conducting, "run_operation", self._execute)
        monkeypatch.setattr(terminal, "present", lambda: False)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        for node in list(self.processes):
            self.end(node)
        shutil.rmtree(self.folder)

    def launch(self, node: str, log) -> subprocess.Popen:
        raise NotImplementedError

    def end(self, node: str) -> None:
        process = self.processes.pop(node)
        process.terminate()
        process.wait(120)

    def start(self, node: str) -> bool:
        """Return whether the check has allowed the start."""
        if node in self.processes and self.processes[node].poll() is None:
            return True
        checked = self.run(node, stores.command(self.cluster, self.store, "starting", "--seconds=600"))
        assert checked.status in (0, 65), checked.err
        (self.folder / node / "journal").write_text(checked.out)
        if checked.ok:
            with (self.folder / node / "journal").open("ab") as log:
                self.processes[node] = self.launch(node, log)
        return checked.ok

    def stop(self, *nodes: str) -> None:
        for node in filter(self.processes.__contains__, nodes):
            self.end(node)
            ran = self.run(node, stores.command(self.cluster, self.store, "stopped", "--seconds=600"))
            assert ran.ok, ran.err

    def serve(self) -> None:
        """Start all members, and wait for them."""
        for node in self.nodes:
            assert self.start(node), self.log(node)
        eventually(lambda: self.serving() == set(self.nodes), 600, lambda: self.log("n1")[-3000:])

    def serving(self) -> frozenset[str]:
        return Repair(self.plan, Report(), self.store).serving()

    def log(self, node: str) -> str:
        return (self.folder / node / "journal").read_text(errors="replace")

    def journal(self, node: str) -> str:
        return quote(self.unit, self.log(node).splitlines()[-1000:])

    def files(self, node: str, pattern: str) -> list[Path]:
        """Return files below the node's /var/lib, the oldest first."""
        return sorted((self.folder / node).glob(pattern), key=lambda file: file.stat().st_mtime_ns)

    def found(self, node: str) -> dict[str, str]:
        """Return the damage that `verify` would name."""
        ran = self.run(node, stores.command(self.cluster, self.store, "look", "--seconds=600"))
        assert ran.ok, ran.err
        return json.loads(ran.out)["damage"]

    def recover(self, *, yes: bool = False, plan: bool = False) -> int:
        args = argparse.Namespace(store=self.store, plan=plan, yes=self.cluster.env if yes else None)
        return recovery._repair(args, self.plan, Report())

    def follow(self, *damaged: Path) -> str:
        """Run the advised command, and confirm if it asks. Return the stated loss. The `damaged` files must be kept."""
        before, losses = {_checksum(file) for file in damaged if file.exists()}, ""
        try:
            assert not self.recover()
        except UsageError as question:
            losses = "\n".join(question.lines)
            assert not self.recover(yes=True)
        assert before <= {_checksum(file) for file in self.folder.glob("n?/**/set-aside-*/**/*") if file.is_file()}
        assert not any(map(self.found, self.nodes))
        assert self.serving() == set(self.nodes)
        return losses

    def run(self, node, command, **options):
        self.before_command(node, command)
        if command.startswith("systemctl "):
            _, verb, unit = command.split()
            assert unit == self.unit
            self.stop(*[node] * (verb != "start"))
            return Result(node, int(verb != "stop" and not self.start(node)), "", self.log(node)[-1000:])
        if stores.PROGRAM in command:
            command = command.replace(stores.PROGRAM, str(paths.NODE_PROGRAMS / "store_check/store_check.py"))
            command = f"PATH=/var/lib/bin:$PATH {command} --records=/var/lib/utopia/stores"
        ran = super().run(node, command, **options)
        return replace(ran, out=ran.out.replace(f"{self.folder / node}/", "/var/lib/"))

    def run_all(self, command, nodes, **options):
        return {n: UnreachableError("no SSH") if n in self.away else self.run(n, command, **options) for n in nodes}

    def _execute(self, context, phases, _report, **_):
        phases = plan.in_turn(*(phase for phase in phases if phase.kind != "role"))
        return execute(replace(context.plan, phases=phases), phases, context, Journal(self.folder))


def _checksum(file: Path) -> bytes:
    return hashlib.sha256(file.read_bytes()).digest()
