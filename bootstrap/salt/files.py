"""Write the files of a Salt master and its minions, as content by absolute path and mode.

States and pillar, which the master serves, are separate from its configuration and keys, because only the latter
require a restart.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from bootstrap.base import paths
from bootstrap.salt import sleep, units
from bootstrap.salt.keys import KeyPair
from bootstrap.topology.model import CA_FILE, OWN_STATES, salt_sleeps
from utopia_lib import readers

Files = Mapping[str, tuple[bytes, int]]

BIN = "/opt/saltstack/salt/bin"
STATES = "/srv/utopia/salt"
PILLAR = "/srv/utopia/pillar"
PEERS = f"{STATES}/peers.json"  # see topology/peers.py
CONVERGED = "/srv/utopia/converged"  # see phases/peers.py
ARTIFACTS = "/srv/utopia/artifacts"
ACCEPTED = "/etc/salt/pki/master/minions"
TLS = "/etc/utopia/tls"
EXTENSIONS = "/var/cache/salt/minion/extmods"
# The folder in services/node/ of each component whose programs must work without the services' release.
_PROGRAMS = {
    "node-proof": "self_check",
    "store-check": "store_check",
    "wireguard": "wireguard",
}
_UPDATES = "operations/updates/on_node.py"  # nodes count their updates with the code that installs them
_READERS = ("index", "mesos", "zookeeper")  # of utopia_lib
_DOCKER = Path(readers.__file__).parents[1] / "http/docker.py"
API_USER = "bootstrap"
_USERS = "/etc/salt/api-users"
_PLUGINS = "/usr/lib/utopia/salt"
_JOBS = "/var/cache/salt/master/encrypted"
_HEAD = "# Managed by bootstrap - edit bootstrap/salt/files.py\n"

# Salt 3008.7 leaves a task of its event bus pending when a listener closes. asyncio prints two errors for it.
_QUIETER = {"asyncio": "critical"}

_UNIT = """\
# Managed by bootstrap - edit bootstrap/salt/files.py
[Unit]
Description=Salt {name}
After=network-online.target
Wants=network-online.target
{needs}
[Service]
Type=notify
NotifyAccess=all
Environment=LC_ALL=C.UTF-8
ExecStart={program} --log-level=warning{options}
LimitNOFILE=100000
Restart=always
RestartSec=1
TimeoutStopSec=20
{extra}
[Install]
WantedBy=multi-user.target
"""
# Salt trusts the notes that it writes for itself, and a power cut can damage them. None is of use after a boot.
_FORGET = "ExecStartPre=-/bin/sh -c 'mkdir /run/utopia-salt-{0} 2>/dev/null && find {1} -type f -delete 2>/dev/null'\n"
# `--batch` writes plain returns into Salt's own folder of jobs, whatever the job cache is. So that folder moves into
# memory, without the plain jobs of an older release. _FORGET creates the target.
_BATCHES = (
    "ExecStartPre=-/bin/sh -c 'chmod 700 /run/utopia-salt-master && cd /var/cache/salt/master"
    " && rm -rf jobs && ln -s /run/utopia-salt-master jobs'\n"
)
# `state.apply` writes its rendered states and its result there, with their secrets. Salt has no setting for that.
_NO_COPIES = "".join(
    f"ExecStartPre=-/bin/ln -sf /dev/null /var/cache/salt/minion/{name}\n" for name in ("highstate.cache.p", "sls.p")
)
# Jobs are children of the minion. Stopping it must not interrupt a package installation.
_EXTRA = {
    "minion": "KillMode=process\n"
    + _NO_COPIES
    + _FORGET.format("minion", "/var/cache/salt/minion/proc /etc/salt/minion.d/_schedule.conf"),
    "master": _FORGET.format("master", "/var/cache/salt/master") + _BATCHES,
    "api": "",
}
# systemd restarts the minion. Its own second process would survive the first, and double the time to stop.
_OPTIONS = {"minion": " --disable-keepalive", "master": "", "api": ""}


def states(folder: Path) -> dict[str, tuple[bytes, int]]:
    """Return the states under `folder` as the master serves them, with the programs of their components."""
    files = {
        f"{STATES}/{component}/files/{path.name}": (path.read_bytes(), 0o644)
        for component, program in _PROGRAMS.items()
        if (folder / component).is_dir()
        for path in sorted((paths.NODE_PROGRAMS / program).glob("*.py"))
    }
    if (folder / "node-proof").is_dir():
        program = f"# managed by Salt - edit bootstrap/{_UPDATES}\n".encode() + (paths.PACKAGE / _UPDATES).read_bytes()
        files[f"{STATES}/node-proof/files/on_node.py"] = (program, 0o644)
        client = b"# managed by Salt - edit utopia_lib/http/docker.py\n" + _DOCKER.read_bytes()
        files[f"{STATES}/node-proof/files/docker.py"] = (client, 0o644)
    files |= {f"{STATES}/_{name}": (text, 0o644) for name, text in _readers(folder).items()}
    for path in sorted(folder.rglob("*")):
        relative = path.relative_to(folder)
        hidden = any(part.startswith((".", "__pycache__")) for part in relative.parts)
        if path.is_file() and not hidden and path.suffix != ".pyc":
            files[f"{STATES}/{relative}"] = (path.read_bytes(), 0o644)
    return files


def own_states(found: Mapping[str, Path]) -> dict[str, tuple[bytes, int]]:
    """Return the operator's states as the master serves them. `found`: `Cluster.state_files`."""
    return {f"{STATES}/{OWN_STATES}/{name}": (path.read_bytes(), 0o600) for name, path in found.items()}


