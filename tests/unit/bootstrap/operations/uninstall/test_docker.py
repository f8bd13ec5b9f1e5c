"""What happens to Docker and its containers. tests/e2e/operations/test_uninstall.py has the real engine."""

import json

import pytest
from stand_ins.folder_host import SINCE

from bootstrap.operations.uninstall.on_host import steps, survey

DOCKER, DAEMON = "docker --host=unix:///run/docker.sock", "/etc/docker/daemon.json"
PULLED = {"Id": "1", "RepoTags": ["redis:7"], "RepoDigests": ["redis@sha256:1"]}


def container(name, *, task=True, mount="", **host_config):
    return {
        **{"Id": name, "Name": f"/{name}", "State": {"Running": True, "ExitCode": 137}, "HostConfig": host_config},
        **{"Config": {"Labels": {"MESOS_TASK_ID": "1"} if task else None}, "Mounts": [{"Source": mount}]},
    }


@pytest.fixture
def run(host, order):
    """Return a function that runs steps on a host where we installed Docker, and returns what changed the engine."""
    host.has = lambda _program: True
    host.put({"/var/lib/utopia/docker-keys": "dns\ndata-root\n", DAEMON: '{"dns": [], "data-root": "/disk"}'})
    host.put(
        {"/etc/systemd/system/mesos-tasks.service": "", "/var/lib/dpkg/status": "Package: docker.io\nStatus: installed"}
    )
    survey.keep(host, survey.look(host, order()) | {"since": SINCE, "packages": ["docker.io"]})

    def with_engine(*names, containers=(), images=(), volumes=""):
        for kind, found in (("container", containers), ("image", images)):
            host.answers |= {f"{DOCKER} {kind} ls": "1" * len(found), f"{DOCKER} {kind} inspect": json.dumps(found)}
        host.answers[f"{DOCKER} volume ls"] = volumes
        for name in names:
            steps.run(host, name, "node-1", order())
        changes = (f"{DOCKER} stop", f"{DOCKER} rm", f"{DOCKER} start", "systemctl restart", "apt-get")
        return [line.removeprefix(f"{DOCKER} ") for line in host.ran if line.startswith(changes)]

    return with_engine


def test_only_tasks_stop_and_those_with_data_stop_last(host, run):
    containers = [container("mesos-db", mount="/var/lib/utopia-data/shop/db"), container("mesos-web")]
    containers += [container("mesos-mine", task=False), container("mine")]
    assert run("applications", containers=containers) == ["stop -t 30 mesos-web"]
    assert run("databases", containers=containers[::2])[1:] == ["stop -t 600 mesos-db", "rm --force --volumes mesos-db"]
    assert "mesos-db did not stop within 600 s" in host.warnings[0]


def test_our_docker_goes_with_pulled_images(host, run):
    assert run("docker", "packages", images=[PULLED])[-1].endswith("purge docker.io")
    assert not host.exists(DAEMON)


@pytest.mark.parametrize(
    "theirs",
    [{"volumes": "mine"}, {"images": [PULLED | {"RepoDigests": []}]}, {"containers": [container("mine", task=False)]}],
)
def test_it_stays_with_anything_of_the_owner_and_still_finds_it(host, run, theirs):
    changes = run("docker", "packages", **theirs)
    assert [line for line in changes if "mine" not in line] == ["systemctl restart docker.service"]
    assert ("start mine" in changes) == ("containers" in theirs)
    assert json.loads(host.text(DAEMON)) == {"data-root": "/disk"}
    assert host.left["package docker.io"].startswith("it has the ")


def test_no_restart_deletes_a_container_of_the_owner(host, run):
    assert run("docker", containers=[container("mine", task=False, AutoRemove=True)]) == []
    assert "started with --rm" in host.warnings[0]
