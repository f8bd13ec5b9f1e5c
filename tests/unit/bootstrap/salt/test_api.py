"""Test the client of salt-api with a real TLS server: trust, time limits, missing minions, errors."""

from __future__ import annotations

import errno
import http.client
import importlib.util
import json
import socket
import ssl
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import pace
from bootstrap.base.errors import ExitStatus, SaltError
from bootstrap.phases.execute import Outcome, PhaseOutcome
from bootstrap.salt import api as salt_api
from bootstrap.salt import client as salt_client
from bootstrap.salt import job_limit, relay
from bootstrap.salt.api import MinionsSilentError, SaltApi
from bootstrap.salt.connections import Connections
from bootstrap.state.certificates import Authority
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config

_spec = importlib.util.spec_from_file_location("salt_server", Path(__file__).with_name("salt_server.py"))
salt_server = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(salt_server)

FINE = {"return": {"test_|-a_|-a_|-nop": {"result": True, "changes": {}, "comment": ""}}, "retcode": 0, "success": True}
CHANGED = {
    "return": {"test_|-a_|-a_|-nop": {"result": True, "changes": {"a": 1}, "comment": ""}},
    "retcode": 0,
    "success": True,
}


ADDRESSES = {"control-1": "10.0.0.11", "control-2": "10.0.0.12", "agent-1": "10.0.0.21"}
CONNECTIONS = Connections(4505, ADDRESSES)
LONG = 600.0  # no test waits for it


@pytest.fixture(autouse=True)
def quick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(salt_api, "_QUIET_SECONDS", 0.3)
    monkeypatch.setattr(salt_api, "_PATIENT_SECONDS", 0.3)
    monkeypatch.setattr(salt_api, "_LONGEST_PAUSE_SECONDS", 0.3)
    monkeypatch.setattr(salt_api, "_CHECK_SECONDS", 60.0)


@pytest.fixture
def short_checks(monkeypatch: pytest.MonkeyPatch) -> None:
    """For minions that never answer. Others get a minute, because this machine may be busy."""
    monkeypatch.setattr(salt_api, "_CHECK_SECONDS", 0.02)


@pytest.fixture
def short_requests(monkeypatch: pytest.MonkeyPatch) -> None:
    """For an API that never answers."""
    monkeypatch.setattr(salt_client, "HTTP_SECONDS", 0.5)


@pytest.fixture
def server(tmp_path: Path) -> Iterator:
    Authority("e").issue("admin-1", [], ["127.0.0.1"])
    folder = tmp_path / "e" / "ca"
    server = salt_server.SaltServer(folder / "admin-1.crt", folder / "admin-1.key")
    yield server
    server.close()


@pytest.fixture
def api(server) -> Iterator[SaltApi]:
    api = SaltApi(server.url, Authority("e").ca_path, "bootstrap", "right", CONNECTIONS)
    yield api
    api.close()


def test_the_address_of_the_api_comes_from_the_topology() -> None:
    cluster = config.load("small")
    Secrets("e").create(["salt-api"])
    api = salt_api.connect(cluster, Secrets("e"), Authority("e"))
    assert api.url == f"https://{cluster.with_role('admin')[0].address}:{cluster.port('admin', 'salt-api')}"


def test_pepper_leaves_the_processs_tls_verification_alone(server) -> None:
    assert "pepper" in dir(salt_client)
    assert ssl._create_default_https_context().verify_mode is ssl.CERT_REQUIRED
    with pytest.raises(urllib.error.URLError, match="CERTIFICATE_VERIFY_FAILED"):
        urllib.request.urlopen(f"{server.url}/login", timeout=60)


def test_a_server_with_another_ca_is_refused_before_the_password_is_sent(server) -> None:
    api = SaltApi(server.url, Authority("other").ca_path, "bootstrap", "right", CONNECTIONS)
    with pytest.raises(SaltError) as caught:
        api.login()
    assert caught.value.status is ExitStatus.SALT
    assert "not of this environment's CA" in caught.value.cause
    assert server.logins == 0


