"""What a service does with restic and with its records when it stops or starts being the writer."""

from __future__ import annotations

import hashlib
import subprocess
import time
from contextlib import ExitStack
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from harness.waiting import eventually
from labs.backup_site import ONLY_LAST, Site

from services.backup import handover, lease, removals, restic_locks, retention, status, store, take
from services.backup.archive import places
from services.backup.damage import record
from services.backup.damage.copies import Copies
from utopia_lib.backups.catalogue import DRAFT
from utopia_lib.backups.errors import BusyError, StandbyError
from utopia_lib.service.accounts.removals import LOST

pytestmark = pytest.mark.services


@pytest.fixture
def site(tmp_path):
    made = Site(tmp_path / "site", bind="127.0.0.1:1", peer="127.0.0.1:2", keep=ONLY_LAST)
    grant(made, "one")
    return made


def grant(site, term, seconds=3600):
    lease.write(site.settings, term, lease.now() - lease.SECONDS + seconds)


@pytest.mark.parametrize(("term", "seconds"), [("one", -1), ("two", 3600), ("", 3600)])
def test_restic_ends_with_its_term_and_keeps_its_lock_to_the_end(site, term, seconds):
    restic = store.restic(site.settings)
    with restic.start("backup", "--stdin", stdin=subprocess.PIPE) as run:
        run.process.stdin.write(bytes(1 << 20))  # it reads only after it has the lock
        grant(site, term, seconds)
        with pytest.raises(StandbyError):
            run.finish()
    with pytest.raises(StandbyError):
        restic.prune()
    assert len(locks(site)) == 1 and not site.catalogue().tags
    grant(site, "three")
    site.take_application("a/db", b"rows")
    assert not locks(site)


def locks(site):
    return list((site.destination / "locks").iterdir())


@pytest.mark.parametrize(("exclusive", "minutes"), [(True, 1), (True, 600), (False, 600)])
def test_a_lock_of_any_age_stays_until_the_other_service_rests(site, exclusive, minutes):
    host = "other"
    settings, taken = site.settings, datetime.fromtimestamp(time.time() - 60 * minutes, UTC).isoformat()
    sealed = site.sealed({"time": taken, "exclusive": exclusive, "hostname": host, "pid": 1 << 30})
    (lock := site.destination / "locks" / hashlib.sha256(sealed).hexdigest()).write_bytes(sealed)
    restic_locks.note_peer(settings, host, "an earlier term", rests=True)
    restic_locks.note_peer(settings, host, "one", rests=False)
    with pytest.raises(BusyError, match=f"restic on {host} has locked") as caught:
        site.take_application("a/db", b"rows") if exclusive else retention.leftovers(settings, print, prune=True)
    assert "node replace" in caught.value.next_step
    assert exclusive or [site.take_application("a/db", b"rows").name] == site.names()
    assert locks(site) == [lock]
    restic_locks.note_peer(settings, host, "one", rests=True)
    retention.leftovers(settings, print, prune=True)
    assert not locks(site)


def test_a_service_rests_only_when_its_term_and_its_restic_have_ended(site):
    def rests():
        return handover.offer(site.settings, "")["rests"]

    assert not rests()
    with ExitStack() as stack:
        with store.adding(site.settings) as restic:  # our process ends, and restic stays
            run = stack.enter_context(replace(restic, fence=None).start("backup", "--stdin", stdin=subprocess.PIPE))
        grant(site, "one", -1)
        assert not rests()
        run.stop()
    assert rests()
    with places.steady(site.settings):
        assert not rests()


def test_a_lease_is_void_on_another_node_and_after_a_boot(site, monkeypatch):
    assert (lease.term(site.settings), lease.term(replace(site.settings, bind="127.0.0.1:3"))) == ("one", "")
    monkeypatch.setattr("services.backup.earlier_boot.this_boot", lambda: "another")
    assert not lease.term(site.settings)


@pytest.mark.parametrize("is_alone", [False, True])
def test_what_the_other_writer_has_removed_is_no_damage(site, tmp_path, is_alone):
    old = site.take()
    grant(site, "one", -1)
    new = Site(tmp_path / "other", ready=False, destination=str(site.destination), keep=ONLY_LAST)
    eventually(lambda: new.take() and old.name not in site.names(), 120, "the old backup stays")
    assert not site.run("list")["damaged"]
    handover.begin_term(site.settings)
    site.change(peer="") if is_alone else grant(site, "two")
    assert not site.run("list")["damaged"]
    copies = Copies(store.records(site.settings), store.restic(site.settings))
    assert copies.content(f"snapshots/{old.streams[0].snapshot}"), "a repair may still need it"
    site.destination.rename(away := tmp_path / "away")
    assert LOST in {each.path for each in removals.known_after(site.settings, time.time() - 1000)}
    away.rename(site.destination)
    lost = site.take().streams[0].snapshot
    assert not copies.content(f"snapshots/{old.streams[0].snapshot}")
    (site.destination / "snapshots" / lost).unlink()
    assert site.run("list")["damaged"]


def test_the_backup_of_a_lost_writer_is_repeated_at_once(site):
    with store.writing(site.settings, print) as catalogue:
        take.Writer(site.settings, catalogue, print).commit((), "", DRAFT)
    site.run("status", "--refresh")
    assert status.is_due(site.settings, time.time() + status.PAUSE_SECONDS)


@pytest.mark.parametrize(("other", "is_whole", "found"), [({}, False, 1), ({}, True, 0), ({record.WAL: "b"}, False, 2)])
def test_only_a_repair_that_knew_a_finding_clears_it(site, other, is_whole, found):
    record.note(records := store.records(site.settings), record.MAIN, "a", ["lost"])
    record.adopt(records, record.Damage(other), is_whole=is_whole)
    assert (len(record.read(records).found), record.read(records).lost) == (found, [] if is_whole else ["lost"])
