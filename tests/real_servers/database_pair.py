"""Two members in containers of the real image, with a real store. A thread admits them as the console does."""

from __future__ import annotations

import asyncio
import json
import subprocess
import uuid
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Event, Thread
from types import SimpleNamespace

from harness import etcd
from harness.waiting import eventually

from bootstrap.base import engine
from bootstrap.drivers.docker_cli import attempt, docker
from real_servers.databases import image
from services.console.errors import AwayError
from services.console.records import pairs
from services.console.standby import admission
from utopia_lib.http.asynchronous import RequestError
from utopia_lib.model import definition
from utopia_lib.model.databases import server, tags
from utopia_lib.service import failover_store

FIRST, TWIN = "db", "db-twin"
APP, _SECRET = f"test/{FIRST}", "the-password-at-the-store"


class Pair:
    """`records`: what the store had at the last look."""

    def __init__(self, store, network, version):
        self.version = version
        self.store, self._network, self.records, self.has_twin = store, network, pairs.Records({}), False
        self._gateway = docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", network).strip()
        self._ports, self.has_ended = [], Event()

    def container(self, name):
        return f"{self._network}-{name}"

    def start(self, name, *, standby=True):
        """Start a member on its volume, in place of its former container."""
        self.stop(name)
        self.has_twin |= name == TWIN
        wanted = server.Server(
            team="test", name=FIRST, engine="postgres", version=self.version, memory=256, standby=("user",) * standby
        )
        access = {
            "hosts": [f"{etcd.PEER_NAME}:{port}" for port in eventually(lambda: self._ports, 60, "no relay")],
            "ca": Path(self.store.ca).read_text(),
            "user": failover_store.user(APP),
            "namespace": failover_store.NAMESPACE,
            "scope": failover_store.scope(APP),
        }
        config = {**definition.read(wanted.file(), "", "").config, "MEMBER": name, "STORE": json.dumps(access)}
        config |= {"PASSWORD": "first-password", "STORE_PASSWORD": _SECRET}
        config["PATRONI_ETCD3_USE_PROXIES"] = "true"  # the store names its address on loopback
        own = self.container(name)
        options = [f"--name={own}", f"--network={self._network}", f"--network-alias={name}", f"--volume={own}:/data"]
        options += [f"--add-host={etcd.PEER_NAME}:{self._gateway}", "--memory=256m", "--init", "--pull=never"]
        options += ["--restart=on-failure"]  # as the scheduler does
        options += [f"--env={key}={value}" for key, value in config.items()]
        docker("run", "--detach", *options, image("postgres", tags.of(wanted)), "database", "serve")

    def stop(self, name, seconds=60):
        if attempt("stop", "-t", str(seconds), self.container(name), timeout=120).ok:
            print(f"{name}:\n{self.log(name)}")  # noqa: T201 - shown for a failed test only
            docker("rm", self.container(name))

    def log(self, name):
        line = ["docker", "logs", "-t", "--tail=60", self.container(name)]
        return subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def exec(self, name, *words, given=b""):
        line = ["docker", "exec", "-i", self.container(name), *words]
        return subprocess.run(line, input=given, capture_output=True, timeout=300, check=False)

    def ask(self, name, sql):
        """Return the words of the answer, or None after an error."""
        done = self.exec(name, "database", "connect", "-qAtc", sql)
        return None if done.returncode else done.stdout.decode().split()

    def wait_for(self, primary, standby=""):
        """Wait until these members have their roles, and pass the scheduler's check."""

        def have_them():
            seen, names = self.records, filter(None, (primary, standby))
            if (seen.leader, seen.holder, seen.standby) != (primary, primary, standby):
                return False
            checks = (self.exec(name, "test", "-e", "/dev/shm/database-ready") for name in names)
            return not any(each.returncode for each in checks) and self.ask(primary, "SELECT pg_is_in_recovery()") == [
                "f"
            ]

        eventually(have_them, 90, lambda: f"not {primary} and {standby or 'no standby'}: {self.records}")

    def as_console(self, work):
        """Return the result of `work(console)`."""

        async def run():
            async with self.store.client() as client:
                return await work(SimpleNamespace(failover=client))

        return asyncio.run(run())

    def switch(self):
        def is_requested():
            seen = self.records
            return seen.leader and seen.standby and self.as_console(lambda console: pairs.switch(console, APP, seen))

        eventually(is_requested, 60, lambda: f"no switch: {self.records}")

    def switch_until(self, primary):
        """Repeat the request. Patroni drops one that comes while it takes its lock again after an outage."""

        def is_primary():
            seen = self.records
            if seen.leader and seen.standby == primary and seen.texts.get("failover") in (None, "{}"):
                self.as_console(lambda console: pairs.switch(console, APP, seen))
            return seen.leader == primary

        eventually(is_primary, 90, lambda: f"no switch: {self.records}")

    async def keep(self, console):
        relays = [await asyncio.start_server(_relay(each.port), self._gateway) for each in self.store.members]
        await self._admit(console)
        self._ports = [each.sockets[0].getsockname()[1] for each in relays]
        while not self.has_ended.is_set():
            with suppress(AwayError, RequestError):
                await self._admit(console)
            await asyncio.sleep(0.5)
        for each in relays:
            each.close()

    async def _admit(self, console):
        self.records = seen = await pairs.read(console, APP)
        if "pair" not in seen.texts:
            await pairs.change(console, APP, seen, {"sync": {"leader": "-"}, "pair": {"id": ""}})
            await console.failover.grant(APP, _SECRET)
        elif changes := admission.decide(seen, FIRST, has_twin=self.has_twin, twin_is_lost=False, is_busy=False):
            await pairs.change(console, APP, seen, changes)


def _relay(port):
    """Lead the containers to a member of the store, which listens on loopback."""

    async def copy(reader, writer):
        with suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)
        writer.close()

    async def serve(reader, writer):
        with suppress(OSError, asyncio.CancelledError):
            far_reader, far_writer = await asyncio.open_connection(etcd.HOST, port)
            await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))
        writer.close()

    return serve


@contextmanager
def created(folder, version="15"):
    """Yield a pair whose members do not run yet."""
    engine.ensure(lambda _node, _text: None)
    network = f"utopia-test-{uuid.uuid4().hex[:8]}"
    with ExitStack() as stack:
        store = stack.enter_context(etcd.Store(folder, 1))
        docker("network", "create", "--internal", network)
        stack.callback(docker, "network", "rm", network)
        made = Pair(store, network, version)
        (keeper := Thread(target=made.as_console, args=(made.keep,))).start()
        stack.callback(keeper.join)
        stack.callback(made.has_ended.set)
        for name in (FIRST, TWIN):
            stack.callback(attempt, "volume", "rm", made.container(name))
            stack.callback(made.stop, name, 0)
        yield made
