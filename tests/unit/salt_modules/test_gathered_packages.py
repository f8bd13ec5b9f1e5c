"""A new node gets the packages of its roles together."""

import re

import pytest

from bootstrap.base import paths
from bootstrap.topology import component_settings

COMPONENTS = ["java", "docker", "mesos", "node-exporter"]


@pytest.fixture
def node(load, tmp_path):
    log = []

    def installed(_name, pkgs, refresh, install_recommends):
        assert not install_recommends
        log.append((pkgs, refresh, [unit.name for unit in tmp_path.glob("*.service")]))
        return module.answer

    steps = {"states.step_aside": lambda: log.append("aside"), "states.step_back": lambda: log.append("back")}
    module = load("_states/packages", salt=steps)
    module.log, module.answer = log, {"result": True, "comment": "", "changes": {"a": "1"}}
    module._SET_UP, module._LATER, module._UNITS = tmp_path / "hosts", tmp_path / "later", tmp_path
    module.__states__, module.__grains__ = {"pkg.installed": installed}, {"oscodename": "trixie"}
    module.__pillar__ = {
        "components": COMPONENTS,
        "settings": {name: component_settings.defaults(name) for name in (*COMPONENTS, "haproxy")},
        "gather": {"now": ["haproxy", "java"], "later": COMPONENTS[1:]},
    }
    return module


def test_others_continue_during_the_second_part(node):
    assert node.gathered("all")["changes"]
    assert node.remaining("rest")["changes"]
    assert not node.remaining("rest")["changes"]
    rest = ["docker-cli", "docker.io", "iptables", "prometheus-node-exporter", "python3-cryptography"]
    masks = ["prometheus-node-exporter.service"]
    assert node.log == [(["default-jre-headless"], True, []), "aside", (rest, False, masks), "back"]


def test_a_later_run_leaves_packages_to_their_roles(node):
    node.gathered("all")
    node._SET_UP.touch()
    node.gathered("all")
    node.remaining("rest")
    assert len(node.log) == 1


def test_a_dry_run_writes_nothing(node, tmp_path):
    node.__opts__["test"] = True
    assert node.gathered("all")["result"]
    assert not node.log
    assert not list(tmp_path.iterdir())


def test_a_failure_is_named_and_left_to_the_roles(node):
    node.answer = {"result": False, "comment": "errors:\n  - E: Unable to locate package jav", "changes": {}}
    done = node.gathered("all")
    assert done["result"]
    assert done["warnings"][0].endswith("Unable to locate package jav")
    node.remaining("rest")
    assert len(node.log) == 1


def test_it_masks_what_the_components_mask(node):
    steps = "".join(file.read_text() for file in paths.SALT.glob("*/install.sls"))
    units = {package.removesuffix("-server") for package in node._MASKED}
    assert set(re.findall(r"([\w-]+)\.service\n +- target: /dev/null", steps)) == units
