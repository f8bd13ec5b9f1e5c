"""The operators' list of receivers."""

from __future__ import annotations

from pathlib import Path

from samples.more_topologies import with_settings

from bootstrap.topology import config


def test_all_errors_are_reported_without_their_values(tmp_path: Path) -> None:
    entries = ["https://a.example/hooks/", "http://a.example/T0K", "https://*.example", "https://a.example?T0K", 5]
    checked = config.check(with_settings(tmp_path, {"utopia-console": {"webhooks": entries, "webhooks_ca": "ca.crt"}}))
    errors = [each for each in checked.findings if each.severity == "error"]
    assert {each.keys[-1] for each in errors} == {1, 2, 3, 4, "webhooks_ca"}
    assert "T0K" not in "".join(map(str, errors))
