"""Drive Debian's Chromium without a screen with Playwright, and check pages with axe-core. All three are fetched once.

Playwright's wheel has its own driver. It downloads no browser if it gets the path of one.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness.locked_packages import installed

from bootstrap.artifacts.store import Store
from bootstrap.base import engine
from bootstrap.topology import catalogue
from bootstrap.topology.catalogue import Entry, Source

SHELL = Path("/usr/lib/chromium/chromium-headless-shell")  # needs half of the CPU time of `chromium --headless`
LOCK = Path(__file__).parents[1] / "services" / "console" / "pages" / "requirements.lock"
AXE = Entry(
    name="axe-core",
    version="4.14.1",
    file="axe-core-4.14.1.tgz",
    sha256="e6b0ce02b84d892e2e33e403485e7f3d6c29e2be6df65daf44d89ba564139745",
    size=None,
    licence="MPL-2.0",
    end_of_life=None,
    image=None,
    sources=(Source("npm", "axe-core@4.14.1"),),
)
# Chromium fails requests with ERR_NETWORK_CHANGED whenever another test starts or removes a container, even those to
# loopback. With this library, it cannot watch the machine's interfaces.
WITHOUT_NETLINK = """
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
int socket(int family, int type, int protocol) {
    return syscall(SYS_socket, family == AF_NETLINK ? AF_UNSPEC : family, type, protocol);
}
"""


def quiet(_node: str, _text: str) -> None: ...


@contextmanager
def chromium() -> Iterator[Any]:
    """Yield a browser of Playwright."""
    engine.install({SHELL.name: SHELL.name, "g++": "g++"}, quiet, why="the dashboard is tested with a real browser")
    sys.path.append(str(installed("playwright", LOCK)))
    from playwright.sync_api import sync_playwright  # type: ignore[import-not-found]

    with sync_playwright() as playwright, tempfile.TemporaryDirectory() as folder:
        env = {**os.environ, "LD_PRELOAD": f"{folder}/without_netlink.so"}
        command = ["g++", "-shared", "-fPIC", "-o", env["LD_PRELOAD"], "-x", "c", "-"]
        subprocess.run(command, input=WITHOUT_NETLINK, text=True, check=True)
        browser = playwright.chromium.launch(executable_path=SHELL, args=["--no-sandbox", "--disable-gpu"], env=env)
        yield browser
        browser.close()


def scripts() -> tuple[str, str]:
    """Return the texts of htmx, as a release has it, and of axe-core."""
    entries = {"htmx": catalogue.load()["htmx"], AXE.name: AXE}
    found = Store(entries=entries).ensure(list(entries), quiet)
    return _member(found["htmx"].path, "package/dist/htmx.min.js"), _member(found[AXE.name].path, "package/axe.min.js")


def _member(archive: Path, name: str) -> str:
    with tarfile.open(archive) as files:
        file = files.extractfile(name)
        assert file
        return file.read().decode()


def accessibility_problems(page: Any, axe: str, *rules: str) -> list[str]:
    """Return the findings of axe-core on the open page, with all rules or only with these."""
    if page.evaluate("typeof axe === 'undefined'"):
        page.evaluate(axe)
    # Without `resultTypes`, axe also builds a selector for each element that passes.
    options = {"resultTypes": ["violations"], **({"runOnly": list(rules)} if rules else {})}
    found = json.loads(
        page.evaluate("options => axe.run(options).then(result => JSON.stringify(result.violations))", options)
    )
    return [f"{each['id']}: {each['help']}: {each['nodes'][0]['html'][:200]}" for each in found]
