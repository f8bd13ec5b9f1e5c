"""Only a member that reports intact files counts as intact. A real shell runs the command, with a scripted check."""

import itertools
import subprocess
from types import SimpleNamespace

import pytest

from bootstrap.base.errors import UnreachableError
from bootstrap.phases.live import zookeeper_files
from bootstrap.ssh.hosts import Result
from bootstrap.topology import config, stores

CLUSTER = config.load("local")
MEMBERS = stores.nodes(CLUSTER, stores.ZOOKEEPER)
PROGRAMS = {
    "intact": """print('a greeting\\n{"damage": {}, "repair": ""}')""",
    "older": None,
    "damaged": """print('{"damage": {"log.1": "is missing"}, "repair": ""}')""",
    "late": "raise SystemExit(124)",
}


@pytest.fixture(scope="module")
def answers(tmp_path_factory):
    found = {"unreachable": UnreachableError("it does not answer over SSH")}

    def answer(state, command):
        if state not in found:
            program = tmp_path_factory.mktemp(state) / "check.py"
            if PROGRAMS[state]:
                program.write_text(PROGRAMS[state])
            words = ["sh", "-c", command.replace(stores.PROGRAM, str(program))]
            done = subprocess.run(words, capture_output=True, text=True, check=False)
            found[state] = Result("", done.returncode, done.stdout, done.stderr)
        return found[state]

    return answer


def risks(answers, states):
    def run_all(command, nodes, *, sudo, timeout):
        assert sudo
        assert timeout > 11
        return {node: answers(states[node], command) for node in nodes}

    context = SimpleNamespace(cluster=CLUSTER, hosts=SimpleNamespace(run_all=run_all))
    return "\n".join(zookeeper_files.risks(context, states))


def test_a_majority_must_report_intact_files(answers):
    for chosen in itertools.product([*PROGRAMS, "unreachable"], repeat=len(MEMBERS)):
        states = dict(zip(MEMBERS, chosen, strict=True))
        doubted = {node for node, state in states.items() if state not in ("intact", "older")}
        found = risks(answers, states)
        assert {node for node in MEMBERS if node in found} == (doubted if len(doubted) > 1 else set()), states
        assert ("recovery --store zookeeper" in found) == (len(doubted) > 1 and "damaged" in chosen), states


def test_an_unread_member_is_named_with_the_reason(answers):
    assert risks(answers, {"control-1": "unreachable", "control-2": "late"}).splitlines() == [
        "cannot tell whether the store of zookeeper is intact on control-1: it does not answer over SSH",
        "cannot tell whether the store of zookeeper is intact on control-2: its check ended with status 124. "
        "Run bootstrap cluster --only base --node control-2",
    ]


def test_intact_members_without_a_majority_are_left_to_the_other_guards(answers):
    assert risks(answers, {"control-1": "intact"}) == ""