def test_a_certificate_for_another_address_is_refused(server, tmp_path: Path) -> None:
    Authority("e").issue("wrong", [], ["127.0.0.2"])
    folder = tmp_path / "e" / "ca"
    other = salt_server.SaltServer(folder / "wrong.crt", folder / "wrong.key")
    with pytest.raises(SaltError, match="does not answer as it should") as caught:
        SaltApi(other.url, Authority("e").ca_path, "bootstrap", "right", CONNECTIONS).login()
    assert "IP address mismatch" in caught.value.lines[0]
    other.close()


def test_apply_hears_every_node_and_counts_its_changes(server, api: SaltApi, monkeypatch) -> None:
    monkeypatch.setattr(salt_api, "_QUIET_SECONDS", LONG)
    server.minions = {"control-1": CHANGED, "control-2": FINE}
    heard = []
    returns = api.apply(
        ["control-1", "control-2"], ["base", "java"], timeout=LONG, on_return=lambda node, result: heard.append(node)
    )
    assert {node: result.changes for node, result in returns.items()} == {"control-1": 1, "control-2": 0}
    assert sorted(heard) == ["control-1", "control-2"]
    job = server.requests[0]
    assert (job["fun"], job["arg"], job["tgt_type"]) == ("states.apply", ["base,java"], "list")
    assert job["kwarg"] == {}
    assert [low["client"] for low in server.requests] == ["local_async"]  # no polling without an error


def simulate_time(monkeypatch, now) -> None:
    for module in (salt_api, job_limit, pace):
        monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=now))


def checks(server) -> int:
    """Return how often the minions were asked whether they still work."""
    return sum(low["fun"] == "saltutil.find_job" for low in server.requests)


@pytest.mark.usefixtures("short_checks")
def test_a_silent_minion_is_named_long_before_the_deadline_and_the_others_are_kept(server, api: SaltApi) -> None:
    server.minions = {"control-1": FINE, "control-2": None}
    server.cached = {"control-1": FINE}  # the stream may need longer than two short checks
    with pytest.raises(MinionsSilentError) as caught:
        api.apply(["control-1", "control-2"], ["base"], timeout=LONG)
    assert checks(server) == 2
    assert "time limit" not in caught.value.lines[0]
    assert caught.value.nodes == ("control-2",)
    assert list(caught.value.returns) == ["control-1"]
    assert "control-2" in caught.value.what
    assert "bootstrap ssh control-2" in caught.value.next_step


@pytest.mark.parametrize(("cost", "jobs", "most"), [(0.1, 1, 32), (2, 1, 11), (6, 1, 8), (20, 1, 9), (6, 40, 2)])
def test_checks_leave_a_slow_node_its_processor(api: SaltApi, monkeypatch, cost: float, jobs: int, most: int) -> None:
    """Jobs work for ten minutes in all, on a node that needs `cost` seconds to answer a check."""
    passed, limits = [0.0], []

    def wait(_jid, _known, seconds):
        left = max(0, end - sum(passed))
        passed.append(min(seconds, left))
        return {"agent-1": FINE} if left <= seconds else {}

    def not_working(_jid, nodes, seconds, _on_wait):
        limits.append(seconds)
        passed.append(min(cost, seconds))
        return nodes if seconds < cost else set()

    monkeypatch.undo()  # the real pauses, on a simulated clock
    simulate_time(monkeypatch, lambda: sum(passed))
    monkeypatch.setattr(api._mailbox, "wait", wait)
    monkeypatch.setattr(api, "_not_working", not_working)
    monkeypatch.setattr(api, "_submit", lambda nodes, *_: ("1", set(nodes)))
    monkeypatch.setattr(api, "_connections", SimpleNamespace(of=lambda nodes, _runner: nodes))
    for _ in range(jobs):
        end = sum(passed) + 600 / jobs
        assert api.apply(["agent-1"], ["base"], timeout=900)["agent-1"].ok
    assert 0 < len(limits) <= most


