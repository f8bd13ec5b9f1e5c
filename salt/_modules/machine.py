"""Read facts about this machine that configuration needs and grains do not have."""

import os
import re
import socket
from pathlib import Path

PROC = Path("/proc")
ETC = Path("/etc")
CGROUP_V2 = Path("/sys/fs/cgroup/cgroup.controllers")
GIGABYTE = 2**30
_RESOURCES = re.compile(r"[ -~]*\w:[ -~]*[\d\]}];?")
_COMPACT_MIB = 4096  # the machine that the sizes in the pillar `compact` are for


def cgroup():
    """Return this machine's own cgroup (v1, freezer) as the kernel sees it: "/" on real hardware, "" with cgroup v2.

    Local machines share the v1 tree, so everything must stay below their own cgroup. With v2, each has its own
    tree, and the freezer that the Mesos agent mounts there does not count.
    """
    if CGROUP_V2.exists():
        return ""
    for line in (PROC / "1" / "cgroup").read_text(encoding="ascii").splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers == "freezer":
            return path
    return ""


def task_resources(ports, persisted):
    """Return Mesos' resource string for an agent without resources in the topology.

    It is calculated once and kept in the file `persisted`, because free memory and disk vary, and an agent does not
    start with less than it had before. A damaged file counts as missing.
    """
    kept = Path(persisted).read_text(encoding="ascii", errors="replace").strip() if Path(persisted).exists() else ""
    if _RESOURCES.fullmatch(kept):
        return kept
    cpus = max(1, os.cpu_count() - 1) if os.cpu_count() > 2 else os.cpu_count()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    memory -= max(GIGABYTE, memory // 10)
    if compact := __pillar__.get("compact"):  # a fifth of further memory stays too, most of it for `index_heap`
        memory = (_memory() - compact["kept"] - max(0, _memory() - _COMPACT_MIB) // 5) * 2**20
    disk = os.statvfs("/var/lib")
    disk = disk.f_blocks * disk.f_frsize * 8 // 10
    return f"cpus:{cpus};mem:{max(256, memory // 2**20)};disk:{disk // 2**20};ports:{ports}"


def naming_faults(name, address):
    """Return the errors of this machine's name; [] if it is `name` and resolves only to `address`.

    With Debian's 127.0.1.1, Mesos and its tasks would register with an address that no one else can reach.
    """
    faults = []
    if socket.gethostname() != name:
        faults.append(f"the machine calls itself {socket.gethostname()}, the topology calls it {name}")
    try:
        found = {info[4][0] for info in socket.getaddrinfo(name, None, socket.AF_INET)}
    except OSError as error:
        return [*faults, f"{name} does not resolve: {error}"]
    if found != {address}:
        faults.append(f"{name} resolves to {', '.join(sorted(found))} instead of {address}")
    return faults


def swap_areas():
    """Return the active swap areas: devices or files."""
    return [line.split()[0] for line in (PROC / "swaps").read_text(encoding="utf-8").splitlines()[1:]]


def java_heap(share=4, most=4096):
    """Return the heap for a Java service: the machine's memory divided by `share`, from 768m to `most` MB."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // 2**20
    return f"{min(most, max(768, memory // share))}m"


def index_heap(least):
    """Return the MiB of heap for the log index of a compact node: `least`, and an eighth of the memory above 4 GB."""
    # In steps, because another kernel leaves a little more or less, and a new heap restarts the index.
    return min(30720, least + max(0, _memory() - _COMPACT_MIB) // 1024 * 128)


def _memory():
    """Return the MiB of this machine. A container sees all memory of its host, but may have a limit."""
    total = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    files = ("memory.max", f"memory{cgroup()}/memory.limit_in_bytes")
    limits = (path.read_text(encoding="ascii").strip() for name in files if (path := CGROUP_V2.parent / name).exists())
    return min([total, *(int(text) for text in limits if text.isdigit())]) // 2**20


def time_servers():
    """Return the owner's servers of another time daemon. Installing chrony removes it, but not its files."""
    found = []
    for pattern in ("systemd/timesyncd.conf", "systemd/timesyncd.conf.d/*.conf", "ntp.conf", "*ntp*/ntp*.conf"):
        for file in filter(Path.is_file, sorted(ETC.glob(pattern))):
            text = file.read_text(encoding="utf-8", errors="replace")
            for several, one in re.findall(r"^[ \t]*(?:NTP *=(.*)|(?:servers?|pool)[ \t]+(\S+))", text, re.MULTILINE):
                found += (several or one).split()
    # chrony has Debian's pool already, and 127.127.x.x are ntpd's names for local clocks.
    usable = re.compile(r"(?!127\.127\.|.*\.debian\.pool\.ntp\.org$)\w[\w.:-]*")
    return list(filter(usable.fullmatch, found))
