"""A PostgreSQL with a standby on the cluster `local`: its clients, its faults, and what must hold through them."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from bisect import bisect_left
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import accumulate, pairwise
from threading import Event
from typing import NamedTuple

from bootstrap.base import paths
from bootstrap.drivers.docker_cli import docker
from bootstrap.topology import config
from labs import lab
from labs.applications import Application

TEAM, HOSTS, STORES = "standby", ("agent-1", "agent-2"), ("control-1", "control-2", "control-3")
DATABASE = f"{TEAM}/db"
SOURCE = paths.CHECKOUT / "tests/real_applications/witness"
_DIRECT = "host=/run/database user=app dbname=app"
_PATCH = """import json, sys, urllib.request as r, base64
login = json.load(open(sys.argv[1]))["restapi"]["authentication"]
headers = {"Authorization": "Basic " + base64.b64encode("{username}:{password}".format(**login).encode()).decode()}
r.urlopen(r.Request("http://127.0.0.1:8008/config", sys.argv[2].encode(), headers, method="PATCH"))"""


class Row(NamedTuple):
    """A confirmed row. `is_linked`: its client has used the URL, and not a member's own socket."""

    number: int
    sent: float
    confirmed: float
    timeline: int
    is_linked: bool


def with_backups(topology):
    topology["settings"]["utopia-backup"] = {"destination": "own-machines", "every": "never"}


def late_rows(rows):
    """Return the rows that a server took and confirmed after its successor had confirmed one."""
    ordered = sorted(rows, key=lambda row: row.confirmed)
    times, newest = [row.confirmed for row in ordered], [0, *accumulate((row.timeline for row in ordered), max)]
    return [row for row in ordered if newest[bisect_left(times, row.sent)] > row.timeline]


