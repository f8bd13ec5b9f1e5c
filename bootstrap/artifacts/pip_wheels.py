"""Download the wheels of a lock file: `python -m bootstrap.artifacts.pip_wheels LOCK FOLDER [PYTHON,... PLATFORM,...]`.

pip examines every file of every release of a project, which takes five times the work of the downloads. Here the
locked hashes choose the files. This prints the projects that it has found for all these Pythons, by default for the
running one. The caller leaves the others to pip, which also reports the errors.

It needs nothing but pip: it also runs before our own environment exists.
"""

import hashlib
import html
import importlib
import re
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urljoin

from bootstrap.artifacts import pip_fetch

_AT_ONCE = 6
_REQUIREMENT = re.compile(r"(?m)^([\w.-]+)==(.*(?:\n[ \t].*)*)")
_LINK = re.compile(r'href="([^"#]+\.whl)#sha256=(\w{64})"')
_tags = importlib.import_module("pip._vendor.packaging.tags")  # see pip_fetch.py


def fetch(lock: str, folder: Path, targets: Sequence[Sequence[Any]]) -> list[str]:
    """Return the projects whose wheels are now in `folder`. `targets`: the tags of each Python, the best first."""
    locked = {name: set(re.findall(r"sha256:(\w{64})", rest)) for name, rest in _REQUIREMENT.findall(lock)}
    ranks = [{tag: rank for rank, tag in enumerate(tags)} for tags in targets]
    with pip_fetch.index() as (session, pages), ThreadPoolExecutor(_AT_ONCE) as pool:
        session.auth.prompting = False

        def is_fetched(project: str) -> bool:
            try:
                links = dict(link for page in pages(project) for link in _links(session, page, locked[project]))
                chosen = {_best(links, each) for each in ranks}
                return all(url and _download(session, url, links[url], folder) for url in chosen)
            except OSError:  # pip tries again, and explains a failure
                return False

        return [name for name, done in zip(locked, pool.map(is_fetched, locked), strict=True) if done]


def _links(session: Any, page: str, hashes: Collection[str]) -> Iterator[tuple[str, str]]:
    """Yield the address and the hash of each locked wheel on a page of the index."""
    answer = session.get(page, headers={"Accept": "text/html"})
    for link, digest in _LINK.findall(answer.text) if answer.ok else ():
        if digest in hashes:
            yield urljoin(answer.url, html.unescape(link)), digest


def _best(urls: Collection[str], ranks: Mapping[Any, int]) -> str:
    """Return the wheel that pip would choose, or "" if none fits."""
    fitting = [
        (ranks[tag], url)
        for url in urls
        for tag in _tags.parse_tag("-".join(_file(url).removesuffix(".whl").split("-")[-3:]))
        if tag in ranks
    ]
    return min(fitting)[1] if fitting else ""


def _download(session: Any, url: str, digest: str, folder: Path) -> bool:
    answer = session.get(url, headers={"Accept-Encoding": "identity"})
    if not answer.ok or hashlib.sha256(answer.content).hexdigest() != digest:
        return False
    part = folder / f"{digest}.part"
    try:
        part.write_bytes(answer.content)
        part.replace(folder / _file(url))
    finally:
        part.unlink(missing_ok=True)
    return True


def _file(url: str) -> str:
    return unquote(url).rpartition("/")[2]


def tags_of(python: str, platforms: Sequence[str]) -> list[Any]:
    """Return the tags of the wheels that this version of CPython can install, the best first."""
    major, minor = map(int, python.split("."))
    own = f"cp{major}{minor}"
    return [
        *_tags.cpython_tags((major, minor), [own], platforms),
        *_tags.compatible_tags((major, minor), own, platforms),
    ]


def _main(lock: str, folder: str, pythons: str = "", platforms: str = "") -> None:
    targets = [tags_of(python, platforms.split(",")) for python in pythons.split(",") if python]
    found = fetch(Path(lock).read_text(encoding="utf-8"), Path(folder), targets or [list(_tags.sys_tags())])
    sys.stdout.write("".join(f"{name}\n" for name in found))


if __name__ == "__main__":
    _main(*sys.argv[1:])
