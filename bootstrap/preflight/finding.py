"""Define the findings of preflight, and apply the topology's waivers."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

ERROR, WARNING, WAIVED = "error", "warning", "waived"
_ORDER = (ERROR, WARNING, WAIVED)


@dataclass(frozen=True, slots=True)
class HostFinding:
    """`severity`: "error" (stops a run), "warning" or "waived". `node` is "" for the operator's machine.

    A topology waives the finding by its `rule`. `reason` is the text of the waiver.
    """

    severity: str
    node: str
    found: str
    wanted: str
    why: str
    fix: str
    rule: str = ""
    reason: str = ""

    def __str__(self) -> str:
        where = f"{self.node}: " if self.node else ""
        rule = f" [{self.rule}]" if self.rule else ""
        rest = f"{rule}; waived: {self.reason}" if self.severity == WAIVED else f" ({self.why}); {self.fix}{rule}"
        return f"{self.severity}: {where}found {self.found}, wanted {self.wanted}{rest}"

    def as_json(self) -> dict[str, str | None]:
        """Return the finding for `--json`."""
        return {
            "severity": self.severity,
            "rule": self.rule,
            "node": self.node or None,
            "found": self.found,
            "wanted": self.wanted,
            "why": self.why,
            "fix": self.fix,
            "reason": self.reason or None,
        }


def waived(findings: Iterable[HostFinding], waivers: Mapping[str, str]) -> list[HostFinding]:
    """Return the findings with their severity after the topology's waivers, errors first."""
    found = [
        replace(one, severity=WAIVED, reason=waivers[one.rule]) if one.rule in waivers else one for one in findings
    ]
    return sorted(found, key=lambda one: _ORDER.index(one.severity))
