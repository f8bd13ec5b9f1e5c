"""The phase `salt`: whom it visits, and why."""

from __future__ import annotations

import hashlib
import itertools
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bootstrap.artifacts import wheelhouse
from bootstrap.base import paths
from bootstrap.base.errors import SaltError, UnreachableError
from bootstrap.base.process import Result
from bootstrap.operations.rotation import key_rotation
from bootstrap.phases import Options, Work, salt_wanted, touched
from bootstrap.phases import salt as phase_salt
from bootstrap.phases.first_run import FirstRun
from bootstrap.salt import files as salt_files
from bootstrap.salt import install as salt_install
from bootstrap.salt import keys as salt_keys
from bootstrap.salt import master as salt_master
from bootstrap.salt.api import Answers
from bootstrap.salt.keys import KeyPair
from bootstrap.topology.model import CA_FILE

PAIR = KeyPair(b"private", b"public")


@pytest.fixture(autouse=True)
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(salt_keys, "_make", lambda: PAIR)  # real keys take 0.1 s of CPU each
    return tmp_path


class FakeHosts:
    """Records visits; `statuses` are answered in turn to a put on a node."""

    def __init__(self, inspected: str = "") -> None:
        self.inspected = inspected
        self.puts: list[str] = []
        self.ran: list[tuple[str, str]] = []
        self.down: set[str] = set()
        self.missing_salt: set[str] = set()
        self.scripts: list[str] = []

    def run(self, node: str, command: str, **_options: Any) -> Result:
        self.ran.append((node, command))
        if command == salt_master.INSPECT:
            return Result(node, 0, self.inspected, "")
        if "install.sh" in command:
            self.missing_salt.discard(node)
        if command.startswith("journalctl"):
            return Result(node, 0, "the minion says why\n", "")
        return Result(node, 0, "", "")

    def run_all(self, command: str, nodes: Any, **_options: Any) -> dict[str, Any]:
        return {node: self.run(node, command) for node in nodes}

    def put_tree(self, node: str, files: Any, *, first: str = "", then: str = "", **_options: Any) -> Result:
        self.scripts.append(first + then)
        if node in self.down:
            raise UnreachableError(f"{node} does not answer over SSH", where=node, lines=["refused"])
        if node in self.missing_salt:
            return Result(node, salt_install.NEEDED, "", "")
        self.puts.append(node)
        return Result(node, 0, "".join(f"changed {path}\n" for path in files), "")

    def put_file(self, node: str, *_arguments: Any, **_options: Any) -> Result:
        return Result(node, 0, "", "")

    def each(self, nodes: Any, work: Any) -> dict[str, Any]:
        outcome = {}
        for node in nodes:
            try:
                outcome[node] = work(node)
            except (SaltError, UnreachableError) as error:
                outcome[node] = error
        return outcome


class FakeSalt:
    """Minions that return the fingerprint that they got."""

    def __init__(self, hosts: FakeHosts) -> None:
        self.hosts = hosts
        self.prints: dict[str, Any] = {}
        self.after: dict[str, Any] = {}
        self.up = True
        self.synced: list[str] = []
        self.asked: list[str] = []
        self.patient = True

    def ask(self, nodes: Any, function: str, *_arguments: Any, patient: bool = True, **_options: Any) -> Any:
        self.asked += nodes
        self.patient &= patient
        if not self.up:
            self.up = True
            raise SaltError("no API yet")
        for node in set(nodes) & set(self.hosts.puts) & self.after.keys():
            self.prints[node] = self.after[node]
        heard = [node for node in nodes if node in self.prints]
        if function == "bootstrap.fingerprint":
            return Answers({node: self.prints[node] for node in heard})
        return Answers({node: {"bootstrap.fingerprint": self.prints[node], "peers.update": ["a"]} for node in heard})

    def call(self, nodes: Any, function: str, **_options: Any) -> dict[str, Any]:
        if function == "saltutil.sync_all":
            self.synced += nodes
            for node in nodes:
                self.prints[node] = self.after.get(node, self.prints[node])
        return {node: self.prints[node] for node in nodes}

    def login(self) -> None: ...

    def reset(self) -> None: ...


