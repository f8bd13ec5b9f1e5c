"""Build an image from a folder, and push it to a registry."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import tempfile
import uuid
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from utopia.client.console.registry import Repository
from utopia.client.machine import docker, recipe
from utopia.client.machine.docker import Show, silent
from utopia.client.machine.transfer import choice, pulling, pushing
from utopia_lib.base import atomic
from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.console.environments import Environment
from utopia_lib.model.definition import Build
from utopia_lib.model.image_name import ImageName

_BUILT = "utopia-build"  # the repository of built images on this machine
_DEFAULT = Build()
_BUILDER = {
    "BUILDKIT_PROGRESS": "plain",
    "BUILDX_NO_DEFAULT_ATTESTATIONS": "1",  # they have a time, so every build would be another image
    "BUILDAH_FORMAT": "docker",  # Podman's own format drops SHELL
}


@dataclass(frozen=True, slots=True)
class Registry:
    """The registry of an environment, and a login to it. Without an address, there is none.

    With `environment`, images travel through `utopia` if the engine cannot use the registry.
    """

    address: str = ""
    user: str = ""
    token: str = ""
    environment: Environment | None = field(default=None, compare=False, repr=False)

    @contextmanager
    def login(self) -> Iterator[Mapping[str, str]]:
        """Yield the environment of `docker` for this registry.

        The login is in a file that exists for the time of the block, and in no argument. The user's own configuration
        is not changed.
        """
        secret = base64.b64encode(f"{self.user}:{self.token}".encode()).decode()
        with tempfile.TemporaryDirectory(prefix="utopia-") as folder:
            file = Path(folder, "config.json")
            atomic.write(file, json.dumps({"auths": {self.address: {"auth": secret}}}), durable=False)
            if docker.is_podman():
                yield {"REGISTRY_AUTH_FILE": str(file)}
            else:
                yield {"DOCKER_CONFIG": folder, "DOCKER_HOST": _engine()}


NO_REGISTRY = Registry()


def build(folder: Path, registry: Registry = NO_REGISTRY, settings: Build = _DEFAULT, show: Show = silent) -> str:
    """Build the image for the utopia.yaml in this folder, and return its id.

    The registry has base images, for Dockerfiles with `ARG REGISTRY` and `FROM $REGISTRY/...`.
    """
    found, what = recipe.of(folder, settings), "the image cannot be built"
    for name in found.bases(registry.address):  # `docker build` has no login to the registry
        if not pull(f"{registry.address}/{name}", registry, show):
            show(f"{name} cannot be pulled, so the build uses this machine's copy")
    # The id that a builder reports may be unknown to the engine, but a name works. No other build has this one.
    draft = f"{_BUILT}:{uuid.uuid4().hex}"
    words = ["build", "--force-rm", f"--tag={draft}", *_platform()]
    if os.environ.get("BUILDX_BUILDER"):  # such a builder would keep the image to itself
        words.append("--load")
    environment = _BUILDER | ({"DOCKER_BUILDKIT": "1"} if settings.secrets else {})
    words += found.options(registry.address)
    # The next build of this Dockerfile takes the lasting name, so that `docker image prune` removes older images.
    origin = settings.context if recipe.is_repository(settings.context) else ""
    lasting = hashlib.sha256(os.fsencode(f"{origin}{found.dockerfile} {settings.target}")).hexdigest()[:12]
    try:
        docker.watch(words, show, what=what, environment=environment, hidden=found.hidden())
        image = str(docker.inspect("image", draft, what=what)["Id"])
        docker.run(["tag", draft, f"{_BUILT}:{lasting}"], what="the image gets no name")
    finally:
        docker.attempt(["image", "rm", draft])
    return image


def pull(image: str, registry: Registry = NO_REGISTRY, show: Show = silent) -> bool:
    """Pull an image. Return False if that fails and this machine has an earlier copy; else raise UtopiaError."""
    try:
        _pull(image, registry, show)
    except UtopiaError:
        if docker.attempt(["image", "inspect", local_name(image)]).returncode:
            raise
        return False
    return True


def local_name(image: str) -> str:
    """Return the name under which the engine knows a pulled image. Only a name with a digest may differ."""
    name = ImageName.of(image)
    loaded = pulling.loaded_name(name)
    return loaded if name.digest and not docker.attempt(["image", "inspect", loaded]).returncode else image


def _pull(image: str, registry: Registry, show: Show) -> None:
    is_ours, name = image.startswith(f"{registry.address}/"), ImageName.of(image)

    def by_engine(show: Show) -> None:
        with ExitStack() as stack:
            login = stack.enter_context(registry.login()) if is_ours else {}
            what = f"the image {image} cannot be pulled"
            docker.watch(["pull", *_platform(), image], show, what=what, environment=login)

    if is_ours and registry.environment:
        source = Repository(registry.environment, registry.address, name.path)
        choice.transfer(source.environment, source.address, by_engine, lambda: pulling.pull(source, name, show), show)
    else:
        by_engine(show)


def push(image: str, registry: Registry, name: str, tag: str = "", show: Show = silent) -> str:
    """Push an image as `name` and return its digest. In the registry, it gets `tag`, too.

    On this machine, `name` is the newest image. Older ones lose their name, so `docker image prune` removes them.
    """
    docker.run(["tag", image, name], what="the image gets no name")
    own = image.removeprefix("sha256:")[:12]  # the registry removes unnamed images, and `tag` may move to another one
    tags = [own, tag] if tag else [own]

    def by_engine(show: Show) -> str:
        return [_push(image, registry, f"{registry.address}/{name}:{each}", show) for each in tags][-1]

    if not registry.environment:
        return by_engine(show)
    target = Repository(registry.environment, registry.address, name)
    return choice.transfer(
        target.environment, target.address, by_engine, lambda: pushing.push(image, target, tags, show), show
    )


def _push(image: str, registry: Registry, target: str, show: Show) -> str:
    docker.run(["tag", image, target], what="the image gets no name")
    with registry.login() as login, tempfile.TemporaryDirectory(prefix="utopia-") as folder:
        file = Path(folder, "digest")  # Podman does not print it
        words = ["push", *([f"--digestfile={file}"] if docker.is_podman() else []), target]
        try:
            what = f"the image cannot be pushed to {registry.address}"
            lines = docker.watch(words, show, what=what, environment=login)
        finally:
            docker.attempt(["image", "rm", target])
        if file.exists():
            lines.append(f"digest: {file.read_text(encoding='ascii')}")
    digest = re.search(r"digest: (sha256:[0-9a-f]{64})", "\n".join(lines))
    if digest is None:
        raise UtopiaError("docker did not report the digest of the image", Exit.DEFECT, lines=lines[-5:])
    return digest[1]


def _platform() -> list[str]:
    """Return the option that chooses the hosts' processor, if the engine has another one."""
    query = ["info", "--format={{.Host.Arch}}"] if docker.is_podman() else ["version", "--format={{.Server.Arch}}"]
    return (
        []
        if docker.run(query, what="the engine does not answer").strip() == "amd64"
        else ["--platform", docker.PLATFORM]
    )


def _engine() -> str:
    """Return the address of the engine that `docker` uses. It is in the user's configuration."""
    if address := os.environ.get("DOCKER_HOST"):
        return address
    words = ["context", "inspect", "--format", "{{.Endpoints.docker.Host}}"]
    return docker.run(words, what="the engine has no address").strip()


def tagged(image: str, tag: str) -> str:
    """Return the image with another tag, if one is given."""
    return f"{ImageName.of(image).repository}:{tag}" if tag else image
