"""The texts of alerts."""

from __future__ import annotations

from bootstrap.base import hints


def test_every_command_in_an_alert_names_the_environment(rendered):
    rules = rendered["prod/admin-1"]["files"]["/etc/prometheus/rules.yml"]
    assert "bootstrap ssh --env prod " in rules
    assert hints.with_env(rules, "prod") == rules
