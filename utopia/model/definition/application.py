"""Define what utopia.yaml describes, with all defaults.

A stored release lacks the fields that came after it. So `cpu_capped`, `grow` and `watch` default to what such a release
did, and `reading` has the defaults of a file.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Health:
    """How the platform checks an instance. `kind`: http, tcp or command. Times are in seconds."""

    kind: str = "tcp"
    path: str = ""
    command: str = ""
    every: int = 5
    failures: int = 3
    start: int = 60


@dataclass(frozen=True, slots=True)
class Place:
    """`apart`: at most one instance for each value of this attribute. `only`: attributes that a host must have."""

    apart: str = ""
    only: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Update:
    """`extra`: new instances that start before old ones stop. Times are in seconds.

    `grow`: several are replaced at once after the first has proved itself. `watch`: for how long after a deployment
    crashes and failed requests roll it back; 0 turns this off.
    `canary`: the percentage of requests with which a release is tried first, for at least `compare`.
    """

    extra: int = 1
    patience: int = 120
    stop: int = 20
    grow: bool = False
    watch: int = 0
    canary: int | None = None
    promote: str = ""
    compare: int = 120


@dataclass(frozen=True, slots=True)
class OwnUpdate:
    """`update` of a process or job. None means the application's value. What runs once has only `stop`."""

    extra: int | None = None
    patience: int | None = None
    stop: int | None = None


@dataclass(frozen=True, slots=True)
class Access:
    """Who may use a file. `owner`: USER or USER:GROUP, or empty for the container's user. `mode`: four octal digits."""

    owner: str = ""
    mode: str = "0444"


@dataclass(frozen=True, slots=True)
class File:
    """A file from the folder of utopia.yaml. `content` is in base64, and None until `files.attached` adds it."""

    source: str
    access: Access = field(default_factory=Access)
    content: str | None = field(default=None, repr=False)


@dataclass(frozen=True, slots=True)
class Page:
    """A `text` for the edges' plain page, or an HTML `file`. `html` is its content, once `files.attached` adds it."""

    text: str = ""
    file: str = ""
    html: str = field(default="", repr=False)


@dataclass(frozen=True, slots=True)
class Edge:
    """How the edges treat requests, on all routes. `timeout`: seconds of silence. `allow`: networks; none means all."""

    https_only: bool = False
    timeout: int | None = None
    allow: tuple[str, ...] = ()
    http2: bool = False
    sticky: bool = False
    compress: bool = False
    strict_headers: bool = False
    maintenance: bool = False
    maintenance_page: Page = Page()


@dataclass(frozen=True, slots=True)
class RouteOptions:
    """`port`: a name in `ports`, which `http2` is about. `strip` removes the route's path. `redirect`: a host name."""

    port: str = ""
    http2: bool = False
    strip: bool = False
    redirect: str = ""


@dataclass(frozen=True, slots=True)
class BuildSecret:
    """Where the building machine has the value of a secret: in the variable `env`, or in `file`."""

    env: str = ""
    file: str = ""


@dataclass(frozen=True, slots=True)
class Build:
    """How the image is built. Paths start at the folder of utopia.yaml. `dockerfile` is empty if none is named."""

    context: str = "."
    dockerfile: str = ""
    target: str = ""
    args: Mapping[str, str] = field(default_factory=dict)
    secrets: Mapping[str, BuildSecret] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class ReleaseCommand:
    """Runs once before the instances of a release start. Without `memory`, it has that of the application."""

    command: str | tuple[str, ...] = ()
    timeout: int = 600
    memory: int | None = None
    entrypoint: tuple[str, ...] | None = None
    config: Mapping[str, str] = field(default_factory=dict)
    update: OwnUpdate = field(default_factory=OwnUpdate)


@dataclass(frozen=True, slots=True)
class BackupCommand:
    """Runs in the instance before `data` is saved. With `folder`, only its content is saved, as that of `data`."""

    command: str | tuple[str, ...] = ()
    timeout: int = 600
    folder: str = ""


@dataclass(frozen=True, slots=True)
class ScheduledJob:
    """Runs at the times of a cron `schedule`. `timeout`: seconds for one attempt. `overlap`: runs need not wait."""

    command: str | tuple[str, ...] = ()
    schedule: str = ""
    timezone: str = "UTC"
    timeout: int = 3600
    retries: int = 0
    overlap: bool = False
    cpu: float | None = None
    memory: int | None = None
    entrypoint: tuple[str, ...] | None = None
    config: Mapping[str, str] = field(default_factory=dict)
    update: OwnUpdate = field(default_factory=OwnUpdate)


@dataclass(frozen=True, slots=True)
class Autoscale:
    """The range of a number of instances, and the load that each should have.

    `cpu`: percent of the setting `cpu`. `requests`: per second. `down_after`: seconds of lower load before some stop.
    """

    min: int = 1
    max: int = 1
    cpu: int | None = None
    requests: float | None = None
    down_after: int = 300

    def within(self, instances: int) -> int:
        """Return the nearest number in the range."""
        return max(self.min, min(self.max, instances))


