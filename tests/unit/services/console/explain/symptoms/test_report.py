"""`why` for an application that runs but does not work. Marathon reports no problem in any of these."""

import asyncio
import random
import time
from dataclasses import replace
from functools import partial

import pytest
from clients.browser import ask, login
from harness.work import relative_cost
from stand_ins import shop_console
from stand_ins.shop_console import CART, MARATHON, Answers, task
from stand_ins.simulated_log_index import SimulatedLogIndex

from services.console.data import kept
from services.console.explain import memory_kills, reports
from services.console.explain.symptoms import causes, exits
from services.console.logs.attribution import Attribution
from services.console.logs.lines import moment
from services.console.platform import metrics
from services.console.records import history
from services.console.records.documents import ROLLED_BACK

HOST = "cart.example.com"
MAIL = "shop_cart.mail.instance-00030000-0000-0000-0000-000000000000._app.1"
DISALLOWED = f"Invalid HTTP_HOST header: '{HOST}'. You may need to add '{HOST}' to ALLOWED_HOSTS."
ORIGIN = f"Forbidden (Origin checking failed - https://{HOST} does not match any trusted origins.): /login/"
TRACE = (
    'Traceback (most recent call last):\n  File "/app/a.py", line 1\nsqlite3.OperationalError: no such table: auth_user'
)


def got(number, status, method="GET", uri="/", host=HOST, srv="s1"):
    fields = {"st": str(status), "method": method, "uri": uri, "host": host, "srv": srv}
    return [{f"json.{name}": value for name, value in fields.items()}] * number


async def platform(requests=(), log=(), *, deployed_ago=7000, visit=None, worker=None, **settings):
    tasks = [task(f"000{number}", host=f"agent-{number}") for number in (1, 2)]
    marathon = Answers({**MARATHON, "/v2/apps/shop/cart": {"app": {**CART, "instances": 2, "tasks": tasks}}})
    if worker is not None:
        own = {"id": "/shop/cart.mail", "instances": 1, "labels": {"UTOPIA_PROCESS": "mail"}}
        marathon.documents["/v2/apps/shop/cart.mail"] = {"app": {**CART, **own, "tasks": [task("", id=MAIL)], **worker}}
    console = replace(await shop_console.console(), marathon=marathon, index=SimulatedLogIndex())
    now = time.time()
    await history.change(console.store, "shop/cart", 2, at=now - deployed_ago, seconds=0, visit=visit)
    for fields in requests:
        console.index.add(now - 10, "", stream="access", **fields)
    for text in log:
        console.index.add(now - 10, text, **({} if worker is None else {"app": own["id"], "task": MAIL}))
    if worker is not None:
        await history.change(
            console.store,
            "shop/cart",
            1,
            spec={"application": {"name": "cart", "team": "shop", "processes": {"mail": {"command": ["work"]}}}},
        )
    return replace(console, settings=replace(console.settings, **settings))


def why(*arguments, **more):
    return asyncio.run(reports.explanation(asyncio.run(platform(*arguments, **more)), "shop/cart", for_team=True))


def test_all_requests_get_400():
    found = why(got(30, 400, uri=f"https://{HOST}/?key=hunter2"), [DISALLOWED])
    (problem,) = found["problems"]
    assert found["title"] == "2 of 2 running, 30 of 30 requests rejected"
    assert problem["text"] == "It rejects all requests: 30 of 30 got a status from 400 to 499."
    assert problem["lines"] == [f"400 GET {HOST}/", DISALLOWED]
    assert problem["next"][0].startswith(f"add {HOST} to the host names")


def test_status_counts_them():
    document = asyncio.run(reports.application(asyncio.run(platform(got(30, 400) + got(2, 200))), "shop/cart"))
    assert document["metrics"]["requests"] == "32, no 5xx status, 30 with a 4xx status"


