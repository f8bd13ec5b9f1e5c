"""Report what a run of states waits for.

The run keeps its current step in a file. The operator's computer requests it only while the node is quiet.
"""

import contextlib
import fcntl
import json
import os
import struct
from pathlib import Path

FOLDER = Path("/run/utopia-waits")  # a file for the process of each run
APT_LOCKS = (
    "/var/lib/dpkg/lock-frontend",
    "/var/lib/dpkg/lock",
    "/var/lib/apt/lists/lock",
    "/var/cache/apt/archives/lock",
)
_APT_STATES = ("pkg", "pkgrepo", "fluent_package", "packages")
_APT_DOWNLOADERS = ("http", "https")  # programs in /usr/lib/apt/methods
_FLOCK = struct.Struct("hhqqi4x")  # Linux: type, whence, start, length, process


@contextlib.contextmanager
def recorded():
    """Keep the notes of this process inside the block. A full file system loses them, but does not stop the run."""
    file = FOLDER / str(os.getpid())
    with contextlib.suppress(OSError):
        FOLDER.mkdir(mode=0o700, exist_ok=True)
        file.touch()
    try:
        yield
    finally:
        file.unlink(missing_ok=True)


def note(text, uses_apt=False):
    """Record the current step. Outside `recorded`, do nothing."""
    with contextlib.suppress(OSError), (FOLDER / str(os.getpid())).open("r+", encoding="utf-8") as file:
        file.truncate()
        json.dump([text, uses_apt], file)


def follow(run):
    """Record each state that a `salt.state.State` starts. Salt's own events come only after a state."""
    call = run.call

    def noting(low, *args, **options):
        note(_step(low), low.get("state") in _APT_STATES or "apt-get" in str(low.get("name")))
        return call(low, *args, **options)

    run.call = noting


def of(jid):
    """Return one line about the current step of a job, or "" if Salt does not know the job.

    CLI Example: salt '*' waits.of 20260101120000123456
    """
    job = __salt__["saltutil.find_job"](jid)
    if not job:
        return ""
    try:
        text, uses_apt = json.loads((FOLDER / str(job["pid"])).read_bytes())
    except (OSError, ValueError):  # the run is between two steps
        return "applying states"
    cause = _apt(job["pid"]) if uses_apt else ""
    return (f"{cause}: {text}" if cause else text).partition("\n")[0]


def _step(low):
    """Describe a state without its command and its URL: both may contain a password."""
    if str(low.get("source")).startswith(("http://", "https://")) and low.get("state") in ("file", "archive"):
        return f"downloading {Path(str(low.get('name'))).name}"
    if low.get("state") in ("cmd", "once") and low.get("__id__") == low.get("name"):
        return f"running a command of {low.get('__sls__')}"
    return str(low.get("__id__"))


def _apt(run):
    """Return what delays apt in the process `run`, or ""."""
    processes, own = _processes(), [run]
    for ancestor in own:
        own.extend(pid for pid, (_, parent) in processes.items() if parent == ancestor)
    if any(processes[pid][0] in _APT_DOWNLOADERS for pid in own[1:]):
        return "downloading with apt"
    holder = next(filter(None, map(_holder, APT_LOCKS)), 0)
    if holder in processes and holder not in own:
        return f"waiting for apt's lock, held by {processes[holder][0]} (process {holder})"
    return ""


def _processes():
    """Return the name and the parent of each process."""
    found = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it exited meanwhile
            head, _, rest = (folder / "stat").read_text(encoding="utf-8", errors="replace").rpartition(")")
            found[int(folder.name)] = head.partition("(")[2], int(rest.split()[1])
    return found


def _holder(path):
    """Return the process that has locked a file, or 0. This takes no lock."""
    try:
        with Path(path).open("rb") as file:
            answer = fcntl.fcntl(file, fcntl.F_GETLK, _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))
    except FileNotFoundError:
        return 0
    return _FLOCK.unpack(answer)[-1]
