"""The last line, the exit status and the JSON of `utopia status` agree with its rows."""

import random
from types import SimpleNamespace

from services.console.explain import canary, jobs
from services.console.explain import status as rows
from utopia.cli import status
from utopia.client.screen import reports


def application(chance, number):
    """Return the console's row for a random state."""
    name, wanted = f"{chance.choice(['shop', 'pay'])}/app{number}", chance.randrange(3)
    document = {"id": f"/{name}", "version": "", "instances": wanted, "tasksRunning": chance.choice([0, 2, 2, 2])}
    (row,) = rows.rows([document], [name] * (chance.random() < 0.2), 0)
    if not row["deploying"] and chance.random() < 0.2:
        verdict = chance.choice(["failed", "passed"])
        row["canary"] = {"release": 2, "share": 5, "stage": "waiting", "verdict": verdict, "text": "", "url": ""}
    return jobs.in_state(canary.in_state(row), [SimpleNamespace(job="mail")] * (chance.random() < 0.1)) | {"url": ""}


def is_wrong(row):
    lacks = row["healthy"] < row["instances"] and not row["deploying"]
    return lacks or "failed_jobs" in row or row.get("canary", {}).get("verdict") == "failed"


def console(answer):
    return SimpleNamespace(get=lambda *_: answer, environment=SimpleNamespace(name="prod"))


def test_a_list():
    for seed in range(500):
        chance = random.Random(seed)
        apps = [application(chance, number) for number in range(chance.randrange(6))]
        members = {f"{each['team']}/{each['name']}": "a/utopia.yaml" for each in apps if chance.random() < 0.3}
        document, lines, code = status._every(console({"teams": ["shop"], "apps": apps}), members, ["shop"])
        wrong = [each["name"] for each in apps if is_wrong(each) and each["name"] in "".join(lines)]
        assert [each["name"] for each in document if each["problem"]] == wrong, seed
        assert sum("next: utopia why" in line for line in lines) == len(wrong), seed
        assert (code, lines[-1].startswith(f"{len(wrong)} problem")) == (14 if wrong else 0, bool(wrong)), seed


def test_one_application():
    for seed in range(500):
        chance = random.Random(seed)
        state, cause = chance.choice([("healthy", ""), ("unknown", ""), ("unhealthy", "disk-full")])
        database = {"app": "shop/db", "state": state, "cause": cause, "text": "", "deploying": chance.random() < 0.3}
        app = application(chance, 0) | {"databases": [database]}
        document, lines, code = status._one(console(app), "shop/app0")
        wrong = is_wrong(app) or "database shop/db is not healthy" in lines
        assert (code, bool(document["problem"]), "utopia why" in lines[-1]) == (14 * wrong, wrong, wrong), seed


def test_only_a_release_that_runs_is_called_live():
    release = {"release": 1, "at": 0, "by": "dev1", "result": "live", "image": "a:1", "why": ""}
    marks = [{"current": True}, {"current": False, "serving": True}, {}, {"current": False}]
    lines = reports.releases([release | each for each in marks])[1:]
    assert ["was live" in line for line in lines] == [False, False, False, True]