@pytest.mark.usefixtures("short_checks")
def test_slow_machines_get_more_time(server):
    server.minions = {"agent-1": None}
    with closing(SaltApi(server.url, Authority("e").ca_path, "bootstrap", "right", CONNECTIONS, slowness=5)) as api:
        for job in (partial(api.apply, ["agent-1"], ["base"]), partial(api.call, ["agent-1"], "test.ping")):
            with pytest.raises(MinionsSilentError) as caught:
                job(timeout=0.1)
            assert "the time limit of 0.5 s has passed" in caught.value.lines[0]


@pytest.mark.usefixtures("short_checks")
def test_a_connected_minion_gets_more_time(server, api: SaltApi, monkeypatch) -> None:
    server.minions, server.connected = {"agent-1": None}, {ADDRESSES["agent-1"]}
    job = server.job

    def finish_at_the_third_check(low):
        if checks(server) == 3:
            server.cached = {"agent-1": FINE}
        return job(low)

    monkeypatch.setattr(server, "job", finish_at_the_third_check)
    assert api.apply(["agent-1"], ["base"], timeout=LONG)["agent-1"].ok


@pytest.mark.usefixtures("short_checks")
def test_a_connected_minion_that_hangs_is_named(server, api: SaltApi) -> None:
    server.minions, server.connected = {"agent-1": None}, {ADDRESSES["agent-1"]}
    with pytest.raises(MinionsSilentError):
        api.apply(["agent-1"], ["base"], timeout=LONG)
    assert checks(server) == 6


def test_a_master_that_works_through_other_returns_gets_no_checks(server, api: SaltApi, monkeypatch) -> None:
    server.minions = {"control-1": None}
    pauses = iter([{}] * 10 + [{"control-1": FINE}])

    def wait(*_):
        for number in range(100):
            api._mailbox.put("another job", f"agent-{number}", FINE)
        return next(pauses)

    monkeypatch.setattr(api._mailbox, "wait", wait)
    assert api.apply(["control-1"], ["base"], timeout=LONG)["control-1"].ok
    assert checks(server) == 0


def test_a_question_to_many_nodes_lasts_while_answers_come_and_no_longer(server, api: SaltApi, monkeypatch) -> None:
    nodes, returns, clock = [f"agent-{number}" for number in range(1000)], {}, SimpleNamespace(now=0.0)
    server.minions = dict.fromkeys(nodes)

    def wait(_jid, seen, seconds):
        clock.now += 1 if seen < 900 else seconds
        returns.update(dict.fromkeys(nodes[: min(seen + 100, 900)], FINE))
        return returns

    simulate_time(monkeypatch, lambda: clock.now)
    monkeypatch.setattr(api._mailbox, "wait", wait)
    monkeypatch.setattr(salt_api, "_QUIET_SECONDS", 5.0)
    assert len(api.ask(nodes, "test.ping", timeout=3).values) == 900
    assert (clock.now, checks(server)) == (pytest.approx(9 + 3), 0)


@pytest.mark.parametrize("kind", ["working", "unrecorded"])
def test_a_minion_still_at_work_is_waited_for(server, api: SaltApi, kind: str) -> None:
    server.minions = {"agent-1": None}
    getattr(server, kind).add("agent-1")

    def finish() -> None:
        eventually(lambda: checks(server) > 5, LONG, "more checks than a silent minion gets")
        looked_up = [low for low in server.requests if low["fun"] == "jobs.list_job"]
        server.report(f"2026{1:016}", "agent-1", FINE)
        assert not looked_up

    with ThreadPoolExecutor() as pool:
        finished = pool.submit(finish)
        assert api.apply(["agent-1"], ["base"], timeout=LONG)["agent-1"].ok
        finished.result()


