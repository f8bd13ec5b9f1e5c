"""ZooKeeper loses its data and is restored under load: real ZooKeeper, scheduler, console, router and HAProxy."""

import json
import shutil
import signal
from contextlib import ExitStack, contextmanager
from functools import partial

import pytest
from harness.free_ports import free_port
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl_credential
from labs.console_lab import HEALTHY, PASSWORD, AnswerError, Client, ConsoleLab, never_healthy, utopia_yaml
from loads.steady_client import SteadyClient
from real_servers.small_zookeeper import ZooKeeper
from router_lab import HOST, Edge, call, until
from stand_ins import backup_parts
from stand_ins.mesos_simulator import TERMINAL, MesosSimulator
from stand_ins.simulated_agent import SimulatedAgent

from services.backup import settings as backup_settings
from services.backup.parts import zookeeper as part

pytestmark = pytest.mark.services
LOGIN = "console:secret"
SUPER = ("super", "secret")
TREES = ("/marathon", "/marathon-haproxy", "/marathon-haproxy/state", "/utopia")


class ServingMesos(MesosSimulator):
    """Its tasks answer with their id while they run. Each agent has one port of loopback."""

    def __init__(self, servers):
        ports = [free_port() for _ in range(10)]
        agents = [SimulatedAgent(HOST, ports=(port, port), id=f"agent-{port}") for port in ports]
        super().__init__(agents, behaviour=self._serve, allocation_interval=0.2)
        self.servers, self.next = servers, HEALTHY

    def _serve(self, mesos, task):
        self.servers.start(task.id, min(task.ports))
        self.next(mesos, task)

    def update(self, task, state, **more):
        if state in TERMINAL and task.state not in TERMINAL:
            self.servers.stop(min(task.ports))
        super().update(task, state, **more)


class Platform(ConsoleLab):
    """The lab of the console, with an edge that serves."""

    def __init__(self, folder, servers):
        super().__init__(folder, consoles=1)
        option = f"-Dzookeeper.DigestAuthenticationProvider.superDigest={make_digest_acl_credential(*SUPER)}"
        self.zookeeper = ZooKeeper(folder / "zookeeper", options=[option])
        self.mesos = ServingMesos(servers)
        login = self._secret("super", ":".join(SUPER))
        section = backup_settings.ZooKeeper((self.zookeeper.address,), str(login), trees=TREES)
        self.backup_settings = backup_parts.settings(zookeeper=section)

    def _scheduler(self, port):
        program = super()._scheduler(port)
        path = self._folder / "scheduler.json"
        note = {"framework_id_file": str(self._folder / "framework-id")}
        path.write_text(json.dumps(json.loads(path.read_text()) | note))
        return program

    def _router(self, port):
        program = super()._router(port)
        settings = json.loads((self._folder / "router.json").read_text()) | {"service_ports": False, "maxconn": 2000}
        (self._folder / "router.json").write_text(json.dumps(settings))
        self.edge = Edge(self._folder / "router", self, settings, http=settings["http_port"], api=port)
        self.url = settings["marathon_endpoints"][0]
        (self._folder / "router" / "router.log").symlink_to(program.log)
        self.edge.write_initial()
        self.edge.start_haproxy()
        return program

    def __exit__(self, *error):
        self.edge.stop()
        super().__exit__(*error)

    def lose_data(self):
        """Empty ZooKeeper. The scheduler would exit without its session, and systemd would start it again."""
        self.zookeeper.stop()
        shutil.rmtree(self._folder / "zookeeper" / "version-2")
        self.zookeeper.start()
        self.restart(self.scheduler)

    def create_trees(self):
        """Do what the role zookeeper does."""
        client = KazooClient(self.zookeeper.address, auth_data=[("digest", ":".join(SUPER))])
        client.start(60)
        for path in TREES:
            client.ensure_path(path)
        client.stop()
        client.close()

    def restart(self, program):
        program.end(signal.SIGTERM if program is self.scheduler else signal.SIGKILL)
        program.start()

    def recovery(self):
        answer = call(self.scheduler.port, "/v2/recovery", login=LOGIN)
        return answer.json() if answer.status == 200 else {"state": ""}

    def health(self):
        return call(self.router.port, "/healthz", login=LOGIN).json()

    def wait(self, condition):
        return until(condition, self.logs)

    def tasks(self, app=""):
        found = self.do(lambda: [task for task in self.mesos.tasks.values() if task.state not in TERMINAL])
        return {task.id for task in found if task.id.startswith(app.replace("/", "_"))}


