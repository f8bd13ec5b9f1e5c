"""Choose the apt sources for machine images and mirrors: this machine's own, but only Debian's main suites."""

from __future__ import annotations

import os
import platform
import re
from collections.abc import Iterable, Mapping
from pathlib import Path

from bootstrap.base.process import run
from bootstrap.topology import debian

FOLDER_VARIABLE = "_UTOPIA_ETC_APT"  # for builds on an admin node whose topology names other sources
ETC_APT = Path(os.environ.get(FOLDER_VARIABLE, "/etc/apt"))
_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
_ACQUIRE = tuple(f"Acquire::{topic}" for topic in ("http", "https", "ftp", "Retries", "Check-", "Max-", "Queue-"))
_ONE_LINE = re.compile(r"^deb\s+(?:\[(?P<options>[^]]*)\]\s+)?(?P<uri>\S+)\s+(?P<suite>\S+)\s+(?P<components>.+)$")


def release(etc_apt: Path = ETC_APT) -> debian.Release:
    """Return the Debian release that this machine has sources for. If it has several: its own, else the newest.

    A machine without any, such as one with Ubuntu, gets the oldest release from Debian's own servers.
    """
    found = [each for each in debian.RELEASES if text(each.codename, etc_apt)]
    own = platform.freedesktop_os_release().get("VERSION_CODENAME")
    return next((each for each in found if each.codename == own), found[-1] if found else debian.RELEASES[0])


def text(codename: str, etc_apt: Path = ETC_APT) -> str:
    """Return the sources of a Debian release in deb822 format, or "" without its main suite."""
    stanzas = [each for file in _files(etc_apt) for each in _stanzas(file, codename)]
    return "\n".join(stanzas) if any(re.search(rf"(?m)^Suites: {codename}( |$)", each) for each in stanzas) else ""


def of_release(wanted: debian.Release, etc_apt: Path = ETC_APT) -> str:
    """Return the sources of any Debian release. Without some for it: those of this machine's release, renamed.

    Return "" for a machine without sources of Debian. mmdebstrap then uses Debian's own servers.
    """
    own = release(etc_apt)
    return text(wanted.codename, etc_apt) or text(own.codename, etc_apt).replace(own.codename, wanted.codename)


def missing_keyring() -> dict[str, str]:
    """Return the file with Debian's keys and its package, if this machine does not have it."""
    return {} if Path(_KEYRING).exists() else {_KEYRING: "debian-archive-keyring"}


def acquire_options() -> str:
    """Return this machine's settings for downloads (proxy, certificates, validity) as lines of apt.conf."""
    lines = run(["apt-config", "dump"]).out.splitlines()
    return "".join(f"{line}\n" for line in lines if line.startswith(_ACQUIRE) and not line.endswith(' "";'))


def proxies() -> dict[str, str]:
    """Return apt's proxy for each scheme that Debian's sources use here."""
    found = re.findall(r'(?mi)^Acquire::(https?)::Proxy "(\w+://.*)";$', acquire_options())
    sources = of_release(release()) or "http://"
    return {scheme.lower(): proxy for scheme, proxy in found if f"{scheme.lower()}://" in sources}


def stanza(uris: str, suites: Iterable[str], components: Iterable[str], key: str) -> str:
    """Return one source in deb822 format. Without a `key`, it has Debian's."""
    fields = {"URIs": uris, "Suites": " ".join(suites), "Components": " ".join(components)}
    lines = "".join(f"{name}: {value}\n" for name, value in fields.items() if value)
    return f"Types: deb\n{lines}Signed-By: {key or _KEYRING}\n"


def _files(etc_apt: Path) -> Iterable[Path]:
    main = etc_apt / "sources.list"
    parts = etc_apt / "sources.list.d"
    yield from [main] if main.is_file() else []
    yield from sorted(part for part in parts.glob("*") if part.suffix in {".list", ".sources"})


def _stanzas(file: Path, codename: str) -> Iterable[str]:
    content = file.read_text(encoding="utf-8", errors="replace")
    if file.suffix == ".sources":
        for block in re.split(r"\n\s*\n", content):
            fields = dict(re.findall(r"(?m)^([A-Za-z-]+):[ \t]*(.*)$", block))
            if fields.get("Enabled", "yes").lower() != "no" and "deb" in fields.get("Types", "").split():
                yield from _stanza(codename, fields)
        return
    for line in content.splitlines():
        found = _ONE_LINE.match(line.strip())
        if found:
            options = dict(option.split("=", 1) for option in (found["options"] or "").split() if "=" in option)
            key = options.get("signed-by", "")
            fields = {"URIs": found["uri"], "Suites": found["suite"], "Components": found["components"]}
            yield from _stanza(codename, {**fields, "Signed-By": key})


def _stanza(codename: str, fields: Mapping[str, str]) -> Iterable[str]:
    """Yield a source that is a part of this Debian release. Repositories of other vendors do not belong there."""
    suites = {codename, f"{codename}-updates", f"{codename}-security"}
    wanted = [suite for suite in fields.get("Suites", "").split() if suite in suites]
    if wanted and "main" in fields.get("Components", "").split():
        uris = " ".join(map(_direct, fields.get("URIs", "").split()))
        yield stanza(uris, wanted, ["main"], fields.get("Signed-By", "").strip())


def _direct(uri: str) -> str:
    """Replace a file that lists mirrors, as in Debian's cloud images, by its first one. Our images lack that file."""
    listed = re.fullmatch(r"mirror\+file:(?://)?(/.+)", uri)
    if not listed or not Path(listed[1]).is_file():
        return uri
    first = re.search(r"(?m)^[^#\s]\S*", Path(listed[1]).read_text(encoding="utf-8", errors="replace"))
    return first[0] if first else uri
