"""With `private_teams`, a team cannot run the images of another one."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from stand_ins.planning_console import Planning

from services.console.errors import ConsoleError
from services.console.platform import image_programs
from services.console.settings import Registry

run = asyncio.run
REGISTRY = Registry(push="registry.example.com", pull="registry.example.com:5000")


@pytest.mark.parametrize("host", [REGISTRY.push, REGISTRY.pull, "Registry.Example.com:443"])
def test_the_image_of_another_team_is_refused(host):
    platform = Planning(registry=REGISTRY, private_teams=True)
    with pytest.raises(ConsoleError, match="team shop may not use the image mail/smtp"):
        run(platform.deploy(image=f"{host}/mail/smtp:1"))
    for image in (f"{host}/shop/cart:1", f"{host}/base/debian:1", "other.example.com/mail/smtp:1"):
        assert run(platform.deploy(image=image))["release"]


def test_an_application_keeps_the_image_that_it_had_before_the_setting():
    platform = Planning(registry=REGISTRY)
    run(platform.deploy(image=f"{REGISTRY.pull}/mail/smtp:1"))
    platform.console = replace(platform.console, settings=replace(platform.console.settings, private_teams=True))
    run(platform.do("scale", instances=2))
    assert platform.live["instances"] == 2


@pytest.mark.parametrize("is_foreign", [True, False])
def test_an_image_for_another_processor_causes_a_warning(monkeypatch, is_foreign):
    monkeypatch.setattr(image_programs, "read", AsyncMock(return_value=image_programs.Program((), ("a",), is_foreign)))
    assert ("linux/amd64" in str(run(Planning().deploy()))) is is_foreign
