"""Which nodes `diff` and `cluster` check after a change of settings."""

import subprocess
from dataclasses import replace
from types import SimpleNamespace

import pytest
from labs.lab import changed_copy

from bootstrap.contracts import verification
from bootstrap.operations.diff import survey
from bootstrap.operations.diff.changes import Drift
from bootstrap.phases import Context, Options, Work, focus, peers, salt_wanted, touched, verify
from bootstrap.salt import files, keys
from bootstrap.state import secrets_key
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config, plan

EDGE = {"haproxy": {"max_connections": 3900}}


@pytest.fixture
def lab(tmp_path, monkeypatch):
    """Return functions for runs on `local`, whose admin node is a folder. One run has completed."""

    def on_admin(_context, command, stdin=""):
        script = command.replace(files.CONVERGED, str(tmp_path / "marks"))
        return subprocess.check_output(["sh", "-c", script], input=stdin, text=True)

    def context_of(settings=None, **options):
        def change(topology):
            for component, values in (settings or {}).items():
                topology["settings"].setdefault(component, {}).update(values)

        made = plan.make(config.load(changed_copy(tmp_path, "local", change) if settings else "local"))
        context = Context(made, lambda *_, **__: None, Options(may_spare=True, **options))
        context._artifacts = {}
        return context

    def wanted_of(context):
        return salt_wanted.derive(context, list(context.plan.node_pillar), None)

    def run(context, *, completes=True):
        wanted = wanted_of(context)
        change = touched.find(context, wanted)
        context.work = Work(marks=peers.take_marks(context, wanted.served)[0] | touched.marks(wanted))
        if completes:
            peers.keep_marks(context)
        return change and change.nodes

    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(keys, "_make", lambda: keys.KeyPair(b"private", b"public"))
    monkeypatch.setattr(peers.state_copy, "on_admin", on_admin)
    first = context_of()
    secrets_key.create("local")
    Secrets("local").create(name for names in first.plan.secrets.values() for name in names)
    assert run(first) is None
    return SimpleNamespace(context=context_of, run=run, wanted=wanted_of)


def test_a_setting_touches_its_readers_and_the_next_run_checks_all(lab):
    assert lab.run(lab.context(EDGE)) == ("edge-1",)
    assert lab.run(lab.context(EDGE)) is None
    assert lab.run(lab.context({"prometheus": {"interval": "20s"}})) == ("admin-1", "edge-1")


def test_a_setting_that_other_components_read_touches_their_nodes(lab):
    assert lab.run(lab.context({"haproxy": {"stats_port": 8405}})) is None


def test_after_an_unfinished_run_all_nodes_count(lab):
    lab.run(lab.context(), completes=False)
    assert lab.run(lab.context(EDGE)) is None


@pytest.mark.parametrize("other", ["state", "site", "artifact", "secret", "node", "dead", "upgrade", "--all", "--node"])
def test_with_any_other_change_all_nodes_count(lab, other):
    context = lab.context(EDGE, checks_all=other == "--all", left_out=frozenset(["agent-1"] * (other == "--node")))
    if other in ("state", "site"):
        context.state_files[f"{files.STATES}/{'site' if other == 'site' else 'base'}/new.sls"] = (b"", 0o644)
    elif other == "artifact":
        context._artifacts = {"mesos": SimpleNamespace(as_pillar=lambda: {"sha256": "new"})}
    elif other == "secret":
        Secrets("local").path("mesos-agent").write_text("another")
    elif other == "node":
        context.plan.node_pillar["agent-1"]["node"]["attributes"] = {"rack": "r2"}
    elif other == "dead":
        context.lose({"agent-1": "down"})
    elif other == "upgrade":
        context.cluster = replace(context.cluster, upgrade_from="0.6.0")
    assert lab.run(context) is None


def test_nodes_with_the_sites_own_states_always_count(lab, monkeypatch):
    context = lab.context(EDGE)
    wanted = lab.wanted(context)
    monkeypatch.setattr(type(context.cluster), "after_roles", [SimpleNamespace(nodes={"agent-2"})])
    assert touched.find(context, wanted).nodes == ("agent-2", "edge-1")


@pytest.mark.parametrize(("on_edge", "elsewhere"), [("differs", "untouched"), ("same", "same"), ("unchecked", "same")])
def test_diff_stops_early_only_with_a_difference(lab, monkeypatch, on_edge, elsewhere):
    context, compared = lab.context(EDGE), []

    def compare(_survey, node):
        compared.append(node)
        return Drift(on_edge if node == "edge-1" else "same")

    context._hosts = SimpleNamespace(each=lambda nodes, work: {node: work(node) for node in nodes})
    monkeypatch.setattr(survey.whose_machines, "refuse", lambda _cluster: None)
    monkeypatch.setattr(survey._Survey, "_drains", lambda _survey: {})
    monkeypatch.setattr(survey._Survey, "_node", compare)
    found = survey._Survey(context, list(context.plan.node_pillar)).run()
    assert found.pop("edge-1").state == on_edge
    assert [drift.state for drift in found.values()] == [elsewhere] * 6
    assert len(compared) == (1 if elsewhere == "untouched" else 7)
    assert ("haproxy.max_connections" in found["agent-1"].detail) == (elsewhere == "untouched")
    assert lab.run(context) == ("edge-1",), "diff leaves the marks"


def test_the_roles_that_need_a_changed_one_are_verified_on_all_their_nodes(monkeypatch):
    context, asked = Context(plan.make(config.load("local")), print), {}
    holds = {"a": {"result": True, "changes": {}, "__sls__": "base"}}
    phases = focus.affected(context.plan.phases, ["edge-1"], [holds], ["haproxy.max_connections"])
    context.work = Work(focus=phases, spared=frozenset(context.plan.node_pillar) - {"edge-1"})
    verdict = SimpleNamespace(passed=1, error=lambda: None, warnings=())
    monkeypatch.setattr(verification, "verify", lambda *_, **which: asked.update(which) or verdict)
    monkeypatch.setattr(verify, "_risks", lambda _cluster: [])
    verify.run(context, context.plan.phases[-1])
    assert phases == {"ingress", "console", "smoke"}
    assert asked == {"roles": ("console", "ingress"), "nodes": (), "dead": []}
