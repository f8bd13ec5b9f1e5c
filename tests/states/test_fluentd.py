"""Fluentd's configuration as files that a person can read, and the sections that its options must be in."""

from __future__ import annotations

import re

import pytest
from harness.golden_files import GOLDEN, expected
from samples.more_topologies import with_aggregators, with_originals

from bootstrap.base import paths

CONFIG, AGGREGATOR = "/etc/fluent/fluentd.conf", "/etc/fluent/aggregator.conf"
THEIRS = ["logs.example.com:24224", "10.20.0.42:24225"]
# Variant -> settings of fluentd where it ships the logs, and the nodes that are looked at.
ALONE = {
    "alone": {},
    "external": {"aggregators": THEIRS, "overflow_action": "drop_oldest_chunk"},
}
NODES = ("agent-01", "edge-1")
# The same where two nodes aggregate.
AGGREGATED = "aggregators"
SENDER, TAKER = "agent-01", "control-1"


@pytest.fixture(scope="module")
def answers(render, minions, tmp_path_factory):
    """Return the rendered states, by variant/node."""
    asked = {}
    for variant, settings in ALONE.items():
        found = minions(with_originals(tmp_path_factory.mktemp(variant), {"fluentd": settings}))
        asked |= {f"{variant}/{node}": found[f"originals/{node}"] for node in NODES}
    found = minions(with_aggregators(tmp_path_factory.mktemp(AGGREGATED)))
    asked |= {name: found[name] for name in (f"{AGGREGATED}/{SENDER}", f"{AGGREGATED}/{TAKER}")}
    answers = render(paths.SALT, asked)
    assert [answer["errors"] for answer in answers.values()] == [[]] * len(asked)
    return answers


@pytest.fixture(scope="module")
def configs(answers):
    """Return the shippers' configurations by variant/node, and the aggregators' by variant/node/aggregator."""
    found = {name: answer["files"][CONFIG] for name, answer in answers.items()}
    taken = {name: answer["files"].get(AGGREGATOR) for name, answer in answers.items()}
    return found | {f"{name}/aggregator": text for name, text in taken.items() if text}


def test_rendered_configurations_are_the_golden_ones(configs):
    assert {name for name in configs if name.endswith("/aggregator")} == {f"{AGGREGATED}/{TAKER}/aggregator"}
    # Those of nodes without aggregators are in golden/nodes, as files of the environment `originals`.
    files = {name: {"/fluentd.conf": text} for name, text in configs.items() if not name.startswith("alone/")}
    golden = expected(GOLDEN / "fluentd", files)
    for name, found in files.items():
        assert found == golden[name], name


def sections(text):
    """Return every option as (path of sections, name)."""
    path, found = [], set()
    for line in text.splitlines():
        word = line.strip()
        if not word or word.startswith("#"):
            continue
        if closing := re.fullmatch(r"</(\w+)>", word):
            assert path.pop() == closing[1]
        elif opening := re.fullmatch(r"<(\w+)[^>]*>", word):
            path.append(opening[1])
        else:
            found.add((tuple(path), word.split()[0]))
    assert path == []
    return found


INDEX = ("id_key", "reconnect_on_error", "verify_es_version_at_startup", "request_timeout", "write_operation")
FORWARD = ("transport", "tls_cert_path", "require_ack_response", "ack_response_timeout", "heartbeat_type")
BUFFER = ("total_limit_size", "overflow_action", "retry_forever", "flush_interval")


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("alone/agent-01", INDEX),
        (f"aggregators/{TAKER}/aggregator", INDEX),
        (f"aggregators/{SENDER}", FORWARD),
    ],
)
def test_options_are_in_the_sections_that_read_them(configs, name, options):
    found = sections(configs[name])
    match, buffer = ("label", "match"), ("label", "match", "buffer")
    for option in options:
        assert (match, option) in found
        assert (buffer, option) not in found
    for option in BUFFER:
        assert (buffer, option) in found
        assert (match, option) not in found


def test_a_buffer_by_tag_is_what_both_outputs_ask_for(configs):
    for name, text in configs.items():
        (shipping,) = re.findall(
            r"@type (?:elasticsearch|forward)\n    @id (?:index|forward)\n.*?</match>", text, re.DOTALL
        )
        assert "<buffer tag>" in shipping, name


def test_an_edge_node_reads_no_containers(configs):
    assert "docker/containers" in configs["alone/agent-01"]
    assert "docker/containers" not in configs["alone/edge-1"]


