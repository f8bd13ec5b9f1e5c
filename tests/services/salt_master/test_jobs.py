"""The pinned Salt works with our configuration, launcher and modules: a master, its API and a minion on loopback."""

import os
import signal
import stat
import subprocess
from contextlib import ExitStack, closing, suppress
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

pytestmark = [pytest.mark.services, pytest.mark.skipif(os.geteuid() != 0, reason="our master runs as root")]

NODE, HOST, PASSWORD = "one", "127.0.0.1", "of-the-api"
TOKENS = "var/cache/salt/master/tokens"
STATE = b"{{ pillar.target }}: {file.managed: [{contents_pillar: secret}, {show_changes: false}]}"
SERVED = {f"{files.STATES}/sample.sls": (STATE, 0o644)}


def write_files(root, authority, port):
    master, minions = keys.ensure("test", [NODE])
    tree = {
        **files.master("admin", master, PASSWORD, address=HOST, port=port, nodes=1, compact=True),
        **files.minion(NODE, minions[NODE], master.public, authority.ca_pem, master=HOST, nodes=1)[0],
        **files.tls(authority.issue("admin", [], [HOST])),
        **files.accepted_keys(minions),
        **files.pillar({"target": f"{root}/target"}, {NODE: {"secret": "mine"}, "two": {"secret": "not mine"}}),
        **{f"{files.EXTENSIONS}/{name}": (text, 0o644) for name, text in files.extensions(paths.SALT).items()},
        **SERVED,
        f"/{TOKENS}/": (b"", 0o755),  # as older releases left it
    }
    more = {"root_dir": str(root), "publish_port": free_port(), "log_file": "/log", "sock_dir": "/s"}
    more |= dict.fromkeys(("ret_port", "master_port"), free_port())
    for name, (content, mode) in tree.items():
        path, text = Path(f"{root}{name}"), content.decode()
        (path if name.endswith("/") else path.parent).mkdir(parents=True, exist_ok=True)
        if name in ("/etc/salt/master", "/etc/salt/minion"):
            text = yaml.safe_dump(yaml.safe_load(text.replace(" /", f" {root}/")) | more)
        if not path.is_dir():
            path.write_text(text.replace('"/run/utopia-', f'"{root}/utopia-'))
        path.chmod(mode)


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    return tmp_path_factory.mktemp("salt")


@pytest.fixture(scope="module")
def api(root):
    python, port = salt_venv.ensure() / "bin/python", free_port()
    with ExitStack() as stack:
        stack.enter_context(pytest.MonkeyPatch.context()).setenv("UTOPIA_STATE_DIR", str(root / "state"))
        write_files(root, authority := Authority("test"), port)
        for name, *options in (["master"], ["api"], ["minion", "--disable-keepalive"]):
            command = [python, "-P", root / f"etc/salt/salt-{name}", f"--config-dir={root}/etc/salt", *options]
            process = stack.enter_context(subprocess.Popen(command, start_new_session=True))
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


def test_a_node_applies_states_with_its_own_pillar(api, root):
    returned = api.apply([NODE], ["sample"], timeout=120, sums=files.sums(SERVED))
    assert (root / "target").exists(), returned
    assert (root / "target").read_text() == "mine\n"


def test_the_job_cache_has_the_returns_that_a_broken_stream_would_lose(api):
    jobs = api.runner("jobs.list_jobs", search_function="test.ping")
    assert any(NODE in api.runner("jobs.list_job", jid=jid)["Result"] for jid in sorted(jobs, reverse=True))


@pytest.mark.usefixtures("api")
def test_only_root_can_list_the_tokens(root):
    assert list((root / TOKENS).iterdir())
    assert stat.S_IMODE((root / TOKENS).stat().st_mode) == 0o700
