import pytest

from services.console.explain.symptoms import worker
from services.console.logs.lines import Line, moment

NOW = 1797595200.0
CELERY = [
    "[2026-12-18 12:00:00,000: ERROR/MainProcess] consumer: Cannot connect to redis://localhost:6379//: "
    "Error 111 connecting to localhost:6379. Connection refused..",
    "Trying again in 2.00 seconds... (1/100)",
    "",
]
NODE = ["Error: connect ECONNREFUSED 127.0.0.1:6379\n    at TCPConnectWrap.afterConnect", "  errno: -111,", "}"]
GO = ['level=info msg="connecting"', 'level=error msg="dial tcp: lookup rabbit: no such host"']
JOBS = ["[INFO/MainProcess] Task mail[1] received", "[ERROR/ForkPoolWorker-1] Task mail[1] raised KeyError('to')"]


def judged(*logs, ago=5):
    """Judge instances with these logs, the oldest line first."""
    found = [
        Line("", moment(NOW - ago - number / 100), f"task-{index}", "", text)
        for index, log in enumerate(logs)
        for number, text in enumerate(reversed(log))
    ]
    return worker.judge(found, NOW, "utopia logs")


@pytest.mark.parametrize("log", [CELERY, NODE, GO], ids=["celery", "node", "go"])
def test_a_worker_that_cannot_reach_its_queue(log):
    (found,) = judged(["starting", *log * 3])
    assert (found.is_certain, found.short) == (True, "logs only errors")
    assert found.problem.facts[-1] == ("cause", "its log shows that it cannot reach its queue or database")


def test_after_a_minute_of_silence_it_may_have_recovered():
    assert [each.is_certain for each in judged(CELERY * 3, ago=90)] == [False]


def test_failing_jobs_are_not_certain_because_good_ones_may_log_nothing():
    (found,) = judged(JOBS * 3)
    assert (found.is_certain, found.problem.lines) == (False, JOBS[1:])


@pytest.mark.parametrize(
    "logs",
    [
        [],
        [CELERY * 2],
        [[*CELERY * 9, "[INFO/MainProcess] Connected to redis://redis:6379//"]],
        [[*JOBS, "done"] * 9],
        [["INFO handled an Error: none"] * 9],
        [CELERY * 9, ["done"]],
    ],
    ids=["silent", "two errors", "recovered", "some jobs fail", "mentions one", "another instance works"],
)
def test_a_worker_that_works(logs):
    assert judged(*logs) == []


def test_the_error_is_quoted_and_not_a_frame_of_its_trace():
    log = ["ReplyError: wrong type", "    at parseError (/app/parser.js:1:2)"]
    assert judged(log * 3)[0].problem.lines == log[:1]
