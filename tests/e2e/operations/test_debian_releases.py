"""Move an environment from Debian 12 to 13: reinstall one node after another, as docs/operate/nodes.md describes."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from labs.lab import SPEC, bootstrap, on_node, say

from bootstrap.drivers import image_base
from bootstrap.topology import debian

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

(DEBIAN_13,) = [release for release in debian.RELEASES if release.version == "13"]


@pytest.fixture(scope="module")
def base() -> str:
    """Return an image of Debian 13, from which machines can be made."""
    return image_base.base_reference(lambda _node, text: say(text), DEBIAN_13)


@pytest.mark.parametrize("node", ["control-3", "agent-2", "edge-1"])
@pytest.mark.usefixtures("local")
def test_a_reinstalled_node_joins_those_with_debian_12(base: str, variant: Callable[..., str], node: str) -> None:
    """The checks of all nodes pass afterwards, and the sample application is served."""
    moved = variant(SPEC, lambda topology: topology["driver"].update(base=base))
    bootstrap("destroy", "--env", SPEC, "--node", node).expect()
    run = bootstrap("cluster", "--env", moved, "--json").expect()
    say(f"{node} runs Debian 13 after {run.seconds:.0f} s")
    assert on_node(node, '. /etc/os-release; echo "$VERSION_ID"') == "13"
    assert run.document["phases"][-1]["name"] == "verify"
    if node == "control-3":
        assert on_node(node, "id elasticsearch") == on_node("control-1", "id elasticsearch"), "they share snapshots"
