"""Salt is restarted only if it is silent on its own node."""

from types import SimpleNamespace

import pytest

from bootstrap.base.errors import SaltError, UnreachableError
from bootstrap.phases import salt
from bootstrap.salt import client
from bootstrap.ssh.tunnel.errors import NoWayError
from bootstrap.topology import config


@pytest.mark.parametrize(
    ("error", "restarts", "what"),
    [(NoWayError(UnreachableError("no SSH")), 0, "is unknown: no SSH"), (TimeoutError(), 1, "did not come up")],
)
def test_a_failure_of_ssh_restarts_nothing(monkeypatch, error, restarts, what):
    def login():
        raise client.failure(error, "https://admin-1") from error

    monkeypatch.setattr(salt, "_API_SECONDS", 0)
    restarted = []
    phase = SimpleNamespace(
        context=SimpleNamespace(cluster=config.load("local"), salt=SimpleNamespace(login=login)),
        progress=lambda *_: None,
        _restart=lambda *what: restarted.append(what),
        _journal=lambda *_: [],
    )
    with pytest.raises(SaltError, match=what):
        salt._Bootstrap._await_api(phase, "admin-1")
    assert len(restarted) == restarts
