import pytest
from stand_ins.folder_host import FolderHost

from bootstrap.operations.uninstall import footprint
from bootstrap.topology import config

TOPOLOGY = """\
driver: {name: ssh}
domain: lab.example
network: 172.30.99.0/24
production: false
nodes:
  admin-1: {address: 172.30.99.10, roles: [admin, registry]}
  control-1: {address: 172.30.99.11, roles: [zookeeper, mesos-master, marathon], zookeeper_id: 1}
  agent-1: {address: 172.30.99.21, roles: [docker, mesos-agent, ingress]}
"""


@pytest.fixture
def host(tmp_path):
    return FolderHost(tmp_path / "host")


@pytest.fixture
def topology(tmp_path, monkeypatch):
    """Return a function that writes the topology with some settings."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))

    def write(settings="{}"):
        file = tmp_path / "lab" / "cluster.yaml"
        file.parent.mkdir(exist_ok=True)
        file.write_text(f"{TOPOLOGY}settings: {settings}\n")
        return str(file)

    return write


@pytest.fixture
def order(topology):
    return lambda settings="{}", **options: footprint.order(config.load(topology(settings)), **options)
