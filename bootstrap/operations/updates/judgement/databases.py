"""Score a database by its own report. The scheduler's check also passes while clients cannot commit."""

from __future__ import annotations

import json
import shlex

from bootstrap.operations.updates.judgement.scores import Score
from bootstrap.phases import Context

_REPORT = "/dev/shm/database-health"  # noqa: S108 - in the container; services/database/health/watch.py writes it
_OLD_SECONDS = 60


def score(context: Context, node: str, task: str) -> Score:
    """Return whether the database in this task accepts commits. Raise UnreachableError."""
    container = f"timeout 10 docker ps --quiet --filter {shlex.quote(f'label=MESOS_TASK_ID={task}')}"
    script = f'date +%s; timeout 10 docker exec "$({container})" cat {_REPORT} 2>&1 | head -c 65536'
    now, _, text = context.hosts.run(node, script, sudo=True, stdin="").out.partition("\n")
    try:
        report = json.loads(text)
        cause = "its report is old" if int(now) - report["at"] > _OLD_SECONDS else str(report["cause"])[:40]
    except (ValueError, KeyError, TypeError):
        cause = "no report"
    return (0, cause) if cause else (1, "clients can commit")
