"""The lock, with its real script."""

import asyncio
import os
import subprocess
import time
from dataclasses import replace
from pathlib import Path

import pytest
from stand_ins.folder_nodes import LocalScript

from bootstrap.base import paths
from bootstrap.base.errors import BusyError, SaltError, UnreachableError
from bootstrap.ssh.lock import Holder, Lock, Places
from services.exporter.metrics import Metrics
from services.exporter.sources import operation


class Admin:
    def __init__(self, folder):
        self.places = Places(f"{folder}/lib/state", f"{folder}/www/hint", f"{folder}/run")
        self.scripts = []
        self.locks = []

    def lock(self, user, **places):
        def start():
            self.scripts.append(LocalScript(replace(self.places, **places).hold()))
            return self.scripts[-1]

        self.locks.append(Lock("admin-1", start, Holder(user, "laptop", "bootstrap cluster", 7, 86400, user)))
        self.locks[-1].take()
        return self.locks[-1]

    def holder(self):
        line = subprocess.run(["sh", "-c", self.places.show()], capture_output=True, text=True, check=True).stdout
        return Holder.parse(line).user if line else None


@pytest.fixture
def admin(tmp_path):
    made = Admin(tmp_path)
    yield made
    for lock in made.locks:
        lock.release()


def test_a_second_run_hears_who_holds_it(admin):
    assert admin.holder() is None
    first = admin.lock("a")
    with pytest.raises(BusyError) as busy:
        admin.lock("b")
    assert busy.value.lines == ("a on laptop (process 7), since 1970-01-02 00:00:00 UTC: bootstrap cluster",)
    assert admin.holder() == "a"
    first.release()
    assert admin.holder() is None
    admin.lock("b")
    assert admin.holder() == "b"


def test_a_silent_holder_loses_it_and_writes_nothing(admin):
    asleep = admin.lock("a", lease=1)
    admin.scripts[0].process.wait(60)
    admin.lock("b").release()
    with pytest.raises(BusyError, match="has lost"):
        asleep.write(b"1-a\n")
    assert not Path(admin.places.state).exists()


def test_a_holder_goes_on_after_a_lost_connection_if_no_run_came_between(admin):
    lock = admin.lock("a")
    admin.scripts[0].process.kill()
    assert lock.write(b"1-a\nfiles") == "1-a"
    assert (admin.holder(), Path(admin.places.hint).read_text()) == ("a", "1-a\n")
    assert Path(admin.places.state).stat().st_mode & 0o777 == 0o600


def test_a_heartbeat_after_the_release_does_not_take_it_again(admin):
    lock = admin.lock("a")
    lock.release()
    with pytest.raises(UnreachableError, match="has freed"):
        lock.revision()
    assert len(admin.scripts) == 1


def test_a_broken_lock_stops_its_holder(admin):
    lock = admin.lock("a")
    breaker = replace(lock.holder, user="b", command="bootstrap lock --break")
    subprocess.run(["sh", "-c", admin.places.break_()], input=breaker.line(), text=True, check=True)
    assert admin.holder() is None
    with pytest.raises(BusyError, match="has lost") as lost:
        lock.revision()
    assert "lock --break" in lost.value.lines[0]
    admin.lock("c")
    with pytest.raises(BusyError):
        lock.confirm()


def test_half_a_state_replaces_nothing(admin):
    admin.lock("a").write(b"1-a\nfiles")
    admin.scripts[0].process.stdin.write(b"100\n2-b\nfi")
    admin.locks[0].release()
    assert Path(admin.places.state).read_bytes() == b"1-a\nfiles"


def test_a_failed_write_quotes_the_node(admin, tmp_path):
    (tmp_path / "lib").write_text("a file")
    with pytest.raises(SaltError) as failed:
        admin.lock("a").write(b"1-a\n")
    assert "mkdir" in failed.value.lines[0]


@pytest.mark.parametrize("line", ["", "[]", '{"user": 1}', Holder("\x1b[2J", "c", "x" * 999, 1, 10**30, "t").line()])
def test_any_holder_can_be_printed(line):
    text = str(Holder.parse(line))
    assert text.isprintable() and len(text) < 400


def test_each_beat_shows_the_exporter_that_an_operation_runs(admin):
    def running():
        metrics = Metrics()
        asyncio.run(operation.collect(metrics, beat))
        return float(metrics.text().split()[-1])

    beat = f"{admin.places.folder}.beat"
    assert running() == 0
    lock = admin.lock("a")
    assert running() == 1
    os.utime(beat, (0, time.time() - 61))
    assert running() == 0
    lock.revision()
    assert running() == 1
    assert f"'{Places('', '').folder}.beat'" in (paths.SALT / "utopia-exporter/files/config.json").read_text()
