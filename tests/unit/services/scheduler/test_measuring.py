"""Metrics that alerts depend on."""

from unit.services.scheduler.api.api_lab import run

from services.scheduler import clock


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
