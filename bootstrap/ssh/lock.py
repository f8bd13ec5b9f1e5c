"""Hold an environment's lock on its admin node.

A script there holds a file lock while the run sends it a line every few seconds. So the lock ends at once with a killed
run, and after a lease with a silent one. The same script writes the shared state: only the holder can change it.
"""

from __future__ import annotations

import getpass
import json
import os
import secrets as random
import shlex
import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, dataclass
from typing import Protocol

from bootstrap.base.errors import BusyError, OperatorError, SaltError, UnreachableError

LEASE_SECONDS = 60
_BEAT_SECONDS = 5.0
_FRESH_SECONDS = 1.0  # an answer of this age still proves the lock
_SHOWN = 200  # characters of a field of the holder

# The file `holder` has the last word. A new file `lock` frees the lock without a signal to the old script.
# The time of the file `.beat` shows the exporter that an operation runs. It cannot read the folder.
_HOLD = """\
set -eu; exec 2>&1; umask 077; mkdir -p {folder}; cd {folder}
IFS= read -r -t {lease} me; read -r -t {lease} turn
holder() {{ cat holder 2>/dev/null || true; }}
mine() {{ [ "$(holder)" = "$me" ] || {{ echo "other $(holder)"; exit; }}; }}
if [ "$turn" = again ] && [ -s holder ]; then mine; rm -f lock; fi
exec 9>>lock
flock -w 1 9 || {{ echo "other $(holder)"; exit; }}
printf '%s\\n' "$me" >holder.$$; mv holder.$$ holder
touch {folder}.beat 2>/dev/null || true
while echo "held $(head -n 1 {state} 2>/dev/null | tr -d '\\000')" && read -r -t {lease} size; do
  mine
  touch {folder}.beat 2>/dev/null || true
  [ "$size" -gt 0 ] || continue
  (umask 022; mkdir -p "$(dirname {state})" "$(dirname {hint})")
  rm -f {state}.*
  timeout {lease} head -c "$size" >{state}.$$
  [ "$(stat -c %s {state}.$$)" = "$size" ]
  sync {state}.$$; mine; mv {state}.$$ {state}; sync "$(dirname {state})"
  head -n 1 {state} >{hint}; chmod 644 {hint}
done
"""
_SHOW = "cd {folder} 2>/dev/null && [ -e lock ] || exit 0; flock -n -s lock true || cat holder"
_BREAK = "cd {folder} && cat >holder.new && mv holder.new holder && rm -f lock"


@dataclass(frozen=True, slots=True)
class Places:
    """Paths on the admin node. The first line of `state` is its revision; `hint` gets a public copy of that line."""

    state: str
    hint: str
    folder: str = "/run/utopia-lock"
    lease: int = LEASE_SECONDS

    def hold(self) -> str:
        """Return the script that `Lock` talks to."""
        return _HOLD.format(**asdict(self))

    def show(self) -> str:
        """Return a command that prints the holder, or nothing if the lock is free."""
        return _SHOW.format(folder=self.folder)

    def break_(self) -> str:
        """Return a command that frees the lock. Its input is the `Holder` that the stopped run will name."""
        return _BREAK.format(folder=self.folder)


@dataclass(frozen=True, slots=True)
class Holder:
    """A run. `since`: seconds since 1970. `token` tells two runs apart that are otherwise equal."""

    user: str
    computer: str
    command: str
    process: int
    since: int
    token: str

    @classmethod
    def this_run(cls) -> Holder:
        """Return the holder for this process."""
        try:
            user = os.environ.get("SUDO_USER") or getpass.getuser()
        except (KeyError, OSError):  # containers of CI systems often have a user without a name
            user = f"uid {os.getuid()}"
        command = shlex.join(["bootstrap", *sys.argv[1:]])
        return cls(user, socket.gethostname(), command[:_SHOWN], os.getpid(), int(time.time()), random.token_hex(8))

    @classmethod
    def parse(cls, line: str) -> Holder:
        """Return the holder in a line that another computer wrote. A damaged line gives an unknown holder."""
        try:
            found = json.loads(line)
            user, computer, command, token = (_plain(found[key]) for key in ("user", "computer", "command", "token"))
            return cls(user, computer, command, int(found["process"]), int(found["since"]) % 2**33, token)
        except (ValueError, TypeError, KeyError, OverflowError):
            return cls("unknown", "unknown", "unknown", 0, 0, "")

    def line(self) -> str:
        """Return the line that `parse` reads."""
        return json.dumps(asdict(self)) + "\n"

    def __str__(self) -> str:
        since = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(self.since))
        return f"{self.user} on {self.computer} (process {self.process}), since {since} UTC: {self.command}"


