"""`bootstrap cluster` logs the operator of a lab in to its console."""

from __future__ import annotations

import socket
from pathlib import Path
from typing import Any

import pytest

from bootstrap.base.process import Result
from bootstrap.cli import _login
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config
from utopia.console import client, environments
from utopia.console.environments import Environment
from utopia.errors import Exit, UtopiaError

URL = "https://utopia.localhost:10443"
REGISTRY = "127.0.0.1:10500"


@pytest.fixture(autouse=True)
def folders(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    Secrets("local").create([_login.PASSWORD])


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch) -> list[tuple[list[str], bytes]]:
    """Return the started programs with their input. Each one succeeds."""
    found: list[tuple[list[str], bytes]] = []

    def run(argv: list[str], *, stdin: bytes, **_more: Any) -> Result:
        found.append((argv, stdin))
        return Result(argv[0], 0, "", "")

    monkeypatch.setattr(_login, "run", run)
    return found


def answer(monkeypatch: pytest.MonkeyPatch, valid: bool) -> None:
    def get(_self: client.Console, _path: str) -> Any:
        if not valid:
            raise UtopiaError("not logged in", Exit.NO_PERMISSION)
        return {"name": "dev1"}

    monkeypatch.setattr(client.Console, "get", get)


def test_a_valid_login_is_kept(calls: list[Any], monkeypatch: pytest.MonkeyPatch) -> None:
    environments.save(Environment("local", URL, token="t", person="dev1", registry=REGISTRY))
    answer(monkeypatch, valid=True)
    assert _login.ensure(config.load("local")) == ""
    assert calls == []


@pytest.mark.parametrize(
    "saved",
    [
        None,
        Environment("local", URL, token="old", registry=REGISTRY),
        Environment("local", "https://other", registry=REGISTRY),
        Environment("local", URL),  # the environment had no registry then
    ],
)
def test_otherwise_the_operator_logs_in(
    calls: list[tuple[list[str], bytes]], monkeypatch: pytest.MonkeyPatch, saved: Environment | None
) -> None:
    if saved:
        environments.save(saved)
    answer(monkeypatch, valid=saved is not None and saved.token != "old")
    assert _login.ensure(config.load("local")) == ""
    ((argv, stdin),) = calls
    assert argv[1:6] == ["-P", "-m", "bootstrap.base.developer_cli", "login", URL]
    assert len(stdin.strip()) == 64, "the password comes over standard input"
    assert stdin.decode().strip() not in " ".join(argv)


def test_a_failure_is_one_line(monkeypatch: pytest.MonkeyPatch) -> None:
    failed = Result("utopia", 7, "", "error: the console does not respond\n  next:  try again\n")
    monkeypatch.setattr(_login, "run", lambda *_args, **_more: failed)
    assert _login.ensure(config.load("local")) == "the console does not respond"


def test_a_removed_environment_is_forgotten() -> None:
    environments.save(Environment("local", URL))
    _login.forget("local")
    _login.forget("never-there")
    assert environments.saved() == {}


def test_a_name_without_an_address_is_the_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    def resolve(*_args: Any, **_more: Any) -> None:
        raise socket.gaierror(socket.EAI_NONAME, "not known")

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    with pytest.raises(client.AwayError, match=r"cannot resolve the name utopia\.invalid"):
        client.Console(Environment("", "https://utopia.invalid")).get("/v1/me")
