"""Blocking code sends HTTP with `utopia_lib/http/blocking.py`, or with a plain `urlopen`."""

import re

import pytest

from bootstrap.base import paths

OWN_PLUMBING = re.compile(
    r"^\s*(import (http\.client|urllib3)|from (http\.client|urllib3)\b|from http import .*\bclient\b)"
    r"|\b(build_opener|OpenerDirector)\(",
    re.MULTILINE,
)
FOLDERS = ("bootstrap", "packaging", "salt", "services", "utopia", "utopia_lib")
ALLOWED = {  # a reason, and its files and folders
    "the client itself": ("utopia_lib/http/blocking.py",),
    "they run on Debian's or Salt's Python, or must stay small, as executors do": (
        "salt/",
        "services/agent/",
        "services/database/",
        "services/node/",
        "utopia_lib/http/docker.py",
    ),
    "the contracts share no client with what they judge": ("bootstrap/contracts/", "bootstrap/ssh/tunnel/web.py"),
    "it catches an error of a plain `urlopen`, which knows proxies, redirects and `file:`": (
        "bootstrap/artifacts/fetching.py",
    ),
    "S3 has a client of its own": ("services/backup/damage/bucket.py",),
}


def test_no_other_file_has_a_client_of_its_own():
    found = [
        str(file.relative_to(paths.CHECKOUT))
        for folder in FOLDERS
        for file in (paths.CHECKOUT / folder).rglob("*.py")
        if OWN_PLUMBING.search(file.read_text())
    ]
    allowed = sum(ALLOWED.values(), ())
    assert [file for file in found if not file.startswith(allowed)] == [], "use utopia_lib.http.blocking"
    assert [place for place in allowed if not any(file.startswith(place) for file in found)] == [], "remove these"


@pytest.mark.parametrize(
    "source",
    ["import http.client", "    from http import HTTPStatus, client", "from urllib3.util import a", "a.build_opener()"],
)
def test_other_clients_are_found(source):
    assert OWN_PLUMBING.search(source)
