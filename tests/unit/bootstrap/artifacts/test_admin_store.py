"""The store of an admin node that is a folder here. The real scripts, kit and builders run in it."""

from __future__ import annotations

import os
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from bootstrap.artifacts import admin_store, apt_sources, build_kit, on_admin, wheelhouse
from bootstrap.artifacts.admin_store import AdminStore
from bootstrap.artifacts.store import Store, file_sha256
from bootstrap.base import engine
from bootstrap.base.errors import ArtifactError
from bootstrap.base.events import READY
from bootstrap.base.process import Result
from bootstrap.phases import Context, Options
from bootstrap.salt import master
from bootstrap.ssh.hosts import Hosts
from bootstrap.topology import catalogue, config, plan
from bootstrap.topology.catalogue import Source

BUILT, SUPPLIED = "open-files", "bamboo"


class Node:
    """Stands for `Hosts`."""

    put_file, put_tree = Hosts.put_file, Hosts.put_tree

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.folder, self.patch, self.builds = folder, patch, 0

    def run(self, node, command, *, stdin, on_line=None, **_options) -> Result:
        given = stdin.encode() if isinstance(stdin, str) else stdin if isinstance(stdin, bytes) else stdin.read()
        done = subprocess.run(["sh", "-c", command], input=given, capture_output=True, check=False)
        self.builds += bool(on_line)
        for line in done.stdout.decode().splitlines() if on_line else ():
            on_line(line)
        return Result(node, done.returncode, done.stdout.decode(), done.stderr.decode())

    def store(self, operator: str = "first") -> AdminStore:
        self.patch.setenv("UTOPIA_CACHE_DIR", str(self.folder / operator))
        return AdminStore(config.load("prod"), self, lambda _name, _text: None)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """The first operator has Salt's wheels, and a file that only this computer can read."""
    engine.install(engine.C_COMPILER, print, why="this test builds with it")
    for name in ("_CACHE", "_WORK", "_SERVED"):
        monkeypatch.setattr(admin_store, name, str(tmp_path / "node" / name))
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "first"))
    wheelhouse.place().mkdir(parents=True)
    (wheelhouse.place() / "salt.whl").write_text("salt")
    wheelhouse._seal(wheelhouse.place(), wheelhouse.key())
    own, entries = tmp_path / "own", catalogue.load()
    own.write_text("supplied")
    entries[SUPPLIED] = replace(entries[SUPPLIED], sha256=file_sha256(own), sources=(Source("url", own.as_uri()),))
    with catalogue.read_by(lambda: entries):
        yield Node(tmp_path, monkeypatch)


def test_the_node_builds_once_for_all_operators(node: Node) -> None:
    found = node.store().ensure([BUILT, SUPPLIED])
    assert (Store().find(BUILT), Path(admin_store._WORK).exists()) == (None, False)
    (node.folder / "own").unlink()
    second = node.store("second")
    assert (second.ensure([BUILT, SUPPLIED]), node.builds) == (found, 1)
    assert second.copy_of(found[BUILT]).read_bytes().startswith(b"\x7fELF")
    assert (second.copy_of_wheels() / "salt.whl").read_text() == "salt"


def test_a_new_or_damaged_node_gets_what_this_computer_has(node: Node) -> None:
    ours = Store().ensure([BUILT], print)[BUILT]
    store = node.store()
    file, wheel = store.ensure([BUILT])[BUILT].path, Path(store.wheels, "salt.whl")
    for path in (file, wheel):
        path.write_bytes(bytes(path.stat().st_size))
    store.ensure([BUILT])
    assert (file_sha256(file), wheel.read_text(), node.builds) == (ours.sha256, "salt", 0)


def test_a_file_that_an_earlier_release_serves_needs_no_source(node: Node) -> None:
    Path(admin_store._SERVED).mkdir(parents=True)
    shutil.move(node.folder / "own", Path(admin_store._SERVED, file_sha256(node.folder / "own")))
    assert node.store().ensure([SUPPLIED])[SUPPLIED].path.read_text() == "supplied"


def test_the_served_folder_is_that_of_the_master() -> None:
    assert f"{master.ARTIFACTS}/sha256" == admin_store._SERVED


def test_a_missing_checksum_is_reported_before_any_build(node: Node) -> None:
    with pytest.raises(ArtifactError, match="is not filled in"):
        node.store().ensure([BUILT, "newrelic-key"])
    assert node.builds == 0


def test_only_a_computer_with_tools_builds_in_place_of_the_node(node: Node, monkeypatch) -> None:
    monkeypatch.setattr(build_kit, "pack", lambda *_: b"")
    monkeypatch.setattr(build_kit, "script", lambda *_: "echo no route >&2; exit 1")
    store = node.store()
    with monkeypatch.context() as patch, pytest.raises(ArtifactError) as caught:
        patch.setattr(engine, "has_apt", lambda: False)
        store.ensure([BUILT])
    assert caught.value.lines == ("no route",)
    assert store.ensure([BUILT])[BUILT].sha256 == Store().find(BUILT).sha256
    assert "no route" in store.warnings[0]


def test_a_failed_repair_of_packages_is_a_warning_and_the_build_goes_on(node: Node, monkeypatch) -> None:
    (node.folder / "repair").write_text("exit 100")
    monkeypatch.setattr(build_kit, "_FINISH_PACKAGES", node.folder / "repair")
    store = node.store()
    assert BUILT in store.ensure([BUILT])
    assert [text.partition(".")[0] for text in store.warnings] == ["admin-1: the repair of packages failed"]