@pytest.fixture
def lab(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Return a context with three nodes whose machines the phase accepts."""
    from bootstrap.state import secrets_key
    from bootstrap.state.certificates import Authority
    from bootstrap.state.secrets import Secrets
    from bootstrap.topology import config, plan

    made = plan.make(config.load("small"))
    phase = next(phase for phase in made.phases if phase.name == "salt")
    hosts = FakeHosts()
    monkeypatch.setattr(phase_salt.upgrade, "begin", lambda _context: None)  # it would count as a visit
    monkeypatch.setattr(phase_salt, "changes_nothing", lambda nodes, _salt, _sums: nodes == phase.nodes)
    context = SimpleNamespace(
        first_run=FirstRun(made, made.phases),
        options=Options(),
        work=Work(),
        present=tuple,
        share_state=lambda: None,
        state_files=salt_files.states(paths.SALT),
        state_sums={},
        plan=made,
        cluster=made.cluster,
        hosts=hosts,
        salt=FakeSalt(hosts),
        artifacts={},
        admin_store=None,
        secrets=Secrets("small"),
        authority=Authority("small"),
        progress_of=lambda _phase: lambda _node, _text: None,
    )
    monkeypatch.setattr(phase_salt, "_MINION_SECONDS", 0.2)
    monkeypatch.setattr(phase_salt, "_AGAIN_SECONDS", 0)
    monkeypatch.setattr(phase_salt, "pace", SimpleNamespace(now=itertools.count(0, 0.01).__next__))
    secrets_key.create("small")
    Secrets("small").create(name for names in made.secrets.values() for name in names)
    wanted = salt_wanted.derive(context, phase.nodes, None)
    everything = {**wanted.served, **wanted.master, **wanted.tls}
    lines = ["== sums"]
    lines += [f"{hashlib.sha256(c).hexdigest()}  {p}" for p, (c, _m) in everything.items() if not p.endswith("/")]
    lines += ["== modes", *(f"{mode:o} {path}" for path, (_content, mode) in everything.items())]
    hosts.inspected = "\n".join(lines)
    right = {
        node: {"loaded": wanted.marks[node], "files": wanted.marks[node], "modules": wanted.modules}
        for node in phase.nodes
    }
    context.salt.prints, context.salt.after = dict(right), dict(right)
    return SimpleNamespace(context=context, phase=phase, hosts=hosts, salt=context.salt, right=right)


def run(lab: Any) -> Any:
    return phase_salt.run(lab.context, lab.phase)


def test_when_all_is_right_nobody_is_visited_and_nothing_changes(lab: Any) -> None:
    result = run(lab)
    assert set(result.changes) == set(lab.phase.nodes)
    assert sum(result.changes.values()) == 0
    assert lab.salt.synced == []
    assert result.work.settled, "no role has anything to do"
    # the admin node is looked at once, and its services are seen to; no other node hears of us over SSH
    assert set(lab.hosts.puts) | {node for node, _command in lab.hosts.ran} == {"admin-1"}


def test_minions_restart_only_after_a_master_that_was_running(lab: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    def serve(*_arguments: Any) -> None:
        raise SaltError("not restarted")

    monkeypatch.setattr(phase_salt._Bootstrap, "_serve", serve)
    del lab.salt.prints["agent-1"]
    with pytest.raises(SaltError, match="not restarted"):
        run(lab)
    assert lab.hosts.puts == []


@pytest.fixture
def grown(lab: Any, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a lab that counts as large, and in which only the lists of nodes have changed."""
    monkeypatch.setattr(phase_salt, "_EARLY_NODES", 1)
    monkeypatch.setattr(phase_salt.peers, "take_marks", lambda *_: ({}, list(lab.phase.nodes)))
    lab.context.state_files |= salt_files.peers({})
    return lab


def test_new_lists_cost_an_old_node_one_job(grown: Any) -> None:
    result = run(grown)
    assert result.changes["agent-1"] == 1
    assert grown.salt.asked.count("agent-1") == 1
    assert result.work.spared == {"control-1", "agent-1"}


@pytest.mark.parametrize("fault", ["loaded", "files", "modules", "silent"])
def test_the_job_with_the_lists_finds_a_wrong_minion(grown: Any, fault: str) -> None:
    grown.salt.prints["agent-1"] = {**grown.right["agent-1"], fault: "other"}
    if fault == "silent":
        del grown.salt.prints["agent-1"]
    result = run(grown)
    assert grown.salt.prints == grown.right
    assert result.work.spared == {"control-1"}
    assert ("agent-1" in grown.hosts.puts) == (fault != "modules")
    assert not grown.salt.patient


def test_all_minions_are_asked_before_the_master_gets_a_new_configuration(grown: Any) -> None:
    grown.hosts.inspected += "\n600 /etc/salt/master"
    run(grown)
    assert grown.salt.asked.count("agent-1") == 2
    assert grown.salt.patient


def test_without_new_lists_each_node_of_a_large_cluster_is_asked_once(grown: Any) -> None:
    del grown.context.state_files[salt_files.PEERS]
    run(grown)
    assert grown.salt.asked == list(grown.phase.nodes)


@pytest.fixture
def edited(lab: Any, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a lab in which only a setting of agent-1 has changed. `states`: the answer to its dry run."""
    ask = lab.salt.ask
    lab.states = {"a": {"result": True, "changes": {}, "__sls__": "base.config"}}

    def asked(nodes: Any, function: str, *arguments: Any, **options: Any) -> Any:
        if function == "dry_run.states":
            return Answers(dict.fromkeys(nodes, lab.states))
        return ask(nodes, function, *arguments, **options)

    monkeypatch.setattr(lab.salt, "ask", asked)
    monkeypatch.setattr(touched, "find", lambda *_: touched.Touched(("utopia-links.closed",), ("agent-1",)))
    lab.context.options = Options(may_spare=True)
    lab.hosts.inspected += f"\n644 {salt_files.PILLAR}/cluster.sls"
    monkeypatch.setattr(phase_salt.switch, "begin", lambda _context: [])
    return lab


def test_a_changed_setting_leaves_work_only_for_its_role_on_its_nodes(edited: Any) -> None:
    work = run(edited).work
    phases = [phase for phase in edited.context.plan.phases if phase.kind in ("role", "firewall")]
    assert {phase.name: nodes for phase in phases if (nodes := work.nodes_of(phase))} == {"mesos-agent": ("agent-1",)}
    assert work.spared == set(edited.phase.nodes) - {"agent-1"}
    assert "utopia-links.closed" in work.marks


@pytest.mark.parametrize("doubt", ["wrong minion", "no dry run", "some phases", "absent node"])
def test_in_doubt_a_changed_setting_spares_nothing(edited: Any, doubt: str) -> None:
    if doubt == "wrong minion":
        edited.salt.prints["control-1"] = {**edited.right["control-1"], "loaded": "other"}
    edited.states = ["does not render"] if doubt == "no dry run" else edited.states
    edited.context.options = Options(may_spare=doubt != "some phases")
    edited.context.work = Work(absent=frozenset(["control-1"] if doubt == "absent node" else []))
    work = run(edited).work
    assert (work.focus, work.spared, work.settled) == (None, frozenset(), False)
    assert ("utopia-links.closed" in work.marks) == (doubt in ("wrong minion", "no dry run"))


def test_states_are_not_checked_if_no_role_follows(lab: Any) -> None:
    lab.context.first_run = FirstRun(lab.context.plan, [lab.phase])
    result = run(lab)
    assert not any(result.changes.values())
    assert not result.work.settled


def test_a_stage_of_a_rotation_settles_nothing(lab: Any) -> None:
    assert not key_rotation.serve(lab.context, lab.phase).work.settled


def test_of_changed_minions_nothing_is_believed(lab: Any) -> None:
    lab.salt.prints["agent-1"] = {**lab.right["agent-1"], "loaded": "other"}
    assert not run(lab).work.settled


def test_a_master_set_up_with_another_state_folder_is_left_alone(lab: Any) -> None:
    lab.hosts.inspected = lab.hosts.inspected.replace("== modes", f"{'0' * 64}  {CA_FILE}\n== modes")
    with pytest.raises(SaltError, match="admin-1 was set up with another state folder"):
        run(lab)
    assert lab.hosts.puts == []


@pytest.mark.parametrize("field", ["loaded", "files"])
def test_only_the_node_that_is_not_right_is_visited(lab: Any, field: str) -> None:
    lab.salt.prints["agent-1"] = {**lab.right["agent-1"], field: "other"}
    result = run(lab)
    assert set(lab.hosts.puts) == {"admin-1", "agent-1"}
    assert result.changes["agent-1"] > 0
    assert result.changes["control-1"] == 0


def test_without_an_api_every_node_is_visited(lab: Any) -> None:
    lab.salt.up = False
    run(lab)
    assert set(lab.hosts.puts) == set(lab.phase.nodes)


def test_new_modules_are_synced_where_they_differ_without_a_visit(lab: Any) -> None:
    lab.salt.prints["agent-1"] = {**lab.right["agent-1"], "modules": "old"}
    result = run(lab)
    assert lab.salt.synced == ["agent-1"]
    assert result.changes["agent-1"] == 1
    assert "agent-1" not in lab.hosts.puts


def test_modules_that_stay_different_are_an_error(lab: Any) -> None:
    lab.salt.prints["agent-1"] = lab.salt.after["agent-1"] = {**lab.right["agent-1"], "modules": "old"}
    with pytest.raises(SaltError, match="not up to date on agent-1"):
        run(lab)


def test_a_minion_that_stays_silent_is_restarted_once_and_then_an_error_with_its_journal(lab: Any) -> None:
    del lab.salt.prints["agent-1"], lab.salt.after["agent-1"]
    with pytest.raises(SaltError, match="no Salt minion on agent-1") as caught:
        run(lab)
    assert "the minion says why" in caught.value.lines
    restarts = [node for node, command in lab.hosts.ran if command == "systemctl restart salt-minion"]
    assert restarts == ["agent-1"]


def test_an_api_that_hangs_is_restarted_once(lab: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(phase_salt, "_API_SECONDS", 0.4)
    restart = ("admin-1", "systemctl restart salt-master salt-api")

    def login() -> None:
        if restart not in lab.hosts.ran:
            raise SaltError("it takes the connection and says nothing")

    monkeypatch.setattr(lab.salt, "login", login)
    lab.salt.up = False
    assert run(lab).changes["admin-1"] > 0
    assert lab.hosts.ran.count(restart) == 1


def test_an_api_that_stays_away_is_an_error_with_its_journal(lab: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(phase_salt, "_API_SECONDS", 0.4)

    def login() -> None:
        raise SaltError("refused")

    monkeypatch.setattr(lab.salt, "login", login)
    lab.salt.up = False
    with pytest.raises(SaltError, match="API did not come up") as caught:
        run(lab)
    assert "the minion says why" in caught.value.lines


def test_salt_is_installed_where_it_is_missing(lab: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(wheelhouse, "ensure", lambda _progress: tmp_path)
    lab.salt.prints["agent-1"] = None
    lab.hosts.missing_salt = {"agent-1"}
    run(lab)
    assert [node for node, command in lab.hosts.ran if "install.sh" in command] == ["agent-1"]
    assert "agent-1" in lab.hosts.puts


@pytest.mark.parametrize(
    ("status", "message", "cause"),
    [
        (1, "the journal says why", ""),
        (1, "tar: write error: No space left on device", "a file system is full"),
        (124, "", "it did not finish in time"),
    ],
)
def test_a_failed_set_up_names_no_cause_that_is_not_known(
    lab: Any, monkeypatch: pytest.MonkeyPatch, status: int, message: str, cause: str
) -> None:
    monkeypatch.setattr(lab.hosts, "put_tree", lambda node, *_files, **_options: Result(node, status, "", message))
    with pytest.raises(SaltError, match="could not be set up on admin-1") as caught:
        run(lab)
    assert caught.value.cause == cause
    assert message in " ".join(caught.value.lines)


def test_unreachable_nodes_are_named_together(lab: Any) -> None:
    lab.salt.prints = {}
    lab.hosts.down = {"control-1", "agent-1"}
    with pytest.raises(UnreachableError) as caught:
        run(lab)
    text = caught.value.where + " ".join(caught.value.lines)
    assert "control-1" in text
    assert "agent-1" in text


def test_unknown_keys_are_reported_and_left_alone(lab: Any) -> None:
    lab.hosts.inspected += "\n== unknown\nstranger"
    assert "stranger" in run(lab).warnings[0]
    assert all("stranger" not in command for _node, command in lab.hosts.ran)


def test_a_removed_node_loses_its_access(lab: Any) -> None:
    lab.hosts.inspected += f"\n== tree\n{salt_files.ACCEPTED}/agent-9"
    assert run(lab).changes["admin-1"] == 1


def test_no_secret_is_in_a_command(lab: Any) -> None:
    lab.salt.up = False
    run(lab)
    values = [lab.context.secrets.value(name) for name in lab.context.secrets.names()]
    assert values
    commands = [*lab.hosts.scripts, *(command for _node, command in lab.hosts.ran)]
    assert commands
    assert not [command for command in commands if any(value in command for value in values)]


def test_only_keys_of_strangers_are_reported(lab: Any) -> None:
    lab.hosts.inspected += "\n== unknown\nadmin-1\nstranger"
    assert run(lab).warnings == ("the master has not accepted the keys offered as stranger",)
