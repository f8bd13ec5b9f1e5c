from __future__ import annotations

import base64
import json
import math
from dataclasses import replace

import orjson
import pytest
import yaml
from stand_ins.simulated_agent import SimulatedAgent, used
from unit.services.scheduler.placement.example import (
    APP,
    BRIDGE,
    DOCKER,
    HTTP,
    IN_BRIDGE,
    NET,
    WHEN,
    Json,
    environment,
    task,
)

from bootstrap.base import paths
from services.scheduler.definitions.app import (
    Container,
    Fetch,
    PortDefinition,
    PortMapping,
    Volume,
)
from services.scheduler.launching.task_info import TaskSettings, build, task_name
from services.scheduler.placement.constraints import Tally
from services.scheduler.placement.matching import Match, Remaining, match
from services.scheduler.placement.new_relic import NewRelic
from services.scheduler.placement.offer import Offer
from services.scheduler.policy.permissions import Permissions


def test_a_plain_command() -> None:
    info = task(APP)
    assert info["name"] == "web.team"
    assert info["task_id"]["value"].startswith("team_web.instance-")
    assert info["task_id"]["value"].endswith("._app.1")
    assert info["agent_id"] == {"value": "agent-h-1"}
    assert (info["command"]["shell"], info["command"]["value"]) == (True, "run")
    assert used(info["resources"]) == ({("cpus", "*"): 500, ("mem", "*"): 64000}, [])
    assert not {"container", "health_check", "check", "kill_policy", "limits", "executor"} & set(info)
    assert "user" not in info["command"]


COMMANDS = {
    "cmd in an image": ({"container": DOCKER}, {"shell": True, "value": "run"}),
    "args in an image": (
        {"container": DOCKER, "cmd": None, "args": ("a", "b")},
        {"shell": False, "arguments": ["a", "b"]},
    ),
    "what the image runs": ({"container": DOCKER, "cmd": None}, {"shell": False}),
    "args without an image": (
        {"cmd": None, "args": ("sleep", "9")},
        {"shell": False, "value": "sleep", "arguments": ["sleep", "9"]},
    ),
    "user": ({"user": "nobody"}, {"shell": True, "value": "run", "user": "nobody"}),
    "fetch": (
        {"fetch": (Fetch("http://h/x.tgz"), Fetch("http://h/y", False, True, True, "bin/y"))},
        {
            "shell": True,
            "value": "run",
            "uris": [
                {"value": "http://h/x.tgz", "extract": True, "executable": False, "cache": False},
                {"value": "http://h/y", "extract": False, "executable": True, "cache": True, "output_file": "bin/y"},
            ],
        },
    ),
}


@pytest.mark.parametrize(("app", "expected"), COMMANDS.values(), ids=COMMANDS)
def test_command(app: Json, expected: Json) -> None:
    command = task(replace(APP, **app))["command"]
    assert command.pop("environment")
    assert command == expected


def test_the_operators_user_unless_the_application_has_one() -> None:
    settings = TaskSettings(mesos_user="mesos")
    assert task(APP, settings)["command"]["user"] == "mesos"
    assert task(replace(APP, user="nobody"), settings)["command"]["user"] == "nobody"


