"""Metrics that alerts depend on."""

from unit.services.scheduler.api.api_lab import run

from services.scheduler import clock
from utopia_lib.model.definition import labels


def test_the_age_is_that_of_the_oldest_deployment(monkeypatch):
    async def body(api):
        async def age():
            return (await api.ask("GET", "/metrics")).json()["gauges"]["utopia.deployments.oldest-seconds.gauge"][
                "value"
            ]

        assert await age() == 0
        first, second = [(await api.ask("POST", "/v2/apps", {"id": name, "cmd": "true"})).json() for name in "ab"]
        monkeypatch.setattr(clock, "since", {first["version"]: 2000.0, second["version"]: 5.0}.get)
        assert await age() == 2000
        assert "utopia_deployments_oldest_seconds_gauge 2000" in (await api.ask("GET", "/metrics/prometheus")).text
        await api.unlock()
        assert await age() == 0

    run(body)


def test_the_host_of_data_is_published():
    async def body(api):
        marks = {"db": {labels.DATABASE: "postgres:15"}, "files": {}, "pr": {labels.PREVIEW: "1"}}
        marks["pair"] = {**marks["db"], labels.STANDBY: "1"}  # its alert must not advise a restore
        for name, more in marks.items():
            pinned = {"constraints": [["hostname", "IS", "a-1"]], "labels": {labels.ALONE: labels.ON, **more}}
            await api.ask("POST", "/v2/apps", {"id": f"/shop/{name}", "cmd": "true", **pinned})
        lines = (await api.ask("GET", "/metrics/prometheus")).text.splitlines()
        assert sorted(line for line in lines if line.startswith("utopia_app_data")) == [
            'utopia_app_data{app="shop/db",host="a-1",kind="database"} 1',
            'utopia_app_data{app="shop/files",host="a-1",kind="application"} 1',
        ]

    run(body)
