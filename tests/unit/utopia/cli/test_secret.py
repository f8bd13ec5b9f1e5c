"""Where the value of a secret comes from, and that no message or argument contains it."""

import getpass
import io
import stat
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from utopia import cli
from utopia.cli.shared import context
from utopia.client.machine import container, secrets
from utopia.client.screen.output import Screen

APP = "shop/cart"


@pytest.fixture
def utopia(settings, tmp_path, monkeypatch, capsys):
    """Return a function that returns status and output of a command in an application's folder."""
    (tmp_path / "cart").mkdir()
    monkeypatch.chdir(tmp_path / "cart")
    Path("utopia.yaml").write_text("name: cart\nteam: shop\nimage: cart:1\nsecrets: [KEY, HOME]\nconfig: {A: plain}")

    def run(*words, given=b"", terminal=False):
        stdin = io.TextIOWrapper(io.BytesIO(given))
        stdin.isatty = lambda: terminal
        monkeypatch.setattr(sys, "stdin", stdin)
        monkeypatch.setattr(getpass, "getpass", lambda _question: given.decode())
        return cli.main(words), "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    ("given", "stored"),
    [
        (b"word\n", b"word"),
        (b" word \r\n", b" word "),
        (b"one\ntwo\n", b"one\ntwo\n"),
        (b"\xff\xfe\x00\xd8\n", b"\xff\xfe\x00\xd8\n"),
        (b"\x01a\n", b"\x01a\n"),
        pytest.param(b"x" * 65536 + b"\r\n", b"x" * 65536, id="largest"),
    ],
)
def test_only_one_line_of_text_loses_its_line_end(utopia, given, stored):
    assert utopia("secret", "set", "--local", "KEY", given=given)[0] == 0
    assert secrets.read(APP) == {"KEY": stored}


def test_exact_keeps_every_byte_in_a_private_file_outside_the_project(utopia):
    utopia("secret", "set", "--local", "--exact", "KEY", given=b"\xef\xbb\xbfword\n")
    assert secrets.read(APP) == {"KEY": b"\xef\xbb\xbfword\n"}
    assert (stat.S_IMODE(secrets.path(APP).stat().st_mode), list(Path().iterdir())) == (0o600, [Path("utopia.yaml")])
    assert utopia("secret", "unset", "--local", "KEY")[0] == 0
    assert not secrets.path(APP).exists()


@pytest.mark.parametrize(
    ("given", "terminal", "expected"),
    [
        (b"\n", False, "is empty"),
        (b"", True, "is empty"),
        pytest.param(b"hunter2" * 10_000, False, "more than 64 KiB", id="large"),
        ("hunter2\r\n".encode("utf-16"), False, "byte order mark"),
        (b"-----BEGIN hunter2", True, "may be incomplete"),
    ],
)
def test_a_doubtful_value_is_refused(utopia, given, terminal, expected):
    status, shown = utopia("secret", "set", "--local", "KEY", given=given, terminal=terminal)
    assert (status, expected in shown, "hunter2" in shown, secrets.read(APP)) == (3, True, False, {})


@pytest.mark.parametrize(
    "words", ["KEY=hunter2", "KEY hunter2", "KEY -e prod hunter2", "KEY --value hunter2", "KEY -xhunter2", "hunter2!"]
)
def test_a_value_among_the_arguments_is_refused_and_not_repeated(utopia, words):
    status, shown = utopia("secret", "set", *words.split())
    assert (status, "unter2" in shown) == (2, False)


def test_an_import_with_errors_sets_nothing(utopia):
    status, shown = utopia("secret", "import", "--local", "-", given=b"A=1\nB=\nC=$hunter2\n")
    assert (status, "line 2: the value is empty" in shown, "line 3: " in shown) == (3, True, True)
    assert ("hunter2" in shown, secrets.read(APP)) == (False, {})


@pytest.mark.parametrize(("answer", "more", "sent"), [("n", [], 0), ("y", [], 1), ("n", ["--yes"], 1)])
def test_production_asks_on_a_terminal(utopia, monkeypatch, answer, more, sent):
    document = {"app": APP, "environment": "prod", "production": True}
    console = Mock(get=Mock(return_value=document), request=Mock(return_value=document))
    monkeypatch.setattr(context, "console", lambda _args: console)
    monkeypatch.setattr(Screen, "asks", True)
    status, _ = utopia("secret", "unset", "KEY", *more, given=f"{answer}\n".encode())
    assert (status, console.request.call_count) == (0 if sent else 2, sent)


def test_run_names_all_missing_secrets_and_passes_no_value_as_an_argument(utopia, engine, monkeypatch):
    calls = engine()
    status, shown = utopia("run")
    assert (status, "--local KEY" in shown, "--local HOME" in shown, calls.exists()) == (3, True, True, False)
    utopia("secret", "import", "--local", "-", given=b"KEY='hunter2\nmore'\nHOME=/hunter2")
    monkeypatch.setattr(container.Container, "follow", Mock(side_effect=[KeyboardInterrupt, []]))
    monkeypatch.setattr(container.Container, "exit_status", None)
    assert utopia("run", "--config", "-", given=b"B=plain")[0] == 0
    words = calls.read_text()
    assert "--env=A --env=B --env=KEY --env-file=" in words
    assert ("hunter2" in words, "plain" in words) == (False, False)


def test_run_takes_secrets_from_a_mixed_file(utopia, engine, monkeypatch):
    calls = engine()
    monkeypatch.setattr(container.Container, "follow", Mock(side_effect=[KeyboardInterrupt, []]))
    monkeypatch.setattr(container.Container, "exit_status", None)
    assert utopia("run", "--config", "-", given=b"B=plain\nKEY=hunter2\nHOME=/hunter2")[0] == 0
    assert "--env=B --env=KEY" in calls.read_text()
