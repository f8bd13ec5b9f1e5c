"""The guide's three hosts with a common address, a shop on them, and the clock of an incident."""

from __future__ import annotations

import json
import re
import secrets
import shlex
import shutil
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import pairwise

from clients.marathon_api import IMAGE, SERVER
from harness.story import Story
from stand_ins.webhook_receiver import Receiver

from bootstrap.base.errors import ExitStatus
from labs import lab, production, restore_lab, vault
from labs.applications import Application
from labs.bare_hosts import JUMP, USER, Bare
from labs.ledger import Ledger
from labs.production import Production
from utopia_lib.base import atomic
from utopia_lib.base.errors import Exit

NAME, SUBNET = "three", 99
HOSTS = ("admin-1", "control-1", "control-2")
ADDRESS = f"172.30.{SUBNET}.30"
DATABASE, PAIR = "trust/ledger-postgres", "trust/pair"
PATIENCE = 420  # s. Only the benchmark judges the times
_QUIET = 30  # s after an operation, in which the alerts take a silent host for one that reboots
ALERT, INSTANCES, DEPLOYED = "an alert names the host", "all instances run", "a developer has scaled"
SAVED, RESTORE, REPLACE = "the archive goes on", "the command for the database", "the command for the host"
FAILOVER = "no writes with a standby"
GOALS = {ALERT: 90, INSTANCES: 60, DEPLOYED: 60, SAVED: 300, RESTORE: 60, FAILOVER: 30, REPLACE: None}


@dataclass(frozen=True)
class Shop:
    """`front` is stateless. `app` is the application of `ledger`, and its instances pull from the registry.

    `paired` writes to its second database, which has a standby.
    """

    site: Production
    alerts: Receiver
    front: Application
    app: Application
    ledger: Ledger
    paired: Ledger

    def open(self) -> None:
        """Deploy both applications, and take a backup."""
        self.front.utopia("deploy")
        self.app.utopia("deploy")
        for name in ("POSTGRES", "PAIR"):
            self.app.utopia(f"database connect {name}", "-c", "CREATE TABLE IF NOT EXISTS t (n int PRIMARY KEY)")
        self.site.run("backup").expect()

    def database_host(self) -> str:
        return self._listed(DATABASE)["host"]

    def _listed(self, app: str) -> dict:
        return next(each for each in self.app.document("database list", status=None)["databases"] if each["app"] == app)

    def standby_host(self) -> str:
        """Wait for a synchronous standby."""

        def host() -> str | None:
            pair = self._listed(PAIR).get("health", {}).get("pair") or {}
            return pair.get("synchronous") and pair["standby"]["host"]

        return lab.wait_for("a synchronous standby", host, within=PATIENCE, every=3)

    def put_database_on(self, host: str) -> None:
        if self.database_host() != host:
            self.app.utopia(f"data remove -a {DATABASE} --host {host} --yes", status=None)  # from an earlier visit
            self.app.utopia(f"database move POSTGRES --to {host} --yes")

    def wait_until_saved(self, moment: float) -> None:
        """Wait until the archive has the writes up to a time."""

        def is_saved() -> bool:
            archive = self.app.document("database backups POSTGRES", status=None).get("archive") or {}
            return (archive.get("saved") or 0) >= moment

        lab.wait_for("the archive has these writes", is_saved, within=PATIENCE, every=5)

    def instances(self, hosts: tuple[str, ...] = HOSTS) -> Counter[str]:
        """Count the containers of the stateless applications on these hosts, by application."""
        listing = """docker ps --format '{{.Label "MESOS_TASK_ID"}}'"""
        tasks = [task for host in hosts for task in self.site.on(host, listing).split()]
        return Counter(task.partition(".")[0] for task in tasks if task.startswith(("trust_front.", "trust_ledger.")))

    def firing(self, since: int) -> list[dict]:
        """Return the alerts that began, from a number of calls on."""
        bodies = self.alerts.accepted("/")[since:]
        return [alert for body in bodies for alert in body["alerts"] if alert["status"] == "firing"]

    def wait_until_whole(self) -> None:
        lab.wait_for("a healthy platform", lambda: lab.healthy(self.site.spec), within=PATIENCE, every=5)


