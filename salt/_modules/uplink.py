"""Give containers the MTU of the host's network. Docker always takes 1500, and GCP, for example, has 1460."""

from pathlib import Path

ROOT = Path("/")
_USUAL = 1500


def first_docker_settings() -> dict[str, int]:
    """Return the MTU for a daemon.json that we write for the first time. Afterwards it stays, like a key of the owner.

    An engine of ours is left alone: it would restart, and keep its network while containers run.
    """
    file = ROOT / "etc/docker/daemon.json"
    text = file.read_bytes() if file.exists() else b""
    is_ours = b"MESOS_TASK_ID" in text or b'"attempts:2"' in text
    return {"mtu": mtu} if not is_ours and (mtu := _mtu()) < _USUAL else {}


def _mtu() -> int:
    """Return the smallest MTU of the interfaces that lead to a router."""
    rows = [line.split() for line in (ROOT / "proc/net/route").read_text(encoding="utf-8").splitlines()[1:]]
    names = {name for name, destination, gateway, *_ in rows if int(gateway, 16) or not int(destination, 16)}
    files = (ROOT / "sys/class/net" / name / "mtu" for name in names)
    return min((int(file.read_text(encoding="ascii")) for file in files if file.exists()), default=_USUAL)
