"""Damage each kind of file with the real restic. The platform finds it, and its advice gives a backup that restores."""

from __future__ import annotations

import asyncio
import itertools
import json
import random
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from types import SimpleNamespace

import pytest
from harness.waiting import eventually
from labs.archive_lab import quick_recent
from labs.backup_site import ONLY_LAST, Site, quick_repository
from real_servers import backup_servers
from samples.more_topologies import with_backup

from bootstrap.backups import service
from bootstrap.backups.source import Source as Reader
from bootstrap.base import paths
from bootstrap.base.errors import BackupError
from bootstrap.health import View
from bootstrap.health.backup import judged
from bootstrap.state import found_damage
from bootstrap.topology import config
from services.backup import commands, retention, schedule, server, status, store, take
from services.backup.archive import merging, places, summaries
from services.backup.archive.blocks import line
from services.backup.damage import checking, files, record, repair, rounds, salvage
from services.backup.data import history
from services.backup.parts import Source
from utopia.cli.data import backups
from utopia_lib.backups import batches, errors
from utopia_lib.backups.batches import HEADER, Batch, Batches
from utopia_lib.backups.restic import Restic

pytestmark = pytest.mark.services
nightly = pytest.mark.nightly
IMAGE = random.Random(1).randbytes(100_000)
KINDS, HARMS = ("config", "keys", "index", "snapshots", "data", "tree"), ("removed", "shortened", "changed")
QUICK = {("main", "keys", "changed"), ("wal", "data", "shortened")}


def backup(site, image=IMAGE):
    return site.take(images={"": image})


def repaired(site, image=IMAGE):
    """Return the damage of each backup after a repair."""
    listed = repair.repair(site.settings, print, lambda: backup(site, image))
    assert not listed["damaged"] and now(site)["state"] == "ok" and site.content("", "images") == {"": image}
    site.check()
    return states(site)


def states(site):
    return [each.get("damage", "") for each in commands.listing(site.settings)["backups"]]


def now(site):
    return status.current(site.settings, time.time())


def upload(site, number):
    entry = {"number": number, "previous": number - 1, "id": number, "bytes": len(IMAGE)}
    with tempfile.TemporaryFile() as file:
        file.write(HEADER + line(entry) + IMAGE)
        places.Places(site.settings).upload(Batch("shop/db", 1, number, number, time.time(), str(number)), file)


def wal(site):
    batches = Batches(site.catalogue(), site.settings.lineage)
    return sorted(entry["number"] for each in batches.of["shop/db"] for entry, _ in batches.entries([each]))


def file_of(restic, kind, snapshot):
    """Return the file of this kind that a snapshot needs."""

    def cat(*what):
        return json.loads(restic.run("cat", "--no-lock", "--quiet", *what)[0])

    if kind in ("config", "keys", "snapshots"):
        return {"config": kind, "keys": f"keys/{salvage.listed(restic, 'keys')[0]}"}.get(kind, f"{kind}/{snapshot}")
    tree = cat("snapshot", snapshot)["tree"]
    blob = tree if kind == "tree" else cat("blob", tree)["nodes"][0]["content"][0]
    return next(
        f"index/{index}" if kind == "index" else salvage.pack_path(pack["id"])
        for index in salvage.listed(restic, "index")
        for pack in cat("index", index)["packs"]
        if any(each["id"] == blob for each in pack["blobs"])
    )


def harm(restic, path, how):
    remote = files.of(restic.access)
    (content,) = remote.read([path])
    half = len(content) // 2
    remote.remove(path)
    if how != "removed":
        remote.write(path, content[:half] + (bytes([content[half] ^ 1]) + content[half + 1 :]) * (how == "changed"))


def harm_snapshot(site, kind, snapshot, how):
    harm(restic := Restic(site.settings.access), file_of(restic, kind, snapshot), how)


