"""No load of ZooKeeper revives access: a console, the backup service, restic and ZooKeeper."""

from __future__ import annotations

import asyncio
import json
import time
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest
from harness.free_ports import free_port
from kazoo.security import make_digest_acl_credential
from labs import backup_data
from labs.backup_site import ONLY_LAST, Site
from real_servers.small_zookeeper import ZooKeeper
from stand_ins.backup_parts import quiet
from stand_ins.small_console import Tree, serving, small_console, token_of

from bootstrap.base.errors import BackupError
from bootstrap.operations.stores import removals as rewinding
from services.backup import commands, removals, server, store, take
from services.backup.damage import repair
from services.backup.parts.zookeeper import session
from services.console.api import limits
from services.console.platform import removals as handing
from services.console.settings import Endpoints
from utopia_lib.backups import access
from utopia_lib.service import http_server
from utopia_lib.service.accounts import tokens
from utopia_lib.service.accounts.accounts import Accounts
from utopia_lib.service.accounts.company import CompanyAccounts
from utopia_lib.service.accounts.people import Person
from utopia_lib.service.accounts.removals import Removal
from utopia_lib.service.accounts.robots import Owner, Robots

pytestmark = pytest.mark.services
SUPER = ("super", "the superuser's secret")
OLD, NEW = "the former password", "the present password"


@pytest.fixture(scope="module")
def zookeeper(tmp_path_factory):
    option = f"-Dzookeeper.DigestAuthenticationProvider.superDigest={make_digest_acl_credential(*SUPER)}"
    made = ZooKeeper(tmp_path_factory.mktemp("zookeeper"), options=[option])
    made.start()
    yield made
    made.stop()


class Platform:
    """The console has its documents in memory. They go to ZooKeeper for a backup, and come back after a load."""

    def __init__(self, folder, zookeeper, certificates):
        (folder / "login").write_text(":".join(SUPER))
        section = {"servers": [zookeeper.address], "login_file": str(folder / "login"), "trees": ["/utopia"]}
        own = {key: certificates.config[key] for key in ("certificate", "key", "ca", "consoles")}
        self.port, self.tree = free_port(), Tree()
        own |= {"bind": f"127.0.0.1:{self.port}", "login_file": section["login_file"]}
        self.site = Site(folder / "site", zookeeper=section, **own)
        service = Endpoints((f"https://127.0.0.1:{self.port}",), ca=own["ca"])
        login = str(certificates.console)
        self.console = small_console(self.tree, backup=service, certificate=login, key=login)
        self.accounts, self.robots = Accounts(self.console.store), Robots(self.console.store)

    @asynccontextmanager
    async def service(self):
        tls, readers = server.check(self.site.settings, "test")
        async with http_server.listening(
            server.application(self.site.settings, readers), "127.0.0.1", self.port, tls=tls
        ):
            yield

    async def ask(self, method, path, token="", body=None):
        async with serving(self.console) as client:
            answer = await client.request(method, path, json=body, headers={"Authorization": f"Bearer {token}"})
            assert answer.status == 200
            return await answer.json()

    async def person(self, name, password=OLD):
        return (await self.accounts.welcome(await self.accounts.invite(name, ["shop"], False), password)).token

    async def works(self, token):
        return await tokens.owner(self.console.store, token) is not None

    def fill(self, nodes):
        with session.opened(self.site.settings.zookeeper) as client:
            client.delete("/utopia", recursive=True)
            for path, (data, _) in sorted({"/utopia": (b"", 0), **nodes}.items()):
                client.create(path, data)

    def backup(self):
        self.fill(self.tree.nodes)
        return take.platform(self.site.settings, quiet).name

    def load(self, name, *, lost=True):
        self.fill({} if lost else self.tree.nodes)
        facts = commands.load(self.site.settings, name, "zookeeper", quiet)["facts"]
        with session.opened(self.site.settings.zookeeper) as client:
            self.tree.nodes = {path: (node.data, 0) for path, node in session.read(client).items()}
        return facts

    def snapshots(self):
        return [each for each, tags in self.site.catalogue().tags.items() if tags["utopia"] == removals.ROLE]

    def stored(self):
        found = removals.after(self.site.settings, self.site.catalogue(), 0.0, self.site.settings.lineage)
        return [each.path for each in found]


@pytest.fixture
def platform(tmp_path, zookeeper, monkeypatch):
    monkeypatch.setattr(handing, "WAIT_SECONDS", 60.0)
    monkeypatch.setattr(limits, "SECONDS", 120.0)  # a request includes that wait
    with backup_data.running(tmp_path) as certificates:
        yield Platform(tmp_path, zookeeper, certificates)