class Pair:
    """Each host has an application with clients. More clients write to each member itself, past links and fences."""

    def __init__(self, folder):
        self.apps = [Application(lab.NAME, folder / host) for host in HOSTS]
        self.app, self.rows = self.apps[0], []

    def deploy(self, **settings):
        """Deploy the first application with these settings of the database, and the second one if it is new."""
        for app, host in zip(self.apps, HOSTS, strict=True):
            if app is self.app or not app.folder.exists():
                shutil.copytree(SOURCE, app.folder, dirs_exist_ok=True)
                database = {"engine": "postgres", "name": "db"} | (settings if app is self.app else {})
                app.write(name=host, team=TEAM, memory=64, cpu=0.1, place={"only": {"host": host}})
                app.write(update={"watch": 0, "stop": "1s"}, databases={"DATABASE_URL": database}).utopia("deploy")

    def remove(self):
        for host in HOSTS:
            self.app.utopia(f"remove --yes -a {TEAM}/{host}", status=None)
        self.app.utopia(f"database remove --yes {DATABASE}", status=None)

    def sql(self, text, database="DATABASE_URL"):
        return self.app.utopia(f"database connect {database}", "-qAtc", text).split()

    def listed(self):
        found = self.app.document("database list", status=None).get("databases", ())
        return next((each for each in found if each["app"] == DATABASE), {})

    def whole(self):
        """Wait for a synchronous standby. Return the hosts of the primary and of the standby."""

        def hosts():
            pair = self.listed().get("health", {}).get("pair") or {}
            found = pair.get("synchronous") and (pair["primary"]["host"], pair["standby"]["host"])
            return found and self.replication(found[0]) == "sync" and found

        return lab.wait_for("a synchronous standby", hosts, within=240, every=2)

    def lead_with_twin(self):
        self.whole()
        if self.listed()["health"]["pair"]["primary"]["app"] == DATABASE:
            self.app.utopia("database switch --yes")
            self.whole()

    def replication(self, host):
        ask = "psql -h /run/database -U postgres -Atc 'SELECT sync_state FROM pg_stat_replication'"
        return self.in_member(host, f"/usr/lib/postgresql/$VERSION/bin/{ask}", check=False)

    def in_member(self, host, script, *, check=True):
        line = [*_inside(host, "db"), "sh", "-c", script]
        return subprocess.run(line, input="", capture_output=True, text=True, timeout=300, check=check).stdout.strip()

    def configure(self, host, **settings):
        """Change Patroni's settings for both members, as a team could."""
        line = [*_inside(host, "db"), "python3", "-c", _PATCH, "/dev/shm/patroni/patroni.yml", json.dumps(settings)]
        subprocess.run(line, input=b"", timeout=60, check=True)

    @contextmanager
    def writing(self):
        stop = Event()
        with ThreadPoolExecutor(4) as pool:
            writers = [pool.submit(self._write, host, name, stop) for host in HOSTS for name in (host, "db")]
            try:
                self.wait_for_rows()
                yield
            finally:
                stop.set()
            for each in writers:
                each.result()

    def _write(self, host, name, stop):
        while not stop.is_set():
            words = [str(time.time_ns()), *(["1", _DIRECT] if name == "db" else ["2"])]
            line = [*_inside(host, name), "python3", "-c", (SOURCE / "client.py").read_text(), *words]
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
            with subprocess.Popen(line, text=True, **pipes) as client, ThreadPoolExecutor(1) as pool:
                reading = pool.submit(self._read, client.stdout, is_linked=name != "db")
                while not (reading.done() or stop.wait(0.5)):
                    pass
                client.stdin.close()
                reading.result()
            stop.wait(3)

    def _read(self, lines, *, is_linked):
        for line in lines:
            if len(words := line.split()) == 4 and words[0].isdigit():  # Docker prints its errors there, too
                self.rows.append(Row(int(words[0]), float(words[1]), float(words[2]), int(words[3]), is_linked))

    def wait_for_rows(self):
        """Wait until the URL takes new rows."""
        now = time.time()
        lab.wait_for("rows", lambda: sum(row.is_linked and row.sent > now for row in self.rows) >= 10, within=180)

    def pause(self, since):
        """Return the longest time since then without a write through the URL."""
        times = sorted(row.confirmed for row in self.rows if row.is_linked and row.confirmed > since)
        return max(later - earlier for earlier, later in pairwise([since, *times]))

    def stored(self, database="DATABASE_URL"):
        return Counter(map(int, self.sql("SELECT n FROM t", database)))

    def missing(self):
        """Return the confirmed rows that are not there once."""
        rows, stored = list(self.rows), self.stored()
        return [row for row in rows if stored[row.number] != 1]

    def wrong(self):
        """Return those, and the rows that a second writer has confirmed."""
        return self.missing() + late_rows(self.rows)

    def suffer(self, fault):
        """Bring a whole pair through one of FAULTS. Return the seconds without writes."""
        primary, standby = self.whole()
        self.wait_for_rows()
        began = time.time()
        with FAULTS[fault].cause(self, primary, standby):
            self.wait_for_rows()
        self.whole()
        self.wait_for_rows()
        return self.pause(began)


def _inside(host, name):
    """Return the start of a command that runs in an application's container, also while its host is cut off."""
    names = f"/{TEAM}/{name}(-twin)?"
    has_name = f"docker inspect -f '{{{{json .Config.Env}}}}' $c | grep -qE '\"MARATHON_APP_ID={names}\"'"
    script = f'for c in $(docker ps -q); do if {has_name}; then exec docker exec -i $c "$@"; fi; done; exit 1'
    return ["docker", "exec", "-i", lab.container(lab.NAME, host), "sh", "-c", script, "sh"]


@contextmanager
def _power(off, on, *hosts):
    machines = [lab.container(lab.NAME, host) for host in hosts]
    docker(off, *machines)
    try:
        yield
    finally:
        docker(on, *machines)


def killed(*hosts):
    return _power("kill", "start", *hosts)


def frozen(*hosts):
    return _power("pause", "unpause", *hosts)


@contextmanager
def cut_off(host):
    drop = "{{ type filter hook {} priority -500; {} eth0 drop; }}"
    chains = f"chain i {drop.format('prerouting', 'iif')}; chain o {drop.format('postrouting', 'oif')}"
    lab.on_node(host, f"nft 'table inet cut {{ {chains}; }}'")
    try:
        yield
    finally:
        lab.on_node(host, "nft delete table inet cut")