@pytest.mark.parametrize("name", [f"aggregators/{SENDER}", f"aggregators/{TAKER}", "external/agent-01"])
def test_a_sender_writes_into_no_index_and_holds_no_password_of_it(configs, name):
    assert "@type elasticsearch" not in configs[name]
    assert "secret-of-elasticsearch-shipper" not in configs[name]
    assert "shared_key secret-of-fluentd-shared-key" in configs[name]


def servers(text):
    return [
        dict(line.split() for line in section.strip().splitlines())
        for section in re.findall(r"<server>(.*?)</server>", text, re.DOTALL)
    ]


def test_a_sender_knows_both_aggregators_and_the_names_in_their_certificates(configs):
    assert servers(configs[f"aggregators/{SENDER}"]) == [
        {"name": "control-1.prod.example.com", "host": "10.20.0.11", "port": "24224"},
        {"name": "control-2.prod.example.com", "host": "10.20.0.12", "port": "24224"},
    ]
    assert servers(configs["external/agent-01"]) == [
        {"name": "logs.example.com", "host": "logs.example.com", "port": "24224"},
        {"host": "10.20.0.42", "port": "24225"},
    ]


def test_an_aggregator_listens_at_its_own_address_over_tls_to_those_who_know_the_key(configs):
    (source,) = re.findall(
        r"<source>\n  @type forward\n.*?</source>", configs[f"aggregators/{TAKER}/aggregator"], re.DOTALL
    )
    for line in ("bind 10.20.0.11", "port 24224", "<transport tls>", "shared_key secret-of-fluentd-shared-key"):
        assert line in source


def test_a_configuration_that_fluentd_does_not_take_is_never_installed(answers):
    """The check creates files in the state folder, which root must not own: then the service would never start."""
    check = "/usr/sbin/runuser -u _fluentd -- /opt/fluent/bin/fluentd --dry-run -c"
    for name, answer in answers.items():
        chunks = [chunk for chunk in answer["chunks"] if chunk["name"] in (CONFIG, AGGREGATOR)]
        assert [chunk["check_cmd"] for chunk in chunks] == [check] * len(chunks), name
    assert len(chunks) == 2, "the last one is a node with both"


def test_an_aggregator_is_restarted_by_the_roll_alone(answers):
    steps = answers[f"aggregators/{TAKER}"]["extra"]["fluentd-aggregator.restart"]
    assert [(step["state"], step["fun"], step["name"]) for step in steps] == [
        ("restart", "performed", "fluentd-aggregator"),
        ("readiness", "wait", "log-aggregator"),
        ("restart", "done", "fluentd-aggregator"),
    ]


def test_the_monitor_tells_no_password(configs):
    for text in configs.values():
        (monitor,) = re.findall(r"<source>\n  @type monitor_agent\n(.*?)</source>", text, re.DOTALL)
        assert "bind 127.0.0.1" in monitor
        assert "include_config false" in monitor


def test_the_canary_of_a_fluentd_node_asks_for_no_group_of_rsyslog(answers):
    for answer in answers.values():
        unit = answer["files"]["/etc/systemd/system/log-canary.service"]
        assert "log-shipper" not in unit, "a group that is not there: the unit would never start"


def test_what_is_rotated_while_reading_waits_is_read_on(configs):
    """A file is known by its inode, and looked at by its name: so the path has the names it gets later."""
    tails = re.findall(r"<source>\n  @type tail\n(.*?)</source>", configs["alone/agent-01"], re.DOTALL)
    assert len(tails) == 3
    for tail in tails:
        options = dict(re.findall(r"^  (\w+) (.+)$", tail, re.MULTILINE))
        assert options["follow_inodes"] == "true"
        assert options["path"].endswith(("-json.log*", "/log-canary/runs/*.log"))
        assert options["exclude_path"].endswith('/*.gz"]')


def test_only_our_files_are_read(configs):
    """The package's own folder has files for its own service."""
    for text in configs.values():
        assert '  config_include_dir ""\n' in text.partition("</system>")[0]


def test_the_index_knows_the_id_that_a_rejected_document_needs(configs):
    """The plugin finds no document without it, and forgets those that must be sent again."""
    for name, text in configs.items():
        assert "remove_keys id" not in text, name
    assert '"id": {"type": "keyword"' in (paths.SALT / "elasticsearch/files/template.json").read_text()


def test_dead_letters_are_written_at_once_and_can_always_be_written(configs):
    for name, text in configs.items():
        (letters,) = re.findall(r"<label @ERROR>.*?</label>", text, re.DOTALL)
        assert "      flush_mode interval\n      flush_interval 10s\n" in letters, name
        assert "letter ${::JSON.generate(record) rescue record.inspect}" in letters, name


