"""Name the image of a database by its content: VERSION[-from-VERSION][-with-EXTENSION...]. Pure.

A plain tag may have the program of release 0.4.0, which would ignore newer settings. They ask for `-with-settings`.
"""

from __future__ import annotations

from itertools import combinations, combinations_with_replacement

from utopia_lib.model.databases import server
from utopia_lib.model.definition.databases import ENGINES
from utopia_lib.model.definition.settings.databases import EXTENSIONS
from utopia_lib.model.image_name import ImageName

_WITH, _SETTINGS, _STANDBY = "-with-", "settings", "standby"
_PATRONI = "patroni/trixie"  # with that of bookworm, a thawed primary can overwrite the lock of its successor


def of(database: server.Server, former: str = "") -> str:
    """Return the tag that a database needs. `former`: a version whose data it must read."""
    return server.tag(database.engine, database.version, former) + suffix(database)


def suffix(database: server.Server) -> str:
    """Return the part that follows from its settings."""
    parts = [*database.extensions, *([_STANDBY] if database.standby else [])]
    if parts or database.further or database.sort or not database.evict:
        return _WITH + ("-".join(parts) or _SETTINGS)
    return ""


def suffix_in(image: str) -> str:
    """Return that part of an image's tag."""
    return "".join(ImageName.of(image).tag.partition(_WITH)[1:])


def former(image: str) -> str:
    """Return the older version whose backups an image can read, or an empty text."""
    return ImageName.of(image).tag.partition(_WITH)[0].partition("-from-")[2]


def packages(engine: str, tag: str) -> list[str]:
    """Return each package of an image as NAME/RELEASE."""
    known, (versions, _, more) = ENGINES[engine], tag.partition(_WITH)
    extensions = [each for name, each in EXTENSIONS.items() if name in more.split("-")]
    return [
        f"{package.format(version=version)}/{known.versions[version]}"
        for version in versions.split("-from-")
        for package in (*known.packages, *(name for each in extensions for name in each.get(version, ())))
    ] + ([_PATRONI] if _STANDBY in more.split("-") else [])


def offered() -> list[str]:
    """Return all images as ENGINE:TAG."""
    found = []
    for name, engine in ENGINES.items():
        for old, new in combinations_with_replacement(engine.versions, 2):
            own = sorted(each for each, versions in EXTENSIONS.items() if name == "postgres" and new in versions)
            own += [_STANDBY] if name == "postgres" else []
            choices = ("-".join(each) for size in range(len(own) + 1) for each in combinations(own, size))
            plain = f"{name}:{server.tag(name, new, old)}"
            found += [plain, *(plain + _WITH + (each or _SETTINGS) for each in choices)]
    return list(dict.fromkeys(found))