@pytest.mark.parametrize(
    ("place", "kind", "how"),
    [
        pytest.param(*case, marks=() if case in QUICK else nightly)
        for case in itertools.product(("main", "wal"), KINDS, HARMS)
    ],
)
def test_each_damage_is_found_and_repaired(tmp_path, place, kind, how):
    quick_recent(site := Site(tmp_path))
    upload(site, 1)
    first, restic = backup(site), Restic(site.settings.access)
    snapshot = first.of("images")[0].snapshot
    if place == "wal":
        (snapshot,) = salvage.listed(restic := batches.recent(restic), "snapshots")
    assert now(site)["state"] == "ok"
    harm(restic, path := file_of(restic, kind, snapshot), how)

    if (place, kind, how) == ("main", "data", "changed"):  # only this waits for the turn of its share
        status.note_round(site.settings, rounds.Round(done=int(path.split("/")[1], 16)))
    assert commands.read_back(site.settings, print)["damage"]
    assert now(site)["state"] == "damaged" and "utopia_backup_damaged 1" in server.metrics(now(site))
    if place == "main" and kind in ("config", "keys"):
        with pytest.raises(errors.DamagedError) as raised:
            states(site)
        assert raised.value.next_step == "bootstrap backup --repair"
    else:
        listed = commands.listing(site.settings)
        assert listed["damaged"] and listed["backups"][0]["complete"] == (place == "wal")

    is_lost = (place, kind) == ("main", "tree")  # a tree has the time, so no later backup stores it again
    assert repaired(site) == ["damaged" * is_lost, ""]
    assert site.content(first.name, "state") and (is_lost or site.content(first.name, "images") == {"": IMAGE})
    upload(site, 2)
    assert merging.merge(site.settings, places.Places(site.settings)) == set()
    assert wal(site) == ([2] if place == "wal" and kind in ("data", "tree") else [1, 2])
    backup(site)
    assert (now(site)["state"], now(site)["retention"]) == ("ok", "")


def test_a_backup_that_reuses_a_lost_file_is_not_whole_and_pushes_out_none(tmp_path):
    site = Site(tmp_path, keep=ONLY_LAST)
    harm_snapshot(site, "data", site.take().of("state")[0].snapshot, "removed")
    second = site.run("take")
    assert (second["complete"], second["removed"]) == (False, []) and "is damaged" in second["destination_damage"]
    with pytest.raises(errors.DamagedError, match="cannot be restored"):
        commands.verify(site.settings, "", (), print)
    assert states(site) == ["uncertain", "damaged"]
    assert [each["complete"] for each in site.run("repair")["backups"]] == [True] * 3
    assert all(site.content(name, "state") for name in site.names())


@pytest.mark.parametrize("how", ["changed", *(pytest.param(each, marks=nightly) for each in ("shortened", "no index"))])
def test_a_repair_keeps_all_that_a_damaged_pack_still_has(tmp_path, how):
    site, large = Site(tmp_path), random.Random(2).randbytes(9_000_000)
    first, restic = backup(site, large).of("images")[0].snapshot, Restic(site.settings.access)
    pack = max(site.destination.glob("data/*/*"), key=lambda each: each.stat().st_size)
    before, content = set(salvage.listed(restic, "blobs")), pack.read_bytes()
    if how == "no index":
        harm_snapshot(site, "index", first, "removed")
    pack.unlink()
    pack.write_bytes(content := content[:-1000] if how == "shortened" else bytes(8) + content[8:])

    assert repaired(site) == ["damaged", ""]
    backup(site)
    assert not now(site)["retention"]
    assert len([each for each in before.difference(salvage.listed(restic, "blobs")) if each.startswith("data")]) == 1
    assert len(restic.run("dump", "--tag=remains", "latest", "/stream")[0]) > len(large) / 2
    assert content in [each.read_bytes() for each in site.destination.glob("damaged/*")]


@nightly
@pytest.mark.parametrize("kind", ["snapshots", "data", "tree"])
@pytest.mark.parametrize("has_copies", [True, False])
def test_a_lost_manifest_costs_no_stream(tmp_path, kind, has_copies):
    first = backup(site := Site(tmp_path), b"only here")
    harm_snapshot(site, kind, site.catalogue().find().snapshot, "removed" if has_copies else "changed")
    if not has_copies:
        site.change(folder=str(tmp_path / "new admin node"))
    backup(site)
    assert now(site)["state"] == "damaged"
    assert repaired(site) == [""] * (2 + has_copies)
    backup(site)
    assert not now(site)["retention"] and site.catalogue().read(first.of("images")[0]) == b"only here"