@pytest.mark.parametrize("release", ["this", "0.6.0"])
def test_no_kind_of_ended_access_returns_on_a_new_admin_node(platform, release, tmp_path):
    async def story():
        ask, accounts = platform.ask, platform.accounts
        operator = await token_of(platform.console, "ops1", (), operator=True)
        ended = {name: await platform.person(name) for name in ("removed", "reset", "left")}
        ended["ci"] = await platform.robots.create(Owner("shop", "ci"), days=9, by="ops1")
        company = CompanyAccounts(platform.console.store, 3600)
        ended["company"] = (await company.login("id", Person("company", ("shop",)))).token
        demoted = await token_of(platform.console, "demoted", ("shop", "bank"), operator=True)
        link = await accounts.invite("invited", ["shop"], False)
        kept = [operator, demoted, (await accounts.new_token("left")).token]
        kept.append(await platform.robots.create(Owner("shop", "other"), days=9, by="ops1"))
        ended["of removed"] = await platform.robots.create(Owner("shop", "theirs"), days=9, by="removed")
        ended["of demoted"] = await platform.robots.create(Owner("bank", "theirs"), days=9, by="demoted")
        await platform.person("gone")
        kept.append(await platform.robots.create(Owner("shop", "handed"), days=9, by="gone"))
        if release == "0.6.0":
            platform.tree.nodes = {
                path: (data and json.dumps({k: v for k, v in json.loads(data).items() if k != "since"}).encode(), 0)
                for path, (data, _) in platform.tree.nodes.items()
                if "/removals" not in path
            }
        name = platform.backup()
        await company.shut_out("id", "company")
        async with platform.service():
            reset = await ask("POST", "/v1/people", operator, {"name": "reset", "teams": ["shop"]})
            answers = [
                await ask("POST", f"/v1/welcome/{reset['link'].rpartition('/')[2]}", body={"password": NEW}),
                await ask("DELETE", "/v1/people/removed", operator),
                await ask("DELETE", "/v1/people/gone?keep_tokens=true", operator),
                await ask("DELETE", "/v1/tokens/shop/ci", operator),
                await ask("PUT", "/v1/people/demoted", operator, {"teams": ["shop", "new"]}),
                await ask("POST", "/v1/people", operator, {"name": "invited", "teams": ["shop"]}),
                await ask("POST", "/v1/logout", ended["left"]),
            ]
        assert not any("warning" in each for each in answers)
        assert await platform.console.store.names("removals") == []
        platform.site.change(folder=str(tmp_path / "new admin node"))
        assert "notes" not in platform.load(name)
        assert [name for name, token in ended.items() if await platform.works(token)] == []
        assert all([await platform.works(token) for token in kept])
        assert {each.by for each in await platform.robots.list()} == {"ops1"}
        assert not await accounts.exists("removed") and not await accounts.invited(link)
        assert not await accounts.login("reset", OLD) and await accounts.login("reset", NEW)
        assert await accounts.of_token(demoted) == Person("demoted", ("shop",))

    asyncio.run(story())


def test_a_name_that_was_given_again_stays_only_in_later_backups(platform):
    async def both():
        return await platform.person("dev3"), await platform.robots.create(Owner("shop", "ci"), days=9, by="dev3")

    async def story():
        first, older = await both(), platform.backup()
        assert await platform.accounts.remove("dev3") and await platform.robots.remove(Owner("shop", "ci"))
        second = await both()
        async with platform.service():
            assert await handing.warning(platform.console) == {}
        newer = platform.backup()
        for name, valid in ((older, []), (newer, list(second))):
            platform.load(name)
            assert [token for token in (*first, *second) if await platform.works(token)] == valid
        assert commands.compare(platform.site.settings, newer, (), quiet)["differences"] == {"zookeeper": []}
        removals.add(platform.site.settings, [Removal("people/dev3", time.time())])  # as during a rehearsal
        assert commands.compare(platform.site.settings, newer, (), quiet)["differences"] == {"zookeeper": []}

    asyncio.run(story())


