"""Rules for all our units, so that a slow machine is only slow."""

import re
import subprocess
from pathlib import Path

import pytest
import yaml
from harness.start_limits import generated, settings

from bootstrap.base import paths
from bootstrap.salt import files as salt_files

FOLDER, FACTOR = "/etc/systemd/system", 36


@pytest.fixture(scope="module")
def units(rendered):
    """Return the texts of units and drop-ins by path, with those that `bootstrap` installs itself."""
    files = {path: text for node in rendered.values() for path, text in node["files"].items()}
    optional = (file for name in ("wireguard", "role-data") for file in paths.SALT.glob(f"{name}/files/*"))
    files |= {f"{FOLDER}/{file.name}": file.read_text() for file in optional}
    for name in ("master", "api", "minion"):
        own = salt_files._service(name)
        assert own["/etc/systemd/system-generators/utopia-pace"][1] == 0o755
        files |= {path: content.decode() for path, (content, _) in own.items()}
    return {path: text for path, text in files.items() if path.startswith(f"{FOLDER}/")}


def seconds(text):
    return int(text.removesuffix("min")) * (60 if text.endswith("min") else 1)


def test_the_rules_see_every_unit(units):
    sources = {file.name for kind in ("service", "socket", "timer") for file in paths.SALT.glob(f"*/files/*.{kind}")}
    assert sources <= {Path(path).name for path in units}


def test_each_start_and_watchdog_grows_with_the_slowness(units, tmp_path):
    found = generated(tmp_path, units, FACTOR)
    for path in (path for path in units if path.endswith((".service", ".socket"))):
        own = settings(units[path])
        start = "TimeoutSec" if path.endswith(".socket") else "TimeoutStartSec"
        limits = {} if own.get("Type") == "oneshot" else {start: "90"}
        limits |= {key: own[key] for key in (start, "WatchdogSec") if key in own}
        grown = {key: int(value) for key, value in found[Path(path).name].items() if key.endswith("Sec")}
        assert grown == {key: FACTOR * seconds(value) for key, value in limits.items()}, path


def test_no_unit_has_a_limit_that_cannot_grow(units):
    for path, text in units.items():
        assert not re.search(r"(?m)^(RuntimeMaxSec|Job\w*TimeoutSec)=|^ExecStart\w*=[^-].*\b(timeout|max-time) ", text)
        if path.endswith(".conf"):  # it would win over the generated drop-in
            assert settings(text).keys().isdisjoint(("TimeoutSec", "TimeoutStartSec", "WatchdogSec", "Type")), path


def test_systemd_never_gives_up_a_service_that_waits_for_a_slower_one(units):
    restarted = {Path(path).stem: own for path, text in units.items() if "Restart" in (own := settings(text))}
    limited = {name for name, own in restarted.items() if own.get("StartLimitIntervalSec") != "0"}
    assert limited <= {"salt-master", "salt-api", "salt-minion"}  # these wait for each other without an exit


def test_a_timer_counts_from_the_end_of_its_job(units):
    assert [path for path, text in units.items() if "OnUnitActiveSec" in settings(text)] == []


def test_mesos_gets_limits_that_it_accepts(units, tmp_path):
    found = generated(tmp_path, units, FACTOR)
    master, agent = found["mesos-master.service"], found["mesos-agent.service"]
    assert master["MESOS_REGISTRY_FETCH_TIMEOUT"] == master["MESOS_REGISTRY_STORE_TIMEOUT"] == "2160secs"
    assert master["MESOS_ZK_SESSION_TIMEOUT"] == agent["MESOS_ZK_SESSION_TIMEOUT"] == "40secs"
    assert agent["MESOS_EXECUTOR_REREGISTRATION_TIMEOUT"] == "15secs"


@pytest.mark.parametrize("is_written", [False, True])
def test_a_written_limit_holds_even_if_it_equals_the_default(render, minions, tmp_path, is_written):
    topology = yaml.safe_load((paths.PILLAR / "env/local/cluster.yaml").read_text())
    del topology["settings"]["elasticsearch"]["ready_timeout"]
    if is_written:
        topology["settings"]["elasticsearch"]["ready_timeout"] = 300
        topology["settings"]["mesos-master"] = {"flags": {"registry_fetch_timeout": "1mins"}}
        topology["settings"]["utopia-scheduler"] = {"config": {"zk_session_timeout": 10000}}
    file = tmp_path / "local/cluster.yaml"
    file.parent.mkdir()
    file.write_text(yaml.safe_dump(topology))
    node = render(paths.SALT, {"a": minions(str(file))["local/control-1"]})["a"]
    master = generated(tmp_path, node["files"], FACTOR)["mesos-master.service"]
    assert ("MESOS_REGISTRY_FETCH_TIMEOUT" not in master) is is_written
    assert "MESOS_REGISTRY_STORE_TIMEOUT" in master
    assert ("zk_session_timeout" in node["files"]["/etc/utopia-scheduler/config.json"]) is is_written
    assert [chunk["stretch"] for chunk in node["chunks"] if "timeout" in chunk] == [not is_written]


def test_the_agent_gets_the_version_of_docker_without_starting_its_client(rendered, tmp_path):
    files, known = rendered["local/agent-1"]["files"], "/run/utopia-docker-version"
    assert f"--version >{known}" in files[f"{FOLDER}/mesos-agent.service"]
    script = files["/usr/lib/utopia/docker-with-logins"].replace(known, str(tmp_path / "version"))
    script = re.sub(r"(?m)^exec .*", "echo client", script)
    for kept, word, answer in (("", "--version", "client"), ("v 20\n", "--version", "v 20"), ("v\n", "ps", "client")):
        (tmp_path / "version").write_text(kept)
        assert subprocess.check_output(["sh", "-c", script, "", "-H", "socket", word], text=True) == f"{answer}\n"
