"""`bootstrap init`, and how other commands find its environment."""

from __future__ import annotations

import json
import random
import socket
from pathlib import Path

import pytest
from labs.operator_folder import VALUES, enter, init

from bootstrap import cli
from bootstrap.artifacts import mirror
from bootstrap.base import paths, terminal
from bootstrap.cli.cluster import next_steps
from bootstrap.drivers import ssh_access
from bootstrap.drivers.ssh import SshDriver
from bootstrap.state import state_folder
from bootstrap.topology import config, edge_certificates, firewall, plan
from utopia_lib.base import atomic


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    return enter(tmp_path, monkeypatch)


def resolve(name, *_):
    known = {"box.example": ["100.64.0.5"], "pool.example": ["100.64.0.5", "100.64.0.6"]}
    if name not in known:
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
    return [(0, 0, 0, "", (address, 0)) for address in known[name]]


def test_a_host_key_belongs_to_a_host_name():
    key = "SHA256:" + "a" * 43
    assert init("stage", f"--host-key=box.example={key}", edge="box.example") == 0
    assert ssh_access.own(config.load("stage")) == {"edge-1": {"address": "box.example", "host_key": [key]}}


def test_one_option_orders_trusted_certificates(capsys):
    assert cli.main(["init", "one", "--host", "box.example", "--domain", "apps.shop.org", "--acme"]) == 0
    assert "you accept the terms" in capsys.readouterr().out
    assert config.check("one").findings == ()
    assert "letsencrypt.org" in edge_certificates.of(config.load("one"))["acme"]["server"]


@pytest.mark.parametrize("words", [[], ["--domain=apps.test"], ["--domain=shop.org", "--provider=ingress=bamboo"]])
def test_acme_needs_a_public_domain_and_our_router(folder, capsys, words):
    assert cli.main(["init", "one", "--host", "box.example", "--acme", *words]) == 2
    assert "--acme: " in capsys.readouterr().err
    assert list(folder.iterdir()) == []


@pytest.mark.parametrize("seed", range(8))
def test_every_host_gets_the_roles_of_all_its_groups(seed):
    chance, hosts = random.Random(seed), [f"10.3.{number}.7" for number in range(6)]
    groups = {
        "admin": hosts[:1],
        "control": chance.sample(hosts, chance.choice([1, 3, 5])),
        "agent": chance.sample(hosts, 3),
        "edge": chance.sample(hosts, 2),
    }
    assert init("stage", **{group: ", ".join(members) for group, members in groups.items()}) == 0
    cluster = config.load("stage")
    for role, members in zip(("admin", "zookeeper", "mesos-agent", "ingress"), groups.values(), strict=True):
        assert {str(node.address) for node in cluster.with_role(role)} == set(members)
    for role in ("alerts", "registry"):
        assert len(cluster.with_role(role)) == min(2, len(groups["control"]))
    assert cluster.with_role("failover-store") == (cluster.with_role("zookeeper") if groups["control"][1:] else ())


@pytest.mark.parametrize("user", ["no", "010", "a: b", "x # y", "CORP\\jörg", "[a], 'b'"])
def test_text_stays_text(user):
    assert init("stage", user=user) == 0
    assert config.load("stage").driver_settings == {"user": user, "rename": True}


@pytest.mark.parametrize(
    ("host", "user", "network"), [("10.20.0.5", "root", "10.20.0.0/24"), ("ops@100.64.0.5", "ops", "100.64.0.5/32")]
)
def test_one_host_needs_no_other_value_and_has_all_roles(host, user, network):
    assert [cli.main(["init", "one", "--host", host]), init("many")] == [0, 0]
    assert config.check("one").findings == ()
    one, many = config.load("one"), config.load("many")
    assert [set(node.roles) for node in one.nodes] == [{role for node in many.nodes for role in node.roles}]
    assert (one.driver_settings["user"], str(one.network), one.domain) == (user, network, "one.internal")
    assert [each.port("admin", "salt-api") for each in (one, many)] == [8001, 8000]
    assert [list(each.waivers) for each in (one, many)] == [[], []]
    assert all(firewall.is_ssh_only(each) for each in (one, many))
    assert "*.one.internal" in dict(next_steps(plan.make(one)))[str(one.nodes[0].address)]


@pytest.mark.parametrize(
    ("port", "said"),
    [("8000", "write settings: {artifact-server: {salt_api_port: 8001}}"), ("80", "from 1024"), ("x", "must be")],
)
def test_a_wrong_port_for_salt_is_reported(port, said):
    assert cli.main(["init", "one", "--host", "10.20.0.5"]) == 0
    path = config.locate("one")
    path.write_text(path.read_text().replace("8001", port))
    assert said in "\n".join(map(str, config.check("one").findings))


