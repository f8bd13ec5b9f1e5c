"""Download one file of a project: `python pip_fetch.py PROJECT FILE TARGET`.

This uses pip's own session, so address, certificates, proxies and logins are those of the operator. `pip download`
rejects files that are not Python projects. It runs as its own process, because pip's internals may change.
"""

import errno
import html
import importlib
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urljoin, urlsplit


@contextmanager
def index() -> Iterator[tuple[Any, Callable[[str], list[str]]]]:
    """Yield pip's session, and a function that returns the addresses of a project's pages."""
    # Not an import statement: mypy would check all of pip, which has more modules than `bootstrap`.
    command = importlib.import_module("pip._internal.commands").create_command("download")
    options, _ = command.parse_args(["placeholder"])
    with command.main_context():
        session = command.get_default_session(options)
        scope = command._build_package_finder(options, session).search_scope
        yield (
            session,
            lambda project: [url for url in scope.get_index_urls_locations(project) if url.startswith("http")],
        )


def fetch(project: str, file: str, target: Path) -> str:
    """Write `target` and return "", or return the error."""
    with index() as (session, pages):
        tried = []
        for page in pages(re.sub(r"[-_.]+", "-", project).lower()):
            answer = session.get(page, headers={"Accept": "text/html"})
            if answer.status_code != 200:
                tried.append(f"{_named(page)}: HTTP {answer.status_code}")
                continue
            links = [urljoin(answer.url, html.unescape(link)) for link in re.findall(r'href="([^"]+)"', answer.text)]
            found = [link.partition("#")[0] for link in links if unquote(urlsplit(link).path).endswith(f"/{file}")]
            if not found:
                tried.append(f"{_named(page)}: has no file {file}")
                continue
            with session.get(found[0], stream=True) as download:
                if download.status_code != 200:
                    tried.append(f"{_named(found[0])}: HTTP {download.status_code}")
                    continue
                with target.open("wb") as out:
                    for piece in download.iter_content(1 << 20):
                        out.write(piece)
            return ""
    return "; ".join(tried) or "pip has no package index configured (--no-index)"


def _named(url: str) -> str:
    """Return the URL without a login."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.hostname}{parts.path}"


if __name__ == "__main__":
    try:
        problem = fetch(sys.argv[1], sys.argv[2], Path(sys.argv[3]))
    except OSError as error:  # network errors of requests and a full disk are OSErrors
        problem = f"{type(error).__name__}: {error}"
        if error.errno == errno.ENOSPC:
            sys.exit(errno.ENOSPC)
    if problem:
        sys.stderr.write(f"{problem}\n")
        sys.exit(1)
