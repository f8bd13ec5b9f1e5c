"""What a log shows about a failed start."""

import random
from functools import partial

import pytest
from harness.work import relative_cost

from utopia.init.trial import Want, logs


@pytest.mark.parametrize(
    ("text", "want"),
    [
        ("Error: connect ECONNREFUSED 127.0.0.1:3306", Want("mariadb")),
        ("Error: connect ECONNREFUSED ::1:5432", Want("postgres")),
        ("AggregateError [ECONNREFUSED]:\n  port: 6379", Want("redis")),
        ("Error 111 connecting to localhost:6379. Connection refused.", Want("redis")),
        ('connection to server at "localhost" (::1), port 5432 failed: Connection refused', Want("postgres")),
        ('connection to server on socket "/run/postgresql/.s.PGSQL.5432" failed: No such file', Want("postgres")),
        ("OSError: [Errno 111] Connect call failed ('127.0.0.1', 5432)", Want("postgres")),
        ("(2003, \"Can't connect to MySQL server on 'localhost'\")", Want("mariadb")),
        ("dial tcp [::1]:5432: connect: connection refused", Want("postgres")),
        ("Error: getaddrinfo EAI_AGAIN redis", Want("redis")),
        ("KeyError: 'DATABASE_URL'", Want("", "DATABASE_URL")),
        ("database_url\n  Field required [type=missing]", Want("", "DATABASE_URL")),
        ("error: Environment variable not found: POSTGRES_URL.", Want("postgres", "POSTGRES_URL")),
        ("Set the REDIS_URL environment variable", Want("redis", "REDIS_URL")),
        ("connect ECONNREFUSED 127.0.0.1:54321", None),
        ("connect ECONNREFUSED 127.0.0.1:27017", None),
        ("connected to postgres at db:5432", None),
        ("KeyError: 'MONGO_DB_URL'", None),
        ("KeyError: 'DB_URL'", None),  # it has this one
    ],
)
def test_a_missed_database_is_recognised(text, want):
    assert logs.wants(text.split("\n"), {"DB_URL"}) == ((want,) if want else ())


@pytest.mark.parametrize(
    ("line", "is_outside"),
    [
        ('could not translate host name "db.example.com" to address', True),
        ("dial tcp: lookup api.example.com on 127.0.0.11:53: server misbehaving", True),
        ("connect EHOSTUNREACH 203.0.113.5:443", True),
        ("dial tcp 203.0.113.5:5432: i/o timeout", True),
        ("dial tcp 127.0.0.1:5432: i/o timeout", False),
        ("SyntaxError: invalid syntax", False),
    ],
)
def test_a_blocked_address_is_recognised(line, is_outside):
    assert logs.outside([line, "exit"]) == (line if is_outside else "")


def test_no_secret_stays_in_a_log():
    chance = random.Random(64)
    for _ in range(200):
        key, token, password = (chance.randbytes(8).hex() for _ in range(3))
        texts = logs.secret_texts({"KEY": f"-----\n{key}\n".encode()}, {"API_TOKEN": token, "MODE": "production"})
        log = [f"{'x' * chance.randrange(600)}{key} {token}", f"production at redis://:{password}@db"]
        shown = " ".join(logs.hidden(log, texts))
        assert not any(each[:6] in shown for each in (key, token, password))
        assert "production" in shown


def test_long_lines_are_read_quickly():
    def read(log):
        assert (logs.wants(log, ()), logs.outside(log), len(logs.hidden(log, ()))) == ((), "", 40)

    long = [each * 100_000 for each in ("A_", "1.", "lookup ", "://a")] * 10
    assert relative_cost(partial(read, long), partial(read, ["word " * 100] * 40)) < 10


@pytest.mark.parametrize(
    "frame",
    ["\tfrom /gems/rack/server.rb:379:in `start'", "\tat a.B.run(B.java:1)", "    at f (/a.js:1:2)", "#0 a.php(3)"],
)
def test_a_stack_trace_does_not_push_the_cause_out(frame):
    assert logs.last(["start", "the cause", "", *[frame] * 40, "end"], 3) == ("the cause", frame, "end")
