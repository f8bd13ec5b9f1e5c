"""Write the router's metrics in Prometheus' text format. HAProxy exports its own."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator

from services.router.router import Router

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"


def text(router: Router) -> str:
    """Return all metrics as text."""
    status, watcher, store, old = router.controller.status, router.watcher, router.store, router.old_processes
    age = time.time() - watcher.read_at if watcher.read_at is not None else float("nan")
    rows = (
        ("gauge", "view_age_seconds", "Since Marathon's applications were read", age),
        ("gauge", "applied", "1 when HAProxy runs what is wanted", int(status.applied and not status.pending)),
        ("gauge", "apps", "Applications of the view", len(watcher.apps)),
        ("gauge", "rules", "Rules", len(store.rules)),
        ("gauge", "problems", "Applications and rules with something wrong", len(router.problems())),
        ("gauge", "draining_servers", "Servers that finish their requests", router.controller.draining),
        ("gauge", "old_processes", "Replaced processes of HAProxy with connections", old.count),
        ("gauge", "old_processes_bytes", "Memory of the replaced processes", old.used),
        ("gauge", "old_processes_limit_bytes", "Above it, the oldest replaced processes end", old.limit),
        ("counter", "cut_connections_total", "Connections closed to keep that limit", old.cut),
        ("gauge", "marathon_stream_up", "1 while Marathon's event stream is open", int(watcher.streaming)),
        ("gauge", "marathon_up", "1 when Marathon answered the last time", int(watcher.last_error is None)),
        ("gauge", "zookeeper_up", "1 while there is a session", int(store.connected)),
        ("gauge", "last_reload_seconds", "How long the last reload took", status.last_reload_seconds or 0),
        ("counter", "marathon_events_total", "Events received", watcher.events),
        ("counter", "marathon_reads_total", "Readings of applications", watcher.reads),
        ("counter", "reloads_total", "Reloads", status.reloads),
        ("counter", "failed_reloads_total", "Reloads that HAProxy rejected", status.failed_reloads),
        ("counter", "runtime_changes_total", "Changes by HAProxy's command line", status.runtime_changes),
        ("counter", "repairs_total", "Times that HAProxy had another state than the wanted one", status.repairs),
        ("gauge", "start_time_seconds", "Start of the router, Unix time", router.started_at),
    )
    lines = []
    for kind, name, text, value in rows:
        lines += [f"# HELP utopia_router_{name} {text}", f"# TYPE utopia_router_{name} {kind}"]
        lines.append(f"utopia_router_{name} {value}")
    return "\n".join([*lines, *_spares(router), *_certificates(router), ""])


def _spares(router: Router) -> list[str]:
    """Return which application each spare backend serves. HAProxy's own metrics have only the backend's name."""
    name, layout = "utopia_router_spare_backend", router.controller.layout
    used = [one for one in layout.sections.values() if one.spare and one.wanted] if layout else []
    lines = [f"# HELP {name} 1 while a spare backend serves an application", f"# TYPE {name} gauge"]
    return lines + [f'{name}{{proxy="{one.name}",app="{one.app}"}} 1' for one in used]


def _certificates(router: Router) -> Iterator[str]:
    name = "utopia_router_certificate_ends_seconds"
    yield f"# HELP {name} When a certificate that the edge serves ends, Unix time"
    yield f"# TYPE {name} gauge"
    ends = {(one.source, one.team, one.name): one.certificate.end for one in router.certificates.served.choice.served()}
    for (source, team, called), end in ends.items():
        quoted = json.dumps("".join(filter(str.isprintable, called)), ensure_ascii=False)
        yield f'{name}{{source="{source}",team="{team}",name={quoted}}} {end}'
    yield "# HELP utopia_router_acme_failures Orders of a certificate that have failed in a row"
    yield "# TYPE utopia_router_acme_failures gauge"
    for host, failure in router.certificates.failures().items():
        yield f'utopia_router_acme_failures{{name="{host}"}} {failure["failures"]}'
