"""Define what a host is told. footprint.py fills it in."""

from typing import TypedDict


class Part(TypedDict):
    """`paths`: patterns for files and whole folders."""

    paths: list[str]
    users: list[str]


class Component(Part):
    """`own_units`: names that only we use. `shared_units`, `replaced`, `beside`, `folder`: as in shared.yaml."""

    signs: list[str]
    own_units: list[str]
    shared_units: list[str]
    written_units: list[str]
    started_units: list[str]
    replaced: list[str]
    beside: list[str]
    folder: str


class Folder(TypedDict):
    """The folder of a setting. Unless it is ours as a `whole`, only its `entries` are."""

    path: str
    entries: list[str]
    whole: bool


class Kept(TypedDict):
    """A folder with the `kind` data or backups. Without `entries`, all of it is."""

    path: str
    entries: list[str]
    kind: str
    component: str
    delete: bool


class Order(TypedDict):
    """`packages`: those that we may have installed by name. `spared`: paths that stay in any case."""

    platform: Part
    signs: list[str]
    components: dict[str, Component]
    folders: list[Folder]
    kept: list[Kept]
    packages: dict[str, Part]
    docker_keys: list[str]
    name_server: str
    images: list[str]
    kept_images: list[str]
    spared: list[str]


class Record(TypedDict):
    """What the host had when the removal began. The removal destroys the evidence, so a second run reads this.

    `since`: when the platform came (Unix time). `folders`: those of settings that our files on the host name.
    `held`: our packages that must stay. `containers`: those of the owner that must run again.
    """

    since: float
    components: list[str]
    units: list[str]
    folders: list[str]
    packages: list[str]
    displaced: list[str]
    held: dict[str, str]
    containers: list[str] | None
