"""Read and write the host's files, and run its programs. Paths are absolute texts; tests give them another root."""

import glob
import os
import re
import shutil
import subprocess
from pathlib import Path

UNITS = "/etc/systemd/system"
HOME = "/var/lib/utopia"
ORIGINALS = f"{HOME}/originals"
_MARK = re.compile(rb"managed by (Salt|bootstrap)", re.IGNORECASE)
_ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "LC_ALL": "C.UTF-8",
    "DEBIAN_FRONTEND": "noninteractive",
    "NEEDRESTART_SUSPEND": "1",
}
_TIMED_OUT, _MISSING = 124, 127


class HostError(Exception):
    """A step cannot go on. The text says why, and what to do."""


class Host:
    """It also collects the result of a step. `left`: what might be ours and stays, with the reason."""

    def __init__(self, root: str = "/") -> None:
        self.root = root.rstrip("/")
        self.changes = 0
        self.left: dict[str, str] = {}
        self.warnings: list[str] = []

    def at(self, path: str) -> Path:
        """Return the file for a path."""
        return Path(self.root + path)

    def exists(self, path: str) -> bool:
        """Return whether there is such a name, also if it is a broken link."""
        return os.path.lexists(self.at(path))

    def find(self, pattern: str) -> list[str]:
        """Return the paths that match."""
        whole = glob.escape(self.root) + pattern
        found = glob.glob(whole, recursive=True, include_hidden=True)  # noqa: PTH207 - Path omits broken links
        return sorted(path.removeprefix(self.root) for path in found)

    def text(self, path: str) -> str:
        """Return the content of a file, or "". `write` turns it into the same bytes."""
        return self.at(path).read_bytes().decode(errors="surrogateescape") if self.at(path).is_file() else ""

    def link(self, path: str) -> str:
        """Return the target of a link, or ""."""
        return str(self.at(path).readlink()) if self.at(path).is_symlink() else ""

    def is_marked(self, path: str) -> bool:
        """Return whether a file says that it is ours."""
        if not self.at(path).is_file() or self.link(path):
            return False
        with self.at(path).open("rb") as file:
            return bool(_MARK.search(file.read(200)))

    def is_damaged(self, path: str) -> bool:
        """Return whether a file that should be text is empty, or is none."""
        text = self.text(path)
        return self.at(path).is_file() and (not text or bool(re.search("[\0\udc80-\udcff]", text)))

    def write(self, path: str, text: str, *, like: str = "") -> None:
        """Replace a file durably. It keeps its owner and mode, or gets those of the file `like`."""
        file, content = self.at(path).resolve(), text.encode(errors="surrogateescape")
        model = self.at(like or path)
        if path in self.mounts():  # as /etc/hosts in a container
            file.write_bytes(content)
            return
        draft = file.with_name(f"{file.name}.utopia-new")
        draft.unlink(missing_ok=True)
        with os.fdopen(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as stream:
            stream.write(content)
            stream.flush()
            if model.exists():
                os.fchown(stream.fileno(), model.stat().st_uid, model.stat().st_gid)
                os.fchmod(stream.fileno(), model.stat().st_mode & 0o7777)
            os.fsync(stream.fileno())
        draft.replace(file)
        folder = os.open(file.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)

    def mounts(self) -> dict[str, tuple[str, str]]:
        """Return each mount point with its device, and the folder of that device which it shows."""
        rows = [
            [_unescaped(field) for field in line.split()] for line in self.text("/proc/self/mountinfo").splitlines()
        ]
        return {row[4]: (row[2], row[3]) for row in rows}

    def born(self, path: str) -> float:
        """Return when a file was created, or 0 if its file system does not know."""
        found = self.attempt("stat", "--format=%W", "--", str(self.at(path))).stdout.strip()
        return float(found) if found.isdigit() else 0

    def has(self, program: str) -> bool:
        """Return whether a program is installed."""
        return bool(shutil.which(program, path=_ENVIRONMENT["PATH"]))

    def attempt(self, *words: str, seconds: float = 1800) -> subprocess.CompletedProcess[str]:
        """Run a program. It has its own session, so that a lost connection does not stop dpkg halfway."""
        try:
            return subprocess.run(
                words,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                errors="replace",
                env=_ENVIRONMENT,
                timeout=seconds,
                start_new_session=True,
                check=False,
            )
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(words, _TIMED_OUT, "", f"no answer within {seconds:g} s")
        except FileNotFoundError:
            return subprocess.CompletedProcess(words, _MISSING, "", f"{words[0]} is not installed")

    def run(self, *words: str, seconds: float = 1800) -> str:
        """Return the output of a program. Raise HostError."""
        done = self.attempt(*words, seconds=seconds)
        if done.returncode:
            raise HostError(f"`{' '.join(words)[:120]}` failed: {reason(done)}")
        return done.stdout


def reason(done: subprocess.CompletedProcess[str]) -> str:
    """Return the last lines of a program."""
    return " | ".join((done.stderr.strip() or done.stdout.strip()).splitlines()[-4:]) or f"status {done.returncode}"


def is_below(path: str, folder: str) -> bool:
    """Return whether a path is the folder, or lies in it."""
    return path == folder or path.startswith(folder.rstrip("/") + "/")


def _unescaped(field: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda found: chr(int(found[1], 8)), field)