class Incident:
    """A fault of the host with the database. `seconds`: a row of the table -> its time."""

    def __init__(self, shop: Shop, host: str, fault: Callable[[str], None]) -> None:
        self.shop, self.host, self.seconds = shop, host, {}
        shop.put_database_on(host)
        if shop.standby_host() == host:
            shop.app.utopia("database switch PAIR --yes")
            shop.standby_host()
        self._calls, self._others = len(shop.alerts.accepted("/")), tuple(each for each in HOSTS if each != host)
        with shop.ledger.writing(), shop.paired.writing():
            shop.wait_until_saved(time.time() + _QUIET)
            self.began = time.time()  # Docker kills a host at once, but takes long to delete its disk
            fault(host)
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda watch: watch(), (self._alert, self._applications, self._database)))
            times = [self.began, *(each for each in list(shop.paired.confirmed.values()) if each > self.began)]
            self.seconds[FAILOVER] = max(later - earlier for earlier, later in pairwise([*times, time.time()]))
        self.lost_seconds = shop.ledger.write_off(self.began)

    def alerts(self) -> list[dict]:
        return self.shop.firing(self._calls)

    def replace_host(self) -> None:
        """Rent a machine, and run the command that `status` prints."""
        site, last = self.shop.site, 21 + HOSTS.index(self.host)
        words = re.search(r"next: bootstrap (node replace .*)", site.run("status").expect(ExitStatus.UNHEALTHY).out)[1]
        site.hosts.add(Bare(self.host, site.address(last), nested=True))
        site.hosts.give_sources(self.host)
        words = shlex.split(words.replace("NEW_ADDRESS", site.address(last)))
        key = f"--host-key={production.fingerprint(site.hosts, self.host)}"  # a person would confirm it
        self.seconds[REPLACE] = lab.bootstrap(*words, key).expect().seconds

    def _await(self, row: str, probe: Callable[[], object]) -> None:
        lab.wait_for(row, probe, within=PATIENCE, every=2)
        self.seconds[row] = time.time() - self.began

    def _alert(self) -> None:
        self._await(ALERT, lambda: any(self.host in json.dumps(each["annotations"]) for each in self.alerts()))

    def _applications(self) -> None:
        front = self.shop.front
        self._await(INSTANCES, lambda: self.shop.instances(self._others) == {"trust_front": 3, "trust_ledger": 3})
        self._await(DEPLOYED, lambda: front.attempt("scale 4").returncode == Exit.OK)
        front.utopia("scale 3")

    def _database(self) -> None:
        shop = self.shop

        def advice() -> re.Match[str] | None:
            done = shop.app.attempt(f"why -a {DATABASE}")
            return re.search(r"utopia (database restore .*--to (?!HOST)\S+)", done.stdout) if done.returncode else None

        words = lab.wait_for("the command for the database", advice, within=PATIENCE, every=3)[1]
        asked = time.time()
        shop.app.utopia(f"{words} --yes")
        self.seconds[RESTORE] = time.time() - asked
        shop.ledger.wait_for_rows()
        shop.wait_until_saved(time.time())
        self.seconds[SAVED] = time.time() - self.began


@contextmanager
def written(story: Story) -> Iterator[Shop]:
    """Yield three bare hosts with the topology of `bootstrap init`, and the applications' folders."""
    with production.empty(story, NAME, SUBNET) as site:
        alerts = story.once("alerts", lambda: Receiver(site.folder, site.address(1)))
        story.once("topology", lambda: _write(site, alerts))
        front = Application(NAME, site.folder / "front").write(
            **{"name": "front", "team": "trust", "image": IMAGE, "command": ["sh", "-c", SERVER], "port": 8080},
            **{"health": "/", "cpu": 0.05, "memory": 32, "instances": 3, "update": {"watch": 0, "stop": "2s"}},
        )
        folder = shutil.copytree(restore_lab.SOURCES / "ledger", site.folder / "ledger", dirs_exist_ok=True)
        databases = {
            "POSTGRES": {"engine": "postgres"},
            "PAIR": {"engine": "postgres", "name": "pair", "standby": True},
        }
        app = Application(NAME, folder).write(instances=3, databases=databases)
        ledger = story.once("ledger", lambda: Ledger(ADDRESS, f"ledger.{NAME}.test", "postgres"))
        paired = story.once("paired", lambda: Ledger(ADDRESS, ledger.host, "pair"))
        with alerts.serving():
            yield Shop(site, alerts, front, app, ledger, paired)


def _write(site: Production, alerts: Receiver) -> None:
    hosts, every = site.hosts, site.address("[11:13]")
    groups = f"--admin={site.address(11)}", f"--control={every}", f"--agent={every}", f"--edge={every}"
    access = f"--user={USER}", f"--key={hosts.key}", f"--jump={hosts.jump_address}"
    access += (f"--host-key={hosts.jump_address}={production.fingerprint(hosts, JUMP)}",)
    lab.bootstrap("init", NAME, *groups, *access, f"--domain={NAME}.test", "--lab").expect()
    for last, host in enumerate(HOSTS, start=11):
        site.rent(host, last)
    atomic.write(site.password_file, secrets.token_hex(16))
    site.save_to(vault.sftp(hosts))
    site.set("utopia-backup", log_index=False)
    site.set("edge-address", address=ADDRESS)
    hook = {"url": f"{alerts.url}/", "http_config": {"tls_config": {"ca": alerts.ca}}}
    receivers = [{"name": "chat", "webhook_configs": [hook]}]
    site.set("alertmanager", config={"route": {"receiver": "chat"}, "receivers": receivers})
    lab.bootstrap("artifacts", "fetch", "--env", site.spec).expect()  # or each new admin node builds them
