"""The report of a trial names the right cause, and its observations correct the files."""

from functools import partial

import pytest

from utopia.init.compose.conversion import converting
from utopia.init.compose.trying import findings
from utopia.init.compose.trying.starting import Result
from utopia.init.trial import Observed


@pytest.mark.parametrize(("state", "cause"), [("failed", "api has ended"), ("runs", "which the trial blocks")])
def test_a_neighbour_that_has_ended_is_no_outside_address(state, cause, convert):
    front = {"image": "server", "environment": {"API": "http://api:80"}}
    drafts = convert({"services": {"front": front, "api": {"image": "server"}}})
    observed = {
        "front": Observed(app="shop/front", state="failed", exit_status=1, outside="connect: No route to host"),
        "api": Observed(app="shop/api", state=state),
    }
    assert findings.open_problems(drafts, Result(observed))["front"].endswith(cause)


@pytest.mark.parametrize(
    ("path", "status", "port", "check", "note"),
    [
        ("/health", 200, 80, {"path": "/health"}, "/health answered"),
        ("/", 200, 80, {"tcp": True}, "`path: /`"),
        ("/health", 503, 80, {"tcp": True}, ""),
        ("/health", 200, 81, {"tcp": True}, ""),
    ],
)
def test_only_a_path_for_checks_becomes_the_check(path, status, port, check, note, load):
    project = load({"compose.yaml": "services: {web: {image: a, ports: ['80:80']}}"})
    converted = partial(converting.convert, project, project.folder, "shop", lambda _: None)
    web = Observed(app="shop/web", state="listens", port=port, ports=(80, 81), is_http=True, path=path, status=status)
    (draft,) = converted(seen=findings.seen(converted(), Result({"web": web})))
    assert (draft.settings["health"], draft.is_refused) == (check | {"failures": 1000, "start": "600s"}, False)
    assert [note in each.reason for each in draft.notes if each.key == "health"] == [True] * bool(note)


@pytest.mark.parametrize("status", [0, 1])
def test_a_service_that_cannot_repeat_is_open_and_still_runs_once(status, convert):
    drafts = convert({"services": {"web": {"image": "server"}}})
    result = Result(
        {"fill": Observed(app="shop/web", state="finished", once=True, exit_status=0, second_status=status)}
    )
    assert ("Each deployment runs it" in str(findings.open_problems(drafts, result))) == bool(status)
    assert findings.seen(drafts, result)["fill"].status == 0


def test_a_program_that_cannot_start_gets_its_cause(convert):
    web = Observed(app="shop/web", state="failed", exit_status=126, cause="its mode is 644", remedy="run chmod")
    found = findings.open_problems(convert({"services": {"web": {"image": "server"}}}), Result({"web": web}))
    assert found == {"web": "ended with exit status 126; its mode is 644; run chmod"}


@pytest.mark.parametrize("is_tried", [True, False])
def test_a_service_without_its_database_is_not_judged(is_tried, load):
    text = """services:
      web:
        build: .
        ports: ['8000:8000']
        environment: {PGHOST: db}
        healthcheck: {test: [CMD, probe]}
        depends_on: {migrate: {condition: service_completed_successfully}}
      migrate: {build: ., command: migrate, environment: {PGHOST: db}}
      db: {image: 'postgres:15'}
    """
    project = load({"compose.yaml": text, "Dockerfile": "FROM debian"})
    converted = partial(converting.convert, project, project.folder, "shop", lambda _: None)
    observed = {
        "web": Observed(app="shop/web", state="listens", port=8000, ports=(8000,), is_http=False, check=False),
        "migrate": Observed(app="shop/web", state="failed", once=True, exit_status=1, outside="db: no such name"),
    }
    result = Result(observed, {} if is_tried else {"db": ("this machine lacks the image postgres:15",)})
    drafts = converted(seen=findings.seen(converted(), result))
    findings.add_notes(drafts, result)
    web = next(each for each in drafts if each.key == "web")
    assert web.settings.get("private", False) == is_tried
    assert any("never passed" in each.reason for each in web.notes) == is_tried
    assert findings.open_problems(drafts, result)["migrate"].endswith("db did not run") != is_tried
