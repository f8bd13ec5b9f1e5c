"""Take the network from a container with `data` while its host is cut off, because the data may be restored elsewhere.

Its packets pass only while a lease exists in its own network namespace. The kernel ends that lease, so a host that
was frozen is already fenced when it thaws. An answer of any other host renews it: that needs no control plane.
"""

from __future__ import annotations

import errno
import os
import random
import selectors
import socket
import subprocess
import threading
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlsplit

from services.agent.executor.docker import links
from services.agent.executor.task import TaskError
from services.agent.values import Json, log

# Less than the 25 s after which the scheduler can give up a task. So no slow machine stretches it.
LEASE_SECONDS = 20
_ROUND_SECONDS, _ANSWER_SECONDS = 3.0, 1.5
_SETTLE_SECONDS = 10.0  # after a thaw, an old answer may still arrive, and a scheduler here may believe that it leads
_MOST_ASKED = 32  # of each kind of host
_ALONE = Path("/run/utopia-alone")  # an operator's word that the other hosts are really dead
_TABLE = "inet utopia-fence"
_REMOVE = f"add table {_TABLE}; delete table {_TABLE}"
_LEASE = f"element {_TABLE} lease {{ ipv4, ipv6 }}"
_RENEW = f"delete {_LEASE}; add {_LEASE}"  # fails if it has ended
_RULES = f"""{_REMOVE}
table {_TABLE} {{
  set lease {{ type nf_proto; timeout %ds; }}
  chain input {{ type filter hook input priority 0; iif != lo meta nfproto != @lease drop; }}
  chain output {{ type filter hook output priority 0; oif != lo meta nfproto != @lease drop; }}
}}
add {_LEASE}"""

Endpoint = tuple[str, int]


def keep(pid: int, mac: str, ended: threading.Event) -> None:
    """Keep the lease of the container with this first process and hardware address, until it has ended.

    Raise TaskError if it needs the rules and cannot get them: then it must stop. A lease that is not renewed is safe.
    """
    try:
        network = os.open(f"/proc/{pid}/ns/net", os.O_RDONLY)
    except (FileNotFoundError, ProcessLookupError):
        return
    try:
        if os.path.samestat(os.fstat(network), Path("/proc/thread-self/ns/net").stat()):
            return  # the rules would cut off the whole host
        fence, failure = Fence(network, mac), ""
        while not ended.is_set():
            try:
                fence.round()
            except (OSError, ValueError) as error:
                if failure != (failure := str(error)):
                    log(f"cannot keep the fence of this container's data: {error}")
            ended.wait(_ROUND_SECONDS)
    finally:
        os.close(network)


class Fence:
    """`network`: a descriptor of the container's network namespace."""

    def __init__(self, network: int, mac: str) -> None:
        self._network, self._mac = network, mac
        self._has_rules = self._is_shut = False
        self._asked = time.monotonic()  # in the last round in which a host answered
        self._back: float | None = None  # since when hosts have answered, after the end of the lease

    def round(self) -> None:
        """Renew the lease if another host answers. Raise OSError, ValueError and TaskError."""
        schedulers, others = _witnesses(links.settings())
        if not schedulers or _ALONE.exists():
            if self._has_rules:
                self._nft(_REMOVE)
                self._has_rules = self._is_shut = False
        elif not self._has_rules:
            try:
                self._open()
            except OSError as error:
                raise TaskError(
                    f"The container was stopped: this agent has no packet rules that protect its data ({error}). "
                    "An operator finds the cause with `bootstrap status`"
                ) from error
        elif _answers([random.choice(schedulers)]) or _answers([*schedulers, *others]):  # noqa: S311 - no secret
            self._renew()
        elif time.monotonic() - self._asked > LEASE_SECONDS:
            self._note_shut()

    def _renew(self) -> None:
        now = time.monotonic()
        if now - self._asked > LEASE_SECONDS:
            self._back = None
        self._asked = now
        try:
            self._nft(_RENEW)
        except OSError:
            self._back = self._back or time.monotonic()
            self._note_shut()
            if links.is_wanted(self._mac, since=self._back + _SETTLE_SECONDS):
                self._open()
        else:
            self._back, self._is_shut = None, False

    def _open(self) -> None:
        self._nft(_RULES % LEASE_SECONDS)
        if self._is_shut:
            log("the scheduler still wants this instance, so it has its network again")
        self._has_rules, self._is_shut, self._back = True, False, None

    def _note_shut(self) -> None:
        if not self._is_shut:
            log(
                f"this host has reached no other for {LEASE_SECONDS} s, and the data may be restored elsewhere. "
                "So this instance has no network until the scheduler confirms it"
            )
        self._is_shut = True

    def _nft(self, commands: str) -> None:
        words = ["/usr/bin/nsenter", f"--net=/proc/self/fd/{self._network}", "/usr/sbin/nft", "-f", "-"]
        done = subprocess.run(
            words, input=commands, pass_fds=[self._network], env={}, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise OSError(f"nft failed: {' '.join(done.stderr.split())[:300]}")


def _witnesses(settings: Json | None) -> tuple[list[Endpoint], list[Endpoint]]:
    """Return the schedulers on other hosts, and more hosts. No firewall may block these ports for an agent.

    Return none if the rest cannot go on without this host, or if its silence would be the loss of just one host.
    """
    if settings is None:
        return [], []

    def of_others(hosts: Sequence[str], port: int) -> list[Endpoint]:
        found = [(host, port) for host in hosts if host != settings["address"]]
        return random.sample(found, min(len(found), _MOST_ASKED))

    urls = map(urlsplit, settings["schedulers"])
    schedulers = [each for url in urls for each in of_others([url.hostname or ""], url.port or 443)]
    others = of_others(settings["edges"], settings.get("http_port", 80))
    for ports in settings["task_ports"][-1:]:
        others += of_others(settings["agents"], int(ports.rpartition("-")[2]))
    return (schedulers, others) if len({host for host, _ in (*schedulers, *others)}) > 1 else ([], [])


def _answers(endpoints: Sequence[Endpoint]) -> bool:
    """Return whether one of them accepts or refuses a connection in time."""
    with ExitStack() as stack, selectors.DefaultSelector() as waiting:
        for endpoint in endpoints:
            connection = stack.enter_context(socket.socket())
            connection.setblocking(False)
            if (code := connection.connect_ex(endpoint)) in (0, errno.ECONNREFUSED):
                return True
            if code == errno.EINPROGRESS:
                waiting.register(connection, selectors.EVENT_WRITE, connection)
        end = time.monotonic() + _ANSWER_SECONDS
        while waiting.get_map() and (ready := waiting.select(end - time.monotonic())):
            for key, _ in ready:
                if key.data.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) in (0, errno.ECONNREFUSED, errno.ECONNRESET):
                    return True
                waiting.unregister(key.data)
    return False
