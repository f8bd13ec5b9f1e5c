"""`python -m services.failover --config FILE`: serve until SIGTERM."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys

from services.failover.gate import Gate
from services.failover.member import EtcdError, Member
from services.failover.settings import Settings, load
from utopia_lib.http import asynchronous as http
from utopia_lib.service import daemon, http_server, logins
from utopia_lib.service.settings import address

log = logging.getLogger("services.failover")
_LEAVE_TRIES = 15  # one a second; etcd refuses for 5 s after each change of its members


def main(argv: list[str] | None = None) -> int:
    """Return the exit status: 0 after SIGTERM, 1 if it cannot work, 2 for wrong settings."""
    parser = daemon.parser("utopia-failover", "a member of the store for the failover of databases")
    parser.add_argument("--leave", action="store_true", help="take the running member out of the store, then exit")
    options = parser.parse_args(argv)
    daemon.log_to_journal()
    work = check if options.check else leave if options.leave else serve
    return daemon.run(log, lambda: work(load(options.config)), EtcdError)


async def check(settings: Settings) -> None:
    """Read the files that a start needs, and change nothing. Raise SettingsError."""
    daemon.server_tls(settings.certificate, settings.key)
    daemon.client_tls(settings.ca)
    logins.load(settings.login_file, "login_file")


async def leave(settings: Settings) -> None:
    """Ask the running service to leave. Raise RequestError or EtcdError."""
    url, headers = f"https://{settings.own.client}/leave", http.login(*logins.load_first(settings.login_file))
    for _ in range(_LEAVE_TRIES):
        answer = await http.request("POST", url, 30, headers=headers, tls=daemon.client_tls(settings.ca))
        if answer.status == 200:
            return
        await asyncio.sleep(1)
    raise EtcdError(f"{settings.name} cannot leave the failover store: {answer.text}. Repair its other members first")


async def serve(settings: Settings) -> None:
    """Serve until SIGTERM or SIGINT. Raise OSError or EtcdError."""
    platform = logins.load(settings.login_file, "login_file")
    tls = daemon.server_tls(settings.certificate, settings.key)
    async with contextlib.AsyncExitStack() as stack:
        member = Member(settings, platform.pairs[0], daemon.client_tls(settings.ca))
        stack.push_async_callback(member.close)
        gate = Gate(member, platform).application()
        await stack.enter_async_context(http_server.listening(gate, *address(settings.own.client), tls=tls))
        await daemon.until_signal(member.run())


if __name__ == "__main__":
    sys.exit(main())
