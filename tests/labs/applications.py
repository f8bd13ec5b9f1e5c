"""Applications in their folders, and the commands of their developer."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import yaml

from bootstrap.base import paths
from utopia_lib.base.errors import Exit

POSTGRES = {"DATABASE_URL": {"engine": "postgres", "version": 15}}  # also on Debian 13
_REQUEST = """import sys, urllib.request
print(urllib.request.urlopen("http://127.0.0.1:8000", sys.argv[1].encode() or None).read().decode(), end="")"""


@dataclass(frozen=True)
class Application:
    environment: str
    folder: Path

    def write(self, **settings: Any) -> Self:
        """Add settings to utopia.yaml."""
        self.folder.mkdir(exist_ok=True)
        file = self.folder / "utopia.yaml"
        file.write_text(yaml.safe_dump((yaml.safe_load(file.read_text()) if file.exists() else {}) | settings))
        return self

    def utopia(self, words: str, *command: str, status: int | None = Exit.OK, given: str = "") -> str:
        """Run a command, check its exit status, and return its output."""
        done = self.attempt(words, *command, given=given)
        assert status in (None, done.returncode), f"$ utopia {words}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout

    def attempt(self, words: str, *command: str, given: str = "") -> subprocess.CompletedProcess[str]:
        """Run a command that may fail."""
        line = [sys.executable, "-m", "utopia.cli", *words.split(), "-e", self.environment]
        line += ["--", *command] if command else []
        done = subprocess.run(
            line, cwd=self.folder, input=given, capture_output=True, text=True, timeout=900, check=False
        )
        print(f"$ utopia {words}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")  # noqa: T201 - for a failed test
        return done

    def kill_after_acceptance(self, words: str) -> Any:
        """Run a command until the console has accepted its set, and return that set."""
        line = [sys.executable, "-u", "-m", "utopia.cli", *words.split(), "--json", "-e", self.environment]
        with subprocess.Popen(line, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
            try:
                return next(each["accepted"] for each in map(json.loads, client.stdout) if "accepted" in each)
            finally:
                client.kill()

    def document(self, words: str, status: int | None = Exit.OK) -> Any:
        """Return the last line of a command's JSON."""
        return json.loads(self.utopia(f"{words} --json", status=status).splitlines()[-1])


class Orders(Application):
    """The example `orders`: Django with PostgreSQL. `app`: another application than that of the file."""

    def write(self, **settings: Any) -> Self:
        if not (self.folder / "Dockerfile").exists():
            shutil.copytree(paths.CHECKOUT / "examples" / "orders", self.folder, dirs_exist_ok=True)
            super().write(databases=POSTGRES, update={"watch": 0})
        return super().write(**settings)

    def add(self, item: str, app: str = "") -> None:
        self._request(f"item={item}", app)

    def items(self, app: str = "") -> list[str]:
        """Return the rows as Django reads them, the newest first."""
        return [line.partition(":")[0] for line in self._request("", app).splitlines()]

    def databases(self) -> list[dict[str, str]]:
        return self.document("database list")["databases"]

    def _request(self, body: str, app: str) -> str:
        return self.utopia(f"exec -a {app}" if app else "exec", "python3", "-c", _REQUEST, body)