BASE = {"image": "web:1", "privileged": False, "force_pull_image": False}
PORTS = [{"host_port": 31005, "container_port": 80, "protocol": "tcp"}]
CONTAINERS: dict[str, tuple[Json, Json | None]] = {
    "bridge": (
        {"networks": BRIDGE, "container": DOCKER},
        {"type": "DOCKER", "docker": {**BASE, "network": "BRIDGE", "port_mappings": PORTS}, "volumes": []},
    ),
    "host": (
        {"container": replace(DOCKER, port_mappings=())},
        {"type": "DOCKER", "docker": {**BASE, "network": "HOST"}, "volumes": []},
    ),
    "user's network": (
        {"networks": NET, "container": DOCKER},
        {
            "type": "DOCKER",
            "docker": {**BASE, "network": "USER", "port_mappings": PORTS},
            "volumes": [],
            "network_infos": [{"name": "mynet"}],
        },
    ),
    "two protocols": (
        {
            "networks": BRIDGE,
            "container": replace(DOCKER, port_mappings=(replace(HTTP, protocol="udp,tcp"),)),
        },
        {
            "type": "DOCKER",
            "docker": {
                **BASE,
                "network": "BRIDGE",
                "port_mappings": [{**PORTS[0], "protocol": "udp"}, {**PORTS[0], "protocol": "tcp"}],
            },
            "volumes": [],
        },
    ),
    "everything of Docker": (
        {
            "container": Container(
                image="web:1",
                force_pull_image=True,
                privileged=True,
                parameters=(("label", "a=b"), ("label", "c=d")),
                volumes=(Volume("/in", "/out", "RO"),),
            ),
        },
        {
            "type": "DOCKER",
            "docker": {
                "image": "web:1",
                "network": "HOST",
                "privileged": True,
                "force_pull_image": True,
                "parameters": [{"key": "label", "value": "a=b"}, {"key": "label", "value": "c=d"}],
            },
            "volumes": [{"container_path": "/in", "host_path": "/out", "mode": "RO"}],
        },
    ),
    "Mesos": ({"container": Container("MESOS")}, {"type": "MESOS", "volumes": []}),
    "Mesos with an image": (
        {"container": Container("MESOS", "web:1", force_pull_image=True, parameters=(("label", "a=b"),))},
        {"type": "DOCKER", "docker": {**BASE, "network": "HOST", "force_pull_image": True}, "volumes": []},
    ),
    "Mesos with an image, in a bridge, with a terminal": (
        {"networks": BRIDGE, "container": Container("MESOS", "web:1", port_mappings=(HTTP,)), "tty": True},
        {
            "type": "DOCKER",
            "docker": {
                **BASE,
                "network": "BRIDGE",
                "port_mappings": PORTS,
                "parameters": [{"key": "tty", "value": "true"}],
            },
            "volumes": [],
        },
    ),
    "Mesos in a bridge": (
        {"networks": BRIDGE, "container": Container("MESOS", port_mappings=(HTTP,))},
        {"type": "MESOS", "volumes": [], "network_infos": [{"name": "mesos-bridge", "port_mappings": PORTS}]},
    ),
    "terminal": ({"tty": True}, {"type": "MESOS", "volumes": [], "tty_info": {}}),
}


@pytest.mark.parametrize(("app", "expected"), CONTAINERS.values(), ids=CONTAINERS)
def test_container(app: Json, expected: Json) -> None:
    """Each Docker container also has a label with the task's id, after all others."""
    info = task(replace(APP, **app))
    found = info["container"]
    if "docker" in expected:
        label = found["docker"]["parameters"].pop()
        assert label == {"key": "label", "value": f"MESOS_TASK_ID={info['task_id']['value']}"}
        expected = {**expected, "docker": {"parameters": [], **expected["docker"]}}
    assert found == expected


FORGED = {"MARATHON_APP_ID": "/victim", "MARATHON_APP_LABEL_TEAM": "victim", "MESOS_TASK_ID": "victim"}
FORGERIES: dict[str, Json] = {
    "variables": {"env": {**FORGED, "MESOS_AGENT_ENDPOINT": "victim:1"}},
    "Docker's variables": {"parameters": tuple(("env", f"{name}={value}") for name, value in FORGED.items())},
    "labels": {"parameters": tuple(("label", f"{name}={value}") for name, value in FORGED.items())},
    "names in the keys": {"parameters": tuple((f"env={name}", value) for name, value in FORGED.items())},
}


@pytest.mark.parametrize("given", FORGERIES.values(), ids=FORGERIES)
def test_an_application_cannot_pose_as_another_one(given: Json) -> None:
    """Log lines and metrics are assigned to applications by these values."""
    own = (("log-opt", "max-size=1m"), ("env", "A=b"), ("init", "true"))
    container = replace(DOCKER, parameters=(*given.get("parameters", ()), *own))
    info = task(replace(APP, env=given.get("env", {}), container=container, networks=BRIDGE))
    assert "victim" not in orjson.dumps(info).decode()
    assert environment(info)["MARATHON_APP_ID"] == "/team/web"
    assert parameters(info)[:-1] == list(own)


def test_log_lines_name_their_application_whatever_else_they_name() -> None:
    container = replace(DOCKER, parameters=(("log-opt", "env=COLOUR"), ("log-opt", "labels=team")))
    names = yaml.safe_load((paths.SALT / "docker/defaults.yaml").read_text())["config"]["log-opts"]["env"]
    assert parameters(task(replace(APP, container=container, networks=BRIDGE)))[:-1] == [
        ("log-opt", f"env=COLOUR,{names}"),
        ("log-opt", "labels=team"),
    ]


def parameters(info: Json) -> list[tuple[str, str]]:
    return [(each["key"], each["value"]) for each in info["container"]["docker"]["parameters"]]


