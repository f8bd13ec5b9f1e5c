"""A PostgreSQL with a standby on the cluster `local`: its clients, its faults, and what must hold through them."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import threading
import time
from bisect import bisect_left
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from itertools import accumulate, pairwise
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
_PGBENCH = "PGDATABASE=app /usr/lib/postgresql/$VERSION/bin/pgbench -h /run/database -U app"
_STATE = {"UTOPIA_STATE_DIR": str(paths.state_path(lab.NAME).parent)}  # read before a story sets its own
_SIGNAL_STORE = "systemctl kill --signal={} utopia-failover"
_CHANGED, _UPDATE = {"standby": True, "memory": 400}, "database upgrade --to 15 --yes"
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
    host: str


def with_backups(topology):
    topology["settings"]["utopia-backup"] = {"destination": "own-machines", "every": "never"}


def bootstrap(spec, *words):
    lab.bootstrap(*words, "--env", spec, env=_STATE).expect()


def late_rows(rows):
    """Return the rows that a server took and confirmed after its successor had confirmed one."""
    ordered = sorted(rows, key=lambda row: row.confirmed)
    times, newest = [row.confirmed for row in ordered], [0, *accumulate((row.timeline for row in ordered), max)]
    return [row for row in ordered if newest[bisect_left(times, row.sent)] > row.timeline]


class Pair:
    """Each host has an application with clients. More clients write to each member itself, past links and fences."""

    def __init__(self, folder):
        self.spec = lab.changed_copy(folder, lab.SPEC, with_backups)
        bootstrap(self.spec, "cluster")
        self.apps = [Application(lab.NAME, folder / host) for host in HOSTS]
        self.app, self.rows = self.apps[0], []
        self.single_release = 0  # of the database, before it had a standby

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
        return self.app.attempt(f"database remove --yes {DATABASE}")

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

        return lab.wait_for("a synchronous standby", hosts, within=240, every=1)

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

    def cost(self, *hosts):
        """Return the idle memory of each member, and the result of pgbench on the first."""
        maps = [self.in_member(each, "cat /proc/[0-9]*/smaps_rollup || true") for each in hosts]
        memory = " + ".join(str(sum(map(int, re.findall(r"(?m)^Pss: +(\d+)", each))) // 1024) for each in maps)
        shown = self.in_member(hosts[0], f"{_PGBENCH} -iqs4 && {_PGBENCH} -c4 -T10 && {_PGBENCH} -iId")
        latency, rate = re.findall(r"(?:latency average|tps) = ([\d.]+)", shown)
        return f"{float(rate):.0f} transactions/s of 4 clients, {latency} ms each; {memory} MiB when idle"

    def periods(self, until=1):
        """Return the periods that can be restored, once they reach this time."""

        def reaching():
            found = self.app.document("database backups")["archive"]["periods"]
            return found and found[-1]["until"] >= until and found

        return lab.wait_for("the archive has these writes", reaching, within=300, every=3)

    def configure(self, host, **settings):
        """Change Patroni's settings for both members, as a team could."""
        line = [*_inside(host, "db"), "python3", "-c", _PATCH, "/dev/shm/patroni/patroni.yml", json.dumps(settings)]
        subprocess.run(line, input=b"", timeout=60, check=True)

    @contextmanager
    def writing(self):
        stop = threading.Event()
        with ThreadPoolExecutor(4) as pool:
            writers = [pool.submit(self._write, host, name, stop) for host in HOSTS for name in (host, "db")]
            try:
                self.wait_for_rows(*HOSTS)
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
                reading = pool.submit(self._read, client.stdout, host, is_linked=name != "db")
                while not (reading.done() or stop.wait(0.5)):
                    pass
                client.stdin.close()
                reading.result()
            stop.wait(3)

    def _read(self, lines, host, *, is_linked):
        for line in lines:
            if len(words := line.split()) == 4 and words[0].isdigit():  # Docker prints its errors there, too
                self.rows.append(Row(int(words[0]), float(words[1]), float(words[2]), int(words[3]), is_linked, host))

    def wait_for_rows(self, *hosts):
        """Wait until the URL takes new rows, also from each of these hosts."""
        now, known = time.time(), len(self.rows)

        def has_them():
            new = [row.host for row in self.rows[known:] if row.is_linked and row.sent > now]
            return len(new) >= 10 and set(new) >= set(hosts)

        lab.wait_for("rows", has_them, within=180)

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
        """Return those, and the rows that a second writer has confirmed. Each fails only one step."""
        found = {*self.missing(), *late_rows(self.rows)}
        self.rows = [row for row in self.rows if row not in found]
        return sorted(found)

    def suffer(self, event, meanwhile=lambda: None):
        """Bring a whole pair through one of EVENTS. Return the seconds without writes."""
        primary, standby = self.whole()
        began = time.time()
        with EVENTS[event].cause(self, primary, standby):
            self.wait_for_rows()
            meanwhile()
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


