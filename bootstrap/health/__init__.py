"""Query the running services and report their state, one module per service.

A check is `check(view) -> list[Health]`. It queries the service over the network, with a timeout, without root and
without changes. `checks()` maps roles to checks.
"""

from bootstrap.health.model import STOPPED, Check, Health, State, View
from bootstrap.topology import role_table

__all__ = ["STOPPED", "UNASKED", "Check", "Health", "State", "View", "checks"]


def checks() -> dict[str, Check]:
    """Return role -> check. Other roles cannot be queried from outside."""
    from bootstrap.health import (
        admin,
        alerts,
        backup,
        base,
        edge_address,
        elasticsearch,
        images,
        ingress,
        log_aggregator,
        logs,
        marathon,
        mesos,
        monitoring,
        sites,
        zookeeper,
    )

    own: dict[str, Check] = {
        "base": base.check,
        "admin": admin.check,
        "zookeeper": zookeeper.check,
        "mesos-master": mesos.check,  # also queries the leader about all agents
        "marathon": marathon.check,
        "ingress": ingress.check,
        "edge-address": edge_address.check,
        "console": sites.check_of("console"),
        "registry": images.check,
        "backup": backup.check,
        "elasticsearch": elasticsearch.check,
        "log-aggregator": log_aggregator.check,
        "logs": logs.check,
        "monitoring": monitoring.check,
        "alerts": alerts.check,
    }
    plain = role_table.having(lambda role: role.name not in own and role.ready_page)
    return own | {name: sites.check_of(name) for name in plain}


# Roles that cannot be queried over the network, and what shows their state.
UNASKED = {name: role.unasked for name, role in role_table.shipped().items() if role.unasked}
