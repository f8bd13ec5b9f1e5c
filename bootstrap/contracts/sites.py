"""Send requests to services that have a host name of their own at the edge."""

from __future__ import annotations

import ssl
from contextlib import closing

from bootstrap.base import paths
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.ssh.tunnel import web
from bootstrap.topology import sites
from bootstrap.topology.model import Cluster


def through_edges(cluster: Cluster, role: str, path: str) -> dict[tuple[str, str], int]:
    """Return the status for each edge and each host name of the role, over verified TLS.

    An edge is verified by its address: for the host name, it may show a certificate of the company.
    """
    port = cluster.port(sites.INGRESS, "https")
    context = ssl.create_default_context(cafile=str(paths.state_dir(cluster.env) / "ca" / "ca.crt"))
    return {
        (edge.name, host): _status(context, str(edge.address), port, host, path)
        for edge in cluster.with_role(sites.INGRESS)
        for host in sites.routes(cluster)[role]["hosts"]
    }


def _status(context: ssl.SSLContext, address: str, port: int, host: str, path: str) -> int:
    with closing(web.Connection(address, port, timeout=SECONDS, context=context)) as connection:
        connection.request("GET", path, headers={"Host": host})
        return connection.getresponse().status
