"""Check every host before anything is changed, and report all findings at once.

`controller.py` checks the operator's machine. `probe.py` reads facts on every node at the same time, and `rules/`
checks them. Rules are functions of facts, so they can be tested without such a machine.
"""

from bootstrap.preflight.controller import EDGE_CONNECTIONS, check, require
from bootstrap.preflight.finding import ERROR, WAIVED, WARNING, HostFinding
from bootstrap.preflight.operator_secrets import aged_certificates, given_secrets

__all__ = [
    "EDGE_CONNECTIONS",
    "ERROR",
    "WAIVED",
    "WARNING",
    "HostFinding",
    "aged_certificates",
    "check",
    "given_secrets",
    "require",
]