OF_DOCKER = {
    "DOCKER_TLS_VERIFY": "1",
    "DOCKER_CONTENT_TRUST": "1",
    "HOME": "/app",
    "PATH": "/app/bin",
    "LD_PRELOAD": "x",
    "GOMEMLIMIT": "8MiB",
}
OTHERS = {"DOCKER_PASSWORD": "for a registry", "MESOS_NATIVE_LIBRARY": "/lib", "HOMEPAGE": "/"}


def test_variables_reach_the_container_but_not_the_agents_docker() -> None:
    """Parameters are in the state that Mesos shows, so other variables are not among them."""
    info = task(replace(APP, env={**OF_DOCKER, **OTHERS}, container=DOCKER, networks=BRIDGE))
    assert parameters(info)[:-1] == [("env", f"{name}={value}") for name, value in OF_DOCKER.items()]
    assert environment(info).items() >= OTHERS.items()
    assert not environment(info).keys() & OF_DOCKER.keys()


def test_a_command_gets_all_variables_from_its_executor() -> None:
    assert environment(task(replace(APP, env=OF_DOCKER))).items() >= OF_DOCKER.items()


def test_about_the_application() -> None:
    app = replace(APP, labels={"HAPROXY_GROUP": "x", "team.name": "y", "long": "z" * 600}, container=DOCKER, gpus=0)
    variables = environment(task(app))
    assert {name: value for name, value in variables.items() if name.startswith("MARATHON_")} == {
        "MARATHON_APP_ID": "/team/web",
        "MARATHON_APP_ENFORCE_GROUP_ROLE": "FALSE",
        "MARATHON_APP_VERSION": WHEN,
        "MARATHON_APP_DOCKER_IMAGE": "web:1",
        "MARATHON_APP_RESOURCE_CPUS": "0.5",
        "MARATHON_APP_RESOURCE_MEM": "64.0",
        "MARATHON_APP_RESOURCE_DISK": "0.0",
        "MARATHON_APP_RESOURCE_GPUS": "0",
        "MARATHON_APP_LABELS": "HAPROXY_GROUP TEAM_NAME",
        "MARATHON_APP_LABEL_HAPROXY_GROUP": "x",
        "MARATHON_APP_LABEL_TEAM_NAME": "y",
    }
    assert variables["HOST"] == "h-1"
    assert variables["MESOS_TASK_ID"].startswith("team_web.instance-")


PORT_VARIABLES: dict[str, tuple[Json, dict[str, str]]] = {
    "none": ({}, {}),
    "host network": (
        {"port_definitions": (PortDefinition(31001, name="http-api"), PortDefinition(31002)), "require_ports": True},
        {
            "PORT": "31001",
            "PORTS": "31001,31002",
            "PORT0": "31001",
            "PORT1": "31002",
            "PORT_31001": "31001",
            "PORT_31002": "31002",
            "PORT_HTTP_API": "31001",
            "PORT_HTTP-API": "31001",
        },
    ),
    "bridge": (
        {
            "networks": BRIDGE,
            "container": replace(DOCKER, port_mappings=(HTTP, PortMapping(81, host_port=None))),
        },
        {
            "PORT": "31005",
            "PORTS": "31005,81",
            "PORT0": "31005",
            "PORT1": "81",
            "PORT_80": "31005",
            "PORT_81": "81",
            "PORT_HTTP_API": "31005",
            "PORT_HTTP-API": "31005",
        },
    ),
}


@pytest.mark.parametrize(("app", "expected"), PORT_VARIABLES.values(), ids=PORT_VARIABLES)
def test_port_variables(app: Json, expected: dict[str, str]) -> None:
    variables = environment(task(replace(APP, **app)))
    assert {name: value for name, value in variables.items() if name.startswith("PORT")} == expected


def test_a_service_port_is_no_host_port() -> None:
    variables = environment(task(replace(APP, port_definitions=(PortDefinition(10001),))))
    assert variables["PORT_10001"] == variables["PORT0"]
    assert 31000 <= int(variables["PORT0"]) <= 31999


def test_the_applications_own_variables_win_and_ports_may_have_a_prefix() -> None:
    app = replace(APP, env={"HOST": "mine", "A": ""}, port_definitions=(PortDefinition(),))
    variables = environment(task(app, TaskSettings(env_vars_prefix="X_")))
    assert (variables["HOST"], variables["X_HOST"], variables["A"]) == ("mine", "h-1", "")
    assert "X_PORT0" in variables and "PORT0" not in variables