def test_numbers_are_enough_also_behind_the_edges_own_redirects():
    (problem,) = why(got(30, 400) + got(30, 301, srv="<NOSRV>"))["problems"]
    assert "ALLOWED_HOSTS" in problem["next"][0]


@pytest.mark.parametrize("status", [401, 403, 404, 429])
def test_ordinary_statuses_are_never_a_problem(status):
    found = why(got(300, status), [DISALLOWED, "open /data/x: permission denied"])
    assert found["problems"] == []
    assert found["risks"][0]["text"].startswith("It rejects all requests")


@pytest.mark.parametrize(
    "requests",
    [
        got(20, 200) + got(60, 404) + got(20, 401) + got(3, 400),
        got(3, 404),
        got(2, 400),
        got(50, 200) + got(9, 403, "POST") + got(9, 404, "POST", "/xmlrpc.php"),
        got(50, 200, "POST", "/order") + got(5, 403, "POST", "/order"),
        got(5, 200) + got(500, 403, srv="<NOSRV>"),
        got(50, 200) + got(1, 500),
    ],
    ids=["noise", "few", "two", "scanner", "some forms", "edge.allow", "a stray error"],
)
def test_a_healthy_site_stays_healthy(requests):
    found = why(requests, ["Invalid HTTP_HOST header: '10.0.0.5:31000'.", "Not Found: /.env"])
    assert (found["title"], found["problems"], found["risks"]) == ("2 of 2 healthy", [], [])


def test_requests_before_a_repair_do_not_count():
    assert why(got(30, 400), [DISALLOWED], deployed_ago=5)["title"] == "2 of 2 healthy"


def test_one_of_two_host_names_is_rejected():
    found = why(got(90, 200, host="cart.example.org") + got(2, 400), [DISALLOWED])
    assert (found["title"], found["problems"]) == (f"2 of 2 running, rejects {HOST}", [])


@pytest.mark.parametrize("log", [[ORIGIN], []], ids=["logged", "silent"])
def test_a_login_that_fails_over_https(log):
    found = why(got(20, 200) + got(1, 302, "POST", "/login/") + got(1, 403, "POST", "/login/"), log)
    (risk,) = found["risks"]
    assert (found["problems"], risk["text"][:16]) == ([], "It rejects forms")
    assert risk["lines"] == [f"403 POST {HOST}/login/", *log]
    assert "X-Forwarded-Proto" in risk["next"][0]


def test_only_uploads_fail():
    found = why(got(40, 200) + got(1, 500, "POST", "/upload"), ["open /data/a.png: permission denied"])
    assert found["title"] == "2 of 2 running, 1 of 41 requests failed"
    assert found["risks"][0]["lines"] == [f"500 POST {HOST}/upload", "open /data/a.png: permission denied"]


def test_one_failure_on_a_quiet_site_is_shown_with_its_error():
    error = "ValueError: Invalid hash method 'sha256'."
    found = why(got(3, 200) + got(1, 500, "POST", "/sign-up"), [f"Traceback (most recent call last):\n  a\n{error}"])
    assert (found["title"], found["problems"]) == ("2 of 2 running, 1 of 4 requests failed", [])
    assert found["risks"][0]["lines"] == [f"500 POST {HOST}/sign-up", error]


def test_many_failures_get_their_cause():
    first, second = why(got(40, 500), [TRACE])["problems"]
    assert first["text"].startswith("Users get errors")
    assert (second["text"], second["lines"]) == ("Its log shows a missing table or column.", TRACE.splitlines()[-1:])


REFUSED = "Error: connect ECONNREFUSED 127.0.0.1:6379"


@pytest.mark.parametrize(("line", "kind"), [(REFUSED, "problems"), ("KeyError: 'to'", "risks")])
def test_a_worker_that_only_logs_errors(line, kind):
    found = why(log=[line] * 3, worker={})
    (problem,) = found["problems"] + found["risks"]
    assert (found["title"], found[kind]) == ("2 of 2 healthy; mail: 1 of 1 running, logs only errors", [problem])
    assert (problem["text"][:22], problem["lines"]) == ("Process mail: It runs,", [line])
    assert problem["next"][-1].startswith("utopia logs --process mail")


