"""Each small record that a state or a unit reads: damage must neither stop the run nor replace a whole file."""

from __future__ import annotations

import random
import subprocess
import zlib

import pytest

from bootstrap.base import paths


@pytest.fixture(params=[b"", b"\0" * 64, random.Random(65).randbytes(64)], ids=["empty", "zeros", "garbage"])
def damaged(request, tmp_path):
    """Return a function that writes a damaged file."""

    def write(name):
        (tmp_path / name).write_bytes(request.param)
        return tmp_path / name

    return write


def test_the_copy_of_a_ready_service(load, damaged):
    module = load("_modules/last_ready")
    module.FOLDER = damaged("x.files").parent
    damaged("x.watched")
    assert (module.exists("x"), module.differing("x"), module.watched("x")) == (False, [], {})
    module.watch("x", ["/etc/x"], "x")
    assert module.watched("x")["files"] == ["/etc/x"]


def test_the_resources_of_an_agent(load, damaged):
    measure, file = load("_modules/machine").task_resources, damaged("resources")
    assert measure("[1-2]", file).startswith("cpus:")
    file.write_text("cpus:1;mem:2;disk:3;ports:[4-5]\n")
    assert measure("[1-2]", file) == "cpus:1;mem:2;disk:3;ports:[4-5]"


def test_our_keys_of_docker(load, damaged, tmp_path):
    module = load("_modules/docker_settings")
    module.CLAIMED, module._ours = damaged("docker-keys"), lambda: {"dns": []}
    module.claim()
    assert module.CLAIMED.read_text() == "dns\n"


def test_the_list_of_copied_originals(load, damaged, tmp_path):
    damaged(".seen")
    assert load("_states/originals").kept(str(tmp_path), [{"merged": [f"{tmp_path}/none"]}])["result"]


def test_our_names_do_not_damage_the_hosts_file(load, damaged, tmp_path):
    module = load("_modules/hosts_file")
    module.OURS, module.FILE = damaged("ours"), tmp_path / "hosts"
    module.FILE.write_text("127.0.0.1 localhost\n")
    with pytest.raises(SystemExit, match="ours is missing or damaged"):
        module._restore(module.socket.gethostname(), "example")
    assert module.FILE.read_text() == "127.0.0.1 localhost\n"


def test_the_keystore_of_the_log_index(load, damaged):
    check, file = load("_states/elasticsearch").keystore, damaged("keystore")
    refused = check(str(file), has_keys=True)
    assert (refused["result"], str(file) in refused["comment"], file.exists()) == (False, True, True)
    assert (check(str(file), has_keys=False)["result"], file.exists()) == (True, False)
    file.write_bytes(b"keys" + zlib.crc32(b"keys").to_bytes(8))
    assert (check(str(file), has_keys=False)["changes"], file.exists()) == ({}, True)


@pytest.mark.parametrize("name", ["executor-key", "next-executor-secret"])
def test_the_key_for_executors(damaged, tmp_path, name):
    script = (paths.SALT / "mesos-agent/files/take-executor-key").read_text().replace("/etc/mesos", str(tmp_path))
    command = ["sh", "-c", script.replace("/proc/[0-9]*/cmdline", f"{tmp_path}/running")]
    (tmp_path / "running").write_text("mesos-docker-executor\0")
    for each in ("executor-key", "next-executor-secret"):
        (tmp_path / each).write_text("abc123")
    damaged(name)
    subprocess.run(command, check=True)
    assert (tmp_path / "executor-key").read_text() == "abc123"
    damaged("executor-key"), damaged("next-executor-secret")
    assert subprocess.run(command, check=False).returncode == 1


def test_half_a_record_of_a_job_that_starts(load, tmp_path):
    errors = [type("SaltDeserializationError", (Exception,), {})()]

    def running(_opts):
        if errors:
            raise errors.pop()
        return []

    states = load("_modules/states")
    states.__utils__ = {"minion.running": running}
    states.LOCK = tmp_path / "lock"
    assert (states.running(), errors) == ([], [])
