"""Test which content types an application may have."""

from __future__ import annotations

import pytest
from unit.services.scheduler.api.api_lab import Api, run


@pytest.mark.parametrize(("more", "status"), [({}, 201), ({"Origin": "https://other.example"}, 415)])
def test_the_type_of_forms_is_for_curl_but_not_for_browsers(more: dict[str, str], status: int) -> None:
    async def body(api: Api) -> None:
        headers = {"Content-Type": "application/x-www-form-urlencoded", **more}
        assert (await api.ask("POST", "/v2/apps", {"id": "/a", "cmd": "serve"}, headers=headers)).status == status

    run(body)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_a_body_in_another_encoding(encoding: str) -> None:
    async def body(api: Api) -> None:
        data = '{"id": "/web", "cmd": "echo \u00e4\u2020"}\r\n'.encode(encoding)
        created = await api.ask("POST", "/v2/apps", data)
        assert (created.status, created.json()["cmd"]) == (201, "echo \u00e4\u2020")
        broken = await api.ask("POST", "/v2/apps", data + b"\xff" if "8" not in encoding else data[:-5] + b"\xff")
        assert (broken.status, broken.json()["message"]) == (400, "Invalid JSON")

    run(body)