@pytest.mark.parametrize(("starts", "delay", "is_named"), [(1, 0, False), (4, 0, True), (None, 20, True)])
def test_a_worker_that_exits_with_0_again_and_again(starts, delay, is_named, monkeypatch):
    async def value(_console, query):
        return starts if 'start_seconds{app="/shop/cart.mail"}' in query else None

    monkeypatch.setattr(metrics, "value", value)
    console = asyncio.run(platform(worker={}))
    waiting = {"app": {"id": "/shop/cart.mail"}, "count": 1, "delay": {"timeLeftSeconds": delay}}
    console.marathon.documents["/v2/queue"] = {"queue": [waiting] if delay else []}
    found = asyncio.run(reports.explanation(console, "shop/cart"))
    assert ("ends again and again" in found["title"], found["problems"]) == (is_named, [])
    assert [each["text"] for each in found["risks"]] == [f"Process mail: {exits.REPEATS}"] * is_named


def exiting(number):
    return {"exits": {"count": number, "seconds": 900, "last": moment(time.time() - 3)}}


@pytest.mark.parametrize("states", [["TASK_RUNNING"], ["TASK_STAGING"], []])
def test_why_counts_the_exits_at_each_moment_of_the_loop(states):
    found = why(worker=exiting(7) | {"tasks": [task("", id=MAIL, state=each) for each in states]}, deployed_ago=20)
    (risk,) = found["risks"]
    assert found["title"].endswith(", exited 7 times with status 0")
    assert risk["facts"][0]["text"].startswith("7 with status 0 in the last 15 minutes, the last one ")
    texts = [each["text"].startswith("Process mail: An instance exited with status 0") for each in found["problems"]]
    assert texts == ([] if states == ["TASK_RUNNING"] else [True])


def test_a_worker_may_renew_itself_once():
    found = why(worker=exiting(1))
    assert (found["problems"], found["risks"]) == ([], [])


def ended(message):
    at = moment(time.time() - 5)
    return {
        "lastTaskFailure": {"taskId": MAIL, "state": "TASK_FAILED", "message": message, "version": at, "timestamp": at}
    }


def test_a_worker_that_crashes():
    crash, cause = why(log=[REFUSED], worker=ended("Container exited with status 1"))["problems"]
    assert crash["text"] == "Process mail: An instance ended and was replaced: the application exited with status 1."
    assert cause["text"] == "Process mail: Its last lines show that it cannot reach its queue or database."


@pytest.mark.parametrize("error", ["ModuleNotFoundError: No module named 'psycopg'", "KeyError: 'HOME'"])
def test_a_crash_quotes_the_error_before_the_shutdown(error):
    log = [error, *(f"[INFO] Shutting down {number}" for number in range(20))]
    _, cause = why(log=log, worker=ended("Container exited with status 3"))["problems"]
    assert (cause["lines"], "psycopg[binary]" in str(cause["next"])) == ([error], "psycopg" in error)


def test_a_worker_that_is_killed_for_memory():
    (problem,) = why(worker=ended("Memory limit exceeded"))["problems"]
    assert problem["next"][0] == "set a higher `memory` under `processes.mail` in utopia.yaml"


def fault(kind):
    return {"faults": [{"kind": kind, "url": f"https://{HOST}/a.js", "text": "it is bad", "next": ["mend it"]}]}


def test_a_fault_of_the_visit_stays_until_the_address_works():
    (risk,) = why(got(9, 200), visit=fault("status"))["risks"]
    assert (risk["facts"][0]["text"], risk["next"][0]) == ("it is bad", "mend it")
    assert why(got(1, 200, uri="/a.js"), visit=fault("status"))["risks"] == []
    assert why(got(1, 200, uri="/a.js"), visit=fault("file"))["risks"] == [risk]  # HTML has status 200, too
    assert why(visit=fault("certificate"))["risks"] == []