def test_a_developers_restore_marks_its_backup_and_a_verified_one_is_whole(tmp_path):
    site, facts = Site(tmp_path), {"host": "one", "command": False, "changed": 0}
    good, bad = (take.application(site.settings, Source("a/db", [each], facts), print) for each in (b"good", IMAGE))
    harm_snapshot(site, "data", bad.streams[0].snapshot, "changed")
    with pytest.raises(errors.DamagedError):
        list(history.content(site.settings, "a/db", bad.name))
    newer, older = history.listed(site.settings, "a/db")
    assert "damaged" in newer["problem"] and "--repair" in older["doubt"] and "problem" not in older
    commands.verify(site.settings, good.name, (), print)
    assert states(site) == ["", "damaged"] and now(site)["state"] == "damaged"


def test_damage_that_a_restore_finds_elsewhere_reaches_the_admin_node(tmp_path, monkeypatch):
    first = (site := Site(tmp_path)).take()
    cluster = config.load(with_backup(tmp_path, {"destination": str(site.destination)}))
    monkeypatch.setattr(paths, "cache_dir", lambda: tmp_path / "cache")
    monkeypatch.setattr(service, "_call", lambda _context, _node, words, _progress: site.run(*words))
    harm_snapshot(site, "data", first.of("state")[0].snapshot, "changed")
    with pytest.raises(BackupError, match="cannot be restored"):
        Reader(site.settings.access, print, env=cluster.env).verify(first, ["state"])
    (row,) = judged(View(cluster), "admin-1", now(site), time.time())
    assert row.wrong and "--repair" in row.next_step
    assert not service.call(SimpleNamespace(cluster=cluster), "list")["backups"][0]["complete"]
    assert now(site)["state"] == "damaged" and not found_damage.waiting(cluster)


@nightly
def test_a_merge_notices_lost_wal_and_leaves_its_data_to_the_repair(tmp_path):
    quick_recent(site := Site(tmp_path))
    upload(site, 1)
    next(site.destination.glob("wal/snapshots/*")).unlink()
    upload(site, 2)
    merging.merge(site.settings, places.Places(site.settings))
    assert now(site)["state"] == "damaged"
    repaired(site)
    assert wal(site) == [1, 2]


def test_the_schedule_reads_back_only_if_that_is_set(tmp_path):
    (site := Site(tmp_path, every="never")).take()
    assert not status.is_read_due(site.settings, time.time())
    site.change(read_back=True)

    async def serve():
        task = asyncio.create_task(schedule.keep(site.settings, str(site.config)))
        await asyncio.to_thread(eventually, lambda: status.last_round(site.settings).done, 120, "nothing was read")
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task  # or `asyncio.run` cancels it again, while it waits for its child to end

    asyncio.run(serve())
    assert now(site)["state"] == "ok" and not status.is_read_due(site.settings, time.time())


@contextmanager
def read_in_progress(site, monkeypatch):
    """Let a read of the destination last until the block waits for a lock, or ends."""
    reads, is_awaited, real = threading.Event(), threading.Event(), checking._check

    def slow(settings, catalogue, share):
        if share:
            reads.set()
            assert is_awaited.wait(60)
        real(settings, catalogue, share)

    monkeypatch.setattr(checking, "_check", slow)
    monkeypatch.setattr(retention, "_WAIT_SECONDS", 0)
    monkeypatch.setattr(store, "time", SimpleNamespace(monotonic=time.monotonic, sleep=lambda _: is_awaited.set()))
    with ThreadPoolExecutor(1) as pool:
        reading = pool.submit(commands.read_back, site.settings, print)
        assert reads.wait(60)
        try:
            yield
        finally:
            is_awaited.set()
        assert not reading.result()["damage"]


def test_old_backups_are_removed_after_a_read_that_is_in_progress(tmp_path, monkeypatch):
    first = (site := Site(tmp_path, keep=ONLY_LAST)).take()
    with read_in_progress(site, monkeypatch):
        site.take()
    assert status.last_retention(site.settings) == {"removed": [first.name], "retention": ""}


def test_a_named_backup_is_removed_after_a_read_that_is_in_progress(tmp_path, monkeypatch):
    first, second = (site := Site(tmp_path)).take(), site.take()
    with read_in_progress(site, monkeypatch):
        retention.remove(site.settings, first.name, print)
    assert site.names() == [second.name]


