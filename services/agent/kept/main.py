"""Keep the files of one container before it is removed. Without one, keep those of all that have ended, and expire.

Running executors start this module after an upgrade, so its name and its arguments must stay.
"""

from __future__ import annotations

import argparse
import os
import sys
import syslog
from collections.abc import Sequence
from pathlib import Path

from services.agent.executor.docker import trees
from services.agent.kept import containers
from services.agent.kept.store import ROOT, Store


def main(arguments: Sequence[str] | None = None) -> int:
    """Return the exit status."""
    parser = argparse.ArgumentParser(prog="agent-keep", description="keep what ended containers wrote")
    parser.add_argument("--root", type=Path, default=ROOT, help="the folder of the kept files")
    parser.add_argument("--copies", type=Path, help="then delete this folder with the container's copies of `files`")
    parser.add_argument("socket", help="Docker's socket; an empty text only expires")
    parser.add_argument("container", nargs="?", help="its name")
    parser.add_argument("command", nargs=argparse.REMAINDER, help="then run this, also after a failure")
    args = parser.parse_args(arguments)
    syslog.openlog("utopia-kept")
    store, socket = Store(args.root), args.socket.removeprefix("unix://")
    if not args.container:
        try:
            return 0 if _sweep(store, socket) else 1
        except OSError as error:
            print(f"cannot update the kept files in {store.root}: {error}", file=sys.stderr)
            return 1
    is_kept = _keep(store, socket, args.container)
    if is_kept:
        trees.remove(args.copies)
    if args.command:  # a container that stayed would fill the disk
        os.execvp(args.command[0], args.command)  # noqa: S606 - a list of arguments needs no shell
    return 0 if is_kept else 1


def _sweep(store: Store, socket: str) -> bool:
    """Expire first, which needs no Docker. Return whether all containers are kept. Raise OSError."""
    with store.locked():
        containers.expire(store)
    if not socket:
        return True
    seen, ended = list(store.seen.iterdir()), containers.ended(socket)
    for file in seen:
        if file.name not in ended:
            file.unlink(missing_ok=True)
    failed = [name for name in ended if not _keep(store, socket, name)]
    return not failed


def _keep(store: Store, socket: str, name: str) -> bool:
    try:
        containers.keep(store, socket, name)
    except OSError as error:  # Mesos and the executors drop our output
        syslog.syslog(syslog.LOG_ERR, f"cannot keep the files of the container {name} in {store.root}: {error}")
        return False
    return True


if __name__ == "__main__":
    sys.exit(main())
