"""What a change of the provider relies on, with the real rsyslog: equal messages and ids, and an empty buffer."""

from __future__ import annotations

import json
import random
import subprocess

import pytest
from harness import salt_module
from harness.waiting import eventually
from shipper_lab import Index, Shipper

from bootstrap.base import engine, paths
from bootstrap.topology import component_settings

PLUGINS = paths.SALT / "fluentd/files/plugin"
READER = """
path, last = ARGV
messages = Utopia::Messages.new(path, Regexp.new(last))
puts JSON.generate(File.binread(path).lines(chomp: true).flat_map { |line| messages.add(line) } + messages.flush)
"""
TEXTS = [
    *("plain\n", "\n", "Größe ✓\n", "zero\0zero\n", '{"a":1}\n', "a piece without an end ", "ä piece "),
    *("Traceback (most recent call last):\n", '  File "x"\n', "ValueError: z\n", "KeyboardInterrupt\n"),
    *("java.lang.Error: no\n", "\tat a.B.c\n", "Caused by: x.Y\n", "Exception in thread\n", "Error: x\n", "Errors\n"),
]
UNREADABLE = '{"log":"Größer, and cut off\\n","stream":"stdo'


def docker_line(number: int, text: str, stream: str = "stdout") -> str:
    names = {"MARATHON_APP_ID": "/shop/cart", "MESOS_TASK_ID": "cart.1"} if number % 2 else {}
    line = {"log": text, "stream": stream, "attrs": names, "time": f"2026-01-01T00:00:00.{number:09}Z"}
    return json.dumps(line, separators=(",", ":"), ensure_ascii=False)


@pytest.fixture(scope="module", autouse=True)
def ruby() -> None:
    engine.install({"ruby": "ruby"}, lambda _node, _text: None, why="our plugins of Fluentd are tested with it")


def test_equal_entries_of_the_journal_have_ids_of_their_own() -> None:
    program = 'ids = Utopia::JournalIds.new("a"); [1, 1, 1, 2].each { |n| puts ids.of(Time.at(0, n), "7", "") }'
    found = subprocess.check_output(["ruby", "-r", str(PLUGINS / "utopia_ids.rb"), "-e", program], timeout=120)
    first, second = (f"a-1970-01-01T00:00:00.00000{number}+00:00-7-5381" for number in (1, 2))
    assert found.decode().split() == [first, f"{first}-43", f"{first}-88", second]


def test_our_plugin_of_fluentd_makes_the_messages_of_rsyslog(shipper: Shipper, index: Index) -> None:
    chance = random.Random(1)
    streams = ["stdout"] * 5 + ["stderr"]
    lines = [docker_line(number, chance.choice(TEXTS), chance.choice(streams)) for number in range(600)]
    shipper.log.write_text("\n".join([*lines, docker_line(600, "End\n"), UNREADABLE, ""]), encoding="utf-8")
    last = salt_module.load("_modules/log_lines").end_pattern(component_settings.defaults("rsyslog")["trace_heads"])
    command = ["ruby", "-r", str(PLUGINS / "utopia_messages.rb"), "-e", READER, str(shipper.log), last]
    ours = {each.pop("id"): each for each in json.loads(subprocess.check_output(command, timeout=120))}
    index.start()
    shipper.start()
    eventually(lambda: any(each["stream"] == "unreadable" for each in list(index.lines.values())), 120, "its last line")

    assert set(ours) == set(index.lines)
    assert sum("\n" in each["message"] for each in ours.values()) > 20, "there are traces"
    for name, message in ours.items():
        own = {"node", "environment", "json", *(["@timestamp"] if message["stream"] == "unreadable" else [])}
        for field in {*message, *index.lines[name]} - own:
            assert message.get(field) == index.lines[name].get(field), (name, field)


def test_rsyslog_is_replaced_only_when_its_lines_are_in_the_index(shipper: Shipper, index: Index) -> None:
    state = salt_module.load("_states/log_shipper")
    shipper.write(300)
    shipper.start()
    eventually(lambda: shipper.statistics()["waiting"] == 300, 120, "the lines are in the buffer")
    assert state._waiting("rsyslog", shipper.buffer)
    index.start()
    eventually(lambda: not state._waiting("rsyslog", shipper.buffer), 120, "the buffer is empty")
    assert len(index.lines) == 300
