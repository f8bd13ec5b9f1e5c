"""A machine keeps its files and volumes, wherever its refit is interrupted. Uses the real engine."""

import secrets

import pytest

from bootstrap.base import engine
from bootstrap.drivers import docker_refit, image, image_base
from bootstrap.drivers.docker_cli import ENV_LABEL, docker, labelled, remove_container

pytestmark = [pytest.mark.services, pytest.mark.nightly]


def arguments(name):
    return [f"--name={name}", f"--label={ENV_LABEL}={name}", "--volume=/volume", "--network=none", "--stop-signal=KILL"]


@pytest.fixture
def machine():
    name = f"refit-{secrets.token_hex(3)}"
    engine.ensure(lambda *_: None, image.programs())
    docker("run", "--detach", *arguments(name), image_base.base_reference(lambda *_: None), "sleep", "inf")
    yield name
    for container in labelled("container", {ENV_LABEL: name}):
        remove_container(container)
    docker_refit.remove_copies(name)


@pytest.mark.parametrize("step", ["commit", "create", "rm", "rename"])
def test_an_interruption_loses_nothing(machine, step, monkeypatch):
    def interrupted(*words, **options):
        if words[0] == step:
            raise KeyboardInterrupt
        return docker(*words, **options)

    wanted = [*arguments(machine), "--hostname=refitted"]
    docker("exec", machine, "sh", "-c", "echo one >/file; echo two >/volume/file")
    with monkeypatch.context() as patch:
        patch.setattr(docker_refit, "docker", interrupted)
        with pytest.raises(KeyboardInterrupt):
            docker_refit.refit(machine, wanted)

    docker_refit.recover([machine])
    docker_refit.refit(machine, wanted)

    docker("start", machine)
    assert docker("exec", machine, "cat", "/file", "/volume/file", "/etc/hostname").split() == [
        "one",
        "two",
        "refitted",
    ]
    assert len(labelled("container", {ENV_LABEL: machine})) == 1
