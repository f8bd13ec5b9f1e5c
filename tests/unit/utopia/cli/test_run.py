"""What `utopia run` says about a container, with a script as the engine."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from utopia import cli
from utopia.client.machine import container, local


@pytest.fixture
def run(engine, settings, tmp_path, monkeypatch, capsys):
    """Return a function that returns status and output. Ctrl-C comes after the first line of the log."""
    program = engine().with_suffix("")
    monkeypatch.chdir(tmp_path)

    def interrupted():
        yield 0, "ready"
        raise KeyboardInterrupt

    monkeypatch.setattr(container.Container, "follow", Mock(side_effect=[interrupted(), [(0, "ready"), (1, "bye")]]))
    monkeypatch.setattr(container.Container, "exit_status", None)
    monkeypatch.setattr(container.Container, "listening", lambda _self: ([4222], []))

    program.write_text(program.read_text() + """[ "$1 $2" != "container inspect" ] || echo '[{"Config": {}}]'\n""")

    def start(more="", script=""):
        program.write_text(program.read_text() + script)
        Path("utopia.yaml").write_text(f"name: bus\nteam: shop\nimage: bus:1\n{more}")
        return cli.main(["run"]), "".join(capsys.readouterr())

    return start


def test_the_log_of_the_shutdown_is_shown(run):
    status, shown = run()
    assert (status, shown.count("ready")) == (0, 1)
    assert "bye\nStopped after a shutdown of " in shown


def test_ctrl_c_before_it_is_healthy_is_no_success(run, monkeypatch):
    monkeypatch.setattr(local, "wait_until_healthy", Mock(side_effect=KeyboardInterrupt))
    status, shown = run()
    assert (status, "stopped before it was healthy" in shown) == (14, True)


@pytest.mark.parametrize(("code", "advice"), [(126, "add it to the image"), (1, "let it pass `health.command`")])
def test_a_failing_command_is_not_blamed_on_the_port(code, advice, run):
    status, shown = run("port: 4222\nhealth: {command: check, start: 1s}", f'[ "$1" != exec ] || exit {code}')
    assert (status, advice in shown) == (14, True), shown


@pytest.mark.parametrize("data", ["", "data: /bus/data"])
def test_no_advice_replaces_the_data_folder(data, run, monkeypatch):
    monkeypatch.setattr(container, "volumes", lambda _image: ["/bus/data", "/bus/log", "/files"])
    _, shown = run(data)
    assert ("VOLUME /files" in shown, "/bus/log" in shown, "`data: /" in shown) == (True, False, not data)
    assert ("`data: [/bus/data, /files]`" in shown) == bool(data)


def test_a_missing_tag_has_a_next_step(run):
    status, shown = run(script='case $1 in pull|image) echo "manifest unknown"; exit 1;; esac')
    assert (status, "check the name and the tag" in shown) == (3, True), shown


def test_a_kill_after_the_time_to_stop_is_no_shutdown(run, monkeypatch):
    monkeypatch.setattr(container.Container, "exit_status", 137)
    status, shown = run("update: {stop: 1s}", '[ "$1" != stop ] || /bin/sleep 1')
    assert (status, "still ran 1 s after its stop signal" in shown, "a shutdown" in shown) == (0, True, False)


@pytest.mark.parametrize("volume", ["/etc/ldap/slapd.d", "/db/log"])
def test_a_volume_with_settings_or_inside_the_data_causes_a_warning(volume, run, monkeypatch):
    monkeypatch.setattr(container, "volumes", lambda _image: [volume])
    assert f"VOLUME {volume} are lost" in run("data: /db")[1]
