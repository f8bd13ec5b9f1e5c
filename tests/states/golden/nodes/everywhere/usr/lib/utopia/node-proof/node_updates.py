# managed by Salt - edit services/node/self_check/node_updates.py
"""Count the security updates that this node and the base image lack. A timer runs this; node_pending.py reads it.

apt gets package lists of its own here. So a count takes no lock from a run, and does not change what a run installs.
"""

import argparse
import json
import re
import sys
import tarfile
import tempfile
import time
import zlib
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import IO, Any

import on_node  # of bootstrap/operations/updates; Salt installs it beside this file

Json = dict[str, Any]
OS_RELEASE = Path("/usr/lib/os-release")
FROZEN_DAYS = 30  # Debian publishes fixes every week
_ERRORS = (on_node.FailedError, OSError, ValueError, LookupError, EOFError, tarfile.TarError, zlib.error)
_SECURITY = re.compile(r"^ +\d+ \S+ (?:\S*-)?security\b", re.MULTILINE)  # a suite, as `apt-cache policy` prints it
_FLAT = re.compile(r"^ +\d+ \S+ \S* Packages$", re.MULTILINE)  # a source without suites, such as the admin node
_STATUS, _RELEASE = "var/lib/dpkg/status", "usr/lib/os-release"
# The host's hooks maintain the host's own lists and caches.
_CONFIG = """\
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear Acquire::Languages;
Acquire::Languages "none";
Dir::Cache "{scratch}";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "sources.bin";
Dir::Log "{scratch}";
Dir::Etc::Preferences "{scratch}/preferences";
"""


def main(folder: Path, pinned: Sequence[str], image: Path | None) -> int:
    """Write host.json and image.json into `folder`. Return 1 if a count has failed."""
    done = [_record(folder / "host.json", partial(_of_host, folder, pinned))]
    if image:
        done.append(_record(folder / "image.json", partial(_of_image, folder, image)))
    else:
        (folder / "image.json").unlink(missing_ok=True)
    return int(not all(done))


