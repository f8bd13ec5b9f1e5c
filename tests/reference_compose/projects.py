"""Generate a Compose project from a seed: a base image, and for each service a Dockerfile, files and Compose's keys.

Each choice is dealt like a card, so a few projects have all of them. No project has a key that `init` refuses.
"""

import json
import random
from dataclasses import dataclass, field
from pathlib import Path

import yaml

PROBE = ["python3", "-S", "/probe.py"]
ONCE = "prepare"  # the service that runs once
PORTS = (8080, 9000, 7000)
_KEYS = ("web", "api_v2", "store", "mail.out", "worker")
_WORDS = ("a b", "", "it's", '"q"', "$$HOME", "*", "é", "--flag=1", "a;b", "#c", "back\\slash", "1.10", "no")
_CHECK = " ".join([*PROBE, "check"])
_OF_IMAGES = (  # for the base image and the Dockerfile. The probe can tell these intervals apart
    ("", "USER 1234", "USER nobody:daemon"),
    ("", "WORKDIR /opt/app", "WORKDIR sub"),
    ("", "STOPSIGNAL SIGQUIT", "STOPSIGNAL 10"),
    ("", "ENV PORT=9000", 'ENV FROM_IMAGE="a b" PLAIN=image', "ENV UNSET=image"),
    ("", f"ENTRYPOINT {json.dumps([*PROBE, 'other entry'])}", 'CMD ["own", "$HOME"]', "CMD words for a shell"),
    (
        "",
        f"HEALTHCHECK --interval=2s --start-period=2m CMD {json.dumps([*PROBE, 'check', '$PLAIN', 'a b'])}",
        f'HEALTHCHECK --interval=12s --retries=9 CMD {_CHECK} "$PLAIN" $WHO || exit 1',
        "HEALTHCHECK NONE",
    ),
)
_VARIABLES = (
    {"PLAIN": "text", "EMPTY": "", "NUMBER": 7},
    {"PLAIN": " é 'a' \"b\" $$HOME #c ", "LINES": "one\ntwo\n"},
    {"PORT": "7000", "HOME": "/tmp", "HOST": "0.0.0.0"},
    {"PATH": "/opt/bin:/usr/bin:/bin", "node.name": "first"},
    {"DB_PASSWORD": "Judged-$$-4711", "DB_URL": "x://me:Judged-4712@127.0.0.1/a", "TEXT": "$${DB_PASSWORD}"},
    {"UNSET": None, "FILLED": "${FROM_DOT_ENV}-${MISSING:-default}"},
    {"MESOS_ROLE": "own", "TMPDIR": "/var/tmp"},
)
_OF_SERVICES = (
    ({}, {"user": "4321"}, {"user": "daemon:4000"}, {"user": "root"}, {"user": ":4000"}),
    ({}, {"working_dir": "/var/new folder"}, {"working_dir": "/"}),
    ({}, {"stop_signal": "SIGINT"}, {"stop_signal": "usr2"}, {"stop_signal": "SIGTERM"}),
    ({}, {"stop_grace_period": "3s"}, {"stop_grace_period": "30s"}),
    ({}, {"env_file": "service.env"}),
    (
        *({}, {"init": True}, {"init": False}, {"read_only": True}, {"tty": True}, {"shm_size": "16m"}),
        *({"cap_drop": ["NET_RAW"]}, {"ulimits": {"nofile": 500}}, {"extra_hosts": ["extra:127.0.0.9"]}),
        {"security_opt": ["no-new-privileges:true"]},
    ),
)
_CHECKS = (
    {},
    {"test": ["CMD", *PROBE, "check", "it's", "$$WHO"], "interval": "2s", "retries": 60},
    {"test": f'{_CHECK} "$$PLAIN" && true', "interval": "12s", "timeout": "20s"},
    {"interval": "2s", "start_period": "1m"},
    {"disable": True},
    {"test": ["NONE"]},
)
_MOUNTS = (
    {},
    {"volumes": ["./site:/srv/site:ro"]},
    {"volumes": ["./site:/srv/site"]},
    {"volumes": ["./settings:/etc/probe.d", "./one.conf:/etc/one.conf:ro"]},
    {"volumes": ["./one.conf:/srv/one.conf", "./site/run.sh:/srv/run.sh:ro"]},
    {"volumes": ["VOLUME:/var/lib/rows"], "tmpfs": ["/scratch"]},
    {"volumes": ["./uploads-KEY:/srv/uploads"]},
    {"configs": ["inline", {"source": "file", "target": "/etc/one.conf"}], "secrets": ["token"]},
)
_PATHS = "/srv /etc/probe.d /etc/one.conf /var/lib/rows /scratch /inline /run/secrets/token"
_FILES = {
    ".env": "FROM_DOT_ENV=dot\n",
    "service.env": "PLAIN=file\nQUOTED='a $b'\nDOUBLE=\"c\\nd\" # comment\n",
    "one.conf": "one = 1\n",
    "token.txt": "Judged-4713\n",
    "settings/a.conf": "a = 1\n",
    "site/index.html": "<p>é</p>\n",
    "site/.hidden": "",
    "site/deep/a b.css": "p {}\n",
    "site/run.sh": "#!/bin/sh\n",
}
# Written after `init`, as a developer goes on working.
LATER = {"site/deep/new.html": "new\n", "site/index.html": "changed\n", "settings/b.conf": "b\n", "one.conf": "two\n"}


