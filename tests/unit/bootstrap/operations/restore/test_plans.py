"""Nothing starts before the part that it needs is loaded."""

import pytest
from labs.lab import changed_copy

from bootstrap.operations.node import plans as node_plans
from bootstrap.operations.node.order import Order
from bootstrap.operations.restore import plans
from bootstrap.topology import config, plan


@pytest.fixture(params=[False, True], ids=["open", "closed network"])
def made(request, tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    settings = {"utopia-backup": {"destination": "/srv/backups"}, "base": {"apt_from_admin": request.param}}
    return plan.make(
        config.load(changed_copy(tmp_path, "local", lambda topology: topology["settings"].update(settings)))
    )


def before(phases):
    """Return phase -> all that end before it starts. A need that is unknown, or listed later, fails."""
    found = {}
    for phase in phases:
        found[phase.name] = set(phase.needs).union(*(found[need] for need in phase.needs))
    return found


def test_a_whole_restore_loads_each_part_between_its_service_and_its_users(made):
    phases = plans.whole(made, "20260101-000000", plans.PARTS)
    earlier = before(phases)
    assert {phase.name for phase in made.phases} < earlier.keys()
    assert earlier["machines"] == {"bare", "state"}
    assert "hold" in earlier["backup"]
    assert all("load-zookeeper" in earlier[role] for role in ("marathon", "ingress", "console", "registry"))
    assert {"load-images", "load-data", "mesos-agent"} <= earlier["marathon"]
    assert "load-logs" in earlier["logs"]
    assert all({role, "backup"} <= earlier[f"load-{part}"] for part, (role, _) in plans.PARTS.items())
    assert earlier["end-hold"] == earlier.keys() - {"end-hold"}


def test_parts_that_the_backup_lacks_have_no_phase(made):
    loads = [name for name in before(plans.whole(made, "20260101-000000", ["state", "zookeeper"])) if "load" in name]
    assert loads == ["load-zookeeper"]


def test_a_new_admin_node_takes_no_backup_and_is_unfinished_until_it_has_its_images(made):
    order = Order("replace", ("admin-1",), made.cluster, made.cluster)
    earlier = before(plans.admin(made, node_plans.phases(order, made), "20260101-000000", ["images"]))
    assert {"retire", "hold", "registry"} <= earlier["load-images"]
    assert "hold" in earlier["backup"]
    assert earlier["finish"] == earlier.keys() - {"finish"}
