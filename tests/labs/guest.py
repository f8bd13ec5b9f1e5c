"""Throwaway Debian hosts with cgroup v2 and a kernel of their own: User Mode Linux, each an ordinary process.

    with Guest(disk, Place("agent-1", "172.30.42.21", "172.30.42.1", "br-0123"), folder) as guest:
        guest.wait()
        guest.run("uname -r")

Each guest writes to a copy of its disk, so that it begins as a fresh host. It runs the kernel of its own Debian
release, with one CPU. System calls take some 30 us, and a new page 80 us.
"""

from __future__ import annotations

import itertools
import os
import signal
import subprocess
import warnings
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Self, TypeVar

from harness.waiting import eventually

from bootstrap.base.process import run
from labs.guest_disk import LIBRARIES, Disk, tool

MEMORY = "3G"  # the host gives only what the guest uses
BOOT_SECONDS = 240.0
RUN_SECONDS = 180.0
STOP_SECONDS = 60.0
REGISTERS = Path(__file__).with_name("guest_registers.c")
# Only the guest sees these mounts. A file in TMPDIR is its memory, which must not wait for a disk.
# Its kernel may need a newer C library than this machine has.
IN_ITS_MOUNTS = f"""\
mount -t tmpfs -o size=100%,huge=always guest "$TMPDIR" || mount -t tmpfs -o size=100% guest "$TMPDIR"
mount --bind "$1" /{LIBRARIES}
export LD_PRELOAD="$2"
shift 2
exec "$@"
"""
# User Mode Linux 6.12 crashes when a process is killed during its fork. On a busy guest, any timeout can do it.
CRASH_IN_FORK = ("Kernel mode fault at addr 0x40e,", "copy_process")

_Result = TypeVar("_Result")
_cpus = itertools.cycle(sorted(os.sched_getaffinity(0)))


@dataclass(frozen=True, slots=True)
class Place:
    """Where a guest is found. `bridge`: the interface of this machine that its network card is plugged into."""

    name: str
    address: str
    gateway: str
    bridge: str


class Guest:
    """A running host, from `with` to its end. `folder` is for its files, and the guest can mount it."""

    def __init__(self, disk: Disk, place: Place, folder: Path) -> None:
        self.place, self.folder, self.key = place, folder, disk.key
        self._disk, self._registers = disk, folder / "registers.so"
        self._process: subprocess.Popen[bytes] | None = None
        # The kernel and its processes take turns. On one CPU, that is twice as fast.
        self._cpu = next(_cpus)
        self._tap = f"uml{int.from_bytes(bytes(map(int, place.address.split('.')[2:]))):05}"

    def __enter__(self) -> Self:
        (self.folder / "memory").mkdir(parents=True)
        tool("gcc", "-O2", "-shared", "-fPIC", "-Wl,-z,now", "-o", str(self._registers), str(REGISTERS))
        subprocess.run(["ip", "tuntap", "add", self._tap, "mode", "tap"], check=True)
        subprocess.run(["ip", "link", "set", self._tap, "master", self.place.bridge, "up"], check=True)
        self.switch_on()
        return self

    def __exit__(self, *_: object) -> None:
        crashed = "Kernel panic" in self._printed()
        self.cut_power()
        subprocess.run(["ip", "link", "delete", self._tap], check=True)
        assert not crashed, f"the kernel of {self.place.name} crashed:\n{self._tail()}"

    def switch_on(self) -> None:
        """Start the kernel, with the disk as the last one left it."""
        alone = ["taskset", "--cpu-list", str(self._cpu), "unshare", "--mount", "sh", "-ec", IN_ITS_MOUNTS]
        with self._console.open("wb") as console:
            self._process = subprocess.Popen(
                [*alone, "sh", str(self._disk.kernel), str(self._registers), *self._kernel()],
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                start_new_session=True,
                env={**os.environ, "TMPDIR": str(self.folder / "memory")},
            )

    def cut_power(self) -> None:
        """End the kernel's processes at once. What it has not written to its disk is lost."""
        run([*self._ssh(), "-O", "exit"], timeout=10)
        if self._process is not None:
            with suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait(STOP_SECONDS)
            # Its helper processes hold the disk and the network card a little longer.
            living = ["pgrep", "--pgroup", str(self._process.pid), "--runstates", "R,S,D,T,t"]
            eventually(lambda: not run(living, timeout=10).out, STOP_SECONDS, "the kernel does not end")
            self._process = None

    def wait(self, seconds: float = BOOT_SECONDS) -> None:
        """Wait until it has booted."""
        eventually(self._ready, seconds, lambda: f"{self.place.name} did not boot:\n{self._tail()}")

    def despite_crash(self, work: Callable[[], _Result]) -> _Result:
        """Return the result of `work`. If it fails after CRASH_IN_FORK, boot again and repeat it once."""
        try:
            return work()
        except (AssertionError, subprocess.CalledProcessError):
            if not all(words in self._printed() for words in CRASH_IN_FORK):
                raise
        warnings.warn(f"the kernel of {self.place.name} crashed in a fork, so a command is repeated", stacklevel=2)
        self.cut_power()
        self.switch_on()
        self.wait(3 * BOOT_SECONDS)  # with all services
        return work()

    def run(self, command: str, *, timeout: float = RUN_SECONDS) -> str:
        """Run a shell command as root and return its output. Fail if it fails."""
        done = run([*self._ssh(), command], timeout=timeout)
        assert done.ok, f"`{command}` ended with {done.status}: {done.out[-2000:]} {done.err[-2000:]}"
        return done.out

    def host_key(self) -> str:
        """Return its key as `driver.hosts` has it."""
        return " ".join(self.run("cat /etc/ssh/ssh_host_ed25519_key.pub").split()[:2])

    def _kernel(self) -> list[str]:
        return [
            *(str(self._disk.kernel / "linux.uml"), "root=/dev/ubda", "rw", "security=apparmor", *self._options()),
            *(f"ubd0={self.folder / 'disk.cow'},{self._disk.image}", f"eth0=tuntap,{self._tap}"),
            *("con=null", "con0=null,fd:1", "ssl=null", "quiet"),
        ]

    def _options(self) -> list[str]:
        """Return the size of the memory, and the kernel's options that guest_setup.sh needs."""
        place = self.place
        network = f"ip={place.address}::{place.gateway}:255.255.255.0::eth0:off"
        return [f"mem={MEMORY}", network, f"name={place.name}", f"hostfs={self.folder}"]

    def _ssh(self) -> list[str]:
        options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "ConnectTimeout=5", "LogLevel=ERROR"]
        # One connection for all commands: the guest needs a second of CPU time for the keys of each.
        options += ["ControlMaster=auto", f"ControlPath={self.folder}/ssh", "ControlPersist=600"]
        words = [word for option in options for word in ("-o", option)]
        return ["ssh", "-i", str(self._disk.key), *words, f"root@{self.place.address}"]

    def _ready(self) -> bool:
        assert self._process is not None
        assert self._process.poll() is None, f"the kernel of {self.place.name} ended:\n{self._tail()}"
        return run([*self._ssh(), "systemctl is-system-running --wait"], timeout=30).out.strip() in {
            "running",
            "degraded",
        }

    @property
    def _console(self) -> Path:
        return self.folder / "console.log"

    def _printed(self) -> str:
        return self._console.read_text(errors="replace")

    def _tail(self) -> str:
        return self._printed()[-2000:]