def test_the_role_of_the_group() -> None:
    offer = Offer.parse(SimulatedAgent("h-1").offer_document("o", "f", "*"))
    found = match(APP, Remaining(offer), Tally(APP), now=0)
    assert isinstance(found, Match)
    info = build(APP, found.instance(APP, staged_at=WHEN), found, enforces_role=True)
    assert environment(info)["MARATHON_APP_ENFORCE_GROUP_ROLE"] == "TRUE"


def test_limits_and_grace() -> None:
    info = task(replace(APP, cpus_limit=2.0, mem_limit=math.inf, task_kill_grace_period_seconds=1.5))
    assert info["limits"] == {"cpus": {"value": 2.0}, "mem": {"value": "Infinity"}}
    assert info["kill_policy"] == {"grace_period": {"nanoseconds": 1_500_000_000}}


def test_limits_that_mesos_does_not_know() -> None:
    """Executors of the platform read them. An executor of the users would not understand them."""
    settings = TaskSettings(policy={"/": Permissions(disk=500, processes=7)})
    assert json.loads(base64.b64decode(task(APP, settings)["data"])) == {"disk": 500, "processes": 7}
    assert "data" not in task(replace(APP, executor="/opt/own"), settings)


def test_limits_that_docker_enforces() -> None:
    def given(may: Permissions) -> set[str]:
        docker = task(replace(APP, **IN_BRIDGE), TaskSettings(policy={"/": may}))["container"]["docker"]
        return {f"{each['key']}={each['value']}" for each in docker["parameters"]}

    limits = {"pids-limit=7", "security-opt=no-new-privileges"}
    assert limits <= given(Permissions(processes=7))
    assert not limits & given(Permissions(processes=0, new_privileges=True))


def test_labels_and_discovery() -> None:
    mappings = (replace(HTTP, labels={"VIP": "v"}), PortMapping(81, host_port=None))
    app = replace(APP, labels={"a": "b"}, networks=NET, container=replace(DOCKER, port_mappings=mappings))
    info = task(app)
    assert info["labels"] == {"labels": [{"key": "a", "value": "b"}]}
    first, second = info["discovery"]["ports"]["ports"]
    assert (first["number"], first["name"], second["number"]) == (31005, "http-api", 81)
    assert first["labels"]["labels"] == [
        {"key": "VIP", "value": "v"},
        {"key": "network-scope", "value": "host"},
    ]
    assert second["labels"]["labels"] == [
        {"key": "network-scope", "value": "container"},
        {"key": "network-name", "value": "mynet"},
    ]


def test_an_executor_of_the_users() -> None:
    info = task(replace(APP, executor="/opt/it's/exec"))
    assert "command" not in info
    assert info["executor"]["executor_id"]["value"] == f"marathon-{info['task_id']['value']}"
    path = "'/opt/it'\\''s/exec'"
    assert info["executor"]["command"]["value"] == f"chmod ug+rx {path} && exec {path} run"


@pytest.mark.parametrize(("app_id", "name"), [("/a", "a"), ("/a/b/c", "c.b.a")])
def test_name(app_id: str, name: str) -> None:
    assert task_name(app_id) == name


def test_it_is_json() -> None:

    assert orjson.loads(orjson.dumps(task(replace(APP, **IN_BRIDGE))))


LICENSED = TaskSettings(new_relic=NewRelic("a-licence", "environment:prod"))


@pytest.mark.parametrize(
    ("asked", "name"),
    [("true", "team/web"), ("On", "team/web"), ("Shop front", "Shop front"), ("false", None), ("", None)],
)
def test_new_relic_for_those_who_ask(asked: str, name: str | None) -> None:
    found = environment(task(replace(APP, labels={"NEW_RELIC": asked}), LICENSED))
    assert found.get("NEW_RELIC_APP_NAME") == name
    assert found.get("NEW_RELIC_LICENSE_KEY") == (name and "a-licence")
    assert found.get("NEW_RELIC_LABELS") == (name and "environment:prod")


def test_new_relic_gives_way_to_what_the_application_says_itself() -> None:
    app = replace(APP, labels={"NEW_RELIC": "true"}, env={"NEW_RELIC_APP_NAME": "mine", "NEW_RELIC_LICENSE_KEY": "own"})
    found = environment(task(app, LICENSED))
    assert (found["NEW_RELIC_APP_NAME"], found["NEW_RELIC_LICENSE_KEY"]) == ("mine", "own")
    assert "NEW_RELIC_APP_NAME" not in environment(task(APP, LICENSED))
    assert "a-licence" not in repr(LICENSED)
