"""`python -m services.registry --config FILE`: serve until SIGTERM."""

from __future__ import annotations

import asyncio
import logging
import sys
from functools import partial

from services.registry import garbage, offers, saved_image
from services.registry.copies import Copies
from services.registry.errors import RegistryError
from services.registry.owners import Owners
from services.registry.pair import Pair
from services.registry.peer import Peer
from services.registry.pushes import Pushes
from services.registry.relay import BUFFER, Relay
from services.registry.server import Front
from services.registry.settings import Settings, load
from utopia_lib.http import trust
from utopia_lib.service import daemon, http_server, logins
from utopia_lib.service.accounts import tokens
from utopia_lib.service.settings import address
from utopia_lib.service.zookeeper.connection import Connection
from utopia_lib.service.zookeeper.documents import Documents
from utopia_lib.service.zookeeper.sessions import Sessions

log = logging.getLogger("services.registry")
_FINISH_SECONDS = 10.0  # for open requests at the end; docker repeats interrupted layers


def main(argv: list[str] | None = None) -> int:
    """Return the exit status: 0 after SIGTERM, 1 if it cannot work, 2 for wrong settings."""
    parser = daemon.parser("utopia-registry", "container images of the platform's teams")
    parser.add_argument("--collect-garbage", action="store_true", help="remove images that no release needs, then exit")
    parser.add_argument("--store", metavar="NAME:TAG", help="read the output of `docker save`, then exit")
    options = parser.parse_args(argv)
    daemon.log_to_journal()
    logging.getLogger("kazoo").setLevel(logging.WARNING)
    if options.store:
        return daemon.run(
            log, lambda: saved_image.put(load(options.config), options.store, sys.stdin.buffer), RegistryError
        )
    work = check if options.check else garbage.collect if options.collect_garbage else serve
    return daemon.run(log, lambda: work(load(options.config)), garbage.GarbageError)


async def check(settings: Settings) -> None:
    """Read the files that a start needs, and change nothing. Raise SettingsError or OSError."""
    daemon.server_tls(settings.certificate, settings.key)
    logins.load_first(settings.zookeeper_login_file, "zookeeper_login_file")
    logins.load(settings.pull_login_file, "pull_login_file")
    _backup_login(settings)
    if settings.peer:
        trust.context(settings.peer_ca_file)


def _backup_login(settings: Settings) -> logins.Logins | None:
    return logins.load(settings.backup_login_file, "backup_login_file") if settings.backup_login_file else None


async def serve(settings: Settings) -> None:
    """Serve until SIGTERM or SIGINT. Raise OSError if the address or the certificate cannot be used."""
    login = logins.load_own(settings.zookeeper_login_file, "zookeeper_login_file")
    sessions = Sessions(",".join(settings.zookeeper), login, settings.zookeeper_ca_file)
    documents = Documents(sessions.current, settings.zookeeper_path)
    owners = Owners(partial(tokens.owner, documents))
    pushes = Pushes(settings.folder, settings.quiet_seconds)
    pullers = logins.load(settings.pull_login_file, "pull_login_file")
    relay, backup = Relay(settings.storage), _backup_login(settings)
    pair = copies = None
    if settings.peer:
        peer = Peer(settings.peer, trust.context(settings.peer_ca_file), pullers.pairs)
        copies = Copies(settings, peer, pushes)
        pair = Pair(relay, peer, copies)
    front = Front(
        relay, owners, pushes, pullers, backup, private_teams=settings.private_teams, folder=settings.folder, pair=pair
    )
    async with http_server.listening(
        front.application(),
        *address(settings.bind),
        tls=daemon.server_tls(settings.certificate, settings.key),
        finish_seconds=_FINISH_SECONDS,
        auto_decompress=False,
        read_bufsize=BUFFER,
    ):
        await daemon.until_signal(_work(settings, sessions, pushes, copies))
    log.info("stopped")


async def _work(settings: Settings, sessions: Sessions, pushes: Pushes, copies: Copies | None) -> None:
    images = offers.keep(settings.storage, settings.offers, pushes)
    await asyncio.gather(sessions.keep(_idle), pushes.resume(), images, *([copies.keep()] if copies else []))


async def _idle(_connection: Connection) -> None:
    """Only read documents: the session has no work of its own."""
    await asyncio.Event().wait()


if __name__ == "__main__":
    sys.exit(main())
