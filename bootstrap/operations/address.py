"""Prepare this computer's way to the services: through SSH, or through the nodes' packet filters."""

from __future__ import annotations

from bootstrap import drivers
from bootstrap.base.errors import OperatorError
from bootstrap.drivers import routes
from bootstrap.ssh import packet_filter, tunnel
from bootstrap.topology.model import Cluster


def follow(cluster: Cluster) -> None:
    """Report a new address of this computer to the nodes over SSH. Usually, the address is the same."""
    routes.use(cluster)
    try:
        packet_filter._compare_outer_address(cluster)
        if not packet_filter.is_new_address(cluster):
            return
        from bootstrap.ssh.hosts import Hosts

        machines = drivers.get(cluster).machines()
        needs_no_port = all(tunnel.carries(str(node.address)) for node in cluster.nodes)
        if needs_no_port and any(machine.sudo_password == "ask" for machine in machines):  # noqa: S105
            return  # not worth a question: phase firewall of the next run admits the address
        with Hosts(cluster.env, machines) as hosts:
            packet_filter.let_in(cluster, hosts)
    except OperatorError:
        return  # no machines or no way to them: the command itself reports that better