def test_the_time_behind_other_jobs_of_the_node_does_not_count(server, api: SaltApi, monkeypatch) -> None:
    clock = [0.0]
    simulate_time(monkeypatch, lambda: clock[0])
    server.minions, server.working = {"agent-1": None}, {"agent-1"}
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(api.apply, ["agent-1"], ["nginx"], timeout=LONG)
        eventually(lambda: checks(server), LONG, "the first check")
        clock[0], server.minions = 0.9 * LONG, {"agent-1": FINE}
        api.apply(["agent-1"], ["java"], timeout=LONG)
        clock[0], before = 1.5 * LONG, checks(server)
        eventually(lambda: checks(server) > before + 1 or waiting.done(), LONG, "two more checks")
        server.report(f"2026{1:016}", "agent-1", FINE)
        assert waiting.result()["agent-1"].ok


def test_the_deadline_holds_for_a_minion_that_works_for_ever(server, api: SaltApi) -> None:
    server.minions, server.working = {"agent-1": None}, {"agent-1"}
    with pytest.raises(MinionsSilentError):
        api.apply(["agent-1"], ["base"], timeout=1.5)
    assert checks(server) <= 1 + 1.5 / salt_api._QUIET_SECONDS, "a longer wait has more checks"


def test_a_return_the_stream_lost_is_found_in_the_job_cache(server, api: SaltApi) -> None:
    server.minions = {"control-1": FINE}
    server.cached = {"control-1": FINE}
    assert api.apply(["control-1"], ["base"], timeout=LONG)["control-1"].ok


@pytest.mark.usefixtures("short_checks")  # their answers would come with the stream
def test_it_works_without_the_event_stream(server, api: SaltApi, monkeypatch: pytest.MonkeyPatch) -> None:
    server.stream = False
    server.minions = {"control-1": FINE}
    server.cached = {"control-1": CHANGED}
    assert api.apply(["control-1"], ["base"], timeout=LONG)["control-1"].changes == 1


def test_a_node_whose_key_is_not_accepted_is_missing(server, api: SaltApi) -> None:
    server.minions = {"control-1": FINE, "agent-1": FINE}
    server.accepted = {"control-1"}
    with pytest.raises(MinionsSilentError) as caught:
        api.apply(["control-1", "agent-1"], ["base"], timeout=LONG)
    assert caught.value.nodes == ("agent-1",)


def test_nobody_is_known_to_the_master(server, api: SaltApi) -> None:
    server.accepted = set()
    assert api.ask(["a", "b"], "test.ping", timeout=LONG).silent == ("a", "b")


def test_no_nodes_no_request(server, api: SaltApi) -> None:
    assert api.apply([], ["base"], timeout=5) == {}
    assert server.requests == []


def test_call_gives_values(server, api: SaltApi) -> None:
    server.minions = {"a": {"return": {"ready": True}, "retcode": 0, "success": True}}
    assert api.call(["a"], "readiness.probe", "zookeeper", timeout=LONG) == {"a": {"ready": True}}
    assert server.requests[0]["arg"] == ["zookeeper"]


@pytest.mark.parametrize(
    "data",
    [
        {"return": "Traceback ...\nOSError: no", "retcode": 1, "success": False},
        {"return": "'x.y' is not available.", "retcode": 254, "success": False},
    ],
)
def test_a_function_that_fails_names_node_and_reason(server, api: SaltApi, data: dict[str, Any]) -> None:
    server.minions = {"a": data, "b": {"return": True, "retcode": 0, "success": True}}
    with pytest.raises(SaltError, match=r"x\.y failed on a") as caught:
        api.call(["a", "b"], "x.y", timeout=LONG)
    assert data["return"].splitlines()[-1] in caught.value.lines[0]
    assert api.ask(["a", "b"], "x.y", timeout=LONG).values == {"b": True}


