"""Build a machine image: start a container from the base, run the install steps of the states, and commit it.

The inputs are in one read-only folder, which is not part of the image. Only a successful build gets the final tag. The
next build removes what an interrupted one left.
"""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bootstrap.artifacts import apt_sources
from bootstrap.base import file_lock, paths
from bootstrap.base.errors import MachinesError
from bootstrap.base.events import READY
from bootstrap.base.parallel import Steps
from bootstrap.base.process import Progress, stream
from bootstrap.drivers.docker_cli import attempt, docker
from bootstrap.drivers.docker_machine import BOOT
from bootstrap.topology import component_settings

if TYPE_CHECKING:
    from bootstrap.artifacts.store import Artifact

BAKE_LABEL = "utopia.bake"
INPUTS = "/run/utopia-bake"  # below /run, because the machines' own tmpfs hides the rest of the mount point
APT_ENVIRONMENT = (f"--env=APT_CONFIG={INPUTS}/apt/apt.conf", "--env=DEBIAN_FRONTEND=noninteractive")
WORK = "/var/tmp/utopia-bake"  # noqa: S108 - a folder of root inside the container
_PREFIX = "utopia-bake-"  # of containers, and of their folders with inputs; then comes the key
_CALL = ("/opt/saltstack/salt/bin/salt-call", "--local", f"--config-dir={INPUTS}/config", "--retcode-passthrough")
_STEP_SECONDS = 1800.0
_APART = "utopia-services"  # the longest install step. It adds no user and no package, so it runs beside the others


@contextmanager
def prepared(key: str, *, base: str, components: Iterable[str], wheels: Path, progress: Progress) -> Iterator[str]:
    """Yield a container with Salt and Debian's packages. This needs no artifact. The caller holds the lock of `key`."""
    name = f"{_PREFIX}{key}"
    inputs = _inputs(name)
    _remove(name)
    _remove_interrupted()
    try:
        _write_inputs(inputs)
        _start(name, base, inputs, wheels)
        codename = docker("exec", name, "sh", "-c", '. /etc/os-release; echo "$VERSION_CODENAME"').strip()
        write_apt(inputs / "apt", apt_sources.text(codename))
        _run_script(name, "prepare.sh", progress)
        with Steps() as steps:
            steps.start(lambda: _run_script(name, "preinstall.sh", progress, *packages(components, codename)))
            steps.start(lambda: _install_salt(name, progress))
        yield name
    finally:
        _remove(name)
        shutil.rmtree(inputs, ignore_errors=True)


def finish(
    name: str, reference: str, *, components: Iterable[str], artifacts: Mapping[str, Artifact], progress: Progress
) -> None:
    """Run the install steps in a prepared container, and save it as `reference`."""
    inputs, steps = _inputs(name), _with_install_step(components)
    (inputs / "pillar/bake.sls").write_text(json.dumps(pillar(steps, artifacts)), encoding="utf-8")
    for artifact in artifacts.values():
        _link(artifact.path, inputs / "artifacts" / artifact.file)
    _run_script(name, "artifacts.sh", progress)
    with Steps() as both:
        for group in ([step for step in steps if step != _APART], [step for step in steps if step == _APART]):
            if group:
                both.start(partial(_apply, name, group, progress))
    _run_script(name, "clean.sh", progress)
    progress("", "saving the image")
    changes = [f"CMD {json.dumps([BOOT])}", f"LABEL utopia.image={reference} {BAKE_LABEL}="]
    docker("commit", *(f"--change={change}" for change in changes), name, reference, timeout=_STEP_SECONDS)


def packages(components: Iterable[str], codename: str) -> list[str]:
    """Return the packages that the defaults of components name. Their install steps may install more."""
    found: set[str] = set()
    for settings in map(component_settings.defaults, _with_install_step(components)):
        found.update(settings.get("packages", ()), settings.get("packages_of", {}).get(codename, ()))
        found.update([settings["package"]] if "package" in settings else ())
    return sorted(found)


