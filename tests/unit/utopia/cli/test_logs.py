"""`utopia logs` prints many lines with one write, but holds none back while it waits."""

from __future__ import annotations

import argparse

import pytest

from utopia.cli import logs
from utopia.cli.shared import context
from utopia.client.console import log_lines
from utopia.client.screen.output import Screen


def line(text: str) -> dict[str, object]:
    return {"at": None, "instance": "7f3a", "text": text}


@pytest.fixture
def run(monkeypatch):
    def with_stream(documents, *words: str) -> None:
        monkeypatch.setattr(context, "console", lambda _args: None)
        monkeypatch.setattr(context, "app", lambda _args: "shop/cart")
        monkeypatch.setattr(log_lines, "read", lambda *_: documents)
        logs.add_arguments(parser := argparse.ArgumentParser())
        logs.run(parser.parse_args(words), Screen())

    return with_stream


def test_all_lines_are_printed_before_a_mark_a_heartbeat_or_an_error(run, capsys):
    def stream():
        for other in ({"at": 0, "mark": "release 2"}, {}):
            yield from (line(str(number)) for number in range(1200))
            yield other
            assert capsys.readouterr().out.split()[1::2] == [str(number) for number in range(1200)]
        yield line("last")
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        run(stream(), "--since", "1h")
    assert capsys.readouterr().out.split() == ["7f3a", "last"]


@pytest.mark.parametrize("words", [["-f"], ["--grep", "one"]])
def test_a_line_of_a_slow_stream_is_printed_at_once(run, capsys, words):
    printed = []

    def stream():
        yield line("one")
        printed.extend(capsys.readouterr().out.split())

    run(stream(), "--since", "1h", *words)
    assert printed == ["7f3a", "one"]
