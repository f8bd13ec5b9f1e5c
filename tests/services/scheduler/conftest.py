"""A real ZooKeeper that tests may stop and start; the Mesos cluster is that of tests/services/mesos."""

from __future__ import annotations

import base64
import http.client
import importlib.util
import json
import secrets
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
from harness.waiting import eventually
from real_servers.small_zookeeper import ZooKeeper


def _load(name: str, path: Path) -> ModuleType:
    """Load a file next to this one as a module. A plain import fails, because its folder has the name of a package."""
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    spec.loader.exec_module(module)
    return module


mesos: Any = _load("mesos_cluster", Path(__file__).parents[1] / "mesos" / "conftest.py")
mesos.PORTS = "[31800-31899]"  # the tests of the folder `mesos` run at the same time

# The fixtures of the cluster, under their names.
prerequisites, store, work, installed, image = (
    getattr(mesos, name) for name in ("prerequisites", "store", "work", "installed", "image")
)
zookeeper, cluster, make_process = mesos.zookeeper, mesos.cluster, mesos.make_process
Answer = mesos.Answer


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.services)


@pytest.fixture(scope="module")
def own_zookeeper(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ZooKeeper]:
    """Yield a server that only the tests of one file use."""
    server = ZooKeeper(tmp_path_factory.mktemp("zookeeper"), ["maxClientCnxns=0", "maxSessionTimeout=60000"])
    server.start()
    yield server
    server.stop()


@pytest.fixture
def tree(request: pytest.FixtureRequest) -> Callable[[], str]:
    """Return a function that returns this test's path in ZooKeeper."""
    name = "".join(letter if letter.isalnum() else "-" for letter in request.node.name)
    return lambda: f"/test/{name}"


Json = Any


