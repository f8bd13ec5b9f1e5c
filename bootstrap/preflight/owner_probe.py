"""Read what a host's owner has set up. Changes nothing.

It is sent as text before probe.py, which calls `owner`. So it needs only the standard library, and has other names.
"""

import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
from typing import Any

_MARK = b"managed by Salt"
_SETTING = re.compile(r"^[ \t]*(?:-?([\w./-]+)[ \t]*=|\*[ \t]+\S+[ \t]+(nofile)\b)[ \t]*([^#\n]*)", re.MULTILINE)
_SYSLOG = ("/etc/rsyslog.conf", "/etc/rsyslog.d/*.conf", "/etc/systemd/system/rsyslog.service.d/*.conf")
_ROUTED = re.compile(r"(wg|tun|tailscale|virbr|lxcbr|lxdbr|incusbr|podman)[0-9]+")


def owner(order: dict[str, Any], running: list[str]) -> dict[str, Any]:
    """Return the facts. `order`: files, units, overrides, docker. `running`: names of noteworthy processes."""
    units = [unit for unit in order.get("units", []) if _MARK not in _bytes(f"/etc/systemd/system/{unit}")]
    states = _printed("systemctl", "is-active", *units).split() if units else []
    forwards = _bytes("/proc/sys/net/ipv4/ip_forward").strip() == b"1"
    return {
        "files": _edited(order.get("files", [])),
        "units": [units[index] for index, state in enumerate(states) if state in ("active", "reloading")],
        "settings": [
            [kind, path, (key or limit).replace("/", "."), value.strip()]
            for kind, patterns in order.get("overrides", {}).items()
            for pattern in patterns
            for path in sorted(glob.glob(pattern))
            if _is_foreign(path)
            for key, limit, value in _SETTING.findall(_bytes(path).decode(errors="replace"))
        ],
        "routed": sorted(filter(_ROUTED.fullmatch, os.listdir("/sys/class/net"))) if forwards else [],
        "packaged_syslog": not _edited([path for pattern in _SYSLOG for path in glob.glob(pattern)]),
        "updates": _updates(),
        "daemon": _daemon(order["docker"]) if order.get("docker") else {},
        # Only a running engine is asked, because a request would start a stopped one.
        "engine": _engine() if order.get("docker") and "dockerd" in running else {},
    }


def _bytes(path: str) -> bytes:
    if not os.path.isfile(path):
        return b""
    with open(path, "rb") as file:
        return file.read()


def _printed(*command: str) -> str:
    if not shutil.which(command[0]):
        return ""
    return subprocess.run(command, capture_output=True, check=False, timeout=20).stdout.decode(errors="replace")


def _is_foreign(path: str) -> bool:
    content = _bytes(path)
    return bool(content) and _MARK not in content[:200]


def _edited(files: list[str]) -> list[str]:
    """Return the files that are neither ours nor as their package has them."""
    packaged = _bytes("/var/lib/dpkg/status").decode(errors="replace")
    sums = {path: hashlib.md5(_bytes(path), usedforsecurity=False).hexdigest() for path in files if _is_foreign(path)}
    return [path for path, found in sums.items() if f"\n {path} {found}" not in packaged]


def _updates() -> str:
    """Return what unattended-upgrades does: "", "installs" or "reboots"."""
    if not shutil.which("unattended-upgrade"):
        return ""
    config = dict(re.findall(r'^(\S+) "(.*)";$', _printed("apt-config", "dump").lower(), re.MULTILINE))
    off = "0" in (config.get("apt::periodic::enable"), config.get("apt::periodic::unattended-upgrade", "0"))
    if off or _printed("systemctl", "is-enabled", "apt-daily-upgrade.timer").strip() != "enabled":
        return ""
    reboots = config.get("unattended-upgrade::automatic-reboot") in ("true", "yes", "on", "1")
    return "reboots" if reboots else "installs"


def _daemon(path: str) -> Any:
    """Return Docker's settings, or None if they are not a JSON object."""
    try:
        found = json.loads(_bytes(path).strip() or "{}")
    except ValueError:
        return None
    return found if isinstance(found, dict) else None


def _engine() -> dict[str, Any]:
    docker = ("docker", "--host=unix:///run/docker.sock")
    info = json.loads(_printed(*docker, "info", "--format={{json .}}").strip() or "{}")
    return {
        "containers": _printed(*docker, "ps", "--format={{.Names}}").split(),
        "images": info.get("Images", 0),
        "data-root": info.get("DockerRootDir", ""),
        "storage-driver": info.get("Driver", ""),
    }