def test_a_token_that_ran_out_is_renewed(server, api: SaltApi) -> None:
    server.minions = {"a": {"return": True, "retcode": 0, "success": True}}
    api.call(["a"], "test.ping", timeout=LONG)
    server.token = "t2"
    assert api.call(["a"], "test.ping", timeout=LONG) == {"a": True}
    assert server.logins >= 2


def test_a_wrong_password_is_reported_and_not_shown(server) -> None:
    api = SaltApi(server.url, Authority("e").ca_path, "bootstrap", "s3cr3t", CONNECTIONS)
    with pytest.raises(SaltError) as caught:
        api.login()
    assert "password" in caught.value.cause
    assert "s3cr3t" not in str(caught.value.as_json()) + repr(api)


@pytest.mark.parametrize(
    ("status", "body", "message"),
    [
        (500, {"status": 500, "return": "An unexpected error occurred"}, "An unexpected error occurred"),
        (503, {}, "HTTP 503"),
        (406, {}, "HTTP 406"),
    ],
)
def test_http_errors_are_translated(server, api: SaltApi, status: int, body: dict[str, Any], message: str) -> None:
    server.failure = (status, body)
    with pytest.raises(SaltError) as caught:
        api.runner("jobs.active")
    assert message in caught.value.lines[0]


@pytest.mark.usefixtures("short_requests")
def test_a_server_that_never_answers_meets_the_deadline(server, api: SaltApi, socket_limits) -> None:
    server.hang = True
    with pytest.raises(SaltError) as caught:
        api.login()
    assert {round(salt_client.HTTP_SECONDS / each) for each in socket_limits} == {1, 6}
    assert "did not answer" in caught.value.cause


@pytest.mark.usefixtures("short_requests")
def test_a_server_that_takes_the_connection_and_is_no_tls_server_meets_the_deadline(socket_limits) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        api = SaltApi(
            f"https://127.0.0.1:{silent.getsockname()[1]}", Authority("e").ca_path, "bootstrap", "x", CONNECTIONS
        )
        with pytest.raises(SaltError):
            api.login()
        assert {round(salt_client.HTTP_SECONDS / each) for each in socket_limits} == {1, 6}


def test_nobody_listens() -> None:
    port = free_port()
    with pytest.raises(SaltError) as caught:
        SaltApi(f"https://127.0.0.1:{port}", Authority("e").ca_path, "bootstrap", "x", CONNECTIONS).login()
    assert "refused" in caught.value.lines[0]
    assert caught.value.next_step


