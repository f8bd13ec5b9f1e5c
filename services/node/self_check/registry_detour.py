# managed by Salt - edit services/node/self_check/registry_detour.py
"""Lead Docker past a registry that hangs or is dead, while the other one answers.

The hosts file has both addresses, and Docker tries them in turn for each request. But it gives the first one 15 s,
which is also its limit for the whole first request. So a packet rule lets that connection fail at once.
"""

import http.client
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial

from node_steps import ERRORS, SLOWNESS, Settings, node_count

TABLE = "ip utopia-registry"
_MARK = 0x5000  # of our own connections, which must see the registry return
_SECONDS, _PAUSE = 2.0 * SLOWNESS, 2.0
_PER_SECOND = 25  # requests that all nodes together send to a registry
_EMPTY = f"add table {TABLE}\ndelete table {TABLE}\n"
# The address expires if this program stops. "Refused" would be a sign of life for `bootstrap status`.
_RULES = """\
table {table} {{
    set silent {{
        type ipv4_addr
        flags timeout
        elements = {{ {address} timeout {seconds}s }}
    }}
    chain output {{
        type filter hook output priority filter; policy accept;
        meta mark {mark} accept
        ip daddr @silent tcp dport {port} tcp flags syn / syn,ack meta skuid 0 reject with icmp type host-unreachable
    }}
}}
"""


def run(settings: Settings) -> None:
    """Keep the rule up to date until the process stops."""
    shown, has_rule = "", True  # an earlier process may have left one
    while True:
        pause = max(_PAUSE, node_count(settings) / _PER_SECOND)
        address = silent(settings)
        news = f"pulls avoid the registry at {address}, which does not answer" if address else ""
        try:
            if address or has_rule:
                avoid(settings, address, 3 * (pause + 3 * _SECONDS))
            has_rule = bool(address)
        except ERRORS as error:
            news = f"cannot lead pulls past a registry that does not answer: {error}" if address else ""
        if news != shown:
            print(news or "pulls avoid no registry")
        shown = news
        time.sleep(pause)


def silent(settings: Settings) -> str:
    """Return the address at which pulls would hang or fail while they work at the other one, or ""."""
    with ThreadPoolExecutor() as pool:
        states = list(pool.map(partial(_serves, settings), settings.registries))
    return settings.registries[states.index(False)] if True in states and False in states else ""


def avoid(settings: Settings, address: str, seconds: float) -> None:
    """Replace the rule, or remove it if the address is empty. Raise one of ERRORS."""
    port = settings.registry.rpartition(":")[2]
    rules = _RULES.format(table=TABLE, address=address, seconds=round(seconds), mark=_MARK, port=port)
    script = _EMPTY + (rules if address else "")
    done = subprocess.run(
        ["/usr/sbin/nft", "-f", "-"], input=script, capture_output=True, text=True, timeout=20 * SLOWNESS, check=False
    )
    if done.returncode:
        raise OSError(" ".join(done.stderr.split()))


def _serves(settings: Settings, address: str) -> bool | None:
    """Return None for a closed port. Docker passes that by itself, and a rule would outlast a restart."""
    host, _, port = settings.registry.rpartition(":")
    try:
        trust = ssl.create_default_context(cafile=settings.path("/etc/utopia/ca.crt"))
        with socket.socket() as plain, closing(http.client.HTTPConnection(settings.registry)) as connection:
            plain.settimeout(_SECONDS)
            plain.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, _MARK)
            plain.connect((address, int(port)))
            connection.sock = trust.wrap_socket(plain, server_hostname=host)
            connection.request("GET", "/health")
            return connection.getresponse().status == 200
    except ConnectionRefusedError:
        return None
    except ERRORS:
        return False
