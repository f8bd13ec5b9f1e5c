"""The files that the setting for other registries gives to an agent."""

from __future__ import annotations

import base64
import json
import subprocess

import pytest
from real_servers.company_registry import helper
from samples.more_topologies import with_settings

from bootstrap.base import paths

LOGINS, WRAPPER = "/etc/mesos/registries", "/usr/lib/utopia/docker-with-logins"


@pytest.fixture
def agent(render, minions, tmp_path):
    login = {"user": "platform", "password": "given-registry-company"}
    cloud = {"helper": "company", "variables": "given-helper-company"}
    settings = {
        "docker": {"registries": {"a.example:5000": login, "docker.io": {**login, "user": "hub"}, "b.example": cloud}},
        "mesos-agent": {"flags": {"docker": str(tmp_path / "docker"), "work_dir": str(tmp_path / "work")}},
    }
    answer = render(paths.SALT, {"agent": minions(with_settings(tmp_path, settings))["changed/agent-01"]})["agent"]
    assert not answer["errors"]
    return answer["files"]


def test_logins_are_not_in_the_flags_that_mesos_shows(agent):
    auths = json.loads(agent[f"{LOGINS}/config.json"])["auths"]
    users = {host: base64.b64decode(each["auth"]).decode().partition(":")[0] for host, each in auths.items()}
    [own] = json.loads(agent["/etc/mesos/docker-config.json"])["auths"]
    assert users == {"a.example:5000": "platform", "https://index.docker.io/v1/": "hub", own: "agent"}
    assert f'MESOS_DOCKER="{WRAPPER}"' in agent["/etc/mesos/agent.env"]


def test_a_pull_gets_the_logins_unless_its_task_has_its_own(agent, tmp_path):
    for name in ("logins/config.json", "work/own/.docker/config.json", "of-the-flag/.docker/config.json"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    (tmp_path / "docker").write_text('#!/bin/sh\nprintf %s "$DOCKER_CONFIG"\n')
    (tmp_path / "docker").chmod(0o755)
    script = agent[WRAPPER].replace(LOGINS, str(tmp_path / "logins"))

    def has_logins(command, home):
        words = ["/bin/sh", "-c", script, "docker", "-H", "socket", command, "image"]
        return subprocess.check_output(words, env={"HOME": str(tmp_path / home)}, text=True).endswith("/logins")

    assert [has_logins("pull", home) for home in ("of-the-flag", "work/plain", "work/own")] == [True, True, False]
    assert not has_logins("run", "work/plain")


def test_a_pull_reaches_the_helper_of_its_registry(agent, tmp_path):
    assert json.loads(agent[f"{LOGINS}/config.json"])["credHelpers"] == {"b.example": "utopia"}
    entry = json.loads(agent[f"{LOGINS}/helpers.json"])["b.example"]
    assert entry == {"helper": "company", "variables": "secret-of-given-helper-company"}
    files = {
        "config.json": agent[f"{LOGINS}/config.json"],
        "helpers.json": json.dumps({"b.example": helper(tmp_path, """echo '{"Username": "a", "Secret": "b"}'""")}),
        "docker-credential-utopia": agent["/usr/lib/utopia/docker-credential-utopia"],
        "docker": "#!/bin/sh\necho b.example | docker-credential-utopia get\n",
        "wrapper": agent[WRAPPER].replace(LOGINS, str(tmp_path)).replace("/usr/lib/utopia", str(tmp_path)),
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o700)
    answer = subprocess.check_output([tmp_path / "wrapper", "-H", "socket", "pull", "b.example/cart"], env={})
    assert json.loads(answer)["Secret"] == "b"