def deploy(client, app, version=1, instances=1):
    plan = client.deploy(app, utopia_yaml(app, version, instances=instances))
    assert client.follow(app, plan["release"])[1]["result"] == "live"


def refusal(client, method="GET", path="/v1/me", body=None):
    """Return the text of the console's error, or an empty one."""
    try:
        client.ask(method, path, body)
    except AnswerError as error:
        return f"{error.status} {json.dumps(error.document)}"
    return ""


@contextmanager
def steady(lab, *names):
    """Call applications all the time, and fail if one request fails."""
    for name in names:
        lab.edge.serves(f"{name}.localhost")
    with ExitStack() as stack:
        clients = [stack.enter_context(SteadyClient(HOST, lab.edge.http, f"{name}.localhost")) for name in names]
        yield
        counts = [client.seen.requests for client in clients]
        lab.wait(lambda: all(each.seen.requests > count + 40 for each, count in zip(clients, counts, strict=True)))
    for client in clients:
        assert not client.seen.failures, (client.seen.failures[:5], lab.logs())


def interrupt(_text):
    raise InterruptedError


def test_no_request_fails_and_no_task_restarts(tmp_path, tasks):
    with Platform(tmp_path, tasks) as lab:
        lab.wait(lab.marathon_leads)
        dev = lab.client()
        deploy(dev, "shop/cart", instances=2)
        deploy(dev, "shop/blog")
        lab.mesos.next = never_healthy
        dev.deploy("shop/blog", utopia_yaml("shop/blog", 2, instances=1))
        lab.wait(lambda: len(lab.tasks("shop/blog")) == 2)
        backup, _ = backup_parts.saved(part, lab.backup_settings)  # during a deployment

        lab.mesos.next = HEALTHY
        for task in lab.tasks("shop/blog"):
            lab.do(partial(lab.mesos.set_healthy, task, healthy=True))
        assert dev.follow("shop/blog", 2)[1]["result"] == "live"
        deploy(dev, "shop/blog", 3)
        deploy(dev, "shop/news")
        lab.wait(lambda: len(lab.tasks()) == 4)
        running, launched = lab.tasks(), lab.do(lab.mesos.launched.total)
        newer = lab.tasks("shop/blog") | lab.tasks("shop/news")

        with steady(lab, "cart", "blog"):
            with steady(lab, "news"):
                lab.lose_data()
                lab.wait(lambda: lab.recovery()["state"] == "lost")
                lab.wait(lambda: "ZooKeeper has lost its data" in refusal(dev))
                operator = {"name": "operator", "password": PASSWORD}
                assert "bootstrap recovery" in refusal(Client(lab.consoles[0].port, ""), "POST", "/v1/login", operator)
                lab.wait(lambda: lab.health()["kept"]["rules"] == 3)  # it has joined the new ensemble by itself
                lab.restart(lab.router)
                lab.wait(lambda: lab.health()["zookeeper"]["connected"])

                lab.create_trees()
                with pytest.raises(InterruptedError):
                    part.load(lab.backup_settings, backup, interrupt)
                lab.wait(lambda: "the restore of ZooKeeper is not complete" in refusal(dev))
                lab.scheduler.end()
                part.load(lab.backup_settings, backup, backup_parts.quiet)
                lab.scheduler.start()

                lab.wait(lambda: lab.recovery()["state"] == "whole")
                assert {task["id"] for task in lab.recovery()["newer"]} == newer
                lab.wait(lambda: lab.health()["kept"] == {"rules": 2, "apps": 2})
                lab.wait(lambda: not refusal(dev))  # the same token
                assert "was not continued" in dev.follow("shop/blog", 2)[1]["error"]["what"]
                lab.restart(lab.router)
                lab.wait(lambda: lab.health()["view_fresh"] and lab.health()["applied"])
            assert (lab.tasks(), lab.do(lab.mesos.launched.total)) == (running, launched)

            # The decisions: one application is deployed again, and the other one is ended.
            deploy(dev, "shop/blog", 3)
            ids = {"ids": sorted(lab.tasks("shop/news"))}
            assert call(lab.scheduler.port, "/v2/tasks/delete", "POST", body=ids, login=LOGIN).status == 200
            lab.wait(lambda: not lab.recovery()["newer"] and lab.health()["kept"] == {"rules": 0, "apps": 0})
            lab.wait(lambda: lab.edge.get("news.localhost").status == 404)

        for app in ("blog", "cart"):
            assert call(lab.router.port, f"/api/services/shop/{app}", "DELETE", login=LOGIN).status == 200
        assert lab.rules() == {}
        lab.wait(lambda: lab.edge.get("cart.localhost").status == 404)
