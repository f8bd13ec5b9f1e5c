"""daemon.json is shared with the host's owner."""

import json

import pytest

OWN = {"data-root": "/srv/docker", "bip": "10.9.0.1/24", "labels": ["a={{ b }}"]}


@pytest.fixture
def module(load, tmp_path):
    settings = {"container-names": {"address": "10.0.0.53"}, "docker": {"config": {}}}
    made = load("_modules/docker_settings", pillar={"node": {"lab": False}, "settings": settings})
    made.FILE, made.CLAIMED = tmp_path / "daemon.json", tmp_path / "keys"
    return made


def run(module, **config):
    module.__pillar__["settings"]["docker"]["config"] = config
    dry = module.merged()
    module.claim()
    assert module.merged() == dry
    module.FILE.write_text(json.dumps(dry))
    return {key: value for key, value in dry.items() if not key.startswith("dns")}


def test_the_owners_keys_stay_and_ours_go_with_their_setting(module):
    module.FILE.write_text(json.dumps(OWN))
    assert run(module, mtu=1400) == OWN | {"mtu": 1400}
    assert run(module) == OWN
    assert module.data_root() == "/srv/docker"


def test_the_file_of_an_older_release_is_all_ours(module):
    module.FILE.write_text(json.dumps({"mtu": 1400, "log-opts": {"env": "MESOS_TASK_ID"}}))
    assert run(module) == {}


@pytest.mark.parametrize(("content", "result"), [(b"{,", False), (b"[]", False), (b"\xff", False), (b"\n", True)])
def test_a_file_that_cannot_be_read_is_not_replaced(load, module, content, result):
    module.FILE.write_bytes(content)
    state = load("_states/engine", salt={"docker_settings.fault": module.fault, "docker_settings.claim": module.claim})
    assert state.shared("docker")["result"] is result