class Scheduler:
    """One scheduler process and a client of its API."""

    def __init__(
        self, folder: Path, name: str, config: dict[str, Any], login: tuple[str, str], team: tuple[str, str] = ("", "")
    ) -> None:
        self.port = mesos.free_port()
        self.address = f"{mesos.HOST}:{self.port}"
        self.login = login
        self.team = team  # a login that may change only the group /client
        self.url = f"http://{self.address}"
        path = folder / f"{name}.json"
        path.write_text(json.dumps({**config, "hostname": mesos.HOST, "http_port": self.port}))
        command = [sys.executable, "-m", "services.scheduler", "--config", str(path)]
        self.process = mesos.Process(command, folder / f"{name}.log", self.address)
        self.process.log.touch()

    @property
    def alive(self) -> bool:
        return self.process.popen is not None and self.process.popen.poll() is None

    @property
    def answers(self) -> bool:
        """Return whether it answers and knows the leader."""
        try:
            return self.ask("GET", "/v2/info").status == 200
        except OSError:
            return False

    @property
    def pid(self) -> int:
        assert self.process.popen is not None
        return int(self.process.popen.pid)

    def start(self) -> None:
        self.process.start()

    def wait(self, seconds: float = 60) -> int:
        """Wait until it exits, and return its status."""
        assert self.process.popen is not None
        return int(self.process.popen.wait(seconds))

    def ask(
        self, method: str, path: str, body: Json = None, *, login: tuple[str, str] | None = ("", ""), **headers: str
    ) -> Answer:
        """Send one request as the operator, with another login, or without one (None). Bytes are sent as they are."""
        connection = http.client.HTTPConnection(self.address, timeout=60)
        who = self.login if login == ("", "") else login
        if who:
            headers["Authorization"] = "Basic " + base64.b64encode(":".join(who).encode()).decode()
        data = body if body is None or isinstance(body, bytes) else json.dumps(body)
        try:
            connection.request(method, path, data, {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            return Answer(response.status, dict(response.headers), response.read())
        finally:
            connection.close()

    def get(self, path: str) -> Json:
        answer = self.ask("GET", path)
        assert answer.status == 200, f"{path}: {answer.status} {answer.body!r}"
        return answer.json()

    def tasks(self, app_id: str) -> list[Json]:
        answer = self.ask("GET", f"/v2/apps{app_id}/tasks")
        return list(answer.json()["tasks"]) if answer.status == 200 else []

    def running(self, app_id: str) -> dict[str, Json]:
        """Return the running tasks by id."""
        return {task["id"]: task for task in self.tasks(app_id) if task["state"] == "TASK_RUNNING"}

    def deployed(self, answer: Answer, seconds: float = 60) -> Json:
        """Wait for the end of the deployment that an answer names."""
        assert answer.status in (200, 201), f"{answer.status} {answer.body!r}"
        deployment = answer.headers["Marathon-Deployment-Id"]
        self.settled(deployment, seconds)
        return answer.json()

    def settled(self, deployment: str, seconds: float = 60) -> None:
        def over() -> bool:
            return deployment not in [each["id"] for each in self.get("/v2/deployments")]

        self.until(over, seconds, f"deployment {deployment} goes on")

    def until(self, condition: Callable[[], Any], seconds: float, what: str) -> None:
        """Wait, and fail with the end of the log."""
        try:
            eventually(condition, seconds, what)
        except AssertionError as error:
            raise AssertionError(f"{self.address}: {error}\n{self.process.tail()}") from None


@pytest.fixture(scope="session")
def new_scheduler() -> type[Scheduler]:
    """Return the class, for files that start schedulers in their own way."""
    return Scheduler


class Schedulers:
    """Three of them on one Mesos cluster."""

    def __init__(self, members: list[Scheduler]) -> None:
        self.members = members

    @property
    def leader(self) -> Scheduler:
        """Wait for a leader that is ready, and return it."""
        return eventually(self._leader, 60, f"nobody leads:\n{[each.process.tail() for each in self.members]}")

    @property
    def standbys(self) -> list[Scheduler]:
        leader = self.leader
        return [each for each in self.members if each is not leader and each.alive]

    def _leader(self) -> Scheduler | None:
        for each in self.members:
            if each.alive:
                try:
                    answer = each.ask("GET", "/v2/info")
                except OSError:
                    continue
                if answer.status == 200 and answer.json()["frameworkId"]:
                    found = answer.json()["leader"]
                    return next((other for other in self.members if other.address == found and other.alive), None)
        return None

    def restore(self) -> None:
        """Start stopped schedulers, as systemd does. Wait until all of them answer."""

        def back() -> bool:
            for each in self.members:
                if not each.alive:
                    each.start()
            return all(each.answers for each in self.members)

        eventually(back, 120, lambda: f"some do not answer:\n{[each.process.tail() for each in self.members]}")


@contextmanager
def _factory(cluster: Any, zookeeper: str, folder: Path) -> Iterator[Callable[..., Scheduler]]:
    """Yield a function that creates schedulers: (name, **settings). They share the state at /<name of the folder>."""
    made: list[Scheduler] = []
    folder.mkdir()
    operator, team, zk = ((name, secrets.token_hex(8)) for name in ("operator", "team", "marathon"))
    principal, secret = cluster.logins["marathon"]
    http = "".join(f"{user}:{password}\n" for user, password in (operator, team))
    for file, text in {"http": http, "zk": ":".join(zk), "mesos": secret}.items():
        (folder / file).write_text(text)
        (folder / file).chmod(0o600)

    def make(member: str, **settings: Any) -> Scheduler:
        config = {
            "master": f"zk://{zookeeper}/mesos",
            "zk": f"zk://{zookeeper}/{folder.name}",
            "http_address": mesos.HOST,
            "http_credentials_file": str(folder / "http"),
            "logins": {
                "operator": {"groups": ["/"], "may": "write"},
                "team": {"groups": ["/client"], "may": "write"},
            },
            "zk_credentials_file": str(folder / "zk"),
            "mesos_authentication_principal": principal,
            "mesos_authentication_secret_file": str(folder / "mesos"),
            "zk_session_timeout": 10_000,
            "failover_timeout": 60,
            "kill_drain_seconds": 0.1,
            "min_revive_offers_interval": 100,
            "decline_offer_duration": 1_000,
            "logging_level": "debug",
            **settings,
        }
        made.append(Scheduler(folder, member, config, operator, team))
        return made[-1]

    yield make
    for each in made:
        if each.alive:
            each.process.end(signal.SIGTERM)


@pytest.fixture(scope="module")
def make_scheduler(
    cluster: Any, zookeeper: str, work: Path, request: pytest.FixtureRequest
) -> Iterator[Callable[..., Scheduler]]:
    """Yield a function that creates schedulers: (name, **settings). Those of one file share their state."""
    with _factory(cluster, zookeeper, work / Path(str(request.path)).stem) as make:
        yield make


@pytest.fixture(scope="session")
def members(cluster: Any, zookeeper: str, work: Path) -> Iterator[Schedulers]:
    """Yield three schedulers that no test has started yet."""
    with _factory(cluster, zookeeper, work / "schedulers") as make:
        yield Schedulers([make(f"scheduler-{number}") for number in (1, 2, 3)])


@pytest.fixture(scope="module")
def schedulers(members: Schedulers) -> Iterator[Schedulers]:
    """Yield three schedulers without applications, of which one leads."""
    members.restore()
    yield members
    members.restore()
    leader = members.leader
    leader.deployed(leader.ask("DELETE", "/v2/groups?force=true"))