@dataclass
class Project:
    """`base`: the lines of the base image after its FROM. `once`: the token of each service that runs once."""

    base: str
    services: dict = field(default_factory=dict)
    files: dict = field(default_factory=lambda: dict(_FILES))
    names: list = field(default_factory=lambda: ["extra"])
    once: dict = field(default_factory=dict)

    @property
    def questions(self):
        return {"names": self.names, "ports": PORTS, "paths": _PATHS.split()}


class _Dealer(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self._decks = {}

    def deal(self, choices):
        """Return a choice that has not had its turn yet."""
        deck = self._decks.setdefault(repr(choices), [])
        deck += [] if deck else self.sample(choices, len(choices))
        return json.loads(json.dumps(deck.pop()))


def generate(seed, name, image, run):
    """Return the project. `image`: the name of its base image. `run` tells its log lines from those of earlier runs."""
    chance = _Dealer(seed)
    start = [f"ENTRYPOINT {json.dumps([*PROBE, 'entry'])}", 'CMD ["of the base"]']
    project = Project("\n".join([*start, *map(chance.deal, _OF_IMAGES)]))
    for number, key in enumerate(chance.sample(_KEYS, 4)):
        service = _process(chance, project, key, image)
        service["environment"]["WHO"] = str(number)
        _serve(chance, project, service, key, f"{name}-{number}")
        project.services[key] = service
    host = chance.choice(list(project.services.values()))
    job = {key: host[key] for key in ("build", "image", "user", "working_dir") if key in host}
    job = chance.choice([job | {"environment": {}}, _process(chance, project, ONCE, image)])
    job["environment"]["ONCE"] = project.once[ONCE] = run
    project.services[ONCE] = job
    host.setdefault("depends_on", {})[ONCE] = {"condition": "service_completed_successfully"}
    document = {
        "name": name,
        "services": project.services,
        "networks": {"front": {}, "back": {}},
        "volumes": {f"rows-{key}": {} for key in project.services},
        "configs": {"inline": {"content": "inline $$text\n"}, "file": {"file": "one.conf"}},
        "secrets": {"token": {"file": "token.txt"}},
    }
    if any(each.get("read_only") and "configs" in each for each in project.services.values()):
        document["configs"]["inline"] = {"file": "one.conf"}  # Compose cannot copy a content into such a container
    project.files["compose.yaml"] = yaml.safe_dump(document, allow_unicode=True, sort_keys=False)
    return project


def _process(chance, project, key, image):
    """Return the keys that any service can have."""
    service = {"environment": chance.deal(_VARIABLES) | chance.deal(_VARIABLES), "mem_limit": "64m"}
    if chance.deal((True, True, False)):
        service["build"] = f"./build-{key}"
        project.files[f"build-{key}/Dockerfile"] = "\n".join([f"FROM {image}", *map(chance.deal, _OF_IMAGES), ""])
    else:
        service["image"] = image
    words = chance.sample(_WORDS, 4)
    commands = (
        {},
        {"command": words},
        {"command": "one 'two words' \"$$HOME\" a\\ b && c"},
        {"command": []},
        {"entrypoint": [*PROBE, "of Compose"]},
        {"entrypoint": " ".join(PROBE), "command": words},
        {"entrypoint": [], "command": [*PROBE, *words]},
        {"command": ["--password", "Judged-4714", *words]},
        {"entrypoint": []},
    )
    service |= (command := commands[chance.deal(range(len(commands)))])
    if command == {"entrypoint": []}:  # the CMD must start the probe
        service.pop("image", None)
        service["build"] = f"./build-{key}"
        project.files[f"build-{key}/Dockerfile"] = f"FROM {image}\nCMD {json.dumps([*PROBE, 'alone'])}\n"
    for choices in _OF_SERVICES:
        service |= chance.deal(choices)
    service |= json.loads(json.dumps(chance.deal(_MOUNTS)).replace("VOLUME", "rows-KEY").replace("KEY", key))
    project.files[f"uploads-{key}/first.jpg"] = "picture"
    return service


def _serve(chance, project, service, key, unique):
    """Add ports, names and a health check."""
    ports = (
        {"ports": ["8080"], "LISTEN": "8080"},
        {"ports": ["127.0.0.1::9000"], "expose": [7000], "LISTEN": "9000 7000"},
        {"expose": [8080], "LISTEN": "8080 9000"},
        {"LISTEN": "7000"},
        {"LISTEN": ""},
    )
    service |= chance.deal(ports)
    service["environment"]["LISTEN"] = service.pop("LISTEN")
    service |= {"healthcheck": check} if (check := chance.deal(_CHECKS)) else {}
    own = [f"{unique}-{each}" for each in ("host", "container", "front", "back", "link")]
    names = ({}, {"hostname": own[0]}, {"container_name": own[1]})
    networks = (
        {},
        {"networks": {"default": {}, "front": {"aliases": [own[2]]}}},
        {"networks": {"front": {"aliases": [own[2]]}, "back": {"aliases": [own[3]]}}},
        {"networks": ["default", "back"]},
    )
    service |= names[chance.deal(range(3))] | networks[chance.deal(range(4))]
    if project.services:
        other = chance.choice(list(project.services))
        needs = ({}, {"links": [f"{other}:{own[4]}"]}, {"depends_on": {other: {"condition": "service_started"}}})
        service |= needs[chance.deal(range(3))]
    project.names += [key.lower(), *(each for each in own if each in json.dumps(service))]


def write(folder: Path, files):
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)