def test_the_requests_of_the_visit_are_evidence():
    found = why(got(2, 400), [DISALLOWED], deployed_ago=9, visit=fault("status"))
    assert (len(found["problems"]), found["risks"]) == (1, [])


@pytest.mark.parametrize(("state", "text"), [("away", "does not answer"), ("slow", "did not answer in time")])
def test_without_the_index_it_is_unknown(state, text):
    console = asyncio.run(platform())
    setattr(console.index, state, True)
    found = asyncio.run(reports.explanation(console, "shop/cart"))
    assert f"were not checked, because the log index {text}." in found["notes"][0]["text"]


@pytest.mark.parametrize("path", ["/apps/shop/cart", "/v1/apps/shop/cart/why"])
def test_with_private_teams_only_the_team_reads_the_lines(path):
    console = asyncio.run(platform(got(30, 400, uri="/reset/<b>"), [DISALLOWED], private_teams=True))
    own, other = (
        ask(console, path, headers={"Authorization": f"Bearer {token}"}).html
        for token in (login(console), login(console, "dev3", "pay"))
    )
    assert [text in own for text in ("It rejects all", "You may need", "/reset/")] == [True, True, True]
    assert [text in other for text in ("It rejects all", "You may need", "/reset/")] == [True, False, False]


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ('django.db.utils.ProgrammingError: relation "orders_order" does not exist', "missing table"),
        ("Error: Table 'shop.users' doesn't exist", "missing table"),
        ("PermissionError: [Errno 13] Permission denied: '/data/a'", "folder"),
        ("Error: EACCES: permission denied, open '/data/a'", "folder"),
        ("sqlite3.OperationalError: attempt to write a readonly database", "folder"),
        ("\x1b[31mError: connect ECONNREFUSED 127.0.0.1:6379\x1b[0m", "cannot reach"),
        ('could not translate host name "db" to address: Name or service not known (postgres)', "cannot reach"),
        ('FATAL:  password authentication failed for user "app"', "rejects its login"),
        ("Worker (pid:7) was sent SIGKILL! Perhaps out of memory?", "memory"),
        ("Forbidden (Permission denied): /admin/", None),
        ("webhook to https://example.org failed: connection refused", None),
    ],
)
def test_causes(line, cause):
    found = causes.find([line])
    assert cause in found.cause.text if cause else found is None


def test_any_log_is_searched_quickly_and_quoted_as_plain_text():
    chance = random.Random(1)
    words = ["redis ", "/", "relation ", "Table ", "This host (", "Origin header (", "\x1b]0;x\x07", "a" * 50, "\r"]
    log = ["".join(chance.choices(words, k=5000)) for _ in range(200)]
    found = causes.find([*log, f"no such table {log[0]}"])
    plain = [f"{number} {'word ' * 400}" for number in range(10)]
    assert relative_cost(partial(causes.find, log[:10]), partial(causes.find, plain)) < 5
    assert (found.line.isprintable(), len(found.line) < 250) == (True, True)


@pytest.mark.parametrize("line", [TRACE, "KeyError: 'to'"])
@pytest.mark.parametrize("failed", [5, 50], ids=["some", "many"])
@pytest.mark.parametrize(("ago", "version"), [(40, ""), (10, "2001")], ids=["another time", "another release"])
def test_other_lines_are_no_cause_of_failed_requests(line, failed, ago, version):
    console = asyncio.run(platform(got(50, 200) + got(failed, 500)))
    console.index.add(time.time() - ago, line, version=version)
    found = str(asyncio.run(reports.explanation(console, "shop/cart", for_team=True)))
    assert ("requests failed" in found, "Error" in found, "table" in found) == (True, False, False)