def test_an_absent_disk_and_a_changed_password_are_no_damage(tmp_path):
    quick_recent(site := Site(tmp_path))
    stream = site.take().streams[0]
    with store.reading(site.settings) as catalogue:
        recent = batches.recent(catalogue.restic)
        site.destination.rename(tmp_path / "away")
        site.destination.mkdir()
        for work in (lambda: catalogue.read(stream), lambda: recent.run("snapshots"), lambda: repaired(site)):
            with pytest.raises(errors.NoRepositoryError):
                work()
    (tmp_path / "away").rename(site.destination)  # fails unless that is still empty
    catalogue.restic.run("key", "passwd", f"--new-password-file={site.config}")
    for work in (lambda: commands.read_back(site.settings, print), lambda: repaired(site)):
        with pytest.raises(errors.WrongPasswordError):
            work()
    assert not now(site)["damage"] and status.last_round(site.settings).done == 0


@nightly
@pytest.mark.parametrize("lost", ["wal", "wal/config", "index", "snapshots", "data", "keys"])
def test_the_archive_goes_on_after_a_loss_and_makes_it_no_worse(tmp_path, lost):
    quick_recent(site := Site(tmp_path))
    upload(site, 1)
    backup(site)
    (site.destination / lost).rename(tmp_path / "lost")
    if lost.startswith("wal"):
        upload(site, 2)
    checking.check(site.settings)
    assert now(site)["state"] == "damaged"
    assert repaired(site) == ["damaged" * (lost == "data"), ""]
    assert wal(site) == {"wal": [2], "wal/config": [1, 2]}.get(lost, [1])


@nightly
def test_a_repair_may_die_after_each_change_of_a_file(tmp_path, monkeypatch):
    for allowed in itertools.count():
        first, calls = backup(site := Site(tmp_path / str(allowed)), IMAGE[::-1]), itertools.count()
        harm_snapshot(site, "data", first.of("images")[0].snapshot, "changed")
        harm_snapshot(site, "snapshots", first.of("state")[0].snapshot, "changed")

        def mortal(work, calls=calls, allowed=allowed):
            def run(*arguments):
                work(*arguments)
                if next(calls) == allowed:
                    raise SystemExit

            return run

        with monkeypatch.context() as patch, suppress(SystemExit):
            for name in ("put", "set_aside"):
                patch.setattr(files, name, mortal(getattr(files, name)))
            repaired(site)
            break
        assert now(site)["state"] == "damaged"
        assert repaired(site)[0] == "damaged" and site.content(first.name, "state")
    assert allowed > 5


@nightly
@pytest.mark.parametrize("kind", ["sftp", "s3"])
def test_a_server_is_repaired_too_and_its_outage_is_no_damage(tmp_path, kind):
    quick_repository(target := tmp_path / "target")
    folder = tmp_path / "server"
    with backup_servers.s3(folder, "eu-test-1") if kind == "s3" else backup_servers.sftp(folder, target) as settings:
        site = Site(tmp_path / "site", ready=False, **settings)
        first = backup(site)
        harm_snapshot(site, "data", first.of("images")[0].snapshot, "changed")
        harm_snapshot(site, "data", first.of("topology")[0].snapshot, "removed")
        assert site.run("take")["damage"] == "uncertain"
        harm_snapshot(site, "snapshots", first.of("state")[0].snapshot, "shortened")
        harm_snapshot(site, "keys", "", "removed")
        harm(Restic(site.settings.access), "config", "changed")
        with pytest.raises(errors.DamagedError, match="missing or changed: config, keys/"):
            states(site)
        assert repaired(site) == [""] * 3 and site.content(first.name, "images") == {"": IMAGE}
    with pytest.raises(errors.UnreachableError):
        commands.read_back(site.settings, print)
    assert now(site)["state"] == "ok"


@pytest.mark.parametrize("place", [record.MAIN, record.WAL])
def test_no_period_is_called_recoverable_during_damage(tmp_path, place):
    settings = Site(tmp_path).settings
    summaries.note(settings, "a/db", 9, state="archiving", saved=9, periods=[{"from": 1, "until": 9}])

    def shown():
        return str(backups._archive("a/db", summaries.one(settings, "a/db", 10)))

    assert "recoverable" in shown()
    record.note(store.records(settings), place, "a file is missing")
    assert "recoverable" not in shown() and "--repair" in shown()
