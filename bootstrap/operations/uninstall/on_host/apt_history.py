"""Find the packages that we installed, in apt's history. That also works for releases that kept no record."""

import gzip
import re
import time
import zlib
from collections.abc import Collection

from .host import Host

_LOG = "/var/log/apt/history.log"
# Salt's pkg.installed, and salt/_states/fluent_package.py. The operator's states use Salt too, so the names decide.
_BY_STATES = re.compile(
    r"apt-get (-q -y -o DPkg::Options::=--force-confold -o DPkg::Options::=--force-confdef"
    r"|--quiet --yes -oDPkg::Lock::Timeout=300 -oDpkg::Options::=--force-confold) (.* )?install (?P<named>.*)"
)
# The builders of the admin node (bootstrap/base/engine.py).
_BY_BUILDERS = re.compile(r"apt-get --quiet -o DPkg::Lock::Timeout=\d+ install --yes --no-install-recommends ")
_PACKAGE = re.compile(r"([a-z0-9][a-z0-9+.-]*):[a-z0-9]+ \(")


def read(host: Host) -> str:
    """Return the history from its oldest part on. A part that is damaged proves nothing."""
    numbered = {int(found[1]): path for path in host.find(f"{_LOG}.*") if (found := re.search(r"log\.(\d+)", path))}
    parts = []
    for path in (*(numbered[number] for number in sorted(numbered, reverse=True)), _LOG):
        try:
            packed = path.endswith(".gz")
            parts.append(
                gzip.decompress(host.at(path).read_bytes()).decode(errors="replace") if packed else host.text(path)
            )
        except (OSError, EOFError, zlib.error):
            host.warnings.append(f"{path} is damaged, so the packages that it lists stay")
            parts.clear()  # the owner may have installed one of the older ones again
    return "\n\n".join(parts)


def ours(history: str, known: Collection[str], since: float) -> tuple[set[str], set[str]]:
    """Return the packages whose last installation was ours, and those of the owner that apt removed for them."""
    installed: set[str] = set()
    displaced: set[str] = set()
    for entry in history.split("\n\n"):
        fields = dict(re.findall(r"(?m)^([\w-]+): (.*)$", entry))
        new = set(_PACKAGE.findall(fields.get("Install", "")))
        gone = set(_PACKAGE.findall(f"{fields.get('Remove', '')} {fields.get('Purge', '')}"))
        if _is_ours(fields, known, since):
            displaced |= gone - installed
            installed |= new - displaced
        else:
            installed -= new
        installed -= gone
        displaced -= new
    return installed, displaced


def _is_ours(fields: dict[str, str], known: Collection[str], since: float) -> bool:
    try:
        if time.mktime(time.strptime(fields.get("Start-Date", ""), "%Y-%m-%d  %H:%M:%S")) < int(since):
            return False
    except ValueError:
        return False
    command = fields.get("Commandline", "")
    if found := _BY_STATES.search(command):
        words = [word for word in found["named"].split() if not word.startswith("-")]
        return all(re.split("[=_]", word.rpartition("/")[2])[0] in known for word in words)
    return bool(_BY_BUILDERS.search(command))