def test_a_finished_installation_of_tools_is_no_longer_shown(node: Node, monkeypatch) -> None:
    shown: dict[str, str] = {}
    monkeypatch.setattr(on_admin, "_progress", shown.__setitem__)
    monkeypatch.setattr(engine, "_apt", lambda _argv, _progress: None)
    monkeypatch.setattr(engine, "privilege", list)
    on_admin._install({str(node.folder / "compiler"): "g++"})
    assert shown == {"tools": READY}


def test_the_wheels_of_the_services_follow_those_of_salt(node: Node, monkeypatch) -> None:
    order: list[str] = []
    monkeypatch.setattr(wheelhouse, "ensure", lambda _progress: order.append("salt"))
    monkeypatch.setattr(Store, "ensure", lambda _store, names, _progress: order.extend(names))
    on_admin._fill(Store(entries=catalogue.load()), ["service-wheels"])
    assert order == ["salt", "service-wheels"]


def test_a_running_node_fetches_and_builds_in_turn(node: Node, monkeypatch) -> None:
    order: list[object] = []
    monkeypatch.setattr(on_admin, "_install", lambda _programs: order.append("tools"))
    monkeypatch.setattr(wheelhouse, "ensure", lambda _progress: order.append("salt"))
    monkeypatch.setattr(Store, "ensure", lambda _store, names, _progress: order.append(names))
    on_admin._fill_in_turn(Store(entries=catalogue.load()), ["services", "service-wheels", BUILT])
    assert order[:2] == ["tools", "salt"]
    assert {len(names) for names in order[2:]} == {1}
    assert order.index(["service-wheels"]) < order.index(["services"])
    assert order.count([BUILT]) == order.count(["service-wheels"]) == 1


@pytest.mark.parametrize("is_running", [False, True])
def test_builds_give_way_to_the_services_of_a_running_node(node: Node, monkeypatch, is_running: bool) -> None:
    seen, compiler = node.folder / "seen", node.folder / "bin" / "gcc"
    compiler.parent.mkdir()
    compiler.write_text(f'#!/bin/sh\necho $(nproc) $(cat /proc/self/oom_score_adj) >{seen}\nexec /usr/bin/gcc "$@"\n')
    compiler.chmod(0o755)
    monkeypatch.setenv("PATH", f"{compiler.parent}:{os.environ['PATH']}")
    Path(admin_store._SERVED).mkdir(parents=True)
    if is_running:
        Path(admin_store._SERVED, "0" * 64).touch()
    node.store().ensure([BUILT])
    ours = [str(os.process_cpu_count()), Path("/proc/self/oom_score_adj").read_text().strip()]
    assert seen.read_text().split() == (["1", "1000"] if is_running else ours)


def test_only_old_and_unused_files_are_deleted(node: Node) -> None:
    used = Store().ensure([SUPPLIED], print)[SUPPLIED].path
    for name in ("served", "old", "young"):
        used.with_name(name).touch()
    for path in (used, used.with_name("served"), used.with_name("old"), wheelhouse.place()):
        os.utime(path, (0, 0))
    on_admin._prune(Store(), {"served"})
    assert {path.name for path in used.parent.iterdir()} == {used.name, "served", "young"}
    assert wheelhouse.place().exists()


def test_builds_use_the_mirror_and_the_proxy_of_the_topology(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "mirrors").write_text("# as in cloud images\nhttp://mirror.example/debian\tpriority:1\n")
    source = {"uri": f"mirror+file://{tmp_path}/mirrors", "suites": ["bookworm"], "components": ["main"]}
    for name, text in build_kit._apt({"apt_sources": [source], "apt_proxy": "http://p.example"}, str(tmp_path)).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    sources = apt_sources.text("bookworm", tmp_path / "apt")
    assert "URIs: http://mirror.example/debian\n" in sources
    monkeypatch.setattr(apt_sources, "of_release", lambda _release: sources)
    monkeypatch.setattr(apt_sources, "acquire_options", (tmp_path / "apt/apt.conf").read_text)
    assert apt_sources.proxies() == {"http": "http://p.example"}


def test_a_computer_that_can_build_does_so_only_while_it_changes_no_node(node: Node, monkeypatch) -> None:
    made = plan.make(config.load("prod"))

    def uses_it(*, can_build: bool = True, changes_nodes: bool = False, hosts: Node | None = node) -> bool:
        monkeypatch.setattr(engine, "can_build", lambda _programs: can_build)
        context = Context(made, print, Options(changes_nodes=changes_nodes))
        context._hosts = hosts
        return context.admin_store is not None

    assert (uses_it(), uses_it(can_build=False), uses_it(changes_nodes=True)) == (False, True, True)
    node.store().ensure([SUPPLIED])
    assert (uses_it(), uses_it(hosts=None)) == (True, False)


def test_only_existing_hosts_with_a_route_build_and_only_after_preflight() -> None:
    cluster = config.load("prod")
    assert [phase.name for phase in plan.make(cluster).phases[:3]] == ["machines", "preflight", "artifacts"]
    assert not plan.builds_on_admin(replace(cluster, settings={"base": {"apt_from_admin": True}}))
    assert not plan.builds_on_admin(config.load("local"))
