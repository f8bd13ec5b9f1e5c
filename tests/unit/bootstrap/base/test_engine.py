"""Test the Docker engine's installation: no engine, no right to install one, an outdated pid file."""

import functools
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.waiting import eventually

from bootstrap.base import engine, process
from bootstrap.base.errors import EngineError, ExitStatus
from bootstrap.base.parallel import Steps
from bootstrap.base.process import Result

DOWN = Result("docker", 1, "", "Cannot connect to the Docker daemon")


@pytest.fixture(autouse=True)
def debian_12(monkeypatch):
    monkeypatch.setattr(engine.platform, "freedesktop_os_release", lambda: {"VERSION_CODENAME": "bookworm"})


def silent(_node, _text):
    pass


def docker_answers(monkeypatch, before, after=None):
    """Let docker give one answer until systemd has started the engine, and another one afterwards."""
    answers = [before]

    def run(argv, **_options):
        if "systemctl" in argv:
            answers.append(after or before)
        return answers[-1] if argv[0] == "docker" else Result(argv[0], 0, "last words" * ("journalctl" in argv), "")

    monkeypatch.setattr(engine, "run", run)


def apt_runs(monkeypatch, apt):
    """Call `apt` with each command line. It succeeds unless it returns a result."""
    monkeypatch.setattr(engine, "stream", lambda argv, *_, **_options: apt(argv) or Result("apt-get", 0, "", ""))


@pytest.fixture(autouse=True)
def own_locks(monkeypatch, tmp_path):
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "cache"))


@pytest.fixture
def startable(monkeypatch, no_engine):
    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: "/usr/bin/found")
    monkeypatch.setattr(engine, "privilege", list)
    monkeypatch.setattr(engine, "boots_systemd", lambda: True)


@pytest.fixture
def no_engine(monkeypatch):
    monkeypatch.delenv("DOCKER_HOST", raising=False)
    docker_answers(monkeypatch, DOWN)
    apt_runs(monkeypatch, lambda argv: pytest.fail(f"ran {argv}"))


def test_no_engine_and_no_right_to_install_one(monkeypatch, no_engine):
    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: None)
    monkeypatch.setattr(engine, "privilege", lambda: None)
    with pytest.raises(EngineError) as failure:
        engine.ensure(silent)
    assert failure.value.status == ExitStatus.ENGINE
    assert failure.value.next_step == "sudo apt-get install --no-install-recommends docker.io iptables"


def test_debian_13_has_the_client_in_a_package_of_its_own(monkeypatch, no_engine):
    monkeypatch.setattr(engine.platform, "freedesktop_os_release", lambda: {"VERSION_CODENAME": "trixie"})
    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: None)
    monkeypatch.setattr(engine, "privilege", lambda: None)
    with pytest.raises(EngineError) as failure:
        engine.ensure(silent)
    assert failure.value.next_step.endswith("docker-cli docker.io iptables")


def test_installed_but_not_running_and_no_right_to_start_it(monkeypatch, no_engine):
    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: "/usr/bin/found")
    monkeypatch.setattr(engine, "privilege", lambda: None)
    with pytest.raises(EngineError, match="does not run") as failure:
        engine.ensure(silent)
    assert "systemctl start docker" in failure.value.next_step


def test_a_user_outside_the_docker_group(monkeypatch, no_engine):
    denied = Result("docker", 1, "", "Got permission denied while trying to connect to the Docker daemon socket")
    docker_answers(monkeypatch, denied)
    with pytest.raises(EngineError, match="may not use it"):
        engine.ensure(silent)


def test_started_by_sudo_but_not_usable_is_reported_at_once(monkeypatch, startable):
    denied = Result("docker", 1, "", "permission denied while trying to connect to the Docker daemon socket")
    docker_answers(monkeypatch, DOWN, denied)
    with pytest.raises(EngineError, match="may not use it"):
        engine.ensure(silent)


def test_somebody_elses_engine_is_not_started_by_us(monkeypatch, no_engine):
    monkeypatch.setenv("DOCKER_HOST", "tcp://192.0.2.1:2375")
    with pytest.raises(EngineError, match=r"192\.0\.2\.1"):
        engine.ensure(silent)


def test_missing_packages_are_installed_from_apt(monkeypatch):
    ran, messages = [], []
    monkeypatch.setattr(engine.shutil, "which", lambda name, **_kw: None if name == "dockerd" else "/usr/bin/x")
    monkeypatch.setattr(engine, "privilege", lambda: ["sudo", "-n"])
    apt_runs(monkeypatch, ran.append)
    engine.install(engine.engine_programs(), lambda _node, text: messages.append(text), why="test")
    assert [argv[:2] for argv in ran] == [["sudo", "-n"]] * 2
    assert ran[0][-1] == "update"
    assert ran[1][-4:] == ["install", "--yes", "--no-install-recommends", "docker.io"]
    assert messages == ["installing docker.io"]