def test_several_threads_share_one_stream(server, api: SaltApi) -> None:
    server.minions = {f"n{number}": FINE for number in range(8)}
    results: dict[str, Any] = {}

    def work(node: str) -> None:
        results.update(api.apply([node], ["base"], timeout=LONG))

    threads = [threading.Thread(target=work, args=(node,)) for node in server.minions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(LONG)
    assert sorted(results) == sorted(server.minions)
    assert len(server.listeners) == 1


def test_quiet_nodes_report_their_step_and_others_get_the_usual_check(server, api: SaltApi) -> None:
    server.working, server.unrecorded = {"control-2"}, {"agent-1"}
    server.waits = {
        "control-1": {"return": "downloading a.deb"},
        "control-2": {"return": "'waits.of' is not available.", "retcode": 254},
        "agent-1": {"return": ""},
    }
    said = []

    def on_wait(node, text):
        said.append((node, text))
        for each in ADDRESSES:
            server.report(server.requests[1]["arg"][0], each, FINE)

    assert api.apply(list(ADDRESSES), ["base"], timeout=LONG, on_wait=on_wait).keys() == ADDRESSES.keys()
    assert set(said) == {("control-1", "downloading a.deb")}
    assert [(low["fun"], low["tgt"]) for low in server.requests[2:4]] == [
        ("saltutil.find_job", ["agent-1", "control-2"]),
        ("states.unfinished", ["agent-1"]),
    ]


@pytest.mark.usefixtures("short_checks")
def test_a_minion_that_reports_no_step_is_silent(api: SaltApi, monkeypatch) -> None:
    monkeypatch.setattr("bootstrap.salt.api._CHECKS", 3)
    said = []
    with pytest.raises(MinionsSilentError):
        api.apply(["control-1"], ["base"], timeout=LONG, on_wait=lambda *wait: said.append(wait))
    assert said == [("control-1", "waiting for an answer of its Salt minion")], "only at the third check"


def test_a_job_with_two_functions_fails_if_one_does(server: Any, api: SaltApi) -> None:
    server.minions = {
        "control-1": {"return": {"a": 1, "b": 2}, "retcode": {"a": 0, "b": 0}, "success": {"a": True, "b": True}},
        "agent-1": {"return": {"a": 1, "b": "why\n"}, "retcode": {"a": 0}, "success": {"a": True, "b": False}},
    }
    answers = api.ask(list(server.minions), "a,b", [], ["x"], timeout=LONG)
    assert answers == salt_api.Answers({"control-1": {"a": 1, "b": 2}}, {"agent-1": "why"})
    assert (server.requests[0]["fun"], server.requests[0]["arg"]) == (["a", "b"], [[], ["x"]])


@pytest.mark.parametrize(("patient", "hangs", "seconds"), [(True, True, 158), (False, True, 9), (False, False, 100)])
def test_an_impatient_job_waits_only_for_a_minion_that_works(api: SaltApi, monkeypatch, patient, hangs, seconds):
    passed = [0.0]

    def wait(_jid, _known, limit):
        passed.append(limit if hangs else min(limit, 100 - sum(passed)))
        return {"agent-1": FINE} if not hangs and sum(passed) >= 100 else {}

    def not_working(_jid, nodes, limit, _on_wait):
        passed.append(limit if hangs else 0)
        return nodes if hangs else set()

    monkeypatch.undo()  # the real pauses, on a simulated clock
    simulate_time(monkeypatch, lambda: sum(passed))
    monkeypatch.setattr(api._mailbox, "wait", wait)
    monkeypatch.setattr(api, "_not_working", not_working)
    monkeypatch.setattr(api, "_connections", SimpleNamespace(of=lambda nodes, _runner: nodes))
    monkeypatch.setattr(api, "_submit", lambda nodes, *_: ("1", set(nodes)))
    monkeypatch.setattr(api, "_look_up", lambda *_: None)
    answers = api.ask(["agent-1"], "a,b", [], [], timeout=120, patient=patient)
    assert (bool(answers.silent), sum(passed)) == (hangs, seconds)


@pytest.mark.parametrize(
    ("step", "slow", "limits"),
    [
        (lambda _: "install Java", None, 1),
        (lambda number: f"waiting for zookeeper: log line {number}", None, 1),
        (lambda number: f"waiting for apt's lock, held by apt (process {number}): install", None, 1),
        (lambda number: f"state {number % 2}", None, 1),
        (lambda number: f"state {min(number, 135)}", None, 4),
        (lambda number: f"state {number}", None, pace.MOST),
        (lambda _: "install Java", ("agent-1", 1 / 8), 8),
        (lambda _: "install Java", ("agent-1", 1), 1),
        (lambda _: "install Java", ("agent-2", 1 / 8), 1),
    ],
    ids=["hang", "log", "processes", "circle", "progress, then hang", "total", "slow", "slow and idle", "other node"],
)
def test_a_run_of_states_ends_when_progress_stops(api: SaltApi, monkeypatch, step, slow, limits) -> None:
    clock = SimpleNamespace(now=0.0, checks=0)

    def wait(_jid, _known, seconds):
        if slow:
            pace.hear(slow[0], "address", 8, slow[1])
        clock.now += max(0, seconds)
        return {}

    def not_working(_jid, _nodes, _seconds, on_wait):
        clock.checks += 1
        on_wait("agent-1", step(clock.checks))
        return set()

    monkeypatch.undo()  # the real pauses, on a simulated clock
    simulate_time(monkeypatch, lambda: clock.now)
    monkeypatch.setattr(api._mailbox, "wait", wait)
    monkeypatch.setattr(api, "_not_working", not_working)
    with pytest.raises(MinionsSilentError):
        api.apply(["agent-1"], ["base"], timeout=900, on_wait=lambda *_: None)
    assert clock.now / 900 == pytest.approx(limits, abs=0.03)


@pytest.mark.parametrize(
    ("error", "takes", "speed", "attempts"),
    [
        (TimeoutError(), 180, None, 2),
        (salt_client.StatusError(500, ""), 90, None, 2),
        (salt_client.StatusError(500, ""), 0, None, 1),
        (TimeoutError(errno.ETIMEDOUT, "a dead machine"), 120, None, 1),
        (ConnectionRefusedError(), 0, 1 / 8, 1),
        (TimeoutError(), 210, 1, 2),
        (TimeoutError(), 210, 1 / 8, 7),
    ],
)
def test_only_late_answers_are_repeated(monkeypatch, error, takes, speed, attempts) -> None:
    passed, sent = [], []

    def send(*_):
        sent.append(error)
        for _ in range(takes // 10):
            pace.hear("admin-1", "address", 8 if speed else 1, speed or 1)
            passed.append(10)
        raise error

    for module in (salt_client, pace):
        monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: sum(passed)))
    monkeypatch.setattr(salt_client.Client, "req", send)
    with pytest.raises(SaltError) as caught:
        SaltApi("https://127.0.0.1", Authority("e").ca_path, "bootstrap", "x", CONNECTIONS, admin="admin-1").login()
    assert len(sent) == attempts
    assert caught.value.next_step.startswith("bootstrap ssh admin-1 --")


