"""Remove the users and groups that we or our packages have created."""

import re

from . import packages
from .host import ORIGINALS, Host, reason
from .order import Order, Record

_BEFORE = f"{ORIGINALS}/.accounts"  # salt/_states/originals.py; releases up to 0.4.0 did not write it
_LAST_SYSTEM_ID = 999


def remove(host: Host, order: Order, record: Record) -> None:
    """Remove those that nothing else uses. Their files stay: `userdel` gets no option to delete any."""
    gone = set(record["packages"]).intersection(order["packages"]) - packages.status(host).keys()
    parts = [order["platform"], *(order["components"][name] for name in record["components"])]
    names = {user for part in (*parts, *(order["packages"][name] for name in gone)) for user in part["users"]}
    scripts = {path: host.text(path) for path in host.find("/var/lib/dpkg/info/*.p*inst")}
    for name in sorted(names - set(host.text(_BEFORE).split())):
        user, group = _row(host, "/etc/passwd", name), _row(host, "/etc/group", name)
        if not (user or group):
            continue
        if why := _in_use(name, user, group, scripts, names) or _delete(host, name):
            host.left[f"{'user' if user else 'group'} {name}"] = why


def _in_use(name: str, user: list[str], group: list[str], scripts: dict[str, str], ours: set[str]) -> str:
    if user and not user[6].endswith(("/nologin", "/false")) and int(user[2]) > _LAST_SYSTEM_ID:
        return "it can log in"
    if members := set(group[3].split(",") if group else ()) - {"", *ours}:
        return f"it has the members {', '.join(sorted(members))}"
    creates = re.compile(
        rf"(?m)^(?!\s*#).*(adduser|useradd|addgroup|groupadd|USER=|GROUP=).*(?<![\w/.-]){name}(?![\w/.-])"
    )
    for path, script in scripts.items():
        if creates.search(script.replace("\\\n", " ")):
            return f"the package {path.rpartition('/')[2].rpartition('.')[0]} uses it"
    return ""


def _delete(host: Host, name: str) -> str:
    """Return why it failed, or "". These programs refuse a user with processes, and another user's main group."""
    for file, program in (("/etc/passwd", "userdel"), ("/etc/group", "groupdel")):
        if _row(host, file, name):
            if (done := host.attempt(program, name)).returncode:
                return reason(done)
            host.changes += 1
    return ""


def _row(host: Host, file: str, name: str) -> list[str]:
    return next((line.split(":") for line in host.text(file).splitlines() if line.startswith(f"{name}:")), [])
