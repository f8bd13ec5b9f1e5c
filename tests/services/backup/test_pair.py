"""Two services as programs, with a real ZooKeeper, restic, an SFTP server and agents. The times are the product's."""

from __future__ import annotations

import asyncio
import base64
import json
import signal
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
from harness.free_ports import free_port
from harness.waiting import eventually
from labs import archive_lab, backup_data
from labs.backup_site import ONLY_LAST, Site, quick_repository
from real_servers import backup_servers
from real_servers.small_zookeeper import ZooKeeper
from samples import archived_database

from services.backup import admin_files, handover, lease, parts, restic_locks, status, store, take
from services.backup.parts.zookeeper import session
from services.console.data import backups
from services.console.settings import Endpoints
from services.database.archive.spool import Spool
from utopia_lib.backups import chains
from utopia_lib.backups.batches import Batches
from utopia_lib.backups.errors import HeldError, StandbyError
from utopia_lib.http import trust
from utopia_lib.http.blocking import Connection

pytestmark = [pytest.mark.services, pytest.mark.timeout(1200)]
SECONDS = 120
READER = {"Authorization": f"Basic {base64.b64encode(b'reader:secret').decode()}"}


class Service(Site):
    def serve(self, stack):
        self.process = stack.enter_context(self.start("serve"))
        stack.callback(self.process.kill)
        eventually(lambda: self.get("/health")[0] == 200, SECONDS, "the service does not listen")

    def get(self, path, headers=READER, login=""):
        own = self.settings
        tls = trust.with_login(own.ca, login, login) if login else trust.context(own.ca)
        with suppress(ConnectionRefusedError), Connection(f"https://{own.bind}", SECONDS, tls=tls) as connection:
            answer = connection.ask("GET", path, headers=headers)
            return answer.status, answer.read().decode()
        return 0, ""

    def metrics(self):
        return dict(line.split() for line in self.get("/metrics")[1].splitlines() if not line.startswith("#"))

    def may_unlock(self):
        return restic_locks._peer(self.settings)[1] == lease.term(self.settings) != ""

    def writes(self):
        return bool(lease.term(self.settings))


@pytest.fixture
def pair(tmp_path):
    (tmp_path / "login").write_text("reader:secret")
    (tmp_path / "zookeeper").mkdir()
    quick_repository(target := tmp_path / "target")
    zookeeper, binds = ZooKeeper(tmp_path / "zookeeper"), [f"127.0.0.1:{free_port()}" for _ in range(2)]
    with ExitStack() as stack:
        platform = stack.enter_context(backup_data.running(tmp_path))
        common = {key: platform.config[key] for key in ("certificate", "key", "ca", "consoles", "scheduler", "agents")}
        common |= stack.enter_context(backup_servers.sftp(tmp_path / "sftp", target))
        common |= {"login_file": str(tmp_path / "login"), "keep": ONLY_LAST, "every": "never"}
        common["zookeeper"] = {"servers": [zookeeper.address], "login_file": common["login_file"]}
        first = Service(tmp_path / "first", ready=False, bind=binds[0], peer=binds[1], **common)
        second = Service(tmp_path / "second", ready=False, bind=binds[1], peer=binds[0], is_second=True, **common)
        Path(second.settings.state_file).unlink()
        Path(second.settings.topology_folder, "cluster.yaml").unlink()
        stack.callback(zookeeper.stop)
        direct = Site(tmp_path / "direct", ready=False, destination=str(target))
        archive_lab.quick_recent(direct)
        urls = Endpoints(tuple(f"https://{each}" for each in binds), ca=common["ca"])
        console = SimpleNamespace(backup=urls, certificate=platform.console, key=platform.console)
        yield SimpleNamespace(
            first=first,
            second=second,
            direct=direct,
            zookeeper=zookeeper,
            platform=platform,
            console=console,
            stack=stack,
        )


def until_it_writes(writer, other, event):
    def has_begun():
        writes = writer.writes()
        assert not (writes and other.writes()), "both write"
        return writes

    eventually(has_begun, SECONDS, f"no takeover after {event}")


