"""Status, why and free capacity, with a real scheduler on a simulated Mesos."""

from __future__ import annotations

from typing import Any

from harness.waiting import eventually
from labs.console_lab import HEALTH, AnswerError, Client, ConsoleLab
from stand_ins.mesos_simulator import MesosSimulator
from stand_ins.simulated_agent import SimulatedTask

REASON = 'GET /health returned 500\n{"database": "password authentication failed"}'


def file(app: str, **more: Any) -> str:
    """Return a utopia.yaml."""
    team, name = app.split("/")
    settings = {"name": name, "team": team, "image": "example/cart:1", "port": 8080, "health": HEALTH, **more}
    return "\n".join(f"{key}: {value}" for key, value in settings.items())


def sick(mesos: MesosSimulator, task: SimulatedTask) -> None:
    mesos.update(task, "TASK_RUNNING")
    mesos.set_healthy(task.id, healthy=False, message=REASON)


def explained(client: Client, app: str, text: str, lines: list[str]) -> Any:
    """Wait for a problem with this text and these lines, and return it."""

    def found() -> Any:
        try:
            answer = client.ask("GET", f"/v1/apps/{app}/why")
        except AnswerError as error:
            assert error.document["error"]["what"] == f"the first release of {app} is starting"
            return None
        return next((each for each in answer["problems"] if text in each["text"] and each["lines"] == lines), None)

    return eventually(found, 60, lambda: str(client.ask("GET", f"/v1/apps/{app}/why")))


def test_the_answer_of_a_failed_health_check_reaches_the_developer(lab: ConsoleLab, app: str) -> None:
    lab.mesos.behaviour = sick
    client = lab.client()
    client.deploy(app, file(app), rollback=False)
    text = "runs, but its health check fails: GET /health returned 500"
    explained(client, app, text, ['{"database": "password authentication failed"}'])
    document = client.ask("GET", f"/v1/apps/{app}")
    (instance,) = document["instances_list"]
    assert instance["state"].endswith(": GET /health returned 500")
    assert (document["healthy"], document["instances"], document["deploying"]) == (0, 1, True)
    lab.heal(app)
    client.follow(app)
    row = next(each for each in client.ask("GET", "/v1/apps?team=shop")["apps"] if each["name"] == app[5:])
    assert (row["healthy"], row["release"], row["by"], row["problem"]) == (1, 1, "dev1", "")


def test_an_application_that_does_not_fit_is_not_deployed(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    plan = client.ask("POST", f"/v1/apps/{app}/plan", {"do": "deploy", "file": file(app, memory=9000)})
    assert plan["capacity"]["fits"] is False
    assert plan["capacity"]["lines"][0] == "Each instance needs 9000 MiB of memory."
    plan = client.ask("POST", f"/v1/apps/{app}/plan", {"do": "deploy", "file": file(app, memory=100)})
    assert plan["capacity"]["text"] == "sufficient"


def test_an_instance_without_a_host(lab: ConsoleLab, app: str) -> None:
    client = lab.client()
    client.deploy(app, file(app, instances=3, place="{apart: host}"))
    client.follow(app)
    lab.do(lambda: lab.mesos.lose_agent("agent-agent-01"))
    try:
        problem = explained(client, app, "No host can run", ["2 hosts already run one"])
        assert "`place: {apart: host}` allows one instance per host" in problem["text"]
    finally:
        lab.do(lambda: lab.mesos.return_agent("agent-agent-01"))