@pytest.mark.parametrize("option", ["--ho", "--hos", "--host", "--host-"])
def test_abbreviations_of_host_key_keep_their_meaning(option):
    key = "SHA256:" + "a" * 43
    assert init("stage", option, f"10.20.0.22={key}") == 0
    assert ssh_access.given_keys(config.load("stage")) == {"agent-2": (key,)}


def test_ssh_options_reach_the_driver(folder):
    key = "SHA256:" + "a" * 43
    pins = (f"--host-key=gate.test={key}", f"--host-key=10.20.0.22={key}")
    assert init("stage", *pins, "--ask-sudo-password", "--lab", key="id", port="2222", jump="in@gate.test:23") == 0
    cluster = config.load("stage")
    machine = ssh_access.machines(cluster)[0]
    assert (machine.port, Path(machine.key).resolve(), machine.sudo_password) == (2222, folder / "id", "ask")
    assert (machine.through.user, machine.through.port) == ("in", 23)
    assert ssh_access.given_keys(cluster) == {"agent-2": (key,), "jump.gate.test": (key,)}
    assert (cluster.lab, cluster.production, str(cluster.network)) == (True, False, "10.20.0.0/24")


@pytest.mark.parametrize(
    ("name", "values", "expected"),
    [
        ("../up", {}, ["cannot name an environment"]),
        ("a", {"domain": "", "user": ""}, ["--domain: ", "--user: "]),
        ("a", {"admin": "host", "edge": "10.20.0.9,10.20.0.9"}, ["'host' is not an IPv4", "more than once"]),
        ("a", {"control": "10.20.0.[1:2]"}, ["is on 2 nodes"]),
        ("a", {"host": "me@10.20.0.[1:2]"}, ["takes one address", "--admin: cannot", "'ops' differs from 'me'"]),
        ("a", {"host": "box"}, ["--host: 'box' is not an IPv4"]),
        ("a", {"host": "pool.example"}, ["may be several hosts"]),
        ("a", {"host": ""}, ["--host: '' is not an IPv4"]),
        ("a", {"edge": "10.99.0.1"}, ["--network: is needed"]),
        ("a", {"network": "10.21.0.0/24", "port": "0"}, ["outside the network", "driver.port"]),
    ],
)
def test_bad_values_write_nothing(folder, capsys, name, values, expected):
    assert init(name, **values) == 2
    error = capsys.readouterr().err
    assert [part for part in expected if part not in error] == []
    assert list(folder.iterdir()) == []


def test_questions_repeat_after_a_bad_address(monkeypatch):
    answers = iter(["10.20.0", *VALUES.values(), "", ""])
    monkeypatch.setattr(terminal, "typed", lambda _question: next(answers))
    assert cli.main(["init", "stage"]) == 0
    assert len(config.load("stage").nodes) == 5


def test_fluentd_is_offered_and_needs_no_file(monkeypatch):
    answers = iter([*VALUES.values(), "fluent", "Fluentd", ""])
    monkeypatch.setattr(terminal, "typed", lambda _question: next(answers))
    assert [cli.main(["init", "asked"]), init("given", "--provider=logs=fluentd"), init("plain")] == [0, 0, 0]
    plans = [plan.make(config.load(name)) for name in ("asked", "given", "plain")]
    assert [each.pillar["logs"]["shipper"] for each in plans] == ["fluentd", "fluentd", "rsyslog"]
    assert plans[0].artifacts == plans[1].artifacts == plans[2].artifacts


@pytest.mark.parametrize(
    ("given", "said"),
    [
        (["fluentd"], "is not ROLE=NAME"),
        (["logs=fluent"], "did you mean fluentd?"),
        (["logs=fluentd", "logs=rsyslog"], "has two providers"),
    ],
)
def test_a_wrong_provider_is_reported(folder, capsys, given, said):
    assert init("stage", *(f"--provider={each}" for each in given)) == 2
    assert said in capsys.readouterr().err
    assert not (folder / "stage").exists()


def test_the_original_stack_has_no_prometheus():
    pairs = ("marathon=marathon", "ingress=bamboo", "logs=fluentd", "monitoring=newrelic")
    assert init("stage", *(f"--provider={each}" for each in pairs)) == 0
    own, shipped = config.load("stage"), config.load("originals")
    assert [role.provider for role in own.roles.values()] == [role.provider for role in shipped.roles.values()]
    assert not own.with_role("alerts")


