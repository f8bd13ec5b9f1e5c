"""Send and replace the data folders of a site's roles, for the backup service. systemd starts this for a connection.

The nodes need not be agents, so this runs from a zip file with only this package. Over TLS, the client sends one line:

    {"read": FOLDER}                                the answer is {}, then the stream of live.py, with `owners`
    {"write": FOLDER, "bytes", "owners"}            the answer is {}. After the client's stream, it is {"aside": PATH}

Each answer can be {"error"} instead. `owners`: {"users", "groups"}, each with number -> name.
"""

from __future__ import annotations

import grp
import json
import os
import pwd
import shutil
import socket
import ssl
import stat
import sys
import tempfile
import time
from io import BufferedRWPair
from pathlib import Path
from typing import IO, cast

from services.agent.data import live, stream
from services.agent.data.tree import BLOCK
from services.agent.values import Json

_HANDSHAKE_SECONDS, _SILENT_SECONDS = 20.0, 600.0  # the service reads no faster than its destination takes the bytes
_INCOMING, _ASIDE = ".utopia-incoming", "set-aside-"


def main() -> None:
    """Answer the connection on standard input."""
    try:
        serve(socket.socket(fileno=sys.stdin.fileno()), json.loads(Path(sys.argv[1]).read_bytes()))
    except OSError as error:
        sys.exit(str(error))


def serve(plain: socket.socket, config: Json) -> None:
    """Answer one request. `config`: ca, certificate, key, the address of the `client`, `folders`. Raise OSError."""
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=config["ca"])
    tls.load_cert_chain(config["certificate"], config["key"])
    tls.verify_mode = ssl.CERT_REQUIRED
    plain.settimeout(_HANDSHAKE_SECONDS)
    with tls.wrap_socket(plain, server_side=True) as secure, secure.makefile("rwb") as peer:
        secure.settimeout(_SILENT_SECONDS)
        try:
            request = json.loads(peer.readline(BLOCK))
            if ("IP Address", config["client"]) not in (secure.getpeercert() or {}).get("subjectAltName", ()):
                raise OSError("this needs the certificate of the admin node")  # noqa: TRY301
            folder = _resolved(request.get("read") or request["write"], config["folders"])
            if "read" in request:
                _read(folder, peer)
            else:
                _answer(peer, {"aside": _write(folder, request, peer)})
        except OSError as error:
            print(error, file=sys.stderr)  # the client may be unable to read it
            _answer(peer, {"error": str(error)})


def _answer(peer: BufferedRWPair, document: Json) -> None:
    peer.write(stream.line(document))
    peer.flush()


def _resolved(path: str, folders: list[str]) -> Path:
    """Follow only links of root. With another link, a role's user could make us read or replace any folder."""
    if path not in folders:
        raise OSError(f"{path} is no data folder of a role here; run `bootstrap cluster`")
    for each in (Path(path), *Path(path).parents):
        if each.is_symlink() and each.lstat().st_uid not in (0, os.geteuid()):
            raise OSError(f"{each} is a link that root does not own; name its target in role.yaml")
    return Path(path).resolve()


def _read(folder: Path, peer: BufferedRWPair) -> None:
    if not folder.is_dir():
        raise OSError(f"{folder} is missing; let the role's states create it, or run `bootstrap restore --part roles`")
    _answer(peer, {})
    peer.writelines(live.pack(folder, more={"owners": _owners()}))


def _write(folder: Path, request: Json, peer: BufferedRWPair) -> str:
    """Replace the content of a folder, once all of the stream is on the disk. Return where the former content is."""
    folder.mkdir(parents=True, exist_ok=True)
    # Files move only within one mount. The folder itself stays, because it may be one.
    is_mount = f" {folder} " in Path("/proc/self/mounts").read_text(errors="replace")
    place, prefix = (folder, "") if is_mount else (folder.parent, f"{folder.name}.")
    incoming = place / f"{prefix}{_INCOMING}"
    if incoming.exists():
        shutil.rmtree(incoming)
    if (free := shutil.disk_usage(place).free) < request["bytes"]:
        raise OSError(f"{place} needs {request['bytes'] >> 20} MiB beside its present files, and has {free >> 20} free")
    new, links = incoming / "new", incoming / "links"
    for each in (incoming, new, links):
        each.mkdir(mode=0o700)
    try:
        _answer(peer, {})
        stream.unpack(cast("IO[bytes]", peer), new, links)
        _give_to_owners(new, request["owners"])
        os.sync()
        top, aside = new.stat(), ""
        if present := [each for each in folder.iterdir() if each != incoming and not _is_aside(each, place)]:
            aside = tempfile.mkdtemp(
                prefix=f"{prefix}{_ASIDE}{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-", dir=place
            )
            for each in present:
                each.rename(Path(aside, each.name))
        for each in list(new.iterdir()):
            if not (_is_aside(folder / each.name, place) and (folder / each.name).exists()):
                each.rename(folder / each.name)
        os.chown(folder, top.st_uid, top.st_gid)
        shutil.copystat(new, folder)
    finally:
        shutil.rmtree(incoming)
    os.utime(folder, ns=(top.st_atime_ns, top.st_mtime_ns))
    os.sync()
    return aside


def _is_aside(path: Path, place: Path) -> bool:
    return path.parent == place and path.name.startswith(_ASIDE)


def _owners() -> dict[str, dict[str, str]]:
    return {
        "users": {str(each.pw_uid): each.pw_name for each in pwd.getpwall()},
        "groups": {str(each.gr_gid): each.gr_name for each in grp.getgrall()},
    }


def _give_to_owners(top: Path, then: Json) -> None:
    """Keep the names of the owners: on a new machine, a package's user may have got another number."""
    users, groups = (_renumbered(then[kind], now) for kind, now in _owners().items())
    linked: set[int] = set()
    below = (Path(parent, name) for parent, folders, files in os.walk(top) for name in (*folders, *files))
    for paths in ([top], below):
        for path in paths:
            status = path.lstat()
            owner = users.get(status.st_uid, status.st_uid), groups.get(status.st_gid, status.st_gid)
            if owner != (status.st_uid, status.st_gid) and status.st_ino not in linked:
                os.lchown(path, *owner)
                if stat.S_ISREG(status.st_mode):
                    path.chmod(stat.S_IMODE(status.st_mode))  # a new owner clears setuid and setgid
                if status.st_nlink > 1 and not stat.S_ISDIR(status.st_mode):
                    linked.add(status.st_ino)


def _renumbered(then: dict[str, str], now: dict[str, str]) -> dict[int, int]:
    numbers = {name: int(number) for number, name in now.items()}
    return {int(number): numbers[name] for number, name in then.items() if name in numbers}