def test_phases_that_meet_the_same_late_api_report_it_once() -> None:
    faults = TimeoutError("read"), TimeoutError("handshake"), ConnectionRefusedError("refused")
    phases = [PhaseOutcome("role", 0, error=salt_client.failure(each, "url", "admin-1")) for each in faults]
    assert [error.lines for error in Outcome("e", 0, tuple(phases), ()).errors] == [("timed out",), ("refused",)]


def through_relay(pepperrc: Path, path: str, body: object, token: str = "") -> tuple[int, str]:
    values = dict(line.split("=") for line in pepperrc.read_text().splitlines()[1:])
    with closing(http.client.HTTPConnection(values["SALTAPI_URL"].split("/")[2])) as connection:
        connection.request("POST", path, json.dumps(body), {"X-Auth-Token": token or values["SALTAPI_PASS"]})
        with connection.getresponse() as answer:
            return answer.status, answer.reason


def test_the_relay_passes_nothing_on_without_its_own_password(server, api: SaltApi) -> None:
    with relay.serving(api) as pepperrc:
        assert (pepperrc.stat().st_mode & 0o777, "=right" in pepperrc.read_text()) == (0o600, False)
        assert through_relay(pepperrc, "/login", {"password": "ü"})[0] == 401
        assert through_relay(pepperrc, "/", [{}], "wrong")[0] == 401
        assert {through_relay(pepperrc, *each)[0] for each in (("/", 7), ("/login", []), ("/run", [{}]))} == {400}
    assert (server.logins, pepperrc.exists()) == (0, False)


def test_the_relay_verifies_the_certificate_for_pepper(server) -> None:
    with relay.serving(SaltApi(server.url, Authority("other").ca_path, "bootstrap", "right", CONNECTIONS)) as pepperrc:
        status, reason = through_relay(pepperrc, "/", [{}])
    assert (status, "not of this environment's CA" in reason, server.logins) == (502, True, 0)