def _record(file: Path, count: Callable[[Path], Json]) -> bool:
    """Count, and keep the day on which each update was first seen. After a failure, the last result stays."""
    now = time.time()
    try:
        last = dict(json.loads(file.read_bytes()))
    except (FileNotFoundError, ValueError, TypeError):
        last = {}
    try:
        with tempfile.TemporaryDirectory() as scratch:
            Path(scratch, "apt.conf").write_text(_CONFIG.format(scratch=scratch))
            found = count(Path(scratch))
        for name, update in found["packages"].items():
            before = last.get("packages", {}).get(name, {})
            update["since"] = before["since"] if before.get("installed") == update["installed"] else now
        found |= {"at": now, "changed": last["changed"] if last.get("sources") == found["sources"] else now}
        if (days := (now - found["changed"]) // 86400) >= FROZEN_DAYS:
            found |= {"at": last["at"], "error": f"its package sources are unchanged for {days:.0f} days"}
    except _ERRORS as error:
        text = re.sub(r"://\S*@", "://", " ".join(str(error).split()))  # a source or a proxy may have a password
        found = last | {"error": text[:300] or type(error).__name__}
    print(f"{file.stem}: {found.get('error') or ' '.join(found['packages']) or 'no security updates'}")
    file.with_suffix(".new").write_text(json.dumps(found))
    file.with_suffix(".new").replace(file)
    return "error" not in found


def _of_host(folder: Path, pinned: Sequence[str], scratch: Path) -> Json:
    (scratch / "preferences").write_text(on_node.preferences(pinned))
    return _count(folder / "lists", scratch, [])


def _of_image(folder: Path, image: Path, scratch: Path) -> Json:
    written, files = image.stat().st_mtime, _files(image)
    (scratch / "status").write_text(files[_STATUS])
    options = [f"-oDir::State::status={scratch}/status", "-oDir::Etc::PreferencesParts=/dev/null"]
    ours, its, lists = _codename(OS_RELEASE.read_text()), _codename(files[_RELEASE]), folder / "lists"
    if ours != its:  # the image has the release of the computer that built it
        _copy_sources(ours, its, scratch / "sources")
        options += ["-oDir::Etc::SourceList=/dev/null", f"-oDir::Etc::SourceParts={scratch}/sources"]
        options.append("-oAPT::Default-Release=")
        lists = folder / "image-lists"
    return _count(lists, scratch, options) | {"file": str(image), "written": written}


def _count(lists: Path, scratch: Path, more: Sequence[str]) -> Json:
    """Return the security updates, also of held packages. Where a source does not mark them, each update counts."""
    options = ["--quiet", f"-c{scratch}/apt.conf", f"-oDir::State::lists={lists}", *more]
    state = _refresh(lists, options)
    sources = on_node._run("apt-cache", *options, "policy")
    if " Packages\n" not in sources:
        raise ValueError("apt has no package source")
    updates, kept = on_node.pending(["apt-get", *options])
    names = [*(name for name, (old, _) in updates.items() if old), *kept]
    tables = on_node._run("apt-cache", *options, "policy", *names) if names else ""
    packages = {}
    # All newer versions count, because a point release can supersede a fix.
    for name, newer, installed in re.findall(r"^([^\s:]+)\S*\n((?: .*\n)*?) \*\*\* (\S+)", tables, re.MULTILINE):
        if (marked := _SECURITY.search(newer)) or _FLAT.search(newer) or not _SECURITY.search(sources):
            packages[name] = {"installed": installed, "marked": bool(marked)}
    return {"packages": packages, "sources": state}


def _refresh(lists: Path, options: Sequence[str]) -> int:
    """Fetch the lists, and return their checksum. apt would trust a list that a power cut has emptied."""

    def checksum() -> int:
        value = 0
        for file in filter(Path.is_file, sorted(lists.glob("*_*"))):
            value = zlib.crc32(file.read_bytes(), value)
        return value

    record = lists.with_suffix(".crc")
    (lists / "partial").mkdir(parents=True, exist_ok=True)
    if not record.exists() or record.read_bytes() != b"%d" % checksum():
        for file in lists.glob("*_*"):
            file.unlink()
    on_node._run("apt-get", *options, "update", "--error-on=any")
    record.write_bytes(b"%d" % (state := checksum()))
    return state


def _codename(release: str) -> str:
    if found := re.search(r'^VERSION_CODENAME="?(\w+)', release, re.MULTILINE):
        return found[1]
    raise ValueError("os-release names no release of Debian")


def _copy_sources(ours: str, its: str, target: Path) -> None:
    """Write the node's sources of its own release of Debian, for another release."""
    places = on_node._run("apt-config", "shell", "A", "Dir::Etc::SourceList/f", "B", "Dir::Etc::SourceParts/d")
    first, parts = map(Path, re.findall("'(.*)'", places))
    target.mkdir()
    for number, file in enumerate(filter(Path.is_file, (first, *parts.glob("*.list"), *parts.glob("*.sources")))):
        if ours in (text := file.read_text()):
            (target / f"{number}{file.suffix}").write_text(text.replace(ours, its))


def _files(image: Path) -> dict[str, str]:
    """Return dpkg's database and the release of an OCI layout."""
    found = {}
    with tarfile.open(image) as archive:

        def blob(descriptor: Json) -> IO[bytes]:
            return _content(archive, f"blobs/{descriptor['digest'].replace(':', '/')}")

        for layer in json.load(blob(json.load(_content(archive, "index.json"))["manifests"][0]))["layers"]:
            with tarfile.open(fileobj=blob(layer), mode="r|*") as files:
                for member in files:
                    if (name := member.name.removeprefix("./")) in (_STATUS, _RELEASE):
                        found[name] = _content(files, member).read().decode()
    if missing := {_STATUS, _RELEASE} - found.keys():
        raise ValueError(f"{image} has no {min(missing)}")
    return found


def _content(archive: tarfile.TarFile, member: str | tarfile.TarInfo) -> IO[bytes]:
    if content := archive.extractfile(member):
        return content
    raise ValueError(f"{member} is not a file")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("pinned", nargs="*", help="packages that `bootstrap cluster` installs")
    parser.add_argument("--image", type=Path)
    sys.exit(main(**vars(parser.parse_args())))