def _stores_with(path):
    """Return the store's members that answer this path with success."""
    ask = "curl -sko /dev/null -m 5 -w '%{{http_code}}' https://{}:2379{}"
    nodes = config.load(lab.SPEC).with_role("failover-store")
    return [each.name for each in nodes if lab.on_node(each.name, ask.format(each.address, path), check=False) == "200"]


def store_leader():
    return lab.wait_for("the store's leader", lambda: _stores_with("/leader"), within=60)[0]


@contextmanager
def _store_fault(hosts, cause, repair, seconds):
    for host in hosts:
        lab.on_node(host, cause)
    try:
        time.sleep(seconds)
        yield
    finally:
        for host in hosts:
            lab.on_node(host, repair)
    lab.wait_for("a whole store", lambda: len(_stores_with("/health")) == len(STORES), within=60, every=1)


def _store_killed(host):
    return _store_fault([host], _SIGNAL_STORE.format("KILL"), "systemctl start utopia-failover", 3)


def _store_frozen(hosts, seconds):
    return _store_fault(hosts, _SIGNAL_STORE.format("STOP"), _SIGNAL_STORE.format("CONT"), seconds)


def _store_cut_off(host):
    drop = "tcp dport { 2379, 2380 } drop; tcp sport { 2379, 2380 } drop"
    cut = f"nft 'table inet cut {{ chain i {{ type filter hook input priority -500; {drop}; }}; }}'"
    return _store_fault([host], cut, "nft delete table inet cut", 12)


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
def _after(work, *words):
    work(*words)
    yield


@contextmanager
def _restarting_both(pair, work):
    """Wait also for the twin, which follows after the command has ended."""

    def tasks():
        return {pair.in_member(host, "echo $MESOS_TASK_ID", check=False) for host in HOSTS} - {""}

    before = tasks()
    work()
    lab.wait_for("two new members", lambda: len(tasks() - before) == len(HOSTS), within=180, every=2)
    yield


def _node(pair, action, host):
    """The application on that host is bound to it. The database needs no consent."""
    bootstrap(pair.spec, "node", action, host, "--accept-downtime", f"{TEAM}/{host}")


@contextmanager
def _drained(pair, host):
    try:
        _node(pair, "drain", host)
        yield
    finally:
        bootstrap(pair.spec, "node", "resume", host)


class Event(NamedTuple):
    """`cause` gets the pair and the hosts of primary and standby. `goal`: the most seconds without writes."""

    cause: object
    goal: float


FAULTS = {
    "the primary's host is lost": Event(lambda _pair, primary, _standby: killed(primary), 30),
    "the primary's host is frozen": Event(lambda _pair, primary, _standby: frozen(primary), 30),
    "the primary's host is cut off": Event(lambda _pair, primary, _standby: cut_off(primary), 30),
    "the standby's host is lost": Event(lambda _pair, _primary, standby: killed(standby), 30),
    "the standby's host is frozen": Event(lambda _pair, _primary, standby: frozen(standby), 30),
    "the standby's host is cut off": Event(lambda _pair, _primary, standby: cut_off(standby), 30),
    "the primary's server is killed": Event(lambda pair, host, _: _signalled(pair, host, "bin/postgres", "KILL"), 30),
    "the primary's Patroni is frozen": Event(lambda pair, host, _: _signalled(pair, host, "bin/patroni", "STOP"), 30),
    "the store's leader is killed": Event(lambda *_: _store_killed(store_leader()), 3),
    "the store's leader is frozen": Event(lambda *_: _store_frozen([store_leader()], 12), 3),
    "the store's leader is cut off": Event(lambda *_: _store_cut_off(store_leader()), 3),
    "the store has no majority": Event(lambda *_: _store_frozen(STORES[:2], 30), 3),
}
OPERATIONS = {
    "a switch": Event(lambda pair, *_: _after(pair.app.utopia, "database switch --yes"), 3),
    "a changed setting": Event(lambda pair, *_: _restarting_both(pair, partial(pair.deploy, **_CHANGED)), 3),
    "a minor update": Event(lambda pair, *_: _restarting_both(pair, partial(pair.app.utopia, _UPDATE)), 3),
    "a drain of the primary's host": Event(lambda pair, primary, _standby: _drained(pair, primary), 3),
    "a reboot of the primary's host": Event(lambda pair, primary, _standby: _after(_node, pair, "reboot", primary), 3),
}
EVENTS = FAULTS | OPERATIONS
