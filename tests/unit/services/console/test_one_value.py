"""The console takes settings from the typed value, and not from Marathon's definition."""

import re
from pathlib import Path

from services import console

ROOT = Path(console.__file__).parent
READS = re.compile(
    r"definition(\.get\(|\[)|row\.definition|\.routed\b"
    r"|healthChecks|[gG]racePeriodSeconds|hostPath|portMappings|resourceLimits|upgradeStrategy"
)
CONVERTERS = {"records/migration.py", "records/compare.py", "records/changes.py"}  # for 0.2.0 and other tools
# Of the scheduler, whose input is the definition.
SIMULATION = {"explain/placement.py", "platform/drains.py", "platform/mesos.py", "rollout/decide/stalled.py"}
LINES = {
    "api/requests.py": 1,  # hides the values of variables
    "explain/lost_host.py": 1,  # asks where the scheduler could place it
    "releases/draft.py": 1,  # adds labels
    "older/same_file.py": 1,  # for releases of 0.2.0
    "platform/marathon.py": 2,  # how many tasks to expect, and whether they get health results
}


def test_nothing_else_reads_a_definition():
    files = {str(file.relative_to(ROOT)): file for kind in ("*.py", "*.html") for file in ROOT.rglob(kind)}
    found = {
        name: sum(bool(READS.search(line)) for line in files[name].read_text(encoding="utf-8").splitlines())
        for name in files.keys() - CONVERTERS - SIMULATION
    }
    assert {name: lines for name, lines in found.items() if lines} == LINES, "use records.specs"