def own_modules(found: Mapping[str, Path]) -> dict[str, tuple[bytes, int]]:
    """Return the custom modules of the operator's states beside ours. `found`: `own_states.modules`."""
    return {f"{STATES}/_{name}": (path.read_bytes(), 0o600) for name, path in found.items()}


def peers(lists: Mapping[str, Any]) -> dict[str, tuple[bytes, int]]:
    """Return the lists of nodes as a file beside the states, which a node fetches only when it has changed."""
    return {PEERS: (json.dumps(lists, separators=(",", ":")).encode(), 0o644)}


def sums(files: Files) -> dict[str, str]:
    """Return the checksums of served files by their path under salt://."""
    return {
        path.removeprefix(f"{STATES}/"): hashlib.sha256(content).hexdigest() for path, (content, _) in files.items()
    }


def extensions(folder: Path) -> dict[str, bytes]:
    """Return the custom modules under `folder` with their names in a minion's cache: `modules/readiness.py`."""
    return _readers(folder) | {
        f"{path.parent.name.removeprefix('_')}/{path.name}": path.read_bytes()
        for path in sorted(folder.glob("_*/*.py"))
        if not path.parent.name.startswith("__")
    }


def _readers(folder: Path) -> dict[str, bytes]:
    """Return the readers as Salt modules. A probe must also work while the services' release is old or damaged."""
    names, source = _READERS if (folder / "_modules/readiness.py").exists() else (), Path(readers.__file__)
    client = {"modules/docker_socket.py": _DOCKER.read_bytes()} if (folder / "_modules/engine.py").exists() else {}
    return client | {f"modules/utopia_{name}.py": source.with_stem(name).read_bytes() for name in names}


def extensions_hash(modules: Mapping[str, bytes]) -> str:
    """Return the hash that `bootstrap.fingerprint` (salt/_modules/bootstrap.py) calculates on a node."""
    lines = (f"{path} {hashlib.sha256(modules[path]).hexdigest()}\n" for path in sorted(modules))
    return hashlib.sha256("".join(lines).encode()).hexdigest()