class Script(Protocol):
    """The running script of `Places.hold`."""

    def ask(self, text: bytes) -> str:
        """Send text, and return the next line; "" at the end. Raise UnreachableError."""
        ...

    def close(self) -> None:
        """End its input."""
        ...


class Lock:
    """The lock of one run. `start` starts the script on `node`. Several threads may use it."""

    def __init__(self, node: str, start: Callable[[], Script], holder: Holder) -> None:
        self.holder = holder
        self.lost: BusyError | None = None
        self._node = node
        self._start = start
        self._script: Script | None = None
        self._turn = threading.RLock()
        self._released = threading.Event()
        self._proven = 0.0  # wall clock: the monotonic one stops while a laptop sleeps

    def take(self) -> None:
        """Take the lock and keep it until `release`. Raise BusyError or UnreachableError."""
        self._open("first")
        threading.Thread(target=self._beat, name="lock", daemon=True).start()

    def confirm(self) -> None:
        """Raise BusyError if the lock was lost, and UnreachableError if that is unknown."""
        if self.lost or not 0 <= time.time() - self._proven < _FRESH_SECONDS:
            self.revision()

    def revision(self) -> str:
        """Return the revision of the admin node's state, or "". Raise like `confirm`."""
        return self.write(b"")

    def write(self, state: bytes) -> str:
        """Replace the admin node's state, and return its revision. Raise like `confirm`."""
        request = b"%d\n%b" % (len(state), state)
        with self._turn:
            if self.lost:
                raise self.lost
            with suppress(UnreachableError):  # a reboot or a short split: the lock is ours if no run came between
                if self._script is not None:
                    return self._ask(self._script, request, "again")
            return self._ask(self._open("again"), request, "again")

    def release(self) -> None:
        """Free the lock."""
        self._released.set()
        self._close()

    def _beat(self) -> None:
        while not self._released.wait(_BEAT_SECONDS) and not self.lost:
            with suppress(OperatorError):  # the run gets the error from its next `confirm`
                self.revision()

    def _open(self, turn: str) -> Script:
        if turn == "again" and self._released.is_set():  # a late heartbeat would take the lock from the next run
            raise UnreachableError(f"this run has freed the lock on {self._node}", next_step="bootstrap lock")
        script = self._script = self._start()
        self._ask(script, f"{self.holder.line()}{turn}\n".encode(), turn)
        if self._released.is_set():  # while the connection was being opened
            self._close()
        return script

    def _close(self) -> None:
        script, self._script = self._script, None
        if script is not None:
            script.close()

    def _ask(self, script: Script, text: bytes, turn: str) -> str:
        asked = time.time()
        try:
            answer = script.ask(text)
        except UnreachableError:
            self._close()
            raise
        word, _, rest = answer.partition(" ")
        if word == "held":
            self._proven = asked
            return rest
        self._close()
        if word == "other":
            self.lost = _busy(self._node, Holder.parse(rest), first=turn == "first")
            raise self.lost
        if not answer:
            raise UnreachableError(
                f"the connection that holds the lock on {self._node} has ended",
                next_step="run the same command again",
            )
        raise SaltError(
            "cannot write the environment's lock or state",
            where=f"node {self._node}",
            lines=[answer],
            next_step="correct what the line reports, then run the same command again",
        )


def _busy(node: str, other: Holder, *, first: bool) -> BusyError:
    if first:
        return BusyError(
            "another run holds this environment",
            where=f"node {node}",
            lines=[str(other)],
            cause=f"the lock ends with that run, or {LEASE_SECONDS} s after its computer stops answering",
            next_step="wait for it; if it hangs: bootstrap lock --break",
        )
    return BusyError(
        "this run has lost the environment's lock, and stops",
        where=f"node {node}",
        lines=[f"taken by {other}"],
        cause=f"an operator broke the lock, or this computer was silent for {LEASE_SECONDS} s",
        next_step="bootstrap lock; when it is free, run the same command again",
    )


def _plain(value: object) -> str:
    return "".join(char if char.isprintable() else "?" for char in str(value)[:_SHOWN])
