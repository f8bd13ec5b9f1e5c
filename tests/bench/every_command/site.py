"""Create the input of a size: an operator's and a developer's folder, and a platform on loopback.

The console, the scheduler, the router, ZooKeeper, two data servers and the backup service are real.
Mesos, containers, the log index and Prometheus are simulated.
"""

from __future__ import annotations

import datetime
import json
import runpy
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from unittest import mock

import yaml
from bench_init import APP, MODULE
from harness.free_ports import free_port
from labs import backup_data, backup_site, lab_runs
from labs.console_lab import HEALTHY, HOST, ROOT, ConsoleLab, Program, utopia_yaml
from real_servers import data_agent
from samples.company_ca import CA, issue
from stand_ins import large_platform
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.served_service import served
from stand_ins.simulated_agent import SimulatedTask
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.webhook_receiver import Receiver

from bootstrap.state.certificates import Authority
from bootstrap.topology import config
from utopia_lib.console import environments
from utopia_lib.model.databases.server import Server

CART = "shop/cart"
_FIRST = {"hostname": "agent-01"}  # only two hosts have a data server
_CONSOLE = """
import pathlib, sys
from services.console import __main__, api, pages
api.limits.SECONDS = 60.0  # for a busy machine
pages.manual._FOLDER = pathlib.Path(sys.argv[2]).with_name("manual")
sys.exit(__main__.main())
"""


class Platform(ConsoleLab):
    """A lab whose router accepts certificates. Its console has the real pauses, and the manual of a release."""

    def _router(self, port: int) -> Program:
        program, file = super()._router(port), self._folder / "router.json"
        _write(self._folder, {"edge/own.pem": issue(CA, "*.localhost").pem, "topology/.keep": ""})
        folders = {"certificates_dir": "edge", "topology_certificates_dir": "topology"}
        more = {key: str(self._folder / name) for key, name in folders.items()} | {"https_port": free_port()}
        file.write_text(json.dumps(json.loads(file.read_text()) | more))
        return program

    def _console(self, number: int, port: int) -> Program:
        program = super()._console(number, port)
        program._command[1:3] = ["-c", _CONSOLE]
        return program


