"""A Salt master, its API and a minion on loopback, with our configuration, launcher and modules."""

import os
import re
import signal
import socket
import subprocess
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from pathlib import Path

import pytest
import yaml
from harness import salt_venv
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import paths
from bootstrap.base.errors import SaltError
from bootstrap.salt import files, keys
from bootstrap.salt.api import SaltApi
from bootstrap.salt.connections import Connections
from bootstrap.state.certificates import Authority

NODE, HOST, PASSWORD = "one", "127.0.0.1", "of-the-api"
# As systemd passes the socket on an environment of one host.
WITH_SOCKET = ("sh", "-c", 'exec 3<&0 </dev/null; LISTEN_PID=$$ LISTEN_FDS=1 exec "$@"', "sh")


def write_files(root, authority, port, own):
    master, minions = keys.ensure("test", [NODE])
    tree = {
        **files.master("admin", master, PASSWORD, address=HOST, port=port, nodes=1, compact=True),
        **files.minion(NODE, minions[NODE], master.public, authority.ca_pem, master=HOST, nodes=1)[0],
        **files.tls(authority.issue("admin", [], [HOST])),
        **files.accepted_keys(minions),
        **{f"{files.EXTENSIONS}/{name}": (text, 0o644) for name, text in files.extensions(paths.SALT).items()},
        **{f"{files.STATES}/_{name}": (text, 0o644) for name, text in files.extensions(paths.SALT).items()},
        "/run/utopia-salt-master/": (b"", 0o755),
        "/var/run/": (b"", 0o755),  # of daemons that start together, the second would fail to create it
        **own,
    }
    more = {"root_dir": str(root), "publish_port": free_port(), "log_file": "/log", "sock_dir": "/s"}
    more |= dict.fromkeys(("ret_port", "master_port"), free_port())
    for name, (content, mode) in tree.items():
        path, text = Path(f"{root}{name}"), content.decode()
        (path if name.endswith("/") else path.parent).mkdir(parents=True, exist_ok=True)
        if name in ("/etc/salt/master", "/etc/salt/minion"):
            text = yaml.safe_dump(yaml.safe_load(text.replace(" /", f" {root}/")) | more)
        if not path.is_dir():
            path.write_text(re.sub('"(/run/utopia-|/var/lib/utopia/)', rf'"{root}\1', text))
        path.chmod(mode)


@contextmanager
def running(root, own):
    """Yield the API. `own`: more files, which go below `root` like all others."""
    python, port = salt_venv.ensure() / "bin/python", free_port()
    with ExitStack() as stack:
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        patch.setenv("UTOPIA_STATE_DIR", str(root / "state"))
        patch.setenv("PATH", str(root / "bin"), prepend=":")
        write_files(root, authority := Authority("test"), port, own)
        journal = stack.enter_context((root / "journal").open("a"))
        for name, *options in (["master"], ["api"], ["minion", "--disable-keepalive"]):
            unit = (root / f"etc/systemd/system/salt-{name}.service").read_text()
            for line in re.findall("(?m)^ExecStartPre=-(.*)", unit):
                if "mkdir" not in line:  # that one acts only after a boot
                    subprocess.run(re.sub(" /(run|var)/", rf" {root}/\1/", line), shell=True, check=True)
            command = [python, "-P", root / f"etc/salt/salt-{name}", f"--config-dir={root}/etc/salt", *options]
            with socket.create_server((HOST, port)) if name == "api" else nullcontext() as listener:
                command = [*WITH_SOCKET, *command] if listener else command
                process = subprocess.Popen(command, stdin=listener, stderr=journal, start_new_session=True)
            stack.enter_context(process)
            stack.callback(os.killpg, process.pid, signal.SIGKILL)
        api = SaltApi(f"https://{HOST}:{port}", authority.ca_path, files.API_USER, PASSWORD, Connections(0, {}))
        stack.enter_context(closing(api))
        eventually(lambda: answers(api), 300, "a return in the event stream")
        yield api


def answers(api):
    """So short a question does not read the job cache, so it depends on the event stream."""
    with suppress(SaltError):
        return api.ask([NODE], "test.ping", timeout=5).values
    return {}
