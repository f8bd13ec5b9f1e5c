"""The whole way of WAL without a cluster: our PostgreSQL in Docker, agents' data servers, the service and restic."""

from __future__ import annotations

import asyncio
import json
import math
import os
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.request
import uuid
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from harness.free_ports import free_port
from harness.waiting import eventually
from real_servers import databases

from labs import backup_data
from labs.backup_site import ONLY_LAST, Site, quick_repository
from services.backup import server, store
from services.backup.archive import archiver, follower
from services.backup.data.agents import BLOCK, Agents
from utopia_lib.backups import batches
from utopia_lib.model import definition
from utopia_lib.model.databases.server import Server
from utopia_lib.service import http_server

SECONDS = 240
_USER = 5000  # of the image


def docker(*words, given=None):
    done = subprocess.run(["docker", *map(str, words)], input=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def quick_recent(site):
    """Create the repository for new batches with a cheap key."""
    quick_repository(site.destination / "wal", batches.recent(store.restic(site.settings)).access.derived_password)


def next_second():
    """Return a whole second that lies between what came before the call, and what comes after it."""
    second = math.ceil(time.time())
    time.sleep(second - time.time() + 0.01)
    return second


class Postgres:
    """The database shop/NAME."""

    def __init__(self, lab, name, host, version, memory):
        self.lab, self.id, self.host, self.container = lab, f"shop/{name}", host, ""
        self.server = Server(team="shop", name=name, engine="postgres", version=version, memory=memory)
        self.image = databases.image("postgres", version)

    @property
    def folder(self):
        return self.lab.platform.agents[self.host].root / self.id

    def launch(self):
        """Start its container as an agent does."""
        self.folder.mkdir(parents=True, exist_ok=True)
        os.chown(self.folder, _USER, _USER)
        self.container = f"mesos-test-{uuid.uuid4()}"
        self.task = f"{self.id.replace('/', '_')}.instance-{uuid.uuid4()}._app.1"
        self.document = definition.marathon(definition.read(self.server.file(), "", ""), "image", host=self.host)
        own = {"MARATHON_APP_ID": f"/{self.id}", "MESOS_TASK_ID": self.task, "PASSWORD": "of-tests"}
        options = [f"--env={key}={value}" for key, value in (self.document["env"] | own).items()]
        options += [f"--label=MESOS_TASK_ID={self.task}", f"--volume={self.folder}:/data", f"--name={self.container}"]
        docker("run", "--pull=never", "-d", "--init", "--net=none", *options, self.image)

    def start(self):
        self.launch()
        ready = ["docker", "exec", self.container, self.program("pg_isready"), "-qh", "127.0.0.1"]

        def is_ready():
            assert docker("inspect", "--format={{.State.Running}}", self.container).strip() == "true", self.log()
            return subprocess.run(ready, check=False).returncode == 0

        eventually(is_ready, 10 * SECONDS, self.log)
        task = {"id": self.task, "host": self.host, "state": "TASK_RUNNING", "healthCheckResults": [{"alive": True}]}
        self.lab.platform.apps[self.id] = {**self.document, "tasks": [task]}
        return self

    def program(self, name):
        return f"/usr/lib/postgresql/{self.server.version}/bin/{name}"

    def log(self):
        words = ["docker", "logs", "--tail=40", self.container]
        return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def kill(self):
        if self.container:
            docker("rm", "--force", self.container)
        self.container = ""

    def stop(self):
        docker("stop", "--time=120", self.container)
        self.kill()

    def sql(self, text, user="app"):
        words = [self.program("psql"), "-h", "/run/database", "-U", user, "-qAt", "--set=ON_ERROR_STOP=1", "app"]
        return docker("exec", "-i", self.container, *words, given=text).split()

    def add(self, row):
        self.sql(f"CREATE TABLE IF NOT EXISTS t (a text); INSERT INTO t VALUES ('{row}')")

    def rows(self):
        return self.sql("SELECT a FROM t")

    def archive(self, when=""):
        with self.lab.request(f"/v1/apps/{self.id}/archive{when and f'/{when}'}") as answer:
            return json.load(answer)

    def until(self, holds):
        """Visit the database until its archive fulfils the condition, and return the archive."""

        def visited():
            self.lab.archiver.hurry(self.id)
            return holds(self.archive())

        eventually(visited, SECONDS, lambda: f"{self.archive()}\n{self.log()}")
        return self.archive()

    def saved(self):
        """Wait until the present can be recovered."""
        now = time.time()
        return self.until(lambda found: found["periods"] and found["periods"][-1]["until"] >= now)

    def set_aside(self):
        name = time.strftime("before-%Y%m%d-%H%M%S", time.gmtime(next_second()))
        return self.folder.rename(f"{self.folder}@{name}")

    def receive(self, source, when):
        """Write a state of `source` through the agent, into the place of a missing folder."""
        entry, agents = source.archive(when)["backup"], Agents(self.lab.settings)
        copy, sizes = f"/v1/moves/{self.id}/copies/{uuid.uuid4().hex}", [0]

        def blocks():
            with self.lab.request(f"/v1/apps/{source.id}/backups/{entry['name']}/files") as stream:
                while block := stream.read(BLOCK):
                    sizes[0] += len(block)
                    yield block

        inode = agents.ask("PUT", self.host, copy, blocks())["inode"]
        agents.ask("GET", self.host, copy)
        agents.ask("POST", self.host, f"{copy}/{inode}")
        assert sizes[0] <= entry["bytes"]
        return self

    def restore(self, when):
        """Restore in place, and return the former folder."""
        self.stop()
        former = self.set_aside()
        self.receive(self, when).start()
        return former


class Lab:
    def __init__(self, platform, site, stack):
        self.platform, self.site, self._stack = platform, site, stack

    @property
    def settings(self):
        return self.site.settings

    def postgres(self, name="db", host="one", version="15", memory=256):
        made = Postgres(self, name, host, version, memory)
        self._stack.callback(made.kill)
        return made

    def request(self, path):
        tls = ssl.create_default_context(cafile=self.settings.ca)
        tls.load_cert_chain(self.platform.console)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
        try:
            return opener.open(f"https://{self.settings.bind}{path}", timeout=SECONDS)
        except urllib.error.HTTPError as error:
            return error

    @contextmanager
    def serving(self):
        """Run the backup service, without its schedule."""
        self.site.change(bind=f"127.0.0.1:{(port := free_port())}")
        self.archiver, before = archiver.Archiver(self.settings), set(threading.enumerate())
        tls, readers = server.check(self.settings, "test")
        routes, ready, stop = (
            server.application(self.settings, readers, lambda: self.archiver),
            threading.Event(),
            threading.Event(),
        )

        async def serve():
            async with http_server.listening(routes, "127.0.0.1", port, tls=tls):
                ready.set()
                await asyncio.to_thread(stop.wait)

        threading.Thread(target=asyncio.run, args=(serve(),), name="archive-api").start()
        try:
            assert ready.wait(SECONDS)
            with self.archiver.running():
                yield
        finally:
            stop.set()
            for each in set(threading.enumerate()) - before:
                if each.name.startswith("archive-"):
                    each.join(SECONDS)


@contextmanager
def running(folder: Path, *, quick: bool = True):
    """Yield a lab without a database. `quick`: the service visits on request, and restic's keys are cheap."""
    with backup_data.running(folder) as platform, pytest.MonkeyPatch.context() as patch, ExitStack() as stack:
        (folder / "login").write_text("reader:secret")
        site = Site(folder / "site", ready=quick, login_file=str(folder / "login"), keep=ONLY_LAST)
        site.destination.mkdir(exist_ok=True)
        site.change(**platform.config | site.document)
        for agent in platform.agents.values():
            agent.docker_socket = Path("/var/run/docker.sock")
        patch.setattr(archiver, "HURRY_SECONDS", SECONDS)  # for a busy machine
        if quick:
            patch.setattr(archiver, "LOOK_SECONDS", 0.3)
            patch.setattr(follower, "VISIT_SECONDS", 3600.0)
            patch.setattr(follower, "RETRY_SECONDS", 2.0)
        yield Lab(platform, site, stack)