def test_without_an_election_both_read_and_neither_writes(pair):
    first, second, direct, start = pair.first, pair.second, pair.direct, int(time.time()) - 100
    take.application(direct.settings, archived_database.source("shop/db", "postgres:15", "one", start), print)
    archived_database.store_wal(direct.settings, "shop/db", start, start + 50)
    for each in (first, second):
        each.serve(pair.stack)
        assert each.metrics() == {"utopia_backup_leader": "0.0"}
        assert len(each.run("list")["backups"]) == 1
        for words in (["take"], ["repair"], ["remove", direct.names()[0]]):
            with pytest.raises(StandbyError):
                each.run(*words)
    eventually(lambda: admin_files.exist(second.settings), SECONDS, "the second has no copy")

    proof = {"Authorization": handover.proof(second.settings)}
    attempts = (
        (proof, second.settings.key),
        (READER, second.settings.key),
        (proof, pair.platform.console),
        (proof, ""),
    )
    assert [first.get(handover.PATH, *each)[0] for each in attempts] == [200, 403, 403, 403]

    first.process.kill()

    async def restore():
        saved = (await backups.archive(pair.console, "shop/db"))["saved"]
        name = (await backups.archive(pair.console, "shop/db", "newest"))["backup"]["name"]
        async with backups.files(pair.console, "shop/db", name) as response:
            return saved, json.loads((await response.read()).splitlines()[-1])

    assert asyncio.run(restore()) == (start + 50, {"end": True})

    first.change(peer="")  # it writes without an election now, so the second must not stand
    first.serve(pair.stack)
    eventually(lambda: not admin_files.exist(second.settings), SECONDS, "the second keeps its copy")
    assert first.metrics()["utopia_backup_leader"] == "1.0"
    archive = json.loads(first.get("/v1/apps/shop/db/archive", login=pair.platform.console)[1])  # as a new admin node
    assert (archive["saved"], archive["periods"]) == (start + 50, [{"from": start, "until": start + 50}])


@pytest.mark.nightly
def test_backups_and_the_archive_outlast_a_dead_and_a_frozen_writer(pair):
    first, second, direct = pair.first, pair.second, pair.direct
    pair.platform.define("shop/db").setdefault("labels", {})["utopia-database"] = "postgres:15"
    (agent := pair.platform.agents["one"]).mounted.append(folder := agent.store("shop/db"))
    (spool := Spool(folder / "15_1")).path.mkdir()

    def archive():
        mark = spool.mark("0" * 24)
        eventually(lambda: not any(spool.path.glob("[0-9]*")), SECONDS, "no upload is confirmed")
        (chain,) = chains.chains(Batches(direct.catalogue(), "first").of["shop/db"], ())  # a gap would start another
        assert mark in chain.batches[-1].marks

    def back_up(writer):
        result = writer.run("take")
        assert (result["destination_damage"], result["retention"]) == ("", "")
        for part in ("state", "topology"):
            assert direct.content(result["name"], part) == {
                each.key: b"".join(each.blocks) for each in parts.named(part).save(first.settings, print)
            }
        return result

    pair.zookeeper.start()
    with session.opened(first.settings.zookeeper) as client:
        client.create("/utopia", b"what a backup saves")
    second.serve(pair.stack)
    first.serve(pair.stack)
    until_it_writes(first, second, "the start")
    archive()
    oldest = back_up(first)["name"]
    assert (first.metrics()["utopia_backup_leader"], second.metrics()) == ("1.0", {"utopia_backup_leader": "0.0"})

    first.process.terminate()
    assert first.process.wait(SECONDS) == 0
    Path(first.settings.state_file).write_text('2-0123456789ab\n{"files": {"secrets/root": "rotated"}}\n')
    Path(first.settings.release_file).write_text('{"release": "9.9.9"}')
    first.serve(pair.stack)
    files = admin_files.packed(first.settings)
    eventually(lambda: admin_files.read(second.settings) == files, SECONDS, "the copy is old")
    until_it_writes(first, second, "a restart")

    first.process.kill()
    until_it_writes(second, first, "a kill")
    archive()
    assert not second.may_unlock()
    assert oldest in back_up(second)["removed"]

    first.serve(pair.stack)
    until_it_writes(first, second, "the return")
    eventually(first.may_unlock, SECONDS, "the second does not rest")
    archive()
    back_up(first)  # what the second has removed is no damage

    stale = store.restic(first.settings)
    first.process.send_signal(signal.SIGSTOP)
    until_it_writes(second, first, "a freeze")
    archive()
    with pytest.raises(StandbyError):
        first.run("take")
    Path(first.settings.folder, "hold").touch()
    first.process.send_signal(signal.SIGCONT)
    eventually(lambda: store.is_held(second.settings), SECONDS, "the second knows no hold")
    with pytest.raises(HeldError):
        second.run("take")
    Path(first.settings.folder, "hold").unlink()
    until_it_writes(first, second, "the thaw")
    with pytest.raises(StandbyError):
        stale.prune()
    archive()
    assert not store.is_held(second.settings)

    pair.zookeeper.stop()
    eventually(lambda: not first.writes(), SECONDS, "it writes without ZooKeeper")
    assert [status.current(each.settings, time.time())["damage"] for each in (first, second)] == ["", ""]
    direct.check()
