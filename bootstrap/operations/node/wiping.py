"""Write the script that retires a machine: our services stop for good, and our secrets are deleted.

Programs, the packet filter, `data` folders, images and log indices stay.
"""

from __future__ import annotations

import shlex
from collections.abc import Collection, Mapping
from typing import Any

from bootstrap.health.mesos import AGENT
from bootstrap.phases.live import services
from bootstrap.phases.wireguard.nodes import REMOVE
from bootstrap.topology import role_table, wireguard
from bootstrap.topology.located import located
from bootstrap.topology.model import Node, Role
from bootstrap.topology.plan import Plan

OF_ADMIN = (
    *("/var/lib/utopia/shared-state", "/srv/utopia/pillar", "/etc/salt/pki/master", "/etc/salt/api-users"),
    *("/etc/utopia/tls", "/srv/utopia/converged"),
)
# Of every node: the key of its minion, and what Salt keeps of the pillar and of replaced files.
_EVERYWHERE = (
    *("/etc/salt/pki/minion/minion.pem", "/var/cache/salt", "/var/lib/utopia/last-ready"),
    *OF_ADMIN,  # it may once have had that role
    "/etc/cloud/cloud.cfg.d/60-utopia.cfg",  # copies of this machine need host keys of their own
)
# Our units say so in their first line. Timers, sockets and paths come first, because they start services.
_STOP_UNITS = """\
cd /etc/systemd/system
for unit in *.timer *.socket *.path *.service; do
    case $unit in *@.service | utopia-firewall.service | utopia-firewall-shut.service) continue ;; esac
    if [ -f "$unit" ] && head -n 1 "$unit" | grep -qi '^# managed by \\(Salt\\|bootstrap\\) - edit'; then
        systemctl --quiet disable --now "$unit"
    fi
done
"""
# Tasks outlive their agent, and their containers have the secrets of applications. What they wrote stays.
_STOP_TASKS = """\
systemctl kill --kill-who=all --signal=KILL mesos-agent 2>/dev/null || true
if docker info >/dev/null 2>&1; then
    if systemctl cat utopia-kept.service >/dev/null 2>&1; then
        docker ps --quiet --filter 'name=^/?mesos-' | xargs -r docker kill >/dev/null || true
        if ! systemctl restart utopia-kept.service; then
            names=$(docker ps --all --format '{{{{.Names}}}}' -f 'name=^/?mesos-' -f label=utopia.application)
            unkept=
            for name in $names; do [ -e "/var/lib/utopia-kept/seen/$name" ] || unkept="$unkept $name"; done
            if [ -n "$unkept" ]; then
                echo "cannot keep the files of these containers; journalctl -t utopia-kept shows why:$unkept" >&2
                {unkept}
            fi
        fi
    fi
    docker ps --all --quiet --filter 'name=^/?(mesos-|utopia-proof$)' | xargs -r docker rm --force --volumes >/dev/null
fi
nft delete table inet utopia-links 2>/dev/null || true
"""


def stop_tasks(way_out: str) -> str:
    """Return the script that removes the containers. It fails if files would be lost, unless `way_out` is empty."""
    advice = f"correct that, or fetch the files with `docker cp`. To give them up, {way_out}"
    return _STOP_TASKS.format(unkept=f"echo {shlex.quote(advice)} >&2; exit 1" if way_out else ":")


def script(plan: Plan, node: Node, lost: Collection[str] = ()) -> str:
    """Return the script for a node. It can be repeated. `lost`: the values of --accept-data-loss."""
    tasks = stop_tasks("" if AGENT in lost else f"add --accept-data-loss {AGENT}") if AGENT in node.roles else ""
    tunnel = REMOVE if wireguard.ROLE in node.roles else ""
    own = [role for role in plan.cluster.own_roles if role.name in node.roles]
    files = doomed(plan.pillar["settings"], plan.node_pillar[node.name]["components"], own)
    units = shlex.join(f"{unit}.service" for role in own for unit in role.restart)
    theirs = f'for unit in {units}; do ! systemctl cat "$unit" >/dev/null 2>&1 || systemctl -q disable "$unit"; done\n'
    removal = f"rm -rf --one-file-system -- {shlex.join(files)}\n"
    leaving = services.leaving(plan.cluster, node, for_good=True)
    return f"set -e\n{leaving}{theirs if own else ''}{_STOP_UNITS}{tasks}{tunnel}{removal}"


def doomed(settings: Mapping[str, Any], components: Collection[str], own: Collection[Role] = ()) -> list[str]:
    """Return the files and folders that the script deletes. `own`: roles of the site."""
    rows = (*role_table.shipped().values(), *own)
    found = (located(settings, name, path) for row in rows for name in components for path in row.wipe.get(name, ()))
    return sorted({*_EVERYWHERE, *found})
