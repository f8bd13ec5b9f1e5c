"""The peer: Traefik as a service of the edge's machine, on loopback, with the edge's certificate."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

from beside_nomad.machines import Machine, on_host, until
from real_servers.backup_servers import from_conda_forge

from beside_traefik.backend import HOST

PORT = 18443
_UNIT = "bench-traefik"
_FOLDER = f"/var/tmp/{_UNIT}"
_CERTIFICATE = "/etc/haproxy/tls/edge.pem"
_SETTINGS = {
    "global": {"checkNewVersion": False, "sendAnonymousUsage": False},
    "entryPoints": {"https": {"address": f"127.0.0.1:{PORT}"}},
    "providers": {"file": {"filename": f"{_FOLDER}/routes.yaml", "watch": False}},
    "accessLog": {"filePath": f"{_FOLDER}/access.log"},
}


@contextmanager
def running(edge: Machine, backend: str) -> Iterator[None]:
    """Run it until the block ends."""
    program = from_conda_forge("traefik=3.7.1", "traefik")
    routes = {
        "http": {
            "routers": {"tiny": {"rule": f"Host(`{HOST}`)", "service": "tiny", "tls": {}}},
            "services": {"tiny": {"loadBalancer": {"servers": [{"url": f"http://{backend}"}]}}},
        },
        "tls": {"stores": {"default": {"defaultCertificate": {"certFile": _CERTIFICATE, "keyFile": _CERTIFICATE}}}},
    }
    edge.sh(f"mkdir {_FOLDER}")
    try:
        edge.sh(f"cat >{_FOLDER}/traefik.yaml", json.dumps(_SETTINGS))
        edge.sh(f"cat >{_FOLDER}/routes.yaml", json.dumps(routes))
        on_host("docker", "cp", str(program), f"{edge.container}:{_FOLDER}/traefik")
        edge.sh(f"systemd-run --quiet --collect --unit {_UNIT} {_FOLDER}/traefik --configfile={_FOLDER}/traefik.yaml")
        ask = (
            f"curl -s --cacert /etc/utopia/ca.crt --connect-to ::127.0.0.1:{PORT} -H 'Host: {HOST}' https://{edge.node}"
        )
        until("Traefik's first answer", lambda: edge.sh(f"{ask} || true") == "ok", 0.3)
        yield
    finally:
        edge.sh(f"if systemctl is-active -q {_UNIT}; then systemctl stop {_UNIT}; fi; rm -r {_FOLDER}")


def lines(edge: Machine) -> int:
    """Return how many requests it has logged."""
    return int(edge.sh(f"wc -l <{_FOLDER}/access.log"))
