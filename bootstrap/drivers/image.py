"""Build the machine image: Debian, Salt, and the result of the install steps of the states.

Its tag is a hash of all inputs, so it is built again only if a state, a package list or an artifact changes. The
phases do the rest on the machines.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bootstrap.artifacts import apt_sources, debian_system, wheelhouse
from bootstrap.base import engine, file_lock, paths
from bootstrap.base.errors import MachinesError
from bootstrap.base.events import READY
from bootstrap.base.parallel import Steps
from bootstrap.base.process import Progress
from bootstrap.drivers.docker_cli import attempt, docker, inspect, labelled
from bootstrap.topology import backup, config, debian, edge_address
from bootstrap.topology.model import Cluster, Role

if TYPE_CHECKING:
    from bootstrap.artifacts.store import Artifact

REPOSITORY = "utopia-machine"
BASE_REPOSITORY = "utopia-base"
IMAGE_LABEL = "utopia.image"
SCRIPTS = paths.CHECKOUT / "packaging" / "image"
_FORMAT = "3"  # increase this number when baking.py changes the result
_BASE_SECONDS = 1200.0
_KEPT = 3  # images to keep, so that earlier commits need no new build


def programs() -> dict[str, str]:
    """Return what a first image needs (program -> package). One message names all that a user must install."""
    from bootstrap.artifacts import fetching

    return {**debian_system.PROGRAMS, **engine.BUILDING_PROGRAMS, **fetching.programs()}


def ensure(cluster: Cluster, progress: Progress) -> str:
    """Return the image for `cluster`: `utopia-machine:<key>`. Build it if it is missing."""
    from bootstrap.artifacts import store as artifacts
    from bootstrap.drivers import baking
    from bootstrap.topology import catalogue

    entries = catalogue.load()
    roles = image_roles(cluster)
    named = {name for role in roles for name in role.artifacts}
    wanted = sorted(name for name in named if name not in entries or entries[name].baked)
    components = component_order(roles)
    given = str(cluster.driver_settings.get("base") or "")
    if not artifacts.complete(wanted, cluster.versions):  # no image exists for them yet
        engine.install(programs(), progress, why="the machine image is made with it")
        with Steps() as steps:
            steps.start(lambda: artifacts.ensure(wanted, progress, cluster.versions))
            steps.start(lambda: _ingredients(given, progress))
    found = artifacts.ensure(wanted, progress, cluster.versions)
    base = _given_base(given, progress) if given else f"{BASE_REPOSITORY}:{base_key()}"
    reference = f"{REPOSITORY}:{key(components, found, _identity(base) if given else base)}"
    if inspect("image", [reference]):
        return reference
    with file_lock.exclusive(baking.lock_of(reference.partition(":")[2])):
        if not inspect("image", [reference]):
            wheels = _ingredients(given, progress)
            progress("", f"baking {reference} (once; a few minutes)")
            baking.bake(reference, base=base, components=components, artifacts=found, wheels=wheels, progress=progress)
            _prune(reference)
    return reference


def _ingredients(given: str, progress: Progress) -> Path:
    """Build the base image, unless one is given, and fetch Salt's packages at the same time. Return their folder."""
    with Steps() as steps:
        wheels = steps.start(lambda: wheelhouse.ensure(progress))
        if not given:
            steps.start(lambda: base_reference(progress))
    return wheels.result()


def roles_in_use(cluster: Cluster) -> list[Role]:
    """Return the roles that nodes have, in the table's order. The image has only these."""
    return [role for role in cluster.roles.values() if cluster.with_role(role.name)]


def image_roles(cluster: Cluster) -> list[Role]:
    """Return the roles in the image: those in use and, with driver.image_of, those of that environment.

    So a small environment needs no image of its own. Nor do the roles that a setting adds: they install little.
    """
    other = str(cluster.driver_settings.get("image_of") or "")
    rows = {role.name: role for role in roles_in_use(config.load(other))} if other else {}
    rows |= {role.name: role for role in roles_in_use(cluster)}
    return [rows[name] for name in cluster.roles if name in rows and name not in (backup.ROLE, edge_address.ROLE)]


def component_order(roles: Iterable[Role]) -> tuple[str, ...]:
    """Return every component of the roles once, in the table's order, `base` first."""
    rows = list(roles)
    present = {role.name for role in rows}
    names = [component for role in rows for component in role.beside_roles(present).components]
    return tuple(dict.fromkeys(["base", *names]))


