"""Test what a node finds: with the real apt in a folder of its own, and with a copy of /proc's layout."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest
from samples import debian_packages

from bootstrap.operations.updates import on_node

INSTALLED = {"libc6": "1", "openssl": "1", "utopia-mesos": "1", "held": "1", "current": "2"}


@pytest.fixture
def proc(tmp_path, monkeypatch):
    """Return a function that adds a process."""
    monkeypatch.setattr(on_node, "PROC", tmp_path / "proc")

    def add(name, cgroup="/", code="/usr/lib/libssl.so.3", *, mode="r-xp", opened="/dev/null", namespace="pid:[1]"):
        folder = tmp_path / "proc" / name
        for link, target in (("ns/pid", namespace), ("fd/3", opened)):
            (folder / link).parent.mkdir(parents=True)
            (folder / link).symlink_to(target)
        (folder / "cgroup").write_text(f"0::{cgroup}\n")
        (folder / "maps").write_text(f"7f00-7f01 rw-p 0 00:00 0\n7f02-7f03 {mode} 0 fe:01 17     {code}\n")

    add("self")
    return add


def test_services_that_use_replaced_files(proc):
    gone = "/usr/lib/libssl.so.3 (deleted)"
    proc("1", "/init.scope", gone)
    proc("2", "/machine/system.slice/haproxy.service", gone)
    proc("3", "/system.slice/zookeeper.service", opened="/usr/share/java/zookeeper-3.8.0.jar (deleted)")
    proc("11", "/utopia_background.slice/prometheus.service", gone)
    proc("4", "/system.slice/system-getty.slice/getty@tty1.service", gone)
    proc("5", "/system.slice/current.service")
    proc("6", "/system.slice/shared-memory.service", "/dev/shm/sem.x (deleted)")
    proc("7", "/system.slice/locales.service", "/usr/lib/locale/locale-archive (deleted)", mode="r--p")
    proc("8", "/docker/abc/system.slice/inside.service", gone, namespace="pid:[2]")
    proc("9", "/user.slice/user-0.slice/session-1.scope", gone)
    proc("10", "/user.slice/user-0.slice/user@0.service/init.scope", gone)
    assert sorted(on_node.stale()) == ["getty@tty1", "haproxy", "init", "prometheus", "zookeeper"]


@pytest.mark.parametrize(("main", "found"), [("1", ["ssh"]), ("2", [])])
def test_an_open_session_does_not_count_after_the_restart_of_sshd(proc, monkeypatch, main, found):
    proc("1", "/system.slice/ssh.service", "/usr/sbin/sshd (deleted)")
    proc("2", "/system.slice/ssh.service", "/usr/sbin/sshd")
    monkeypatch.setattr(on_node, "_main_process", lambda _unit: main)
    assert list(on_node.stale()) == found


@pytest.mark.parametrize("action", ["refresh", "prepare", "install"])
def test_the_holder_of_apts_lock_is_named_once_and_not_awaited_for_ever(tmp_path, monkeypatch, capsys, action):
    monkeypatch.setattr(on_node, "LOCK", tmp_path / "ours")
    monkeypatch.setattr(on_node, "_APT_LOCKS", [tmp_path / "missing", tmp_path / "held"])
    monkeypatch.setattr(on_node, "_LOCK_SECONDS", 0.1)
    monkeypatch.setattr(on_node, "preferences", lambda _pinned: "")
    monkeypatch.setattr(on_node, "_run", lambda *command: pytest.fail(f"it ran {command}"))
    hold = "import fcntl, sys; fcntl.lockf(file := open('held', 'w'), fcntl.LOCK_EX); print(); sys.stdin.read()"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-uc", hold], cwd=tmp_path, **pipes) as holder:
        holder.stdout.readline()
        assert on_node.main(action, []) == 1
    assert [text.count(f"(process {holder.pid})") for text in capsys.readouterr()] == [1, 1]


@pytest.fixture
def apt(tmp_path, monkeypatch, proc):
    for folder in ("etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "dpkg"):
        (tmp_path / folder).mkdir(parents=True)
    status = ""
    for name, version in INSTALLED.items():
        debian_packages.build(tmp_path / "repository", name, "2")
        state = f"{'hold' if name == 'held' else 'install'} ok installed"
        status += f"Package: {name}\nStatus: {state}\nVersion: {version}\nArchitecture: all\n\n"
    (tmp_path / "dpkg/status").write_text(status)
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{tmp_path}/repository ./\n")
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}"; Dir::State::status "{tmp_path}/dpkg/status";')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path / "dpkg"))
    for name in ("UNFINISHED", "REBOOT", "DEBIANS_REBOOT", "LOCK", "PREFERENCES"):
        monkeypatch.setattr(on_node, name, tmp_path / name)
    monkeypatch.setattr(on_node, "_APT_LOCKS", [tmp_path / "var/lib/apt/lists/lock"])


def test_a_preview_finds_packages_restarts_and_a_due_reboot_and_changes_no_file(apt, tmp_path, capsys, proc):
    (tmp_path / "lib").symlink_to("/usr/lib")
    (tmp_path / "dpkg/info").mkdir()
    for number, name in enumerate(INSTALLED):
        (tmp_path / f"dpkg/info/{name}.list").write_text(f"{tmp_path}/lib/{name}.so\n")
        proc(str(number), f"/system.slice/with-{name}.service", f"/usr/lib/{name}.so")
    proc("9", "/system.slice/earlier.service", "/usr/lib/other.so (deleted)")
    (tmp_path / "etc/apt/apt.conf.d/hook").write_text(f'APT::Update::Post-Invoke {{"touch {tmp_path}/stamp";}};')
    on_node.DEBIANS_REBOOT.touch()
    on_node.LOCK.touch()

    def files():
        return {path: path.is_file() and path.read_bytes() for path in tmp_path.rglob("*")}

    before = files()
    assert on_node.main("preview", ["utopia-mesos"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert found["packages"] == {"libc6": ["1", "2"], "openssl": ["1", "2"]}
    assert found["stale"] == ["earlier", "with-libc6", "with-openssl"]
    assert found["reboot"] == [str(on_node.DEBIANS_REBOOT), "libc6"]
    assert files() == before


def test_a_preview_fails_without_its_source(apt, tmp_path, capsys):
    (tmp_path / "repository/Packages").unlink()
    assert on_node.main("preview", []) == 1
    assert "Failed to fetch" in capsys.readouterr().err


def test_apt_leaves_pinned_and_held_packages(apt, tmp_path, capsys):
    (tmp_path / "REBOOT").write_text("linux-image-amd64")
    assert on_node.main("refresh", ["utopia-mesos", "not-installed"]) == 0
    assert json.loads(capsys.readouterr().out) == {
        "packages": {"libc6": ["1", "2"], "openssl": ["1", "2"]},
        "kept": ["held"],
        "reboot": ["libc6", "linux-image-amd64"],
        "stale": [],
        "unfinished": False,
    }
