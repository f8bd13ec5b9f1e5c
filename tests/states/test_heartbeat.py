"""Salt renders the heartbeat, and only one private file has its URL."""

from __future__ import annotations

from samples.more_topologies import one_host

from bootstrap.base import paths

CONFIG = "/etc/alertmanager/alertmanager.yml"


def test_only_the_private_file_of_alertmanager_has_the_url(render, minions, tmp_path):
    chosen = minions(one_host(tmp_path, settings={"alertmanager": {"heartbeat": True}}))
    answer = render(paths.SALT, chosen)["one/admin-1"]
    assert not answer["errors"]
    assert [path for path, text in answer["files"].items() if "secret-of-given-heartbeat-url" in text] == [CONFIG]
    (chunk,) = (each for each in answer["chunks"] if each["name"] == CONFIG)
    assert (chunk["mode"], chunk["show_changes"]) == ("0600", False)
    assert "alert: Heartbeat" in answer["files"]["/etc/prometheus/rules.yml"]