def test_encryption_is_offered(monkeypatch):
    answers = iter([*VALUES.values(), "", "maybe", "Yes"])
    monkeypatch.setattr(terminal, "typed", lambda _question: next(answers))
    assert [cli.main(["init", "asked"]), init("given", "--wireguard", "--lab"), init("plain")] == [0, 0, 0]
    assert [len(config.load(name).with_role("wireguard")) for name in ("asked", "given", "plain")] == [5, 5, 0]


def test_public_hosts_are_encrypted_without_a_question(monkeypatch, capsys):
    hosts = {"admin": "11.0.0.1", "control": "11.0.0.2", "agent": "11.0.0.3", "edge": "11.0.0.4"}
    answers = iter([*(VALUES | hosts).values(), ""])
    monkeypatch.setattr(terminal, "typed", lambda _question: next(answers))
    assert cli.main(["init", "public"]) == 0
    assert "the nodes use WireGuard" in capsys.readouterr().out
    assert len(config.load("public").with_role("wireguard")) == 4
    assert cli.main(["firewall", "--env", "public"]) == 0
    assert "61820/udp" in capsys.readouterr().out
    assert "wireguard-go" in mirror.packages(plan.make(config.load("public")), "trixie")


def test_it_never_overwrites():
    assert [init("stage"), init("stage", domain="other.test")] == [0, 2]
    assert config.load("stage").domain == "apps.test"


def test_own_environments_come_first_also_from_inside(folder, monkeypatch):
    assert [init("prod"), init("stage")] == [0, 0]
    monkeypatch.chdir("stage")
    assert config.environments() == ["local", "originals", "prod", "small", "stage", "vagrant"]
    assert config.locate("prod") == folder / "prod/cluster.yaml"
    assert config.locate("cluster.yaml") == folder / "stage/cluster.yaml"
    example = str(paths.PILLAR / "env/prod/cluster.yaml")
    assert [config.env_option(config.load(env)) for env in ("prod", example)] == ["prod", example]


@pytest.mark.parametrize("words", [["validate", "--env", "prod"], ["env", "show", "prod"]])
def test_the_example_never_silently_replaces_prod(tmp_path, monkeypatch, capsys, words):
    assert init("prod", network="10.20.0.0/16") == 0  # driver and network are those of the example
    own = config.load("prod")
    monkeypatch.chdir(tmp_path)
    assert cli.main(words) == 0
    assert "means the shipped example" in capsys.readouterr().err
    state_folder.claim(own)
    assert cli.main([*words, "--json"]) == 2
    assert str(own.path) in json.loads(capsys.readouterr().out)["lines"][0]


def test_a_forgotten_env_is_pointed_out(capsys):
    def warns(*words):
        assert cli.main(["validate", *words]) == 0
        return "shipped environment local. This folder has stage" in capsys.readouterr().err

    assert not warns()
    assert init("stage") == 0
    assert [warns(), warns("--env", "local"), warns("--env", "stage")] == [True, False, False]


def test_promote_writes_only_to_the_operators_folder(monkeypatch):
    monkeypatch.setattr(paths, "INSTALLED", True)
    assert [init("stage"), cli.main(["env", "promote", "local", "stage"])] == [0, 0]
    assert config.load("stage").versions["mesos"] == "1.11.0"
    monkeypatch.setattr(atomic, "write", lambda path, *_, **__: pytest.fail(f"wrote {path}"))
    assert cli.main(["env", "promote", "stage", "small"]) == 2


@pytest.mark.parametrize(
    ("host", "user"), [("web", "ops"), ("web_1", "ops"), ("100.64.0.5", "ops"), ("root@web", "root")]
)
def test_a_host_can_be_an_alias(host, user):
    Path("config").write_text("Host web web_1 100.*\nHostName box.example\nUser ops\nPort 2222\n")
    assert cli.main(["init", "stage", "--host", host, "--ssh-config", "config"]) == 0
    (machine,) = SshDriver(config.load("stage")).machines()
    assert (machine.address, machine.port, machine.user) == ("box.example", 2222, user)


def test_two_ports_of_one_address_do_not_become_one_node(capsys):
    Path("config").write_text("Host a b\nHostName 10.20.0.5\nHost b\nPort 2222\n")
    assert init("stage", "--ssh-config=config", admin="a", edge="b") == 2
    assert "a and b are different ports of 10.20.0.5" in capsys.readouterr().err


def test_an_ssh_config_can_be_written_later(capsys):
    assert init("stage", "--ssh-config=later") == 0
    assert capsys.readouterr().out.count("warning: --ssh-config: ") == 1
