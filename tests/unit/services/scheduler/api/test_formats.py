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
