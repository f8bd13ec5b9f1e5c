"""A plan names a `data` folder that hides the image's code."""

from asyncio import run
from unittest.mock import AsyncMock

import pytest
from stand_ins.planning_console import Planning, file, lines

from services.console.platform import image_programs
from utopia.model.container_files.hidden import Layout


def warnings(monkeypatch, program, **settings):
    monkeypatch.setattr(image_programs, "read", AsyncMock(return_value=program))
    monkeypatch.setattr(image_programs, "layout", AsyncMock(return_value=Layout("/app", ("/app",))))
    plan = run(Planning().plan("deploy", file=file(**settings)))
    return [each.split()[7] for each in lines(plan) if each.startswith("warning: `data` hides the image's code")]


@pytest.mark.parametrize(
    ("settings", "hidden"),
    [
        ({"data": "/app"}, ["/app"]),
        ({"data": ["/data", "/app/src"]}, ["/app/src"]),
        ({"data": "/srv", "command": "python /srv/main.py"}, ["/srv"]),
        ({"data": ["/data", "/app/media"]}, []),
        ({}, []),
    ],
)
def test_only_folders_with_code_are_named(monkeypatch, settings, hidden):
    assert warnings(monkeypatch, image_programs.Program((), ("gunicorn", "site.wsgi")), **settings) == hidden


def test_an_image_that_cannot_be_read_is_not_requested_twice(monkeypatch):
    assert warnings(monkeypatch, None, data="/app") == []
    image_programs.layout.assert_not_called()