def store_leader():
    def leads(node):
        ask = f"curl -sko /dev/null -m 5 -w '%{{http_code}}' https://{node.address}:2379/leader"
        return lab.on_node(node.name, ask, check=False) == "200"

    nodes = config.load(lab.SPEC).with_role("failover-store")
    return lab.wait_for("the store's leader", lambda: next(filter(leads, nodes), None), within=60).name


@contextmanager
def _store(signal, hosts, seconds):
    """Signal the store's members on these hosts. systemd starts a killed one again."""
    for host in hosts:
        lab.on_node(host, f"systemctl kill --signal={signal} utopia-failover")
    try:
        time.sleep(seconds)
        yield
    finally:
        for host in hosts:
            lab.on_node(host, "systemctl kill --signal=CONT utopia-failover", check=False)


@contextmanager
def _store_cut_off(host):
    drop = "tcp dport { 2379, 2380 } drop; tcp sport { 2379, 2380 } drop"
    lab.on_node(host, f"nft 'table inet cut {{ chain i {{ type filter hook input priority -500; {drop}; }}; }}'")
    try:
        time.sleep(12)
        yield
    finally:
        lab.on_node(host, "nft delete table inet cut")


@contextmanager
def _signalled(pair, host, program, signal):
    """Signal each process of a member whose command has this text, and wait for the next primary."""
    kill = f"grep -qa '[{program[0]}]{program[1:]}' $p/cmdline && kill -{signal} ${{p#/proc/}}"
    timeline = pair.rows[-1].timeline
    pair.in_member(host, f"for p in /proc/[0-9]*; do {kill}; done; true")
    if signal == "STOP":
        lab.wait_for("the next primary", lambda: pair.rows[-1].timeline > timeline, within=120)
    yield


@contextmanager
def _command(pair, words):
    pair.app.utopia(words)
    yield


@contextmanager
def _drained(host):
    lab.bootstrap("node", "drain", host, "--env", lab.SPEC, "--accept-downtime", f"{TEAM}/{host}").expect()
    try:
        yield
    finally:
        lab.bootstrap("node", "resume", host, "--env", lab.SPEC).expect()


class Fault(NamedTuple):
    """`cause` gets the pair and the hosts of primary and standby. `goal`: the most seconds without writes."""

    cause: object
    goal: float


FAULTS = {
    "the primary's host is lost": Fault(lambda _pair, primary, _standby: killed(primary), 30),
    "the primary's host is frozen": Fault(lambda _pair, primary, _standby: frozen(primary), 30),
    "the primary's host is cut off": Fault(lambda _pair, primary, _standby: cut_off(primary), 30),
    "the standby's host is lost": Fault(lambda _pair, _primary, standby: killed(standby), 30),
    "the standby's host is frozen": Fault(lambda _pair, _primary, standby: frozen(standby), 30),
    "the standby's host is cut off": Fault(lambda _pair, _primary, standby: cut_off(standby), 30),
    "the primary's server is killed": Fault(lambda pair, host, _: _signalled(pair, host, "bin/postgres", "KILL"), 30),
    "the primary's Patroni is frozen": Fault(lambda pair, host, _: _signalled(pair, host, "bin/patroni", "STOP"), 30),
    "the store's leader is killed": Fault(lambda *_: _store("KILL", [store_leader()], 3), 3),
    "the store's leader is frozen": Fault(lambda *_: _store("STOP", [store_leader()], 12), 3),
    "the store's leader is cut off": Fault(lambda *_: _store_cut_off(store_leader()), 3),
    "the store has no majority": Fault(lambda *_: _store("STOP", STORES[:2], 30), 3),
    "a switch": Fault(lambda pair, *_: _command(pair, "database switch --yes"), 3),
    "a drain of the primary's host": Fault(lambda _pair, primary, _standby: _drained(primary), 3),
    "a restart of the first member": Fault(lambda pair, *_: _command(pair, f"restart -a {DATABASE}"), 3),
}