@pytest.mark.parametrize(
    ("missing", "is_locked"),
    [
        ((), False),
        (("copy",), False),
        (("destination",), False),
        (("destination", "stored record"), False),
        (("destination", "copy"), True),
        (("destination", "start of the copy"), True),
        (("service",), True),
        (("role",), True),
    ],
    ids=str,
)
def test_earlier_files_of_zookeeper_revive_no_one_either(platform, monkeypatch, missing, is_locked):
    site = platform.site

    def call(_context, *words):
        if "service" in missing:
            raise BackupError("it is broken")
        return site.run(*words)

    def take_away():
        if "destination" in missing and site.destination.exists():
            site.destination.rename(site.destination.with_name("unmounted"))

    monkeypatch.setattr(rewinding.service, "call", call)
    monkeypatch.setattr(rewinding.marks, "session_of", lambda *_: session.opened(site.settings.zookeeper))
    cluster = SimpleNamespace(with_role=lambda role: role == "console" or "role" not in missing)

    async def story():
        removed, kept = await platform.person("dev3"), await platform.person("dev4")
        robot = await platform.robots.create(Owner("shop", "ci"), days=9, by="dev3")
        if "start of the copy" in missing:
            platform.fill(platform.tree.nodes)
        else:
            platform.backup()
        since = time.time()
        assert await platform.accounts.remove("dev3") and await platform.robots.remove(Owner("shop", "ci"))
        if "stored record" in missing:
            take_away()
        async with platform.service():
            assert bool(await handing.warning(platform.console)) == ("stored record" in missing)
        take_away()
        if "copy" in missing:
            (store.records(site.settings) / "removals.json").write_text("[")
        assert rewinding.repeat(SimpleNamespace(cluster=cluster), since)[-1:] == [access.LOCKED] * is_locked
        with session.opened(site.settings.zookeeper) as client:
            platform.tree.nodes = {path: (node.data, 0) for path, node in session.read(client).items()}
        assert [await platform.works(token) for token in (removed, robot, kept)] == [False, False, not is_locked]
        assert not await platform.accounts.login("dev3", OLD)
        if "stored record" in missing:
            site.destination.with_name("unmounted").rename(site.destination)
            platform.backup()
            assert "people/dev3" in platform.stored()

    asyncio.run(story())


@pytest.mark.parametrize("away", ["service", "destination"])
def test_a_removal_that_cannot_be_stored_works_warns_survives_a_load_and_is_stored_later(platform, away, monkeypatch):
    monkeypatch.setattr(handing, "PAUSE_SECONDS", 0.01)
    destination = platform.site.destination

    async def story():
        operator = await token_of(platform.console, "ops1", (), operator=True)
        token, name = await token_of(platform.console, "dev3"), platform.backup()
        if away == "service":
            answer = await platform.ask("DELETE", "/v1/people/dev3", operator)
        else:
            unmounted = destination.rename(destination.with_name("unmounted"))
            async with platform.service():
                answer = await platform.ask("DELETE", "/v1/people/dev3", operator)
            unmounted.rename(destination)
        assert "the backups do not have it yet" in answer["warning"] and not await platform.works(token)
        platform.load(name, lost=False)
        assert not await platform.works(token) and platform.stored() == []
        async with platform.service(), asyncio.timeout(60):
            leader = asyncio.create_task(handing.run(platform.console))
            while await platform.console.store.names("removals"):
                await asyncio.wait([leader], timeout=0.05)
            leader.cancel()
        assert platform.stored() == ["people/dev3"]

    asyncio.run(story())


def test_retention_leaves_one_snapshot_with_what_the_oldest_backup_needs(platform, monkeypatch):
    monkeypatch.setattr(removals, "MARGIN_SECONDS", 0)
    settings, now = platform.site.settings, time.time()
    removals.add(settings, [Removal("people/before", now - 100)])
    platform.backup()
    assert platform.snapshots() == []
    later = Removal("people/later", time.time())
    (store.records(settings).parent / "hold").touch()
    removals.add(settings, [later])
    (store.records(settings).parent / "hold").unlink()
    removals.add(settings, [later, Removal("people/much-later", now + 1000)])
    store.records(settings).joinpath("names").write_text(
        "\n".join(time.strftime("%Y%m%d-%H%M%S", time.gmtime(later.at + each)) for each in range(60))
    )  # so the next backups are named after the removal, however fast this runs
    platform.backup()
    assert len(platform.snapshots()) == 1 and platform.stored() == ["people/later", "people/much-later"]
    platform.site.change(keep=ONLY_LAST)
    platform.backup()
    assert len(platform.snapshots()) == 1 and platform.stored() == ["people/much-later"]
    assert not store.damage(settings).found
    platform.site.check()


def test_damaged_records_lock_older_logins_also_after_a_repair(platform):
    settings = platform.site.settings

    async def story():
        given = await platform.person("dev3"), await platform.robots.create(Owner("shop", "ci"), days=9, by="dev3")
        name, before = platform.backup(), set(platform.site.destination.glob("data/*/*"))
        removals.add(settings, [Removal("people/dev3", time.time())])
        for pack in set(platform.site.destination.glob("data/*/*")) - before:
            pack.chmod(0o600)
            pack.write_bytes(bytes(pack.stat().st_size))
        for is_repaired in (False, True):
            if is_repaired:
                repair.repair(settings, quiet, lambda: take.platform(settings, quiet))
                assert not store.damage(settings).found
            assert platform.load(name)["notes"] == [access.LOCKED]
            assert not any([await platform.works(token) for token in given])
            assert not await platform.accounts.login("dev3", OLD)

    asyncio.run(story())


def test_without_backups_no_record_stays():
    async def story():
        console = small_console()
        await Accounts(console.store).logout(await token_of(console))
        assert len(await console.store.names("removals")) == 1
        assert await handing.warning(console) == {}
        assert await console.store.names("removals") == []

    asyncio.run(story())
