"""Stop and remove our units, and our packet rules."""

import os
import posixpath
import signal
import time
from collections.abc import Iterable
from contextlib import suppress

from .deleting import Deleter
from .host import UNITS, Host, HostError, is_below, reason
from .order import Order, Record

# Applications need these until they have stopped. The filter shuts their ports, and the tunnel carries their calls.
_LATE = (
    *("container-names", "edge-names", "mesos-tasks"),
    *("utopia-firewall", "utopia-links", "utopia-wireguard"),
)
_ROLLBACK = "utopia-firewall-rollback.timer"
TABLES = ("inet utopia", "inet utopia-fence", "inet utopia-links", "ip utopia-wireguard", "ip utopia-registry")
_TUNNEL = "/usr/lib/utopia/wireguard/control.py"
_PACKAGED = "/lib/systemd/system"
_SYSLOG = "rsyslog.service"
GRACE_SECONDS = 30


def stop_services(host: Host, deleter: Deleter, record: Record) -> None:
    """Stop all but what applications need. From here on, a boot starts nothing of ours but the packet filter."""
    _disable(host, deleter, [unit for unit in record["units"] if not unit.startswith("utopia-firewall")])
    early = [unit for unit in record["units"] if not unit.startswith(_LATE)]
    starters = [unit for unit in early if unit.startswith("salt-") or not unit.endswith(".service")]
    _stop(host, starters)
    if "salt-minion.service" in early:
        end_processes(host, "salt-minion.service")  # its jobs outlive it, and would start services again
    _stop(host, early)


def stop_rest(host: Host, deleter: Deleter, order: Order, record: Record) -> None:
    """Stop the remaining units, and remove our address and packet rules. Those of the owner and of Docker stay."""
    _disable(host, deleter, record["units"])
    _stop(host, [_ROLLBACK, *(unit for unit in record["units"] if not unit.startswith("utopia-firewall"))])
    if host.exists(_TUNNEL) and (done := host.attempt(_TUNNEL, "remove")).returncode:
        host.warnings.append(f"the tunnel stays until the next boot: {reason(done)}")
    _stop(host, record["units"])
    _stop(host, record["units"])  # a filter that fails to stop starts utopia-firewall-shut
    address = f"{order['name_server']}/32"
    if (
        "container-names" in record["components"]
        and f" {address} " in host.attempt("ip", "address", "show", "lo").stdout
    ):
        host.run("ip", "address", "delete", address, "dev", "lo")
    tables = host.attempt("nft", "list", "tables").stdout.splitlines()
    for table in TABLES:
        if f"table {table}" in tables:
            host.run("nft", "delete", "table", *table.split())
            host.changes += 1


def remove(deleter: Deleter, record: Record) -> None:
    """Delete the files of the units."""
    for unit in record["units"]:
        deleter.delete_if_newer(f"{UNITS}/{unit}")
        deleter.delete(f"/var/lib/systemd/timers/stamp-{unit}")


def hand_back(host: Host, record: Record) -> None:
    """Start the owner's syslog again, and name the other services that had to make way for ours."""
    host.run("systemctl", "daemon-reload")
    for unit in record["units"]:
        host.attempt("systemctl", "reset-failed", _instances(unit))  # fails for one that systemd has forgotten
        if not (host.exists(f"{UNITS}/{unit}") or host.exists(f"{_PACKAGED}/{unit}")):
            continue
        if unit != _SYSLOG:
            host.left[unit] = f"it is stopped; if it is yours: systemctl enable --now {unit}"
        elif (done := host.attempt("systemctl", "enable", "--now", unit)).returncode:
            host.warnings.append(f"your {unit} does not start: {reason(done)}")


def end_processes(host: Host, unit: str) -> None:
    """End the processes that a stopped unit has left in its control group."""
    group = host.attempt("systemctl", "show", "--value", "--property=ControlGroup", unit).stdout.strip()
    if posixpath.basename(group) != unit:
        return
    for number in (signal.SIGTERM, signal.SIGKILL):
        for process in _members(host, group):
            with suppress(ProcessLookupError):
                os.kill(process, number)
                host.changes += 1
        deadline = time.monotonic() + GRACE_SECONDS
        while _members(host, group) and time.monotonic() < deadline:
            time.sleep(0.2)
    if left := _members(host, group):
        raise HostError(f"the processes {left} of {unit} do not end; reboot the host")


def _members(host: Host, group: str) -> list[int]:
    found = []
    for path in host.find("/proc/[0-9]*/cgroup"):
        with suppress(FileNotFoundError, ProcessLookupError):  # it has ended
            rows = [line.split(":", 2) for line in host.text(path).splitlines()]
            is_member = any(kind in ("", "name=systemd") and is_below(place, group) for _, kind, place in rows)
            if is_member and host.text(path.replace("cgroup", "cmdline")):  # a zombie has none
                found.append(int(path.split("/")[2]))
    return found


def _disable(host: Host, deleter: Deleter, units: list[str]) -> None:
    """Delete the links that start them. `systemctl disable` rejects units that are damaged or masked."""
    for path in (*host.find(f"{UNITS}/*.wants/*"), *host.find(f"{UNITS}/*.service")):
        if posixpath.basename(host.link(path)) in units:
            deleter.delete(path)
            deleter.prune(posixpath.dirname(path))


def _stop(host: Host, units: Iterable[str]) -> None:
    if running := _running(host, units):
        done = host.attempt("systemctl", "stop", *running)
        host.changes += len(running)
        if left := _running(host, running):
            raise HostError(f"{', '.join(left)} did not stop: {reason(done)}")


def _running(host: Host, units: Iterable[str]) -> list[str]:
    patterns = [_instances(unit) for unit in units]
    states = "--state=active,activating,deactivating,reloading"
    listed = host.run("systemctl", "list-units", "--plain", "--no-legend", states, *patterns) if patterns else ""
    return [line.split()[0] for line in listed.splitlines()]


def _instances(unit: str) -> str:
    return unit.replace("@.", "@*.")
