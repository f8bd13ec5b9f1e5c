"""A restore waits for the applications, and names those that do not come back."""

from types import SimpleNamespace

from bootstrap.operations.restore import applications
from bootstrap.phases import Context
from bootstrap.topology import config, plan
from bootstrap.topology.plan import Phase


def app(name, *, healthy, host=""):
    constraints = [["hostname", "IS", host]] if host else [["hostname", "UNIQUE"]]
    counts = {"instances": 1, "tasksRunning": 1, "tasksHealthy": healthy}
    return {"id": f"/shop/{name}", "healthChecks": [{}], "constraints": constraints, **counts}


def waited(monkeypatch, tmp_path, answers):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(applications, "POLL_SECONDS", 0)
    monkeypatch.setattr(applications, "Scheduler", lambda _: SimpleNamespace(applications=iter(answers).__next__))
    context = Context(plan.make(config.load("local")), print)
    return applications.run(context, Phase("applications", "restore.steps", (), ()))


def test_it_waits_for_instances_but_not_for_a_host_that_is_gone(monkeypatch, tmp_path):
    gone = app("db", healthy=0, host="agent-9")
    result = waited(monkeypatch, tmp_path, [[gone, app("web", healthy=count, host="agent-1")] for count in (0, 0, 1)])
    assert result.warnings == ("shop/db does not run: the topology has no agent agent-9",)
    assert result.notes == ("1 of 2 applications run",)


def test_a_broken_application_is_a_warning(monkeypatch, tmp_path):
    monkeypatch.setattr(applications, "PATIENCE_SECONDS", -1)
    result = waited(monkeypatch, tmp_path, [[app("web", healthy=0)]])
    assert result.warnings == ("shop/web has 0 of 1 instances: see `utopia why`",)
