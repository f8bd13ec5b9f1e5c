"""What a rotation means in an environment, and the order of its phases."""

from __future__ import annotations

import random
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml
from samples.three_hosts import three_hosts

from bootstrap.base import paths
from bootstrap.base.errors import BusyError, UsageError
from bootstrap.operations.rotation import finish, steps, table
from bootstrap.state.rotation import STAGES, Record
from bootstrap.state.secrets import is_password
from bootstrap.topology import config, plan

PLAN = plan.make(config.load("local"))
EVERYTHING = table.expand(PLAN, ["all"])


def names(*words: str, record: Record | None = None, until: str = "") -> list[str]:
    return [phase.name for phase in steps.phases(PLAN, words, record or Record(), until)]


def test_the_table_knows_every_generated_secret() -> None:
    rows = yaml.safe_load((paths.PILLAR / "roles.yaml").read_text())["roles"].values()
    providers = [each for row in rows if isinstance(row.get("providers"), dict) for each in row["providers"].values()]
    declared = {name for row in (*rows, *providers) for name in row.get("secrets", ())}
    assert set(filter(is_password, {*declared, *table.secrets_of(PLAN)})) == set(table.TABLE)


def test_a_login_of_the_topology_is_tried_at_both_apis() -> None:
    row = table.password("login-shop-ci")
    assert (row.user, [door.role for door in row.doors], row.gap) == ("shop-ci", ["marathon", "ingress"], "")


def test_only_the_roles_of_a_password_run() -> None:
    roles = ["ingress", "console", "monitoring", "monitoring+elasticsearch"]
    stages = [name for stage in STAGES for name in (stage, *(f"{stage}:{role}" for role in roles))]
    assert names("router-api") == ["check", *stages, "finish"]


def test_a_server_with_one_value_changes_once() -> None:
    assert {name.partition(":")[0] for name in names("mesos-reader") if ":" in name} == {"switch"}


def test_access_lists_have_both_passwords_before_the_switch_and_until_all_clients_have_restarted() -> None:
    found = names("zookeeper-console")
    assert found.index("offer:registry") < found.index("offer:access") < found.index("switch")
    assert found.index("retire:registry") < found.index("retire:access") < found.index("finish")


def test_the_key_of_secrets_keeps_its_phases() -> None:
    assert names("secrets-key") == ["offer", "switch", "reencrypt", "retire"]


@pytest.mark.parametrize("seed", range(20))
def test_a_stage_starts_when_the_one_before_it_has_finished(seed: int) -> None:
    rng = random.Random(seed)
    phases = steps.phases(PLAN, rng.sample(EVERYTHING, rng.randint(2, 6)), Record())
    before: dict[str, set[str]] = {}
    for phase in phases:
        assert phase.name not in before
        before[phase.name] = set(phase.needs).union(*(before[need] for need in phase.needs))
        if phase.kind != "role":
            assert before[phase.name] == before.keys() - {phase.name}
        else:
            assert phase.name.partition(":")[0] in before[phase.name]


def test_it_pauses_and_continues_at_the_recorded_stage() -> None:
    record = Record(("ca",), ("ca",), "switch", entered=True)
    assert {name.partition(":")[0] for name in names("ca", until="offer")} == {"check", "offer"}
    assert names("ca", record=record)[:2] == ["check", "switch"]
    with pytest.raises(UsageError, match="past the stage offer"):
        names("ca", record=record, until="offer")
    with pytest.raises(BusyError) as caught:
        names("passwords", record=record)
    assert caught.value.next_step.endswith("bootstrap rotate ca")


def test_all_wrong_names_are_reported_at_once() -> None:
    given = replace(PLAN, secrets={**PLAN.secrets, "edge-1": ("given-newrelic-license",)})
    with pytest.raises(UsageError) as caught:
        table.expand(given, ["router-apy", "ca", "given-newrelic-license", "agent-secrets-key", "../x"])
    typo, supplied, derived, path = caught.value.lines
    assert "did you mean router-api?" in typo
    assert "then run bootstrap cluster" in supplied
    assert "derived from secrets-key" in derived
    assert "nothing of that name" in path
    assert "given-newrelic-license" not in table.expand(given, ["all"])


TWICE, BOTH = ("registry", "alerts", "backup"), ("admin-1", "control-1")


@pytest.fixture(scope="module")
def three(tmp_path_factory):
    return plan.make(config.load(three_hosts(tmp_path_factory.mktemp("site"))))


def reached(made, word):
    """Return stage:role -> its nodes."""
    found: dict[str, set[str]] = {}
    for phase in steps.phases(made, [word], Record()):
        found.setdefault(f"{phase.name.partition(':')[0]}:{phase.role}", set()).update(phase.nodes)
    return found


@pytest.mark.parametrize("role", TWICE)
def test_each_value_of_a_role_with_two_nodes_reaches_both(three, role):
    passwords = list(filter(is_password, table.secrets_of_role(three.cluster, three.cluster.roles[role])))
    assert passwords
    for word in (*passwords, "ca", "certificates"):
        is_once = word == "certificates" or (word in passwords and table.password(word).gap)
        found = reached(three, word)
        assert all(found[f"{stage}:{role}"] == set(BOTH) for stage in (["switch"] if is_once else STAGES)), word
    assert all(set(passwords) <= set(three.secrets[node]) for node in BOTH)
    names = [name.format(domain=three.cluster.domain) for name in three.cluster.roles[role].names]
    assert names and all(set(names) <= set(three.certificates[node]) for node in BOTH)


def test_the_old_passwords_are_tried_at_both_nodes(three, monkeypatch):
    tried = set()
    monkeypatch.setattr(finish, "_try", lambda _, name, door, node: tried.add((name, door.port, node.name)))
    places = {"registry-pull": ["https"], "registry-backup": ["https"], "backup-operator": ["https"]}
    places["prometheus-operator"] = ["prometheus", "alertmanager"]
    finish._try_all(SimpleNamespace(cluster=three.cluster, plan=three), list(places))
    assert tried == {(name, port, node) for name, ports in places.items() for port in ports for node in BOTH}