def pillar(cluster: Mapping[str, Any], nodes: Mapping[str, Mapping[str, Any]]) -> dict[str, tuple[bytes, int]]:
    """Return the pillar; `nodes` contains their secrets. Only the minion's id decides who gets what."""
    # One line for all nodes. The id belongs to the minion's accepted key; a grain could be forged.
    top = '#!jinja|json\n{"base": {"*": ["cluster", "nodes.{{ opts[\'id\'] }}"]}}\n'
    files = {
        f"{PILLAR}/": (b"", 0o700),
        f"{PILLAR}/top.sls": (top.encode(), 0o600),
        f"{PILLAR}/cluster.sls": (_json_sls(cluster), 0o600),
    }
    return files | {f"{PILLAR}/nodes/{name}.sls": (_json_sls(values), 0o600) for name, values in nodes.items()}


def tls(certificate: tuple[bytes, bytes]) -> dict[str, tuple[bytes, int]]:
    """Return the admin node's server certificate, for salt-api and the artifact server."""
    return {f"{TLS}/server.crt": (certificate[0], 0o644), f"{TLS}/server.key": (certificate[1], 0o600)}


def accepted_keys(minions: Mapping[str, KeyPair]) -> dict[str, tuple[bytes, int]]:
    """Return the accepted minions. The master knows no others."""
    return {f"{ACCEPTED}/{name}": (pair.public, 0o644) for name, pair in minions.items()}


def master(
    admin: str, keys: KeyPair, password: str, *, address: str, port: int, nodes: int, compact: bool = False
) -> dict[str, tuple[bytes, int]]:
    """Return configuration, keys and units of master and API. A change requires a restart."""
    sleeps = salt_sleeps(nodes)
    user = f"{API_USER}:{hashlib.sha512(password.encode()).hexdigest()}\n"
    return {
        "/etc/salt/pki/master/": (b"", 0o700),
        # The name is the master's id, and the mode is Salt's. Otherwise Salt would rename and link a master.pem.
        f"/etc/salt/pki/master/{admin}.pem": (keys.private, 0o400),
        f"/etc/salt/pki/master/{admin}.pub": (keys.public, 0o400),
        "/etc/salt/master": (_yaml({"id": admin, **_master(address, port, _workers(nodes, compact))}), 0o640),
        _USERS: (user.encode(), 0o600),
        f"{_JOBS}/": (b"", 0o700),
        **_plugin("returners", "encrypted_cache"),
        **_service("master"),
        **(_service("api", sleep.API_NEEDS, sleep.API_STOP) if sleeps else _service("api")),
        **(sleep.files(address, port) if sleeps else {}),
    }


def minion(
    node: str, keys: KeyPair, master_key: bytes, ca: bytes, *, master: str, nodes: int
) -> tuple[dict[str, tuple[bytes, int]], str]:
    """Return a minion's files, and their hash, which the running minion reports."""
    files = {
        "/etc/salt/minion": (_yaml(_minion(node, master, nodes)), 0o644),
        "/etc/salt/pki/minion/minion.pem": (keys.private, 0o400),
        "/etc/salt/pki/minion/minion.pub": (keys.public, 0o644),
        "/etc/salt/pki/minion/minion_master.pub": (master_key, 0o644),
        CA_FILE: (ca, 0o644),
        **_plugin("executors", "manual_jobs"),
        **_service("minion"),
    }
    mark = files_hash(files)
    known = {"utopia_bootstrap_hash": mark, "utopia_bootstrap_files": sorted(files)}
    return {
        **files,
        "/etc/salt/pki/minion/": (b"", 0o700),
        "/var/cache/salt/minion/proc/": (b"", 0o700),  # has the arguments of running jobs
        "/etc/salt/minion.d/utopia.conf": (_yaml(known), 0o644),
    }, mark


def files_hash(files: Files) -> str:
    """Return the hash that `bootstrap.fingerprint` calculates on a node."""
    total = hashlib.sha256()
    for path, (content, mode) in sorted(files.items()):
        total.update(f"{path} {mode:o} {hashlib.sha256(content).hexdigest()}\n".encode())
    return total.hexdigest()


