"""Install New Relic's real agent with our states on one machine, and receive its samples there.

UTOPIA_E2E_NEW_RELIC names a folder with the programs newrelic-infra, newrelic-infra-service and nri-docker.
The machine has no network, all addresses of the agent are the receiver's, and the detection of clouds is off.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import shutil
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from harness.waiting import eventually
from labs.single_machine import SHARED, Machine, booted
from samples import debian_packages
from samples.more_topologies import with_originals
from stand_ins import new_relic_receiver, new_relic_repository

from bootstrap.artifacts.package_key import PackageKey
from bootstrap.drivers.baking import failures
from bootstrap.topology import catalogue, config, debian, plan

PROGRAMS = os.environ.get("UTOPIA_E2E_NEW_RELIC", "")
pytestmark = [
    pytest.mark.e2e,
    pytest.mark.nightly,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(not PROGRAMS, reason="UTOPIA_E2E_NEW_RELIC names no folder with New Relic's programs"),
]
KEY, PORT, SECONDS = "0123456789abcdef" * 2 + "0123NRAL", 8099, 300
CONFIG = new_relic_receiver.agent_config(f"http://127.0.0.1:{PORT}")
RECEIVE = f"systemd-run --collect --unit receiver python3 {SHARED}/new_relic_receiver.py {PORT} {SHARED}"


def site(folder: Path, suite: str) -> dict[str, Any]:
    """Write the vendor's repository, and an operator's mirror that lacks the agent. Return the pillar of an agent."""
    key = PackageKey("new-relic", print)
    (folder / "key.asc").write_bytes(public := key.public())
    new_relic_repository.build(folder / "vendor", Path(PROGRAMS))
    debian_packages.build(folder / "mirror", "another", "1")
    for name in ("vendor", "mirror"):
        new_relic_repository.publish(folder / name, suite, key)
    mirror = {"uri": f"file://{SHARED}/mirror", "suites": [suite], "components": ["main"], "key": f"{SHARED}/key.asc"}
    agent = {"repository": f"file://{SHARED}/vendor", "key_fingerprint": key.fingerprint(), "config": CONFIG}
    made = plan.make(config.load(with_originals(folder, {"base": {"apt_sources": [mirror]}, "newrelic-infra": agent})))
    pillar = {**made.pillar, **made.node_pillar["agent-01"], "secrets": {"given-newrelic-license": KEY}}
    assert CONFIG.items() <= pillar["settings"]["newrelic-infra"]["config"].items()
    supplied = {"newrelic-key": {"file": "key.asc", "sha256": hashlib.sha256(public).hexdigest()}}
    return pillar | {"artifacts": {"url": f"file://{SHARED}", "files": supplied}}


@pytest.fixture(scope="module", params=debian.RELEASES, ids=lambda release: release.codename)
def machine(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    folder = tmp_path_factory.mktemp("new-relic")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path_factory.mktemp("state")))
        pillar = site(folder, request.param.codename)
    (folder / "key").write_text(KEY)
    (folder / "daemon.json").write_text(json.dumps(pillar["settings"]["docker"]["config"] | {"bridge": "none"}))
    shutil.copy(new_relic_receiver.__file__, folder)
    with booted("utopia-new-relic", request.param, folder) as started:
        started.set_pillar(pillar)
        started.run(f"install -D -t /etc/docker {SHARED}/daemon.json; systemctl restart docker; {RECEIVE}")
        started.salt("saltutil.sync_all")
        assert not failures({"local": started.salt("state.apply", "base.apt,newrelic-infra")})
        yield started


def sample(machine: Machine, kind: str, metric: str) -> dict[str, Any]:
    """Wait for a sample in which the metric is above 0."""

    def found() -> dict[str, Any]:
        samples = new_relic_receiver.samples(machine.folder, kind)
        return next((each for each in samples if each.get(metric)), {})

    return eventually(found, SECONDS, f"no {kind} with {metric}")


def wait_for(machine: Machine, detail: str) -> None:
    """Ask the program behind the probe, which starts much faster than Salt."""
    verdict = partial(machine.run, "/usr/lib/utopia/newrelic-watch || true")
    eventually(lambda: detail in verdict(), SECONDS, verdict)


def test_samples_of_the_host_arrive(machine: Machine) -> None:
    assert sample(machine, "SystemSample", "memoryUsedBytes")["entityKey"].startswith("agent-01.")


def test_samples_of_a_container_name_its_team_and_application(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    from services.agent.executor.docker.run import compose, settings_of

    image = catalogue.load()["task-image"]
    variables = [{"name": "MARATHON_APP_ID", "value": "/shop/cart"}]
    task = {
        "task_id": {"value": "cart-1"},
        "resources": [{"name": "mem", "type": "SCALAR", "scalar": {"value": 64}}],
        "command": {"value": "sleep 3600", "environment": {"variables": variables}},
        "container": {"docker": {"image": image.image}},
    }
    line = compose(task, settings_of({"container": "mesos-1", "sandbox_directory": "/srv/sandbox"}))
    machine.run(f"docker load --input /var/cache/utopia/artifacts/{image.file}")
    machine.run(shlex.join(["docker", *line.options, "--detach", *line.program]))
    found = sample(machine, "ContainerSample", "memoryUsageBytes")
    assert (found["label.utopia.team"], found["label.utopia.application"]) == ("shop", "shop/cart")
    assert (found["label.node"], found["memorySizeLimitBytes"]) == ("agent-01", 64 << 20)


def test_a_second_run_changes_nothing(machine: Machine) -> None:
    states = machine.salt("state.apply", "newrelic-infra")
    assert not [name for name, state in states.items() if state["changes"] or not state["result"]]


@pytest.mark.parametrize(
    ("fault", "detail", "repair"),
    [
        (f"touch {SHARED}/full", "503", f"rm {SHARED}/full"),
        ("systemctl stop receiver", "connection refused", RECEIVE),
        (f"echo >>{SHARED}/key", "401", f"truncate -s -1 {SHARED}/key"),
        (f"echo >>{SHARED}/key; systemctl restart newrelic-infra", "warning", f"truncate -s -1 {SHARED}/key"),
        ("mv /run/docker.sock /run/away; touch /run/docker.sock", "nri-docker", "mv /run/away /run/docker.sock"),
        ("systemctl stop newrelic-infra", "does not run", "systemctl start newrelic-infra"),
    ],
    ids=["samples refused", "receiver away", "key revoked", "wrong key", "Docker away", "agent stopped"],
)
def test_the_probe_is_ready_only_while_samples_arrive(machine: Machine, fault: str, detail: str, repair: str) -> None:
    machine.run(fault)
    try:
        wait_for(machine, detail)
        assert machine.salt("readiness.probe", "monitoring")["ready"] is False
    finally:
        machine.run(repair)
    wait_for(machine, "accepts its samples")


def test_the_journal_has_errors_but_no_debug_lines_and_no_key(machine: Machine) -> None:
    journal = machine.run("journalctl -o cat -u newrelic-infra")
    assert ("level=error" in journal, "level=debug" in journal, KEY in journal) == (True, False, False)
