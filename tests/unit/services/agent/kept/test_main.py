"""What a host keeps of an ended container, and that each way to remove one keeps it first."""

import os
import shutil
import subprocess
import sys
import tarfile
import time
from pathlib import Path

import pytest
from stand_ins import ended_containers

from services.agent.kept import bound, main, packing
from services.agent.kept.store import Store

LIBEXEC = Path(__file__).parents[5] / "services/agent/libexec"
UPLOAD = {"app/uploads/a.png": b"picture"}


@pytest.fixture
def engine():
    with ended_containers.running() as made:
        yield made


@pytest.fixture
def store(tmp_path, monkeypatch):
    usage = shutil.disk_usage(tmp_path)._replace(total=1 << 30, free=1 << 29)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage)
    return Store(tmp_path / "kept")


@pytest.fixture
def journal(monkeypatch):
    monkeypatch.setattr(main.syslog, "syslog", lambda *words: lines.append(words[-1]))
    lines = []
    return lines


@pytest.fixture
def keep(store, engine, journal):
    return lambda *words, options=(): main.main([f"--root={store.root}", *options, engine.socket, *words])


def content(store):
    (entry,) = store.entries()
    with tarfile.open(store.archive(entry)) as archive:
        return {each.name: archive.extractfile(each).read() for each in archive if not each.isdir()}


def test_a_database_is_kept_whole_and_caches_are_not(engine, store, keep):
    files = {"pg/PG_VERSION": b"15", "pg/postgresql.conf": b"port=1", "pg/base/1": b"", "pg/base/2": b"x" * (3 << 20)}
    (engine.end("5d3e", files | {"app/__pycache__/a.pyc": b"x", "var/log/a": b"x"}) / "pg/pg_notify").mkdir()
    assert keep() == 0
    assert content(store) == files
    with tarfile.open(store.archive(store.entries()[0])) as archive:
        assert archive.getmember("pg/pg_notify").isdir()
    assert store.root.stat().st_mode & 0o077 == 0


def test_caches_and_temporary_files_alone_take_no_space(engine, store, keep):
    engine.end("5d3e", {"tmp/a": b"x", "app/cache/b.png": b"x", "app/out.log": b"x", "app/empty": b""})
    engine.end("6e4f", {})
    assert (keep(), list(store.root.iterdir())) == (0, [store.seen])


def test_an_upload_with_an_old_time_is_kept(engine, store, keep):
    os.utime(engine.end("5d3e", UPLOAD) / "app/uploads/a.png", (1, 1))
    assert (keep(), content(store)) == (0, UPLOAD)


def test_links_and_pipes_are_not_opened(engine, store, keep, tmp_path):
    (tmp_path / "host.db").write_text("of the host")
    upper = engine.end("5d3e", UPLOAD)
    (upper / "folder").symlink_to(tmp_path)
    (upper / "file.db").symlink_to(tmp_path / "host.db")
    os.mkfifo(upper / "pipe.db")
    assert (keep(), content(store)) == (0, UPLOAD)


def test_databases_and_uploads_get_the_space_first(engine, store, keep, monkeypatch):
    monkeypatch.setattr(bound, "allowance", lambda *_: 25_000)
    urgent = {"z/app.db": b"d" * 9000, "y/uploads/a": b"u" * 9000}
    engine.end("5d3e", {"a/report": b"r" * 9000, "tmp/a": b"t" * 9000, **urgent})
    assert (keep(), content(store)) == (0, urgent)
    (entry,) = store.entries()
    assert entry.problem.startswith("1 file did not fit")
    assert entry.bytes == store.archive(entry).stat().st_size <= 25_000


def test_the_timer_expires_also_without_docker(engine, store, keep, journal, monkeypatch):
    engine.end("5d3e", UPLOAD)
    keep()
    (store.root / "interrupted.tar").touch()
    (store.root / "damaged.json").write_text("{")
    Path(engine.socket).unlink()
    assert (keep(), content(store), len(list(store.root.iterdir()))) == (1, UPLOAD, 3)
    later = time.time() + bound.SECONDS
    monkeypatch.setattr(time, "time", lambda: later)
    assert (main.main([f"--root={store.root}", ""]), list(store.root.iterdir())) == (0, [store.seen])
    assert journal[-1].endswith("too old")


def test_a_container_is_kept_once(engine, store, keep):
    upper = engine.end("5d3e", UPLOAD)
    keep()
    shutil.rmtree(upper)
    (store.seen / "mesos-5d3e").unlink()  # as after a power loss
    assert (keep("mesos-5d3e"), content(store)) == (0, UPLOAD)
    engine.containers.clear()
    assert (keep(), keep("mesos-5d3e"), content(store), list(store.seen.iterdir())) == (0, 0, UPLOAD, [])


def test_a_storage_driver_that_hides_the_files_is_reported(engine, store, keep):
    engine.end("5d3e", UPLOAD)
    del engine.containers["mesos-5d3e"]["GraphDriver"]
    keep()
    assert "storage driver" in store.entries()[0].problem


def test_after_a_failure_the_copies_stay_and_the_next_run_keeps_them(engine, store, keep, journal, monkeypatch):
    def full(*_):
        raise OSError("No space left on device")

    engine.end("5d3e", {})
    (copy := engine.folder / ".files-a/0").mkdir(parents=True)
    (copy / "a.db").write_text("rows")
    engine.containers["mesos-5d3e"]["Mounts"] = [{"Source": str(copy), "Destination": "/site", "RW": True}]
    options = [f"--copies={copy.parent}"]
    with monkeypatch.context() as patch:
        patch.setattr(packing.Written, "pack", full)
        assert (keep("mesos-5d3e", options=options), list(store.root.iterdir())) == (1, [store.seen])
    assert "No space left" in journal[-1]
    assert (keep("mesos-5d3e", options=options), content(store), copy.exists()) == (0, {"site/a.db": b"rows"}, False)


def test_the_bound_holds_on_the_disk(engine, store, keep, monkeypatch):
    monkeypatch.setattr(bound, "limit", lambda *_: 100_000)
    for number in range(6):
        engine.end(f"000{number}", {"uploads/a": b"x" * 20_000})
    keep()
    assert sorted(each.task.partition("-")[2][:4] for each in store.entries()) == ["0003", "0004", "0005"]
    assert sum(each.stat().st_size for each in store.root.glob("*.*")) <= 100_000


@pytest.mark.parametrize("words", [["-f", "-v"], ["-v"]])
def test_mesos_removes_a_container_only_after_its_files_are_kept(engine, tmp_path, words):
    store, upper = Store(tmp_path / "utopia-kept"), engine.end("5d3e", UPLOAD)
    script = (LIBEXEC / "agent-docker").read_text().replace("/var/lib/", f"{tmp_path}/")
    keeper = f"cd {LIBEXEC.parents[2]}; exec {sys.executable} -m {main.__name__} --root={store.root}"
    programs = {
        "agent-docker": script.replace("/usr/bin/docker", f"{tmp_path}/docker"),
        "agent-keep": f'#!/bin/sh\necho keep; {keeper} "$@"\n',
        "docker": f"#!/bin/sh\necho docker; rm -rf {upper}\n",
    }
    for name, text in programs.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    command = [tmp_path / "agent-docker", "-H", f"unix://{engine.socket}", "rm", *words, "mesos-5d3e"]
    assert [subprocess.check_output(command, text=True) for _ in range(2)] == ["keep\ndocker\n", "docker\n"]
    assert (content(store), upper.exists()) == (UPLOAD, False)
