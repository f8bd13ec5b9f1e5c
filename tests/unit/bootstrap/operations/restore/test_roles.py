"""The data of a site's role is in the plan of backups, and is loaded while its services are stopped."""

from types import SimpleNamespace

import pytest
from labs.lab import changed_copy
from samples import own_roles

from bootstrap import cli
from bootstrap.backups import service
from bootstrap.base.errors import BackupError, ExitStatus, OperatorError, UsageError
from bootstrap.cli.shared import fresh
from bootstrap.operations.restore import plans, roles
from bootstrap.phases.live import members
from bootstrap.topology import backup, config, firewall, plan
from services.backup import settings
from utopia_lib.backups.manifest import Manifest, Stream

BACKUP = "20260101-000000"
SETTINGS = {"utopia-backup": {"destination": "/srv/backups"}}
DATA = {"requires": {"data": ["/var/lib/ledger"]}}


@pytest.fixture(autouse=True)
def _state(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))


def made(tmp_path, **keys):
    given = SETTINGS | {"ledger": {"greeting": "/srv/greetings"}}
    return plan.make(config.load(own_roles.write(tmp_path, {"settings": given}, **keys)))


@pytest.mark.parametrize(
    ("keys", "paths"),
    [
        ({}, []),
        (DATA, ["/var/lib/ledger"]),
        ({"requires": {"data": ["ledger.greeting"]}}, ["/srv/greetings"]),
        (DATA | {"backup": ["/var/backups/ledger"]}, ["/var/backups/ledger"]),
        (DATA | {"backup": []}, []),
    ],
)
def test_the_service_and_the_nodes_know_the_same_folders(tmp_path, keys, paths):
    found = made(tmp_path, **keys)
    written = backup.of(found.cluster, backup.nodes(found.cluster)[0])
    service_settings = settings.parse(written["config"] | {"lineage": "first"}, "test")
    assert [each.key for each in service_settings.roles] == [f"ledger/node-{n}{p}" for n in (1, 2, 3) for p in paths]
    pillar = found.node_pillar["node-2"]
    assert (pillar["role_data"]["config"]["folders"] if "role_data" in pillar else []) == paths
    assert ("role-data" in pillar["components"]) == bool(paths)
    assert [rule.callers for rule in firewall.of(found.cluster) if rule.ports == "845"] == [("admin",)] * len(paths)


@pytest.mark.parametrize("path", ["/etc", "/var/lib/utopia", "ledger.unknown", "/var/lib/../../etc"])
def test_a_folder_that_is_not_the_role_s_own_is_rejected(tmp_path, path):
    with pytest.raises(OperatorError):
        made(tmp_path, backup=[path])


@pytest.mark.parametrize("needs", [[], ["marathon"]])
def test_a_whole_restore_loads_it_after_its_role_and_before_applications(tmp_path, needs):
    def with_role(topology):
        topology["settings"].update(SETTINGS)
        topology["roles"] = ["ledger"]
        next(iter(topology["nodes"].values()))["roles"].append("ledger")

    env = changed_copy(tmp_path, "local", with_role)
    own_roles.write(tmp_path, needs=needs, **DATA)
    earlier = {}
    for phase in plans.whole(plan.make(config.load(env)), BACKUP, [*plans.PARTS, roles.PART]):
        earlier[phase.name] = set(phase.needs).union(*(earlier[need] for need in phase.needs))
    assert {"ledger", "backup", "load-data"} <= earlier["load-roles"]
    assert ("load-roles" in earlier["marathon"]) == (not needs)
    assert "load-roles" in earlier["verify"] & earlier["end-hold"]


@pytest.mark.parametrize("fails", [False, True])
def test_only_the_chosen_nodes_stop_and_they_start_only_with_their_data(tmp_path, monkeypatch, fails):
    cluster, done = made(tmp_path, **DATA).cluster, []

    def run_all(command, nodes, **_options):
        done.append((command, *nodes))
        return dict.fromkeys(nodes, SimpleNamespace(ok=True))

    def call(_context, *words, **_options):
        done.append(words)
        if fails:
            raise BackupError("the disk is full")
        return {"facts": {"notes": [], "kept": ["set aside"]}}

    monkeypatch.setattr(service, "call", call)
    monkeypatch.setattr(members, "serving", lambda *_: {"node-2": False})
    context = SimpleNamespace(cluster=cluster, hosts=SimpleNamespace(run_all=run_all), progress=print)
    (phase,) = plans.of_roles(BACKUP, roles.chosen(cluster, ["ledger/node-2"]))
    expected = [("systemctl stop site-ledger.service", "node-2"), ("load", BACKUP, "roles", "--only=ledger/node-2")]
    if fails:
        with pytest.raises(BackupError) as failure:
            phase.function(context, phase)
        assert "ledger stays stopped" in failure.value.next_step
    else:
        result = phase.function(context, phase)
        assert (result.warnings, result.notes) == ((), ("set aside",))
        expected.append(("systemctl start --no-block site-ledger.service", "node-2"))
    assert done[1:] == expected
    assert len(roles.chosen(cluster, ["ledger"])) == 3
    with pytest.raises(UsageError):
        roles.chosen(cluster, ["ledger/admin-1"])


def test_the_command_reads_the_backup_and_shows_only_the_chosen_folders(tmp_path, monkeypatch, capsys):
    env = own_roles.write(tmp_path, {"settings": SETTINGS}, **DATA)
    streams = tuple(Stream("roles", f"ledger/node-{n}/var/lib/ledger", "0" * 64, 1, "", BACKUP) for n in (1, 2))
    manifest = Manifest(BACKUP, "platform", "own", "first", "", 0.0, 0.0, streams).as_json()
    answers = {("list",): {"backups": [manifest]}, ("verify", BACKUP, "roles"): manifest}
    monkeypatch.setattr(service, "call", lambda _context, *words: answers[words])
    monkeypatch.setattr(fresh, "ensure", lambda *_: None)
    words = ["restore", BACKUP, "--env", env, "--part", "roles", "--plan", "--only"]
    assert cli.main([*words, "ledger/node-2"]) == ExitStatus.OK
    shown = capsys.readouterr().out
    assert f"ledger/node-2/var/lib/ledger returns to backup {BACKUP}" in shown and "node-1" not in shown
    assert cli.main([*words, "ledger/node-3"]) == ExitStatus.BACKUP