def test_an_error_that_also_comes_without_failed_requests_is_not_quoted():
    console = asyncio.run(platform(got(50, 200) + got(5, 500), ["KeyError: 'own'", "TimeoutError: metrics"]))
    console.index.add(time.time() - 40, "TimeoutError: metrics")
    (risk,) = asyncio.run(reports.explanation(console, "shop/cart", for_team=True))["risks"]
    assert risk["lines"] == [f"500 GET {HOST}/", "KeyError: 'own'"]


@pytest.mark.parametrize(("message", "ago"), [("Container exited with status 1", 120), ("Memory limit exceeded", 6)])
def test_other_lines_are_no_cause_of_a_crash(message, ago):
    console = asyncio.run(platform(worker=ended(message)))
    console.index.add(time.time() - ago, REFUSED, app="/shop/cart.mail", task=MAIL)
    assert len(asyncio.run(reports.explanation(console, "shop/cart"))["problems"]) == 1


def kills(monkeypatch, version):
    async def by_label(_console, query, _label):
        return {version: time.time() - 20} if "memory_kill" in query else {}

    monkeypatch.setattr(metrics, "by_label", by_label)


def test_a_child_that_is_killed_for_memory(monkeypatch):
    kills(monkeypatch, "2999")
    console = asyncio.run(platform(got(50, 200) + got(5, 500), ["BrokenPipeError: 32"]))
    found = asyncio.run(reports.explanation(console, "shop/cart", for_team=True))
    (problem,) = found["problems"]
    assert (problem["next"], "healthy" in found["title"], "Pipe" in str(found)) == ([memory_kills.ADVICE], False, False)
    assert memory_kills.CAUSE in asyncio.run(reports.use(console, "shop/cart"))["memory"]
    kills(monkeypatch, "2001")
    assert why()["problems"] == []


@pytest.mark.parametrize(("killed", "is_named"), [(2, True), (1, False)])
def test_a_kill_in_a_release_that_was_rolled_back(killed, is_named, monkeypatch):
    async def release(_self, _version):
        return killed

    kills(monkeypatch, "2001")
    monkeypatch.setattr(Attribution, "release", release)
    console, verdict = asyncio.run(platform()), {"seconds": 40, "error": {"cause": "5 of 6 requests failed"}}
    asyncio.run(history.change(console.store, "shop/cart", 2, result=ROLLED_BACK, verdict=verdict))
    note = asyncio.run(reports.explanation(console, "shop/cart"))["notes"][0]
    assert note["facts"][0]["text"] == f"{memory_kills.CAUSE}; " * is_named + "5 of 6 requests failed"
    assert (memory_kills.ADVICE in note["next"]) == is_named


def answer(console, path, *who):
    return ask(console, path, headers={"Authorization": f"Bearer {login(console, *who)}"}).html


@pytest.mark.parametrize("failed", [1, 5])
def test_status_suggests_why_if_that_lists_failed_requests(failed):
    console = asyncio.run(platform(got(50, 200) + got(failed, 502)))
    shown = answer(console, "/v1/apps/shop/cart"), answer(console, "/v1/apps/shop/cart/why")
    expected = ("requests failed in the last 5 minutes. Next: utopia why", "Some users get errors")
    assert [text in each for text, each in zip(expected, shown, strict=True)] == [failed == 5] * 2


def test_the_team_learns_of_the_kept_files_of_the_crashed_instance(monkeypatch):
    async def listed(_settings, _app, _hosts):
        entry = {"task": MAIL, "instance": "0003", "host": "agent-1", "files": 2}
        return {"kept": [entry, entry | {"task": "another", "instance": "ffff"}]}

    monkeypatch.setattr(kept, "listed", listed)
    console = asyncio.run(platform(worker=ended("Container exited with status 1")))
    own, other = (answer(console, "/v1/apps/shop/cart/why", *who) for who in ((), ("dev3", "pay")))
    assert ("utopia data rescue 0003" in own, "ffff" in own, "rescue" in other) == (True, False, False)
