"""Test where a node takes fluent-package from."""

from __future__ import annotations

import pytest

SETTINGS = {"version": "6.0.4-1"}


class Node:
    """Answers as apt and dpkg do, and records what is installed."""

    def __init__(self, load, *, has="", offers="", test=False):
        self.has, self.offers, self.installed, self.downloads = has, offers, [], []
        functions = {"cmd.run_all": self.run, "fluent_package.download": self.download}
        self.state = load("_states/fluent_package", salt=functions, test=test)

    def run(self, command, **_):
        if "install" in command:
            self.installed.append(command[-1])
        offer = f"fluent-package |    {self.offers} | https://mirror.example.com ./ Packages" if self.offers else ""
        said = {"dpkg-query": self.has, "apt-cache": offer, "dpkg-deb": "6.0.4-1\n", "apt-get": ""}
        return {"retcode": 0, "stdout": said[command[0]], "stderr": ""}

    def download(self, _settings, codename, _folder):
        self.downloads.append(codename)
        return "/verified.deb"

    def publish(self, *, closed=False):
        return self.state.published("fluent-package", SETTINGS, "trixie", closed)


@pytest.mark.parametrize("has", ["", "installed 6.0.3-1", "config-files 6.0.4-1", "half-configured 6.0.4-1"])
def test_the_package_comes_from_the_publisher(load, has):
    node = Node(load, has=has, offers="6.0.4-10")
    assert node.publish()["changes"]["fluent-package"]["new"] == "6.0.4-1"
    assert (node.downloads, node.installed) == (["trixie"], ["/verified.deb"])


@pytest.mark.parametrize("closed", [False, True])
def test_the_own_sources_come_first(load, closed):
    node = Node(load, offers="6.0.4-1")
    assert node.publish(closed=closed)["result"] is True
    assert (node.downloads, node.installed) == ([], ["fluent-package=6.0.4-1"])


def test_a_closed_network_does_not_try_the_publisher(load):
    node = Node(load)
    found = node.publish(closed=True)
    assert (found["result"], node.downloads) == (False, [])
    assert "bootstrap artifacts mirror" in found["comment"]


@pytest.mark.parametrize(("has", "test", "result"), [("installed 6.0.4-1", False, True), ("", True, None)])
def test_a_second_run_and_a_dry_run_fetch_nothing(load, has, test, result):
    node = Node(load, has=has, test=test)
    assert (node.publish()["result"], node.state.supplied("/own.deb")["result"]) == (result, result)
    assert (node.downloads, node.installed) == ([], [])


def test_the_file_of_the_operator_is_installed(load):
    node = Node(load)
    assert node.state.supplied("/own.deb")["result"] is True
    assert (node.downloads, node.installed) == ([], ["/own.deb"])