def key(
    components: Iterable[str], artifacts: Mapping[str, Artifact], base: str, checkout: Path = paths.CHECKOUT
) -> str:
    """Return a hash of the image's inputs: scripts, lock file, install steps, artifacts and base."""
    digest = hashlib.sha256()
    names = list(components)
    sums = sorted(artifact.sha256 for artifact in artifacts.values())
    digest.update(json.dumps([_FORMAT, names, base, sums, debian.PYTHONS]).encode())
    for path in input_files(names, checkout):
        digest.update(f"\0{path.relative_to(checkout)}\0".encode() + path.read_bytes())
    return digest.hexdigest()[:16]


def input_files(components: Iterable[str], checkout: Path = paths.CHECKOUT) -> list[Path]:
    """Return the files of the checkout that a build reads, sorted."""
    files = {path for path in (checkout / "packaging" / "image").glob("*") if path.is_file()}
    files |= {
        checkout / "packaging" / "salt" / name for name in ("requirements.lock", "build-constraints.txt", "install.sh")
    }
    for component in components:
        folder = checkout / "salt" / component
        files |= {folder / name for name in ("install.sls", "defaults.yaml")}
        install = folder / "install.sls"
        if install.is_file():
            used = re.findall(r"salt://([\w./-]+)", install.read_text(encoding="utf-8"))
            files |= {checkout / "salt" / name for name in used}
    return sorted(path for path in files if path.is_file())


def base_reference(progress: Progress, release: debian.Release | None = None) -> str:
    """Return the image with only Debian, by default the release of `ensure`. Build it if it is missing."""
    release = release or apt_sources.release()
    reference = f"{BASE_REPOSITORY}:{base_key(release)}"
    _make_base(reference, release, progress)
    return reference


def base_key(release: debian.Release | None = None) -> str:
    """Return a hash of the inputs of the base file system."""
    digest = hashlib.sha256(apt_sources.of_release(release or apt_sources.release()).encode())
    for file in (debian_system.SCRIPT, SCRIPTS / "packages"):
        digest.update(file.read_bytes())
    return digest.hexdigest()[:16]


def _make_base(reference: str, release: debian.Release, progress: Progress) -> None:
    """Build an image from Debian's packages. All machine images start from it."""
    folder = paths.cache_dir() / "image"
    with file_lock.exclusive(folder / f"{reference.replace(':', '-')}.lock"):
        if not inspect("image", [reference]):
            _import_base(reference, release, folder, progress)


def _import_base(reference: str, release: debian.Release, folder: Path, progress: Progress) -> None:
    """Import the file system after its tar is complete."""
    engine.install(debian_system.PROGRAMS, progress, why="the machine image is made with it")
    archive = folder / f"{reference.replace(':', '-')}.tar"
    archive.unlink(missing_ok=True)
    progress("debian", f"making {reference} from Debian packages")
    try:
        done = debian_system.write(archive, SCRIPTS / "packages", release=release)
        if not done.ok:
            raise MachinesError(
                "the base image could not be built",
                where=reference,
                lines=done.tail(),
                next_step="`apt-get update` must work here; or name an existing image as driver.base",
            )
        docker("import", f"--change=LABEL {IMAGE_LABEL}={reference}", str(archive), reference, timeout=_BASE_SECONDS)
        progress("debian", READY)
    finally:
        archive.unlink(missing_ok=True)


def superseded(images: Iterable[Mapping[str, Any]], current: str) -> list[str]:
    """Return references of our old machine images (`docker image inspect`), except the current and the newest ones."""
    tagged = [
        (facts["Created"], tag)
        for facts in images
        for tag in facts["RepoTags"]
        if (facts["Config"].get("Labels") or {}).get(IMAGE_LABEL) == tag and tag.startswith(f"{REPOSITORY}:")
    ]
    return [tag for _, tag in sorted(tagged, reverse=True)[_KEPT:] if tag != current]


def _prune(current: str) -> None:
    """Delete old images, which have a gigabyte each. Images in use by a container stay."""
    for reference in superseded(inspect("image", labelled("image", {IMAGE_LABEL: ""})), current):
        attempt("image", "rm", reference)


def _given_base(reference: str, progress: Progress) -> str:
    """Return an image that the operator chose. Pull it if the engine does not have it."""
    if not inspect("image", [reference]):
        progress("", f"pulling {reference}")
        done = attempt("pull", "--quiet", reference, timeout=_BASE_SECONDS)
        if not done.ok:
            raise MachinesError(
                f"the base image {reference} could not be pulled",
                lines=done.tail(),
                cause="driver.base names an image that no reachable registry has",
                next_step="correct it, or remove driver.base: the image is then built from Debian packages",
            )
    return reference


def _identity(reference: str) -> str:
    return docker("image", "inspect", "--format={{.Id}}", reference)
