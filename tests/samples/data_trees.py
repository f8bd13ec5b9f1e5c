"""Make folders with all kinds of entries, and describe them."""

import os
import random

NAMES = ("plain", "with space", "line\nbreak", "ü", os.fsdecode(b"\xff"), "-rf", "..a", "x" * 200)
MODES = (0o700, 0o755, 0o2770, 0o1777, 0o4711)


def grow(top, seed):
    """Fill a folder with all kinds of entries."""
    chance, folders, others = random.Random(seed), [top], []
    top.mkdir(parents=True)
    for number in range(40):
        path, kind = chance.choice(folders) / f"{chance.choice(NAMES)}{number}", chance.randrange(6)
        if kind == 0:
            path.mkdir()
        elif kind == 1:
            path.symlink_to(chance.choice(["..", "missing", str(top.parent)]))
        elif kind == 2 and others:
            os.link(chance.choice(others), path, follow_symlinks=False)
        elif kind == 3:
            os.mkfifo(path)
        else:
            with path.open("wb") as file:
                file.seek(chance.choice([0, 0, 3 << 20]))
                file.write(chance.randbytes(chance.choice([0, 1, 70_000])))
                file.truncate(file.tell() + chance.choice([0, 1 << 20]))
        (others if kind else folders).append(path)
    for path in (*others, *folders):
        if os.geteuid() == 0:
            os.chown(path, chance.randrange(2000), chance.randrange(2000), follow_symlinks=False)
        if not path.is_symlink():
            path.chmod(chance.choice(MODES))
        os.utime(path, ns=(1, chance.randrange(1 << 60)), follow_symlinks=False)


def described(top):
    """Return all that a copy keeps, without the code under test."""
    found, groups = {}, {}
    for path in (top, *top.rglob("*")):
        status, name = path.lstat(), str(path.relative_to(top))
        content = path.readlink() if path.is_symlink() else path.read_bytes() if path.is_file() else None
        found[name] = (status.st_mode, status.st_uid, status.st_gid, status.st_mtime_ns, content)
        groups.setdefault(status.st_ino, set()).add(name)
    return found, sorted(map(sorted, groups.values()))
