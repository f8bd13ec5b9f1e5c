"""Boot one machine with Salt and Docker but without a network, and apply states on it without a master."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.waiting import eventually

from bootstrap.artifacts import store, wheelhouse
from bootstrap.base import engine, file_lock, paths
from bootstrap.drivers import baking, image, image_base
from bootstrap.drivers.docker import CGROUP_V2_MARK
from bootstrap.drivers.docker_cli import attempt, docker, inspect
from bootstrap.drivers.docker_machine import boot_arguments
from bootstrap.topology.debian import Release
from labs.bare_hosts import BOOT_SECONDS, LABEL

SHARED = "/srv/test"
_SECONDS = 900


@dataclass(frozen=True)
class Machine:
    """It has `folder` at SHARED."""

    name: str
    folder: Path

    def run(self, script: str) -> str:
        """Return the output of a script that must succeed."""
        return docker("exec", self.name, "sh", "-ec", script, timeout=_SECONDS).strip()

    def set_pillar(self, pillar: Mapping[str, Any]) -> None:
        (self.folder / "pillar/node.sls").write_text(f"#!json\n{json.dumps(pillar)}")

    def salt(self, *words: str) -> Any:
        """Return the result of one of Salt's functions, also if states have failed."""
        call = ("/opt/saltstack/salt/bin/salt-call", "--local", f"--config-dir={SHARED}", "--out=json")
        done = attempt("exec", self.name, *call, *words, timeout=_SECONDS)
        assert done.out.startswith("{"), done.tail(30)
        return json.loads(done.out)["local"]


def ensure_image(release: Release) -> str:
    """Return the image, which is much smaller than that of clusters. Build it once."""
    engine.ensure(print)
    base, artifacts = image_base.base_reference(print, release), store.ensure(["task-image"], print)
    key = image.key(["docker"], artifacts, base)
    reference = f"utopia-single:{key}"
    with file_lock.exclusive(baking.lock_of(key)):
        if not inspect("image", [reference]):
            wheels = wheelhouse.ensure(print)
            with baking.prepared(key, base=base, components=["docker"], wheels=wheels, progress=print) as name:
                baking.finish(name, reference, components=["docker"], artifacts=artifacts, progress=print)
    return reference


@contextmanager
def booted(name: str, release: Release, folder: Path) -> Iterator[Machine]:
    """Yield a new machine, and remove it afterwards."""
    folder.chmod(0o755)
    (folder / "pillar").mkdir()
    (folder / "pillar/top.sls").write_text(json.dumps({"base": {"*": ["node"]}}))
    roots = {"file_roots": {"base": ["/srv/salt"]}, "pillar_roots": {"base": [f"{SHARED}/pillar"]}}
    (folder / "minion").write_text(json.dumps({"id": name, **roots}))
    reference = ensure_image(release)
    attempt("rm", "--force", "--volumes", name)
    arguments = [f"--name={name}", f"--label={LABEL}=single", "--network=none", "--volume=/var/lib/docker"]
    arguments += [f"--volume={paths.SALT}:/srv/salt:ro", f"--volume={folder}:{SHARED}"]
    docker("run", "--detach", *arguments, *boot_arguments(cgroup_v2=CGROUP_V2_MARK.exists()), reference)
    try:
        state = ("exec", name, "systemctl", "is-system-running", "--wait")
        eventually(lambda: attempt(*state).out.strip() in {"running", "degraded"}, BOOT_SECONDS, "it did not boot")
        yield Machine(name, folder)
    finally:
        attempt("rm", "--force", "--volumes", name)