def write_files(folder: Path, size: int) -> None:
    """Write 10 nodes, 100 source files and one variable for each unit of `size`, and a set of a fifth as many."""
    topologies = {}
    for name, shipped in (("prod", "prod"), ("staging", "prod"), ("boxes", "vagrant")):
        topology = yaml.safe_load(config.locate(shipped).read_text())
        agent, *_ = (topology["nodes"].pop(node) for node in list(topology["nodes"]) if node.startswith("agent"))
        for number in range(10 * size if shipped == "prod" else size):
            address = f"{topology['network'].rsplit('.', 2)[0]}.{56 + number // 200}.{40 + number % 200}"
            topology["nodes"][f"agent-{number:04}"] = agent | {"address": address}
        topologies[f"{name}/cluster.yaml"] = yaml.safe_dump(json.loads(json.dumps(topology)), sort_keys=False)
    cart = {"instances": size // 5, "routes": "[cart.corp.example]", "update": "{watch: 0, extra: 100}"}
    files = {
        "states/motd.sls": "motd: test.nop\n",
        "source/app.py": APP,
        "source/requirements.txt": "flask\ngunicorn\n",
        "utopia.yaml": _file(CART, config={f"SETTING_{number}": "on" for number in range(size)}, **cart),
        "canary.yaml": _file("shop/canary", instances=size // 5, update="{watch: 0, canary: 0, extra: 100}"),
        "secrets/utopia.yaml": _file("shop/vault", secrets=[f"KEY_{number}" for number in range(size)]),
        "variables": "".join(f"KEY_{number}=value\n" for number in range(size)),
        "certificate": issue(CA, "cart.corp.example").pem,
        "rules": "owner-named: warn\n",
    }
    files |= {f"source/part{number // 100}/m{number}.py": MODULE for number in range(100 * size)}
    files |= {f"sets/{number}.utopia.yaml": _file(f"shop/part-{number}") for number in range(size // 5)}
    _write(folder, topologies | files)


@contextmanager
def running(folder: Path, size: int) -> Iterator[tuple[list[int], dict[str, str]]]:
    """Yield the processes of a filled platform, and the values of the scenes. XDG_CONFIG_HOME gets a login."""
    with ExitStack() as stack:
        stack.enter_context(mock.patch("http.server.BaseHTTPRequestHandler.log_message"))
        (keys := folder / "keys").mkdir()
        data, chat = stack.enter_context(backup_data.running(keys)), stack.enter_context(Receiver(keys).serving())
        hosts = dict(zip(("agent-01", "agent-02"), data.agents.values(), strict=True))
        (keys / "agents").write_text(json.dumps({name: agent.url for name, agent in hosts.items()}))
        with mock.patch.dict("os.environ", UTOPIA_STATE_DIR=str(keys)):
            (keys / "own").write_bytes(b"".join(Authority("test").issue("own", [], [data_agent.CONSOLE, HOST])))
        _write(folder / "manual", runpy.run_path(str(ROOT / "packaging/services/manual.py"))["files"](ROOT / "docs"))
        index, port = SimulatedLogIndex(), free_port()
        lab = Platform(folder, agents=size // 5, consoles=1)
        lab._settings = dict.fromkeys(("certificate", "key"), str(keys / "own")) | {
            "agents": data.config["agents"],
            "backup": {"urls": [f"https://{HOST}:{port}"], "ca": data.config["ca"]},
            "index": {"urls": [stack.enter_context(served(index))]},
            "metrics": {"urls": [stack.enter_context(served(large_platform.metrics()))]},
            "apps_url": f"http://{{name}}.localhost:{free_port()}",
            "registry": dict.fromkeys(("push", "pull"), f"{HOST}:{free_port()}"),
            "webhooks": [f"{chat.url}/hooks/"],
            "webhooks_ca": chat.ca,
        }
        runs = stack.enter_context(lab_runs.with_output(stack.enter_context(lab)))

        def behave(mesos: MesosSimulator, task: SimulatedTask) -> None:
            HEALTHY(mesos, task)
            if ".run-" in task.id and "wait" not in json.dumps(task.info["command"]):
                runs.sandboxes.write(task.id, b"a line of the report\n" * 100 * size)
                mesos.update(task, "TASK_FINISHED")

        lab.mesos.behaviour = behave
        login = {"login_file": str(folder / "login")}
        settings = data.config | backup_site.Site(keys / "site", bind=f"{HOST}:{port}", **login).document
        settings["scheduler"] = {"urls": [f"http://{HOST}:{lab.scheduler.port}"], **login}
        backups = Program(folder, "services.backup", "backup", port, settings)
        stack.callback(backups.end)
        backups.start()
        url, ca, token = (
            f"https://{HOST}:{lab.consoles[0].port}",
            (keys / "ca").read_text(),
            lab.client(operator=True)._token,
        )
        environments.save(environments.Environment("local", url, token, "dev1", ca=ca))
        _write(folder, {"tls": ca, "token": token, "webhook": f"{chat.url}/hooks/shop"})
        values = _fill(lab, size, (folder / "utopia.yaml").read_text())
        for app in ("shop/files", "shop/db"):
            _write(hosts["agent-01"].root / app, {f"{number}": "x" * 10_000 for number in range(10 * size)})
        for number in range(100 * size):
            index.add(time.time() - 600 + number / 100, f"line {number}", task="shop_cart.instance-91ac0000._app.1")
        for number in range(size):
            index.audit(time.time() - number, audit="deploy", who="dev1", app=CART, release=2, result="live")
        programs = (lab.zookeeper, lab.scheduler, lab.router, *lab.consoles, backups)
        soon = datetime.date.today() + datetime.timedelta(days=7)
        yield (
            [each._process.pid for each in programs],
            values | {"url": url, "instances": str(size // 5), "soon": str(soon)},
        )


def _fill(lab: ConsoleLab, size: int, cart: str) -> dict[str, str]:
    """Add `size` applications, people and tokens, and a fifth as many releases, runs, databases and previews."""
    client = lab.client(operator=True)

    def deploy(app: str, file: str, **more: object) -> None:
        texts, end = client.follow(app, client.deploy(app, file, **more)["release"])
        if end["status"]:
            raise RuntimeError(f"the deployment of {app} has failed: {texts}")

    def database(name: str) -> None:
        file = Server(team="shop", name=name, engine="postgres", version="15", memory=256, only=_FIRST).file()
        deploy(f"shop/{name}", file, image="example/postgres:15")

    def preview(team: str) -> None:  # a team may have only ten
        client.ask("PUT", f"/v1/previews/{team}/pr-0", {"seconds": 86400})
        deploy(f"{team}/{team}-preview--pr-0", _file(f"{team}/{team}"), preview="pr-0")

    deploy(CART, cart)
    with ThreadPoolExecutor(8) as pool:
        work = [pool.submit(deploy, "shop/files", _file("shop/files", data="/data", place={"only": _FIRST}))]
        work += [pool.submit(deploy, app := f"shop/a-{number}", _file(app, uses="[cart]")) for number in range(size)]
        for number in range(size // 5):
            suffix = f"-{number}" if number else ""
            work += [pool.submit(database, f"db{suffix}"), pool.submit(preview, f"shop{suffix}")]
            client.ask("POST", f"/v1/apps/{CART}/runs", {"id": f"manual-{number:08}", "command": ["report"]})
            deploy(CART, f"{cart}\nlabels: {{round: '{number}'}}")
        for each in work:
            each.result()
    for number in range(size):
        link = client.ask("POST", "/v1/people", {"name": f"dev-{number}", "teams": ["shop"]})["link"]
        client.ask("POST", "/v1/tokens", {"name": f"ci-{number}" if number else "cart", "team": "shop"})
    return {"code": link.rpartition("/")[2]}


def _file(app: str, **more: object) -> str:
    return utopia_yaml(app, **{"instances": 1, "memory": 32, "cpu": 0.01} | more)


def _write(folder: Path, files: Mapping[str, str | bytes]) -> None:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
