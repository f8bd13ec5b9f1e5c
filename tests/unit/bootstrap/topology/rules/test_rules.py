"""Every rule, from data: a sound topology, one mistake (or many), and the exact words about it."""

import copy
import json

import pytest
import yaml

from bootstrap import drivers
from bootstrap.base import paths
from bootstrap.topology import config
from bootstrap.topology import rules as checks
from bootstrap.topology.finding import FileFinding, shown
from bootstrap.topology.rules import drivers as driver_rules

_FILE = paths.CHECKOUT / "tests/unit/bootstrap/topology/broken_topologies.yaml"
_DATA = yaml.load(_FILE.read_text(), Loader=yaml.CSafeLoader)  # it is long


def _text(data):
    return yaml.dump(data, Dumper=yaml.CSafeDumper, sort_keys=False)


def _changed(document, changes):
    document = copy.deepcopy(document)
    for path, value in (changes or {}).items():
        *way, last = path.split("/")
        inner = document
        for key in way:
            inner = inner[key]
        if value == "<remove>":
            del inner[last]
        else:
            inner[last] = value
    return document


@pytest.fixture
def tree(tmp_path, monkeypatch):
    """Create a folder with its own pillar/ and salt/."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    (tmp_path / "pillar/env/lab").mkdir(parents=True)
    for role in _DATA["table"]["roles"].values():
        for component in role["components"]:
            (tmp_path / "salt" / component).mkdir(parents=True, exist_ok=True)
    for component, defaults in _DATA["defaults"].items():
        (tmp_path / "salt" / component).mkdir(exist_ok=True)
        (tmp_path / "salt" / component / "defaults.yaml").write_text(_text(dict(sorted(defaults.items()))))
    return tmp_path


def _check(tree, case):
    topology = _changed(_DATA["topology"], case.get("change"))
    table = _changed(_DATA["table"], case.get("table"))
    (tree / "pillar/env/lab/cluster.yaml").write_text(_text(topology))
    (tree / "pillar/roles.yaml").write_text(_text(table))
    (tree / "pillar/artifacts.yaml").write_text(_text(_DATA["artifacts"]))
    (tree / "state/lab").mkdir(parents=True, exist_ok=True)
    if "members" in case:
        (tree / "state/lab/zookeeper-members.json").write_text(json.dumps(case["members"]))
    if "remembered" in case:
        (tree / "state/lab/zookeeper-ids.json").write_text(json.dumps(case["remembered"]))
    return config.check("lab", pillar=tree / "pillar", salt=tree / "salt", removed=_DATA["removed"])


def _said(finding, tree):
    where, rest = str(finding).split(" ", 1)
    table = "roles.yaml: " if "/roles.yaml" in where else ""
    warning = "warning: " if finding.severity == "warning" else ""
    return warning + table + rest.replace(f"{tree}/state/lab/", "STATE/")


@pytest.mark.parametrize("case", _DATA["cases"], ids=lambda case: case["case"])
def test_every_finding_word_for_word_with_its_place_and_fix(tree, case):
    checked = _check(tree, case)
    assert [_said(finding, tree) for finding in checked.findings] == case["expect"]
    refused = any(not text.startswith("warning: ") for text in case["expect"])
    assert (checked.cluster is None) == refused
    for finding in checked.findings:
        assert finding.file.endswith(("/cluster.yaml", "/roles.yaml"))
        assert finding.path
        assert finding.fix
        assert finding.line or finding.message == "is missing"


def test_name_too_long_with_its_domain(tree):
    domain = ".".join(["d" * 60] * 4)
    node = {"address": "10.1.0.32", "roles": []}
    checked = _check(tree, {"change": {"domain": domain, "nodes/" + "e" * 20: node}})
    assert [finding.message for finding in checked.findings] == ["with the domain it has 264 characters, more than 253"]


@pytest.mark.parametrize("name", ["Lab", "my_lab", "9lab", "lab-", "l" * 32])
def test_folder_that_cannot_name_an_environment(tree, name):
    _check(tree, {})
    folder = tree / name
    (tree / "pillar/env/lab").rename(folder)
    checked = config.check(str(folder / "cluster.yaml"), pillar=tree / "pillar", salt=tree / "salt")
    assert [(finding.value, finding.message) for finding in checked.findings] == [
        (name, "the name of the file's folder names the environment, and cannot be a name")
    ]


@pytest.mark.parametrize(
    ("text", "path"),
    [("{", "zookeeper-ids.json"), ("[]", "zookeeper-ids.json"), ('{"control-1": "1"}', "zookeeper-ids.json")],
)
def test_damaged_memory_of_ids_is_not_ignored(tree, text, path):
    (tree / "state/lab").mkdir(parents=True)
    (tree / "state/lab/zookeeper-ids.json").write_text(text)
    (finding,) = _check(tree, {}).findings
    assert finding.file.endswith(path)
    assert "changed ids would go unnoticed" in finding.message


def test_damaged_defaults_are_reported_in_their_file(tree):
    (tree / "salt/zookeeper/defaults.yaml").write_text("heap: 1g\nheap: 2g\n")
    (finding,) = _check(tree, {"change": {"settings": {"zookeeper": {"heap": "3g"}}}}).findings
    assert finding.file.endswith("salt/zookeeper/defaults.yaml")
    assert (finding.line, finding.path) == (2, "heap")


def test_the_drivers_are_those_that_exist():
    assert set(driver_rules.DRIVERS) == set(drivers.NAMES)


def test_every_rule_has_its_words():
    for rule in checks.rules():
        assert rule.__doc__, rule


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ("plain", "plain"),
        ("", '""'),
        ("12", '"12"'),
        ("true", '"true"'),
        (True, "true"),
        (None, "null"),
        ([1, "a"], '[1, "a"]'),
        ("two\nlines", "two lines"),
        ("x" * 90, "x" * 67 + "..."),
    ],
)
def test_values_are_shown_short_and_on_one_line(value, text):
    assert shown(value) == text


def test_finding_as_json():
    finding = FileFinding("a.yaml", ("nodes", "a", "roles", 1), 5, "wrong", "right", line=3)
    assert finding.as_json() == {
        "severity": "error",
        "file": "a.yaml",
        "line": 3,
        "path": "nodes.a.roles.1",
        "value": 5,
        "message": "wrong",
        "fix": "right",
    }
    assert str(finding) == "a.yaml:3: nodes.a.roles.1: wrong (found 5); right"