def lock_of(key: str) -> Path:
    """Return the file that a process locks while it builds the image with this key."""
    return paths.cache_dir() / "image" / f"{key}.lock"


def failures(result: Any) -> list[str]:
    """Return the errors in the JSON of `salt-call --local state.apply`; [] if every state succeeded."""
    local = result.get("local") if isinstance(result, dict) else None
    if not isinstance(local, dict) or not local:
        lines = local if isinstance(local, list) else [f"not a result of states: {json.dumps(result)[:500]}"]
        return [str(line) for line in lines]
    return [
        f"{state.get('__sls__', '?')}: {state.get('__id__', name)}: {_first_lines(state.get('comment', ''))}"
        for name, state in sorted(local.items(), key=lambda item: item[1].get("__run_num__", 0))
        if state.get("result") is not True
    ]


def pillar(components: Iterable[str], artifacts: Mapping[str, Artifact]) -> dict[str, Any]:
    """Return the few values that install steps may use."""
    names = list(components)
    return {
        "settings": {name: component_settings.defaults(name) for name in names},
        "components": names,
        "artifacts": {"files": {name: artifact.as_pillar() for name, artifact in artifacts.items()}},
    }


def _first_lines(comment: object) -> str:
    return " | ".join(str(comment).strip().splitlines()[:6])


def _with_install_step(components: Iterable[str]) -> list[str]:
    return [component for component in components if (paths.SALT / component / "install.sls").is_file()]


def _inputs(name: str) -> Path:
    return paths.cache_dir() / "image" / name


