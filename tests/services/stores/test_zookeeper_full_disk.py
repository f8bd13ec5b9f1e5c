"""Our options of Java end ZooKeeper at the first write that finds no space."""

import re
import shlex

import pytest
from harness.waiting import eventually
from kazoo.client import KazooClient
from real_servers.small_zookeeper import ZooKeeper

from bootstrap.base import paths

pytestmark = pytest.mark.services


def test_a_failed_write_ends_java_before_zookeeper_can_delete_its_open_log(tmp_path):
    ours = re.findall(
        r"(?m)^-.*(?:Diagnostic|AbortVM|Coredump).*", (paths.SALT / "zookeeper/files/jvm.options").read_text()
    )
    server = ZooKeeper(tmp_path, options=[*shlex.split(" ".join(ours)), f"-XX:ErrorFile={tmp_path}/crash"])
    client, output = KazooClient(server.address), (tmp_path / "log").read_text
    try:
        server.start()
        (tmp_path / "version-2/log.1").symlink_to("/dev/full")
        client.start_async()  # its session is the first write
        eventually(lambda: "Saw java.io.IOException: No space left on device, aborting" in output(), 60, output)
    finally:
        server.stop()
        client.stop()
        client.close()