def _workers(nodes: int, compact: bool) -> int:
    if nodes <= 20:
        return 2 if compact else 3  # each takes 35 MB, and 0.1 CPU seconds a minute when idle
    return min(24, 4 + nodes // 100)


def _master(address: str, port: int, workers: int) -> dict[str, Any]:
    return {
        "interface": address,
        "user": "root",
        "pki_dir": "/etc/salt/pki/master",
        "cachedir": "/var/cache/salt/master",
        "auto_accept": False,
        "worker_threads": workers,
        "timeout": 5,
        "gather_job_timeout": 5,
        "keep_jobs_seconds": 3600,
        "master_job_cache": "encrypted_cache",
        "returner_dirs": [f"{_PLUGINS}/returners"],
        "utopia_job_folder": _JOBS,
        "utopia_job_key": "/run/utopia/job-cache.key",
        "minion_data_cache": False,  # true would store every minion's pillar with its secrets on the master's disk
        "pillar_cache": False,
        "lazy_loader_strict_matching": True,  # otherwise, looking for an optional function loads all modules: 25 MB
        "file_roots": {"base": [STATES]},
        "pillar_roots": {"base": [PILLAR]},
        "fileserver_list_cache_time": 0,  # otherwise new states would not be found for some seconds
        "roots_update_interval": 86400,  # an update only tidies a cache: each request reads the current file
        "log_file": "/dev/null",
        "log_level_logfile": "quiet",  # the journal has the output of stderr
        "log_granular_levels": _QUIETER,
        "external_auth": {
            "file": {"^filename": _USERS, "^hashtype": "sha512", API_USER: [".*", "@runner", "@events"]},
        },
        "netapi_enable_clients": ["local", "local_async", "local_batch", "runner"],
        "rest_cherrypy": {
            "host": address,
            "port": port,
            "ssl_crt": f"{TLS}/server.crt",
            "ssl_key": f"{TLS}/server.key",
            "thread_pool": 20,
        },
    }


def _minion(node: str, master: str, nodes: int) -> dict[str, Any]:
    few = nodes <= 50
    return {
        "id": node,
        "master": master,
        "pki_dir": "/etc/salt/pki/minion",
        "cachedir": "/var/cache/salt/minion",
        "extension_modules": EXTENSIONS,
        "module_executors": ["manual_jobs", "direct_call"],
        "executor_dirs": [f"{_PLUGINS}/executors"],
        "ca_bundle": CA_FILE,
        "master_tries": -1,
        "auth_tries": 10,
        "acceptance_wait_time": 1,
        "random_reauth_delay": 1 if few else 30,  # seconds over which minions reconnect after a master's restart
        "recon_default": 100 if few else 1000,  # milliseconds
        "recon_max": 500 if few else 10000,
        "recon_randomize": not few,
        "mine_enabled": False,
        # By default, Salt stops `apt-get update` after 30 s, empties apt's cache, and starts again.
        "aptpkg_refresh_db_timeout": 600,
        "enable_fqdns_grains": False,  # would query DNS for every address
        "enable_gpu_grains": False,
        "log_file": "/dev/null",
        "log_level_logfile": "quiet",
        "log_granular_levels": _QUIETER,
    }


def _service(name: str, needs: str = "", extra: str = "") -> Files:
    program = f"/etc/salt/salt-{name}"  # the journal shows this name
    unit = _UNIT.format(name=name, program=program, options=_OPTIONS[name], needs=needs, extra=_EXTRA[name] + extra)
    return {
        f"/etc/systemd/system/salt-{name}.service": (unit.encode(), 0o644),
        program: (f"#!{BIN}/python -P\n".encode() + Path(__file__).with_name("launcher.py").read_bytes(), 0o755),
        **units.generator(),
    }


def _plugin(kind: str, name: str) -> Files:
    return {f"{_PLUGINS}/{kind}/{name}.py": ((Path(__file__).with_name("plugins") / f"{name}.py").read_bytes(), 0o644)}


def _yaml(values: Mapping[str, Any]) -> bytes:
    return (_HEAD + yaml.safe_dump(values, sort_keys=True)).encode()


def _json_sls(values: Mapping[str, Any]) -> bytes:
    """Return pillar data. The order of keys is kept, because rendered files have the settings in this order."""
    return f"#!json\n{json.dumps(values, indent=1)}\n".encode()