def test_a_name_that_cannot_be_resolved_keeps_no_shipper_from_starting(configs):
    for name, text in configs.items():
        assert ("ignore_network_errors_at_startup true" in text) == ("@type forward\n    @id forward" in text), name


def test_lines_go_unread_to_our_plugin_with_the_pattern_of_rsyslog(configs, rendered):
    text = configs["alone/agent-01"]
    for source in re.findall(r"<source>\n  @type tail.*?</source>", text, re.DOTALL):
        assert "@type none" in source
    [pattern] = set(re.findall(r"^  last_line (.+)$", text, re.MULTILINE))
    assert f"endmsg.regex={pattern})" in rendered["prod/agent-01"]["files"]["/etc/log-shipper/rsyslog.conf"]


def test_every_plugin_is_installed_and_restarts_fluentd(answers):
    answer = answers["alone/edge-1"]
    [marked] = [chunk for chunk in answer["chunks"] if (chunk["fun"], chunk["name"]) == ("marked", "fluentd")]
    for plugin in (paths.SALT / "fluentd/files/plugin").iterdir():
        assert answer["files"][f"/etc/fluent/plugin/{plugin.name}"] == plugin.read_text()
        assert f"/etc/fluent/plugin/{plugin.name}" in marked["files"]


def test_what_both_shippers_use_changes_only_after_the_old_one_is_gone(answers, rendered):
    programs = (f"/usr/lib/utopia/log-shipper-{name}" for name in ("prepare", "report"))
    shared = {"/var/lib/log-shipper", "/etc/utopia/log-canary.json", *programs}
    for answer in (answers["alone/edge-1"], rendered["prod/edge-1"]):
        chunks = [chunk for chunk in answer["chunks"] if chunk["name"] in shared]
        assert [list(chunk["require"][0]) for chunk in chunks] == [["log_shipper"]] * len(shared)


def test_the_package_is_the_operators_file_or_the_publishers(answers, render, minions, tmp_path):
    def installation(answer):
        [chunk] = [chunk for chunk in answer["chunks"] if chunk["state"] == "fluent_package"]
        return chunk["fun"], chunk["name"]

    assert installation(answers["alone/edge-1"]) == ("published", "fluent-package")
    files = f"fluent-package: {{version: 6.0.4, sha256: {'b1' * 32}}}"
    files += f", fluent-plugin-concat: {{version: 2.5.0, sha256: {'c2' * 32}}}"
    (tmp_path / "artifacts.yaml").write_text(f"artifacts: {{{files}}}")
    supplied = render(paths.SALT, {"edge": minions(with_originals(tmp_path))["originals/edge-1"]})["edge"]
    assert installation(supplied) == ("supplied", "/var/cache/utopia/artifacts/fluent-package_6.0.4-1_amd64.deb")


def test_fields_that_the_buffer_or_the_index_would_refuse_are_left_out(configs):
    text = configs["alone/agent-01"]
    assert "max_nesting: 20" in text
    assert "fields.to_msgpack; ::JSON.generate(fields)" in text
    assert '${record["json"]?"json":"none"} ${record["json"]}' in text
    assert "remove_keys none" in text


def test_equal_lines_of_the_journal_have_ids_of_their_own(rendered):
    assert "$/ids contains $.id" in rendered["prod/edge-1"]["files"]["/etc/log-shipper/rsyslog.conf"]


def test_systemd_sees_every_death_of_a_shipper_and_an_upgrade_leaves_restarts_to_us(answers):
    for answer in answers.values():
        unit = answer["files"]["/etc/systemd/system/fluentd.service"]
        assert "fluentd --no-supervisor -c" in unit
        assert "ExecReload=/bin/kill -TERM $MAINPID" in unit
        assert 'test "$EXIT_CODE/$EXIT_STATUS" != exited/0 || rm -f running' in unit
        (defaults,) = [chunk for chunk in answer["chunks"] if chunk["name"] == "/etc/default/fluentd"]
        assert "FLUENT_PACKAGE_SERVICE_RESTART=manual" in defaults["contents"]


def test_positions_are_checked_before_each_start(answers):
    for answer in answers.values():
        unit = answer["files"]["/etc/systemd/system/fluentd.service"]
        assert "ExecStartPre=/usr/lib/utopia/log-shipper-prepare\n" in unit
        assert "WorkingDirectory=/var/lib/log-shipper\n" in unit
        assert "touch running" in answer["files"]["/usr/lib/utopia/log-shipper-prepare"]
