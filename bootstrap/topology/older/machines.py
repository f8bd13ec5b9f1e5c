"""List how 0.1.0 and 0.2.0 booted local machines. They hashed these arguments together with those of the topology."""

from __future__ import annotations

_COMMON = ("--tmpfs=/run", "--tmpfs=/run/lock", "--tmpfs=/tmp:exec", "--stop-signal=SIGRTMIN+3")
_CAPABILITIES = "SYS_ADMIN NET_ADMIN SYS_PTRACE DAC_READ_SEARCH SYSLOG IPC_LOCK LINUX_IMMUTABLE SYS_NICE SYS_TIME"
_REST = (
    *(f"--security-opt={name}=unconfined" for name in ("seccomp", "apparmor", "systempaths")),
    "--cgroupns=host",
    "--volume=/sys/fs/cgroup:/sys/fs/cgroup:rw",
)


def boot_arguments(*, cgroup_v2: bool) -> list[list[str]]:
    """Return the arguments of each release."""
    if cgroup_v2:
        return [[*_COMMON, "--privileged", "--cgroupns=private"]]
    return [
        [*_COMMON, *(f"--cap-add={name}" for name in f"{_CAPABILITIES} {more} MKNOD NET_RAW".split()), *_REST]
        for more in ("", "MAC_ADMIN")
    ]