def test_two_commands_do_not_install_at_the_same_time(monkeypatch):
    running, most = [], []

    def apt(argv):
        running.append(argv)
        most.append(len(running))
        time.sleep(0.02)
        running.pop()

    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: None)
    monkeypatch.setattr(engine, "privilege", list)
    apt_runs(monkeypatch, apt)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: engine.install(engine.engine_programs(), silent, why="test"), range(4)))
    assert (len(most), max(most)) == (8, 1)


def test_steps_install_one_after_the_other_and_nothing_twice(monkeypatch):
    installed, at_once = set(), []
    lock = threading.Lock()

    def apt(argv):
        at_once.append(lock.acquire(blocking=False))
        time.sleep(0.05)
        installed.update(argv[argv.index("install") + 3 :] if "install" in argv else [])
        lock.release()

    monkeypatch.setattr(engine.shutil, "which", lambda name, **_kw: name if name in installed else None)
    monkeypatch.setattr(engine, "privilege", list)
    apt_runs(monkeypatch, apt)
    with Steps() as steps:
        for programs in ({"gcc": "gcc"}, {"gcc": "gcc", "nm": "nm"}, {"nm": "nm"}):
            steps.start(functools.partial(engine.install, programs, silent, why="test"))
    assert installed == {"gcc", "nm"}
    assert at_once in ([True] * 2, [True] * 4)


def test_apt_waits_for_the_package_lists_of_another_apt(monkeypatch):
    locked = Result("apt-get", 100, "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 1", "")
    answers = [locked, None, None]
    monkeypatch.setattr(engine, "privilege", list)
    apt_runs(monkeypatch, lambda _argv: answers.pop(0))
    engine.install({"no-such-program": "a"}, silent, why="test")
    assert answers == []
    monkeypatch.setattr(engine, "_APT_LOCK_SECONDS", 0)
    answers.append(locked)
    with pytest.raises(EngineError, match="apt-get failed"):
        engine.install({"no-such-program": "a"}, silent, why="test")


def test_nothing_is_installed_when_nothing_is_missing(monkeypatch):
    monkeypatch.setattr(engine.shutil, "which", lambda *_args, **_kw: "/usr/bin/found")
    apt_runs(monkeypatch, lambda argv: pytest.fail(f"ran {argv}"))
    engine.install(engine.engine_programs(), silent, why="test")


@pytest.mark.parametrize(
    ("content", "comm", "stale"),
    [
        (None, None, None),
        ("not a number", None, None),
        ("4242\n", None, 4242),  # the process has gone
        ("4242\n", "bash\n", 4242),  # the number was given to another
        ("4242\n", "dockerd\n", None),
    ],
)
def test_stale_pid_file(tmp_path, content, comm, stale):
    pid_file = tmp_path / "docker.pid"
    if content is not None:
        pid_file.write_text(content)
    if comm is not None:
        (tmp_path / "4242").mkdir()
        (tmp_path / "4242" / "comm").write_text(comm)
    assert engine.stale_pid(pid_file, proc=tmp_path) == stale


def test_waiting_for_the_engine_ends(monkeypatch, startable):
    monkeypatch.setattr(engine, "_READY_SECONDS", 0.3)
    monkeypatch.setattr(engine, "_POLL_SECONDS", 0.05)
    with pytest.raises(EngineError, match="did not answer within") as failure:
        engine.ensure(silent)
    assert failure.value.lines == ("last words",)


def test_started_by_hand_where_pid_1_is_not_systemd(monkeypatch, tmp_path, startable):
    fake = tmp_path / "bin" / "dockerd"
    fake.parent.mkdir()
    fake.write_text("#!/bin/sh\necho started by hand $XDG_RUNTIME_DIR $TMPDIR\n")
    for name in ("XDG_RUNTIME_DIR", "TMPDIR"):  # `docker exec` would fail after the logout
        monkeypatch.setenv(name, str(tmp_path))
    fake.chmod(0o755)
    monkeypatch.setenv("PATH", f"{fake.parent}:/usr/bin:/bin")
    monkeypatch.setattr(engine, "PID_FILE", tmp_path / "docker.pid")
    (tmp_path / "docker.pid").write_text("999999999\n")
    fake.with_name("docker").write_text(f"#!/bin/sh\ntest -e {tmp_path}/cache/engine/dockerd.pid\n")
    fake.with_name("docker").chmod(0o755)
    monkeypatch.setattr(engine, "run", process.run)
    monkeypatch.setattr(engine, "boots_systemd", lambda: False)
    engine.ensure(silent)
    assert not (tmp_path / "docker.pid").exists()
    assert int((tmp_path / "cache/engine/dockerd.pid").read_text()) > 0
    log = tmp_path / "cache/engine/dockerd.log"
    assert eventually(log.read_text, 30, "no line in the log") == "started by hand\n"