def _write_inputs(folder: Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    for name in ("apt/sources.list.d", "config", "pillar", "artifacts", "wheelhouse", "salt", "image", "salt-venv"):
        (folder / name).mkdir(parents=True)
    minion = {
        "id": "bake",
        "root_dir": WORK,
        "file_client": "local",
        "lazy_loader_strict_matching": True,  # see salt/_modules/served.py
        "file_roots": {"base": [f"{INPUTS}/salt"]},
        "pillar_roots": {"base": [f"{INPUTS}/pillar"]},
    }
    (folder / "config/minion").write_text(json.dumps(minion), encoding="utf-8")  # JSON is YAML
    (folder / "pillar/top.sls").write_text(json.dumps({"base": {"*": ["bake"]}}), encoding="utf-8")
    (folder / "pillar/bake.sls").write_text("{}", encoding="utf-8")


def write_apt(folder: Path, sources: str) -> None:
    """Write apt's configuration for this build only. Without `sources`, the base image's own are used."""
    (folder / "sources.list.d/debian.sources").write_text(sources, encoding="utf-8")
    (folder / "apt.conf").write_text(_apt_conf(own=not sources), encoding="utf-8")
    certificates = Path("/etc/ssl/certs/ca-certificates.crt")
    if certificates.is_file():
        shutil.copy(certificates, folder / "ca.crt")


def _apt_conf(*, own: bool) -> str:
    """Return this machine's settings for downloads. Certificate paths exist in both places."""
    parts = f'Dir::Etc::sourcelist "/dev/null";\nDir::Etc::sourceparts "{INPUTS}/apt/sources.list.d";\n'
    return (
        apt_sources.acquire_options()
        + ("" if own else parts)
        + 'DPkg::Options:: "--force-unsafe-io";\n'  # an interrupted build is discarded, so syncing is useless
        + f'Acquire::https::CAInfo "{INPUTS}/apt/ca.crt";\nAcquire::Languages "none";\n'
    )


def _link(source: Path, target: Path) -> None:
    try:
        os.link(source, target)
    except OSError:  # another file system
        shutil.copy(source, target)


def _start(name: str, base: str, inputs: Path, wheels: Path) -> None:
    """Start the container with the host's network and apt settings. None of that is committed."""
    checkout = paths.CHECKOUT
    mounts = {
        inputs: INPUTS,
        wheels: f"{INPUTS}/wheelhouse",
        paths.SALT: f"{INPUTS}/salt",
        checkout / "packaging" / "image": f"{INPUTS}/image",
        checkout / "packaging" / "salt": f"{INPUTS}/salt-venv",
    }
    volumes = [f"--volume={source}:{target}:ro" for source, target in mounts.items()]
    volumes += apt_logins()
    labels = [f"--label={BAKE_LABEL}={name}"]
    docker("create", f"--name={name}", *labels, "--network=host", *volumes, base, "sleep", "infinity")
    docker("start", name)


def apt_logins() -> list[str]:
    """Return the arguments that give a container this machine's logins for private mirrors."""
    secrets = [Path("/etc/apt/auth.conf.d"), Path("/etc/apt/auth.conf")]
    return [f"--volume={path}:{path}:ro" for path in secrets if path.exists() and not _empty(path)]


def _empty(path: Path) -> bool:
    return path.is_dir() and not any(path.iterdir())


def _execute(name: str, command: list[str], progress: Progress, marker: str) -> tuple[int, tuple[str, ...]]:
    """Run a command in the container. Lines that start with `marker` become progress."""

    def on_line(line: str) -> None:
        _, found, text = line.partition(marker)
        if found:
            progress("", text.split("]")[0].strip())

    done = stream(["docker", "exec", *APT_ENVIRONMENT, name, *command], on_line, timeout=_STEP_SECONDS)
    return done.status, done.tail(25)


def _run_script(name: str, script: str, progress: Progress, *arguments: str) -> None:
    status, tail = _execute(name, ["sh", f"{INPUTS}/image/{script}", *arguments], progress, "step: ")
    if status:
        raise _failed(f"{script} ended with status {status}", name, list(tail))


def _install_salt(name: str, progress: Progress) -> None:
    progress("salt", "installing")
    _run_script(name, "salt.sh", progress)
    status, tail = _execute(name, [*_CALL, "--log-level=warning", "saltutil.sync_all"], progress, "\0")
    if status:
        raise _failed("Salt does not run in the image", name, list(tail))
    progress("salt", READY)


def _apply(name: str, components: list[str], progress: Progress) -> None:
    out = f"{WORK}/{components[0]}.json"
    targets = ",".join(f"{component}.install" for component in components)
    command = [*_CALL, "--log-level=info", "--out=json", f"--out-file={out}", "state.apply", targets]
    command.append("concurrent=True")
    status, tail = _execute(name, command, lambda node, text: progress(node, _step(text)), "Executing state ")
    text = attempt("exec", name, "cat", out).out
    try:
        problems = failures(json.loads(text))
    except ValueError:
        problems = list(tail)
    if problems or status:
        terminal = attempt("exec", name, "tail", "--lines=12", "/var/log/apt/term.log")
        raise _failed("an install step failed", name, [*(problems or tail), *(terminal.tail() if terminal.ok else ())])


def _step(logged: str) -> str:
    """Return the progress for Salt's `FUNCTION for [NAME`. The name of a command is its whole script."""
    function, _, name = logged.partition(" for [")
    return "running an install step" if function.startswith(("cmd.", "once.")) else name


def _failed(what: str, name: str, lines: list[str]) -> MachinesError:
    return MachinesError(
        f"the machine image could not be baked: {what}",
        where=name,
        lines=lines,
        cause="a package, an artifact or a state under salt/*/install.sls; the lines above name it",
        next_step="put it right and run the same command again",
    )


def _remove_interrupted() -> None:
    """Remove what is left of builds whose process has ended, also of other keys."""
    for inputs in (paths.cache_dir() / "image").glob(f"{_PREFIX}*"):
        with file_lock.if_free(lock_of(inputs.name.removeprefix(_PREFIX))) as ended:
            if ended:
                _remove(inputs.name)
                shutil.rmtree(inputs, ignore_errors=True)


def _remove(name: str) -> None:
    done = attempt("rm", "--force", "--volumes", name, timeout=120)
    if not done.ok and "no such container" not in done.err.lower():
        raise _failed("what an earlier bake left could not be removed", name, list(done.tail()))