@dataclass(frozen=True, slots=True)
class Process:
    """A worker beside the main process. Without `cpu` or `memory`, it has those of the application."""

    command: str | tuple[str, ...] = ()
    instances: int = 1
    cpu: float | None = None
    memory: int | None = None
    health: Health | None = None
    entrypoint: tuple[str, ...] | None = None
    config: Mapping[str, str] = field(default_factory=dict)
    update: OwnUpdate = field(default_factory=OwnUpdate)
    autoscale: Autoscale | None = None


@dataclass(frozen=True, slots=True)
class Database:
    """`name`: that of its own application, in the same team. What the file leaves out stays as the database has it."""

    engine: str
    name: str
    version: str = ""
    memory: int | None = None
    cpu: float | None = None
    scheme: str = ""
    variables: Mapping[str, str] = field(default_factory=dict, hash=False)  # each gets a part of the URL
    further: Mapping[str, str] = field(default_factory=dict, hash=False)  # variable -> another database of this server
    extensions: tuple[str, ...] = ()
    sort: str = ""
    evict: bool | None = None


@dataclass(frozen=True, slots=True)
class Preview:
    """Set by the console, never by a file. `of`: the parent's name; a database has none. `tcp`: the parent's."""

    name: str
    of: str = ""
    tcp: int | None = None


@dataclass(frozen=True, slots=True)
class Application:
    """An application in one environment.

    Without `port` it is a worker, which has no route. `image` is empty if the file names none. `command`: a text runs
    in a shell; a list does not. `data` is the folder in the container that stays on one host.
    `tcp` is the edges' port of an application that does not speak HTTP. The container
    finds the applications that it `uses` by name. `lines` has the line of each setting: health.every -> 12.
    Without `cpu_capped`, `cpu` is only a share, and the application may use idle processors.
    `secrets`: for each name, the path of its file in the container, or an empty text for a variable.
    `secret_access`: by name, for the files that have `owner` or `mode`. `files`: by their path in the container.
    `entrypoint`: None keeps that of the image, and no words remove it. `more_data`: the folders after the first.
    `private`: no edge serves it. `udp`: names in `ports`. `aliases`: for more host names, the entry of `uses`.
    `databases`: by the variable with the URL. Their names are in `uses`, too.
    """

    name: str
    team: str
    owner: str = ""
    image: str = ""
    command: str | tuple[str, ...] = ()
    port: int | None = None
    ports: Mapping[str, int] = field(default_factory=dict)
    health: Health | None = None
    cpu: float = 0.1
    memory: int = 256
    disk: int = 0
    instances: int = 1
    place: Place = field(default_factory=Place)
    update: Update = field(default_factory=Update)
    data: str = ""
    routes: tuple[str, ...] = ()
    tcp: int | None = None
    uses: tuple[str, ...] = ()
    config: Mapping[str, str] = field(default_factory=dict)
    labels: Mapping[str, str] = field(default_factory=dict)
    lines: Mapping[str, int] = field(default_factory=dict, compare=False)
    cpu_capped: bool = True
    build: Build | None = None
    secrets: Mapping[str, str] = field(default_factory=dict)
    release: ReleaseCommand | None = None
    jobs: Mapping[str, ScheduledJob] = field(default_factory=dict)
    processes: Mapping[str, Process] = field(default_factory=dict)
    backup: BackupCommand | None = None
    edge: Edge = field(default_factory=Edge)
    entrypoint: tuple[str, ...] | None = None
    user: str = ""
    hostname: str = ""
    more_data: tuple[str, ...] = ()
    secret_access: Mapping[str, Access] = field(default_factory=dict)
    files: Mapping[str, File] = field(default_factory=dict)
    private: bool = False
    udp: tuple[str, ...] = ()
    callers: tuple[str, ...] = ()
    aliases: Mapping[str, str] = field(default_factory=dict)
    route_options: Mapping[str, RouteOptions] = field(default_factory=dict)  # of the routes that have any
    databases: Mapping[str, Database] = field(default_factory=dict)
    autoscale: Autoscale | None = None
    preview: Preview | None = None

    @property
    def id(self) -> str:
        """Return TEAM/NAME."""
        return f"{self.team}/{self.name}"

    @property
    def written_ports(self) -> dict[str, int | str]:
        """Return `ports` as a file has them: 9000, or 53/udp."""
        return {name: f"{number}/udp" if name in self.udp else number for name, number in self.ports.items()}

    @property
    def folders(self) -> tuple[str, ...]:
        """Return all folders of `data`."""
        return (self.data, *self.more_data) if self.data else ()

    @property
    def parts(self) -> dict[str, Part]:
        """Return all that starts a container, by the start of its settings' names: "" for itself, "jobs.nightly."."""
        return {
            "": self,
            **{f"processes.{name}.": each for name, each in self.processes.items()},
            **({"release.": self.release} if self.release else {}),
            **{f"jobs.{name}.": each for name, each in self.jobs.items()},
        }

    def entrypoint_of(self, part: Part) -> tuple[str, ...] | None:
        """Return the part's own `entrypoint`, or else that of the application."""
        return self.entrypoint if part.entrypoint is None else part.entrypoint


Part = Application | Process | ReleaseCommand | ScheduledJob
