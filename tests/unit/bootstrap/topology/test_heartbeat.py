"""The secret of the heartbeat."""

import pytest
from samples.more_topologies import one_host

from bootstrap.state.secrets import Secrets
from bootstrap.topology import config, heartbeat, plan


def test_no_secret_is_needed_without_the_setting(tmp_path):
    assert heartbeat.SECRET not in plan.make(config.load(one_host(tmp_path))).secrets["admin-1"]


@pytest.mark.parametrize(
    ("url", "valid"),
    [
        *((url, True) for url in ("https://m.example.com/k3y\n", "http://u:k3y@[::1]:81/api/push?k3y=%20&b=2")),
        *((url, False) for url in ("m.example.com/k3y", "ftp://m/k3y", "https:///k3y", "https://m:x/k3y")),
        *((f"https://m/k3y{rest}", False) for rest in (" b", "\nhttps://m/", "%zz", "{{.x}}", '"', "é")),
    ],
)
def test_a_url_that_alertmanager_would_reject_is_refused_without_being_shown(tmp_path, monkeypatch, url, valid):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    secrets = Secrets("one")
    secrets.path(heartbeat.SECRET).touch(0o600)
    secrets.path(heartbeat.SECRET).write_text(url)
    findings = secrets.not_given([heartbeat.SECRET])
    assert (not findings, "k3y" in str(findings)) == (valid, False)
