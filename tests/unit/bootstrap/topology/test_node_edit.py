"""Nodes leave the text of a topology, and everything else stays."""

from __future__ import annotations

import random

import pytest
import yaml

from bootstrap.topology import node_edit, ranges, yaml_edit

TEXT = """\
driver:
  name: docker
  hosts: {"agent-[02:03]": {user: a}, edge-1: {user: b}}  # existing
  publish:
    edge-2: ["127.0.0.1:80:80"]

nodes:
  edge-1: {address: 10.0.0.31, roles: [ingress]}  # old
  edge-2: {address: 10.0.0.32, roles: [ingress]}
  # The agents.
  "agent-[01:05]":
    address: "10.0.1.[8:12]"
    roles:
      - docker  # first
      - mesos-agent

# The end.
settings: {}
"""


def members(text: str) -> list[tuple[str, str]]:
    entries = yaml.safe_load(text)["nodes"].items()
    return [pair for key, at in entries for pair in zip(ranges.expand(key), ranges.expand(at["address"]), strict=True)]


def test_a_range_is_split_and_keeps_its_form() -> None:
    rest = "\n    roles:\n      - docker  # first\n      - mesos-agent\n"
    assert node_edit.without(TEXT, ["agent-02"]) == TEXT.replace('"agent-[02:03]"', "agent-03").replace(
        f'  "agent-[01:05]":\n    address: "10.0.1.[8:12]"{rest}',
        f'  agent-01:\n    address: 10.0.1.8{rest}  "agent-[03:05]":\n    address: "10.0.1.[10:12]"{rest}',
    )


def test_an_entry_leaves_with_its_line_and_its_settings() -> None:
    lines = node_edit.without(TEXT, ["edge-1", "edge-2"]).splitlines()
    assert lines[2:7] == [
        '  hosts: {"agent-[02:03]": {user: a}}  # existing',
        "  publish: {}",
        "",
        "nodes:",
        "  # The agents.",
    ]


def test_the_comments_after_a_block_stay() -> None:
    edited = node_edit.without(TEXT, ranges.expand("agent-[01:05]"))
    assert edited.endswith("  # The agents.\n\n# The end.\nsettings: {}\n")
    assert "hosts: {edge-1: {user: b}}" in edited


def test_line_ends_of_windows_stay() -> None:
    edited = node_edit.without(TEXT.replace("\n", "\r\n"), ["agent-03", "edge-1"])
    assert edited == node_edit.without(TEXT, ["agent-03", "edge-1"]).replace("\n", "\r\n")


@pytest.mark.parametrize("name", ["a-2", "b-1"])
def test_what_anchors_prevent_is_refused(name: str) -> None:
    text = (
        'nodes:\n  "a-[1:3]": {address: "10.0.0.[1:3]", roles: &r [x]}\n  b-1:\n    address: 10.0.0.9\n    roles: *r\n'
    )
    with pytest.raises(ValueError, match="anchors"):
        node_edit.without(text, [name])


@pytest.mark.parametrize("seed", range(20))
def test_the_other_nodes_keep_their_addresses_and_their_order(seed: int) -> None:
    chance = random.Random(seed)
    name = chance.choice(["n-[1:12]", "n-[001:012]", "r[1:3]-n[8:11]", "n[95:106]x"])
    address = chance.choice(["10.0.0.[1:12]", "10.0.[1:2].[5:10]", "10.0.[1:12].7"])
    nodes = {"first": {"address": "10.9.0.1"}, name: {"roles": ["x"], "address": address}}
    text = yaml.safe_dump({"nodes": nodes}, default_flow_style=chance.choice([True, False, None]), sort_keys=False)
    before = members(text)
    leaving = chance.sample([each for each, _ in before], chance.randint(1, 12))
    assert members(node_edit.without(text, leaving)) == [each for each in before if each[0] not in leaving]


@pytest.mark.parametrize("seed", range(12))
def test_nodes_get_addresses_of_their_own_in_every_style(seed: int) -> None:
    chance, document = random.Random(seed), yaml.safe_load(TEXT)
    document["driver"] = chance.choice([{"name": "ssh"}, {"hosts": None}, {"hosts": {}}, document["driver"]])
    styles = (yaml.safe_dump(document, default_flow_style=style) for style in (True, False))
    text = [TEXT, TEXT.replace("\n", "\r\n"), *styles][seed % 4]
    own = {name: f"10.9.0.{index}" for index, (name, _) in enumerate(chance.sample(members(text), 3))}
    values = {("nodes", name, "address"): address for name, address in own.items()}
    values |= {("driver", "hosts", name, "address"): "no" for name in own}
    edited = yaml_edit.set_nested(node_edit.apart(text, own), values)
    assert members(edited) == list((dict(members(text)) | own).items())
    assert {yaml.safe_load(edited)["driver"]["hosts"][name]["address"] for name in own} == {"no"}
    assert edited.count("#") >= text.count("#")


def test_an_address_is_not_written_into_a_shared_entry() -> None:
    with pytest.raises(ValueError, match="anchors"):
        yaml_edit.set_nested("a: &same {user: x}\nb: *same\n", {("b", "address"): "box"})
