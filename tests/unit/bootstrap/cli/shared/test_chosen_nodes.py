"""The values of `--node`."""

from types import SimpleNamespace

import pytest

from bootstrap.base.errors import UsageError
from bootstrap.cli.shared.chosen_nodes import left_out

NAMES = {"admin-1", "agent-1", "agent-2", "agent-10"}
CLUSTER = SimpleNamespace(nodes=[SimpleNamespace(name=name) for name in NAMES])


@pytest.mark.parametrize(
    ("asked", "chosen"),
    [
        (None, NAMES),
        (["agent-1"], {"agent-1"}),
        (["agent-[1:2]", "admin-1"], NAMES - {"agent-10"}),
        (["agent-*"], NAMES - {"admin-1"}),
    ],
)
def test_names_ranges_and_patterns(asked, chosen):
    assert left_out(CLUSTER, asked) == NAMES - chosen


def test_all_mistakes_at_once():
    with pytest.raises(UsageError) as refused:
        left_out(CLUSTER, ["agnt-2", "agent-[2:1]", "edge-*", "agent-[1:9000]"])
    lines = refused.value.lines
    assert "did you mean 'agent-2'" in lines[0] and "backwards" in lines[1] and "edge-*" in lines[2]
    assert len(lines) == 11


def test_an_empty_value_does_not_mean_all_nodes():
    with pytest.raises(UsageError):
        left_out(CLUSTER, [])
