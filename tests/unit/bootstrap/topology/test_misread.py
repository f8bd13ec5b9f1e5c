"""Values and names that YAML reads differently from their text are findings, which name the text of the file."""

import codecs
import re

import pytest
from samples.misread_scalars import FLAGS, NUMBERS, OTHERS, SAME

from bootstrap.topology import config

TOPOLOGY = """\
driver: {name: docker}
domain: lab.example
network: 10.1.0.0/24
nodes:
  admin-1: {address: 10.1.0.10, roles: [admin]}
  control-1: {address: 10.1.0.11, roles: [zookeeper, mesos-master], zookeeper_id: 1}
  agent-1: {address: 10.1.0.21, roles: [docker, mesos-agent], attributes: {os: debian}, resources: {disk: 4096}}
"""
NUMBER = 'YAML reads {0} as {1}; put quotes around it: "{0}"; if it is a number, write {1}'


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Return a function that checks the topology with one text replaced, and returns its findings and its agent."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    path = tmp_path / "lab/cluster.yaml"
    path.parent.mkdir()

    def checked(old="", new="", *, encoding="utf-8", mark=b""):
        assert old in TOPOLOGY
        path.write_bytes(mark + TOPOLOGY.replace(old, new).encode(encoding))
        result = config.check(str(path))
        found = [f"{each.severity}: {str(each).removeprefix(f'{path}:')}" for each in result.findings]
        return found, result.cluster and result.cluster.nodes[-1]

    return checked


@pytest.mark.parametrize(("text", "read"), NUMBERS.items())
def test_a_number(check, text, read):
    found, _ = check("os: debian", f"os: {text}")
    fact, advice, _ = NUMBER.format(text, read).partition("; if it is a number, write ")
    meant = {"010": "10", "0777": "777"}.get(text, read)
    assert found == [f"error: 7: nodes.agent-1.attributes.os: {fact}" + ("" if ":" in text else advice + meant)]


@pytest.mark.parametrize(("text", "read"), OTHERS.items())
def test_a_text_that_is_no_number_of_ours(check, text, read):
    found, _ = check("os: debian", f"os: {text}")
    assert found == [
        f'error: 7: nodes.agent-1.attributes.os: YAML reads {text} as {read}; put quotes around it: "{text}"'
    ]


@pytest.mark.parametrize(("text", "read"), FLAGS.items())
def test_a_word_for_true_or_false(check, text, read):
    """It is an error where text is expected, and a warning where true or false is."""
    said = f'YAML reads {text} as {read}; put quotes around it: "{text}"; or write {read}'
    assert check("os: debian", f"os: {text}")[0] == [f"error: 7: nodes.agent-1.attributes.os: {said}"]
    if read == "false":
        assert check("domain:", f"production: {text}\ndomain:")[0] == [f"warning: 2: production: {said}"]


@pytest.mark.parametrize("text", [each for each in SAME if each != "-5"])  # Mesos rejects negative attributes
def test_a_value_that_stays_as_it_is_written(check, text):
    found, agent = check("os: debian", f"os: {text}")
    assert (found, agent.attributes) == ([], {"os": text})


@pytest.mark.parametrize(
    "text", [text for text in (*NUMBERS, *FLAGS, *OTHERS, "null") if re.fullmatch(r"[\w.-]+", text)]
)
def test_a_value_between_quotes(check, text):
    found, agent = check("os: debian", f'os: "{text}"')
    assert (found, agent.attributes) == ([], {"os": text})


def test_amounts_and_ids(check):
    assert check("disk: 4096", "disk: 010000")[0] == [
        "error: 7: nodes.agent-1.resources.disk: "
        + NUMBER.format("010000", "4096").replace("write 4096", "write 10000")
    ]
    assert check("zookeeper_id: 1", "zookeeper_id: 0400")[0] == [
        "error: 6: nodes.control-1.zookeeper_id: " + NUMBER.format("0400", "256").replace("write 256", "write 400")
    ]
    assert check("zookeeper_id: 1", "zookeeper_id: 08")[0] == [
        'error: 6: nodes.control-1.zookeeper_id: must be a whole number, not text (found "08"); write 8 without quotes'
    ]


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("no", "YAML reads no as false"),
        ("on", "YAML reads on as true"),
        ("false", "false is not a name in YAML"),
        ("null", "YAML reads null as nothing"),
        ("~", "YAML reads ~ as nothing"),
        ("010", "YAML reads 010 as 8"),
        ("1.10", "YAML reads 1.10 as 1.1"),
        ("2024-01-02", "YAML reads 2024-01-02 as a date"),
    ],
)
def test_a_name(check, name, said):
    found, _ = check("agent-1:", f"{name}:")
    assert found == [f'error: 7: nodes.{name}: {said}; put quotes around it: "{name}"']


def test_a_name_between_quotes(check):
    found, agent = check("agent-1:", '"no":')
    assert (found, agent.name) == ([], "no")


def test_a_number_and_the_same_text_are_one_name(check):
    found, _ = check("{os: debian}", '{a: 1, "5": x, 5: y}')
    assert [each for each in found if "appears twice" in each]


@pytest.mark.parametrize(
    ("name", "range_"),
    [("agent-{1..2}", "agent-[1:2]"), ("agent-{01...12}", "agent-[01:12]"), ("agent-(1-2).rack", "agent-[1:2].rack")],
)
def test_a_range_as_other_tools_write_it(check, name, range_):
    found, _ = check("agent-1:", f'"{name}":')
    assert found == [f'error: 7: nodes.{name}: a range is written with brackets and a colon; write "{range_}"']


@pytest.mark.parametrize("tag", ["!!binary", "!!set", "!mine"])
def test_a_tag(check, tag):
    found, _ = check("os: debian", f"os: {tag} {'{a}' if tag == '!!set' else 'YQ=='}")
    assert len(found) == 1
    assert "is not plain YAML" in found[0]


@pytest.mark.parametrize(
    ("mark", "encoding"),
    [
        (codecs.BOM_UTF8, "utf-8"),
        (codecs.BOM_UTF16_LE, "utf-16-le"),
        (codecs.BOM_UTF16_BE, "utf-16-be"),
        (b"", "utf-16-le"),
    ],
)
def test_a_file_as_windows_saves_it(check, mark, encoding):
    found, agent = check("\n", "\r\n", encoding=encoding, mark=mark)
    assert (found, agent.name) == ([], "agent-1")


def test_a_file_in_another_encoding(check):
    found, _ = check("domain:", "# Zürich\ndomain:", encoding="cp1252")
    assert found == ["error: 2: is not UTF-8 text; save the file as UTF-8"]


@pytest.mark.parametrize(
    ("old", "new", "fix"),
    [
        ("network: ", "network: none # ", "write address/length, such as 10.20.0.0/16"),
        ("[docker, mesos-agent]", "none", "[] has none"),
        ("[docker, mesos-agent]", "docker mesos-agent", "[] has none"),
        ("10.1.0.21", "[a]", "write one text, in quotes"),
        ("os: debian", "os: @a", "the value that begins with @"),
        ("network: ", "```\nnetwork: ", "which are Markdown"),
    ],
)
def test_a_fix_does_not_give_the_value_another_meaning(check, old, new, fix):
    assert any(each.endswith(fix) for each in check(old, new)[0])
