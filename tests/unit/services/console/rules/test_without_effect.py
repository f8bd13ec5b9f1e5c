"""Plans with settings that do less with Marathon or Bamboo."""

import asyncio

import pytest
from stand_ins.planning_console import Planning

from services.console.errors import ConsoleError


def warned(platform, **settings):
    return [each["key"] for each in asyncio.run(platform.deploy(**settings))["warnings"]]


def test_marathon_warns_once():
    settings = {"uses": "db", "ports": {"stats": 81}, "labels": {"NEW_RELIC": "true"}}
    platform = Planning(scheduler="marathon")
    assert warned(platform, **settings) == ["uses", "ports", "labels.NEW_RELIC"]
    assert warned(platform, **settings, memory=64) == warned(Planning(), **settings) == []


def test_a_first_release_announces_the_refusal_of_its_canary():
    bamboo, update = Planning(), {"canary": "10%"}
    del bamboo.answers["/api/problems"]
    assert warned(Planning(), update=update) == []
    for platform in (bamboo, Planning(scheduler="marathon")):
        assert warned(platform, update=update) == ["update.canary"]
        with pytest.raises(ConsoleError, match="cannot work on"):
            warned(platform, update=update, memory=64)
