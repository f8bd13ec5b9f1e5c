"""Define the folders: our own files, the state of each environment, and the cache."""

from __future__ import annotations

import os
from pathlib import Path

import bootstrap

PACKAGE = bootstrap.SHIPPED.parent
INSTALLED = bootstrap.SHIPPED.is_dir()
# The top of the repository, or its copy in an installation. That copy lacks `bootstrap/`, and is never written to.
CHECKOUT = bootstrap.SHIPPED if INSTALLED else PACKAGE.parent
PILLAR = CHECKOUT / "pillar"
SALT = CHECKOUT / "salt"
NODE_PROGRAMS = CHECKOUT / "services" / "node"


def as_in_checkout(path: Path) -> Path:
    """Return the place of a file in the repository's layout. Hashes of names use it, to be equal everywhere."""
    if path.is_relative_to(CHECKOUT) or not path.resolve().is_relative_to(PACKAGE):
        return path
    return CHECKOUT / path.resolve().relative_to(PACKAGE.parent)


def doc(page: str) -> str:
    """Return the path of a page of the documentation, for messages."""
    return str(CHECKOUT / "docs" / page) if INSTALLED else f"docs/{page}"


def state_dir(env: str) -> Path:
    """Return the folder for an environment's keys, secrets, CA, journal and SSH configuration (mode 0700).

    `UTOPIA_STATE_DIR`, else `$XDG_STATE_HOME/utopia`, else `~/.local/state/utopia`.
    """
    path = state_path(env)
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    return path


def state_path(env: str) -> Path:
    """Return the same folder without creating it."""
    return _base("UTOPIA_STATE_DIR", "XDG_STATE_HOME", ".local/state") / env


def cache_dir() -> Path:
    """Return the folder for files that can be downloaded or built again. `UTOPIA_CACHE_DIR` moves it."""
    path = _base("UTOPIA_CACHE_DIR", "XDG_CACHE_HOME", ".cache")
    path.mkdir(parents=True, exist_ok=True)
    return path


def _base(own: str, xdg: str, home: str) -> Path:
    if own in os.environ:
        return Path(os.environ[own]).expanduser().absolute()
    if os.environ.get(xdg):
        return Path(os.environ[xdg]) / "utopia"
    return Path.home() / home / "utopia"
