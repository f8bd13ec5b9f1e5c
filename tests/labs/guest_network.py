"""A network for one guest that belongs to no cluster."""

from __future__ import annotations

from contextlib import contextmanager

from bootstrap.drivers.docker_cli import attempt, docker
from labs.bare_hosts import LABEL
from labs.guest import Place

NETWORK, SUBNET = "utopia-lone-guest", "172.30.158"


@contextmanager
def place():
    attempt("network", "rm", NETWORK)  # of a killed run
    made = docker("network", "create", "--internal", f"--label={LABEL}=power", f"--subnet={SUBNET}.0/24", NETWORK)
    try:
        yield Place("power", f"{SUBNET}.10", f"{SUBNET}.1", f"br-{made[:12]}")
    finally:
        docker("network", "rm", NETWORK)
