"""Go from rsyslog to the real Fluentd and back, with faults in between. Each line written meanwhile is found once.

Nodes install the package from a signed repository that the test makes. UTOPIA_E2E_FLUENT_PACKAGE names the file of
fluent-package for it, for this machine's Debian release.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from clients.log_index import LogIndex
from clients.marathon_api import IMAGE
from labs import backup_lab, lab
from labs.backup_lab import BackupLab
from stand_ins.fluent_repository import publish

from bootstrap.artifacts.package_key import PackageKey
from bootstrap.base.errors import ExitStatus
from bootstrap.cli.shared import login
from bootstrap.drivers.docker_cli import docker
from bootstrap.topology import config

PACKAGE = os.environ.get("UTOPIA_E2E_FLUENT_PACKAGE", "")
pytestmark = [
    pytest.mark.e2e,
    pytest.mark.nightly,
    pytest.mark.skipif(not PACKAGE, reason="only its publisher offers the package: set UTOPIA_E2E_FLUENT_PACKAGE"),
]

NAME, SUBNET = "shippers", 83
ADMIN, CONTROL, AGENT = NODES = ("admin-1", "control-1", "agent-1")
SECONDS = 300
REPOSITORY = "/srv/fluent"
UNIT = "haproxy-stand-in"  # its journal is shipped, and the admin node does not have it
COUNTER = "i=0; while :; do printf '{}' $i; i=$((i+1)); sleep 0.5; done"
TRACES = COUNTER.format(r"\tat a.B.c\nplain\njava.lang.Error: number %s\n")  # one of them always waits for its end
ENTRIES = COUNTER.format(r"Größe, number %s\n")
CLUSTER = ("cluster", "--only", "salt,logs")
LEFT = {
    "rsyslog": "/usr/sbin/rsyslogd /etc/log-shipper /etc/systemd/system/rsyslog.service",
    "fluentd": "/opt/fluent/bin/fluentd /etc/fluent/fluentd.conf /etc/systemd/system/fluentd.service",
}


@pytest.fixture(scope="module")
def env(tmp_path_factory: pytest.TempPathFactory) -> Iterator[BackupLab]:
    def change(document: dict[str, Any]) -> None:
        del document["settings"]["utopia-backup"]
        del document["driver"]["publish"][ADMIN]
        document["nodes"][ADMIN]["roles"] = ["admin"]
        document["everywhere"] = ["logs"]
        document["nodes"][CONTROL]["roles"].append("elasticsearch")
        document["settings"]["elasticsearch"] = dict(config.load("small").settings["elasticsearch"])

    made = backup_lab.write(tmp_path_factory.mktemp(NAME), NAME, SUBNET, change=change)
    try:
        made.run("cluster", "--skip", "smoke,verify").expect()
        yield made
    finally:
        made.run("destroy", "--state").expect()


def utopia(env: BackupLab, *words: str) -> str:
    command = [sys.executable, "-m", "utopia.cli", *words, "-e", NAME]
    done = subprocess.run(command, cwd=env.folder, capture_output=True, text=True, timeout=SECONDS, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return done.stdout


def messages(env: BackupLab, **terms: str) -> list[str]:
    wanted = {"filter": [{"term": {key: value}} for key, value in terms.items()]}
    query = {"query": {"bool": wanted | {"must_not": {"match": {"message": "plain"}}}}, "size": 10000}
    try:
        status, answer = LogIndex(config.load(env.spec)).ask("POST", "/applogs-*/_search", query)
    except OSError:
        return []
    return [hit["_source"]["message"] for hit in answer["hits"]["hits"]] if status == 200 else []


def each_once(env: BackupLab) -> int:
    """Check that the index has each number that was written so far, and none twice. Return the application's last."""
    sources = {
        ADMIN: (f"journalctl -o cat -n 1 -u {UNIT}", {"unit": f"{UNIT}.service", "node": ADMIN}),
        AGENT: (
            "docker ps -q --filter name=mesos- | xargs -n1 docker logs --tail 3",
            {"app": "/shop/count", "stream": "stdout"},
        ),
    }
    for node, (command, terms) in sources.items():
        last = int(re.findall(r"number (\d+)", env.on(node, command))[-1])

        def counted(terms: dict[str, str] = terms) -> Counter[int]:
            return Counter(int(each) for each in re.findall(r"number (\d+)", "\n".join(messages(env, **terms))))

        lab.wait_for(
            f"{node}: 0 to {last}", lambda end=last: set(range(end)) <= set(counted()), within=SECONDS, every=2
        )
        assert [number for number, count in counted().items() if count > 1] == []
        lab.say(f"{node}: {last} numbers, each once")
    return last


def switch(env: BackupLab, old: str, new: str) -> None:
    env.change(lambda document: document.update(providers={"logs": new}))
    lab.say(f"to {new}: {env.run(*CLUSTER).expect().seconds:.0f} s")
    for node in NODES:
        assert env.on(node, f"ls -d {LEFT[old]}; systemctl is-active {old}", check=False) == "inactive"
    each_once(env)


