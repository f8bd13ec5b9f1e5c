"""Write the package sources of `base/debian`, which also runs on computers outside the network of its builder.

A provider's mirror may answer only its own hosts, and a company's computers may reach only its own mirror. So apt gets
lists, which it tries in order (apt-transport-mirror): the builder's mirrors, and then Debian's servers.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from urllib.parse import urlsplit

from bootstrap.artifacts.apt_sources import stanza
from bootstrap.base.errors import ArtifactError
from bootstrap.base.process import run

_SOURCES = "sources.list.d/0000debian.sources"  # the name that mmdebstrap gives it
_MAIN, _SECURITY = "debian", "debian-security"


def public(codename: str) -> dict[str, str]:
    """Return suite -> Debian's own server, from the defaults of mmdebstrap. Raise ArtifactError."""
    hook = '--setup-hook=cat "$1/etc/apt/sources.list"; false'  # the failure stops it before any download
    done = run(["mmdebstrap", "--variant=extract", hook, codename, "/dev/null"], timeout=300, with_children=True)
    found = {suite: uri for uri, suite in re.findall(r"(?m)^deb .*?(\S+) (\S+) main$", done.out + done.err)}
    if codename not in found:
        raise ArtifactError(
            f"mmdebstrap has no default sources for {codename}",
            lines=done.tail(),
            next_step="correct the problem above, and run this again",
        )
    return found


def files(own: str, codename: str, servers: Mapping[str, str]) -> dict[str, bytes]:
    """Return the files below /etc/apt. `own`: from `apt_sources.of_release`.

    `servers`: from `public`, or none if the topology names the sources.
    """
    own = own or "\n".join(stanza(uri, [suite], ["main"], "") for suite, uri in servers.items())
    sources = [dict(re.findall(r"(?m)^([\w-]+): (.*)$", block)) for block in own.split("\n\n")]
    # Other vendors also call their suite "bookworm", but sign it with their own key.
    mirrors = [source for source in sources if _is_debians(source["Signed-By"])]
    if servers and any(codename in source["Suites"].split() for source in mirrors):
        return _with_servers(mirrors, servers)
    return _with_keys(own, [source["Signed-By"] for source in sources])


def _with_servers(mirrors: Sequence[Mapping[str, str]], servers: Mapping[str, str]) -> dict[str, bytes]:
    """Keep to the builder's suites: a company's mirror may have no others."""
    found, stanzas = {}, []
    hosts = {urlsplit(uri).netloc for uri in servers.values()}
    pairs = [(suite, uri) for each in mirrors for suite in each["Suites"].split() for uri in each["URIs"].split()]
    for archive in (_MAIN, _SECURITY):
        own = [(suite, uri.rstrip("/")) for suite, uri in pairs if suite.endswith("-security") == (archive != _MAIN)]
        suites = list(dict.fromkeys(suite for suite, _ in own))
        uris = list(dict.fromkeys(uri for _, uri in own))
        if hosts.isdisjoint(urlsplit(uri).netloc for uri in uris):
            uris += {servers[suite] for suite in suites if suite in servers}
        if len(uris) > 1:
            name = f"mirrors/{archive}.list"
            found[name] = "".join(f"{uri}\tpriority:{rank}\n" for rank, uri in enumerate(uris, 1)).encode()
            # If a mirror lacks the folders `by-hash`, apt would request the plain file only from the last server.
            stanzas.append(stanza(f"mirror+file:/etc/apt/{name}", suites, ["main"], "") + "By-Hash: no\n")
        elif uris:
            stanzas.append(stanza(uris[0], suites, ["main"], ""))
    return found | {_SOURCES: "\n".join(stanzas).encode()}


def _with_keys(text: str, keys: Sequence[str]) -> dict[str, bytes]:
    found = {}
    for number, key in enumerate(dict.fromkeys(keys)):
        if not _is_debians(key) and Path(key).is_file():
            name = f"keyrings/{number}-{Path(key).name}"
            found[name] = Path(key).read_bytes()
            text = text.replace(f"Signed-By: {key}\n", f"Signed-By: /etc/apt/{name}\n")
    return found | {_SOURCES: text.encode()}


def _is_debians(key: str) -> bool:
    return key.startswith("/usr/share/keyrings/debian-archive-")
