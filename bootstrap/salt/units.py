"""Start services of a node without Salt, and restart those whose files changed since their start."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Mapping

from bootstrap.base import paths
from bootstrap.salt import sleep

MARKS = "/run/utopia"  # deleted at boot
_JOURNAL_LINES = 10
_EXPLAIN = (
    "for name in $stale; do systemctl is-active -q $name || "
    f'{{ echo "the end of the journal of $name:"; journalctl --no-pager -o cat -n {_JOURNAL_LINES} -u $name; }}; '
    "done >&2;"
)


def generator() -> dict[str, tuple[bytes, int]]:
    """Return the files that give services more time on a slow machine. Salt's own first start needs them."""
    program = paths.NODE_PROGRAMS / "start_limits/generator.py"
    return {
        "/usr/lib/utopia/pace/pace.py": ((paths.SALT / "_modules/pace.py").read_bytes(), 0o644),
        "/etc/systemd/system-generators/utopia-pace": (program.read_bytes(), 0o755),
    }


def ensure(services: Mapping[str, str], files: Collection[str] = ()) -> str:
    """Return a script (service -> hash of its files) that enables, starts or restarts services.

    It can be interrupted and repeated: the mark is written after the restart. It prints "started NAME" for each started
    service, and the last log lines of a service that does not start to stderr.
    After a boot, a service has no mark. It keeps running if it started after the last change of all `files`.
    Salt's API gets its socket if that is among them, and otherwise loses it.
    """
    listed = shlex.join(path for path in files if not path.endswith("/"))
    lines = [f"mkdir -p {MARKS}", "stale="]
    if "salt-api" in services:
        lines.append(sleep.BEGIN if sleep.SOCKET_FILE in files else sleep.END)
    for name, mark in services.items():
        if listed:
            lines.append(
                f"if [ ! -e {MARKS}/{name} ] && since=$(TZ=UTC systemctl show -P ExecMainStartTimestamp {name}) &&\n"
                f'  [ -n "$since" ] && [ -z "$(find {listed} -newermt "$since" 2>&1)" ]; then\n'
                f"  echo {mark} >{MARKS}/{name}\nfi"
            )
        lines.append(
            f'if [ "$(cat {MARKS}/{name} 2>/dev/null || true)" != {mark} ] || ! systemctl is-active -q {name}; then\n'
            f'  stale="$stale {name}"\nfi'
        )
    marks = "; ".join(f"case $name in {name}) echo {mark} >{MARKS}/{name} ;; esac" for name, mark in services.items())
    lines += [
        'if [ -n "$stale" ]; then',
        "  systemctl enable --quiet $stale",  # also reloads the units
        f"  systemctl restart $stale || {{ {_EXPLAIN} exit 1; }}",
        f'  for name in $stale; do {marks}; echo "started $name"; done',
        "fi",
    ]
    return "\n".join(lines) + "\n"


def started_of(output: str) -> tuple[str, ...]:
    """Return the services that a script of `ensure` started."""
    return tuple(line.removeprefix("started ") for line in output.splitlines() if line.startswith("started "))