def test_to_fluentd_and_back(env: BackupLab) -> None:
    settings = {"name": "count", "team": "shop", "image": IMAGE, "command": ["sh", "-c", TRACES], "memory": 32}
    (env.folder / "utopia.yaml").write_text(yaml.safe_dump(settings | {"update": {"watch": 0}}))
    assert login.ensure(config.load(env.spec)) == ""  # only a complete run of `cluster` logs in
    utopia(env, "deploy")
    env.on(ADMIN, f"cat >/run/count <<'END'\n{ENTRIES}\nEND")
    env.on(ADMIN, f"systemd-run --unit={UNIT} sh /run/count")
    each_once(env)

    install(env)
    switch(env, "rsyslog", "fluentd")
    assert env.run(*CLUSTER, "--json").expect().document["changes"] == 0
    env.run("verify", "--role", "logs").expect()
    faults(env)
    only_in_the_buffer = outage(env)
    switch(env, "fluentd", "rsyslog")
    assert sorted(messages(env, container=only_in_the_buffer)) == ["1", "2", "3"]

    last = each_once(env)
    shown = Counter(re.findall(r"number (\d+)", utopia(env, "logs", "--since", "2h", "--grep", "number")))
    assert shown == Counter(str(number) for number in range(len(shown)))
    assert len(shown) >= last


def install(env: BackupLab) -> None:
    """Give the nodes a repository. Until its keys are pinned, rsyslog stays."""
    key = PackageKey(NAME, lambda _node, _text: None)
    settings = publish(env.folder / "repository", Path(PACKAGE), [key, key], key)
    for node in NODES:
        docker("cp", str(env.folder / "repository"), f"{lab.container(NAME, node)}:{REPOSITORY}")
    own = {"repository": f"file://{REPOSITORY}"}
    env.change(lambda document: document["settings"].update({"fluent-package": own}))
    env.change(lambda document: document.update(providers={"logs": "fluentd"}))
    refused = env.run(*CLUSTER).expect(ExitStatus.STATE)
    assert key.fingerprint() in refused.out + refused.err
    assert [env.on(node, "systemctl is-active rsyslog") for node in NODES] == ["active"] * len(NODES)
    own["key_fingerprints"] = settings["key_fingerprints"]
    env.change(lambda document: document["settings"].update({"fluent-package": own}))


def faults(env: BackupLab) -> None:
    """Reload, stop and kill Fluentd. A log has lines that are not Docker's."""
    folder = f"/var/lib/docker/containers/{'f' * 64}"
    env.on(AGENT, f"mkdir {folder}; printf 'one\\n[2]\\n\\377\\n' >{folder}/{'f' * 64}-json.log")
    kill = "systemctl kill --kill-who=main --signal"
    probe = "curl -sf 127.0.0.1:24220/api/plugins.json >/dev/null && systemctl show -P InvocationID fluentd"
    for command in ("systemctl reload", f"{kill}=KILL", "systemctl restart", f"{kill}=HUP"):
        before = {node: env.on(node, "systemctl show -P InvocationID fluentd") for node in (AGENT, ADMIN)}
        for node, invocation in before.items():
            env.on(node, f"{command} fluentd")
            lab.wait_for(
                f"{command} on {node}",
                lambda node=node, old=invocation: env.on(node, probe, check=False) not in ("", old),
                within=SECONDS,
            )
        each_once(env)
    assert sorted(messages(env, container="f" * 12)) == ["[2]", "one", "\N{REPLACEMENT CHARACTER}"]
    env.on(AGENT, f"rm -r {folder}")
    for node in NODES:
        errors = re.findall(r"(?m)^\S+ \S+ \S+ \[error\].*", env.on(node, "journalctl -o cat -u fluentd"))
        assert [line for line in errors if "SIGHUP" not in line] == []


def outage(env: BackupLab) -> str:
    """Leave lines of a deleted container in the buffer of a stopped Fluentd, and return the container's id."""
    env.on(CONTROL, "systemctl stop elasticsearch", timeout=SECONDS)
    made = env.on(AGENT, f"docker run -d --network none --entrypoint seq {IMAGE} 3")[:12]
    find = f"zcat -f /var/lib/log-shipper/buffer/*.log | grep -ac {made}"
    lab.wait_for("the lines are in the buffer", lambda: env.on(AGENT, find, check=False) != "0", within=SECONDS)
    env.on(AGENT, f"docker rm -f {made}; systemctl stop fluentd", timeout=SECONDS)
    env.on(CONTROL, "systemctl start elasticsearch", timeout=SECONDS)
    lab.wait_for("the index is back", lambda: messages(env, node=ADMIN), within=SECONDS, every=2)
    return made
