"""No command ignores a part of its command line, or stops its work for a closed output. No real command runs here."""

import importlib
import os
import sys

import pytest

from bootstrap import cli
from bootstrap.base.errors import ExitStatus, RefusedError, UsageError
from bootstrap.cli import cluster
from bootstrap.cli.shared import ignored
from bootstrap.cli.shared.parser import parse
from bootstrap.phases.execute import select
from bootstrap.topology import config, plan

NEEDED = {"artifacts": ["fetch"], "completion": ["bash"], "env": ["list"], "init": ["new"], "ssh": ["a"]}
NEEDED["role"] = ["ledger"]
NEEDED["node"] = ["remove", "a"]


@pytest.fixture(autouse=True)
def ran(monkeypatch, tmp_path):
    """Replace the work of all commands. Return the arguments of those that came to their end."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    found = []

    def work(args, report):
        report.progress("phase", "begins")
        report.line("more than a buffer \udcff" * 1000)
        found.append(args)
        if args.verbose:
            raise RefusedError("it failed")
        return ExitStatus.OK

    for name in cli.command_names():
        monkeypatch.setattr(importlib.import_module(f"bootstrap.cli.{name}"), "run", work)
    return found


def unread():
    reading, writing = os.pipe()
    os.close(reading)
    return os.fdopen(writing, "w")


def full():
    return os.fdopen(os.open("/dev/full", os.O_WRONLY), "w")


@pytest.mark.parametrize(("stream", "status"), [(unread, 0), (lambda: None, 0), (full, ExitStatus.DISK_FULL)])
def test_every_command_finishes_without_its_output(ran, stream, status):
    lines = [([name, *NEEDED.get(name, ())], status) for name in cli.command_names()]
    for words, expected in [*lines, (["cluster", "--verbose"], ExitStatus.REFUSED)]:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sys, "stdout", out := stream())
            patch.setattr(sys, "stderr", err := stream())
            assert cli.main(words) == expected
        assert ran.pop().command == words[0]
        for each in filter(None, (out, err)):
            each.close()


def test_no_option_drops_an_empty_or_a_repeated_value():
    parser, commands = cli.parsers()

    def outcome(name, *words):
        commands[name].given.clear()
        try:
            args = parse(parser, commands, [name, *NEEDED.get(name, ()), *words])
            return "warned" if ignored.check(args, commands[name].given) else args
        except UsageError:
            return "refused"

    for name, command in commands.items():
        for action in (each for each in command._actions if each.option_strings and each.nargs != 0):
            option, (first, second, *_) = action.option_strings[-1], action.choices or ("1", "2")
            found = outcome(name, option, first, option, second)
            assert isinstance(found, str) or getattr(found, action.dest) == [first, second], (name, option)
            if name != "init" and option not in ignored.MAY_BE_EMPTY:
                assert outcome(name, option, "") in ("warned", "refused"), (name, option)


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("destroy --node=", "--node is empty"),
        ("destroy --node a --node=", "--node is empty"),
        ("destroy --node a --state", "keys and secrets of all nodes"),
        ("restore --part image", "--part cannot be `image`"),
        ("state fetch --replace --yes other", "is not the name of this environment"),
    ],
)
def test_refusals(ran, capsys, line, text):
    assert (cli.main(line.split()), ran) == (ExitStatus.USAGE, [])
    assert text in capsys.readouterr().err


@pytest.mark.parametrize(
    ("line", "warns"),
    [
        ("cluster --skip= --env local --env local", False),
        ("artifacts verify ./mirror --key AB", False),
        ("recovery --end-newer --plan", False),
        ("recovery --store registry --plan", False),
        ("node resume a --accept-downtime b", True),
        ("destroy --node a --node b", True),
        ("cluster --only ,", True),
        ("artifacts fetch --to there", True),
        ("artifacts mirror --to there --key AB", True),
        ("init new --env other", True),
        ("env promote a b --env c", True),
        ("restore --list --overwrite", True),
        ("destroy --node= --node a", True),
        ("upgrade --at-once 1 --at-once 2", True),
        ("restore --from /backups --from /copy", True),
    ],
)
def test_harmless_lines_keep_working(capsys, line, warns):
    assert cli.main(line.split()) == ExitStatus.OK
    assert ("warning" in capsys.readouterr().err) == warns


def test_the_choice_of_a_user_overrules_the_default_of_a_wrapper(ran):
    assert cli.main(["validate", "--env", "local", "--env", "small"]) == ExitStatus.OK
    assert ran[0].env == "small"


@pytest.mark.parametrize("line", ["--only salt --skip salt", "--only zookeeper --node agent-1"])
def test_a_choice_that_leaves_no_work_is_refused(line):
    made, args = plan.make(config.load("local")), parse(*cli.parsers(), ["cluster", *line.split()])
    left_out = frozenset(node.name for node in made.cluster.nodes if args.node and node.name not in args.node)
    with pytest.raises(UsageError, match="nothing was done"):
        cluster._refuse_no_work(args, select(made, only=args.only, skip=args.skip), left_out)
