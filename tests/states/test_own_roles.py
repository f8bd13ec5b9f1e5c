"""Real Salt applies a site's role in a folder. A module that records its calls replaces systemd."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from harness import salt_venv, served_states
from samples import own_roles

from bootstrap.base import paths
from bootstrap.health.diagnosis.masks import Masks
from bootstrap.operations.diff import changes
from bootstrap.salt import files, returns, role_files
from bootstrap.topology import config, plan

SERVICE = """
import pathlib, time
__func_alias__ = {"reload_": "reload"}
def _note(name, what):
    with open(f"ROOT/{name}.calls", "a") as calls:
        print(what, file=calls)
    if what != "reload":
        pathlib.Path(f"ROOT/{name}.started").write_text(str(int(time.monotonic() * 1e6)))
    return True
def start(name): return not pathlib.Path(f"ROOT/{name}.crashed").exists() and _note(name, "start")
def restart(name): return _note(name, "restart")
def reload_(name): return _note(name, "reload")
def status(name, sig=None): return pathlib.Path(f"ROOT/{name}.started").exists()
def available(name): return True
def enabled(name): return True
def offline(): return False
"""
UNITS = """
import pathlib
def show(name):
    file = pathlib.Path(f"ROOT/{name}.started")
    state, since = ("active", file.read_text()) if file.exists() else ("inactive", "0")
    return {"ActiveState": state, "NeedDaemonReload": "no", "ExecMainStartTimestampMonotonic": since}
def forget_crashes(name):
    pathlib.Path(f"ROOT/{name}.crashed").unlink(missing_ok=True)
"""
RUNNER = """
import json, sys, salt.config, salt.loader, salt.state
opts = salt.config.minion_config(None)
opts.update(id="node-1", file_client="local", root_dir="ROOT", cachedir="ROOT/cache", state_events=False,
    extension_modules="ROOT/cache/extmods", file_roots={"base": ["ROOT/salt"]}, pillar_roots={"base": []},
    module_dirs=["ROOT/salt/_modules"], states_dirs=["ROOT/salt/_states"], enable_fqdns_grains=False)
opts["grains"] = salt.loader.grains(opts)
for line in sys.stdin:
    names, pillar, test = json.loads(line)
    run = salt.state.HighState({**opts, "test": test}, initial_pillar=pillar)
    run.push_active()
    high, errors = run.render_highstate({"base": names})
    print(json.dumps(errors or run.state.call_high(high), default=str), flush=True)
    run.pop_active()
"""
# Unit -> what its state has, and what the state of its file has.
WAYS = {
    "by-id": ("watch: [{file: by-id.conf}]", ""),
    "bare": ("watch: [bare.conf]", ""),
    "php8.2-glob": ("watch: [{file: 'ROOT/php*'}]", ""),
    "any": ("watch_any: [{file: any.conf}]", ""),
    "listen": ("listen: [{file: listen.conf}]", ""),
    "watch-in": ("", "watch_in: [{service: watch-in}]"),
    "listen-in": ("", "listen_in: [{service: listen-in}]"),
}
RUN = ("ledger", "site-role.ledger")


def states(unit, of_service, of_file):
    file = f"name: ROOT/{unit}.conf, contents_pillar: 'ledger:greeting', {of_file}"
    return f"{unit}.conf: {{file.managed: [{file}]}}\n{unit}: {{service.running: [{of_service}]}}\n"


class Node:
    def __init__(self, root, process, pillar):
        self.root, self.process, self.pillar = root, process, pillar

    def write(self, text):
        (self.root / "salt/ledger/init.sls").write_text(text.replace("ROOT", str(self.root)))

    def apply(self, greeting, names=RUN, *, test=False, **more):
        order = [names, self.pillar | {"ledger": {"greeting": greeting}} | more, test]
        print(json.dumps(order), file=self.process.stdin, flush=True)
        self.results = json.loads(self.process.stdout.readline())
        return returns.walk("node-1", {"return": self.results}, 0)

    def read(self, ending):
        return {path.stem: path.read_text().split() for path in self.root.glob(f"*.{ending}")}


@pytest.fixture(scope="module")
def salt(tmp_path_factory):
    root = tmp_path_factory.mktemp("role")
    made = plan.make(config.load(own_roles.write(root / "site", health=None, restart=dict.fromkeys(WAYS, "1"))))
    tree = served_states.write(paths.SALT, root / "salt")
    texts = {
        tree / Path(name).relative_to(files.STATES): file[0].decode()
        for name, file in role_files.served(made.cluster).items()
    }
    texts |= {path: path.read_text() for path in tree.glob("_*/*.py")}
    texts |= {
        tree / f"_modules/{name}.py": text.replace("ROOT", str(root))
        for name, text in (("service", SERVICE), ("units", UNITS))
    }
    for path, text in texts.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text.replace("/var/lib/utopia", f"{root}/var").replace('_run("systemctl"', '_run("true"'))
    command = [salt_venv.ensure() / "bin/python3", "-I", "-W", "ignore", "-c", RUNNER.replace("ROOT", str(root))]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        yield Node(root, process, {**made.pillar, **made.node_pillar["node-1"]})


@pytest.fixture
def node(salt):
    for path in (*salt.root.glob("*.*"), *salt.root.glob("var/*/*")):
        path.unlink()
    salt.write("".join(states(unit, *way) for unit, way in WAYS.items()))
    return salt


def test_each_way_to_watch_marks_instead_of_restarting_and_can_be_undone(node):
    first = node.apply("old")
    assert (first.failed, first.pending) == ((), ())
    calls = node.read("calls")
    node.apply("old", test=True)
    assert returns.holds(node.results)

    node.apply("new", test=True)
    rows = [
        {"id": "", "function": "{0}.{3}".format(*key.split("_|-")), "private": False, **each}
        for key, each in node.results.items()
    ]
    shown = [(each.kind, each.name) for each in changes.read(rows, {}, Masks()) if each.kind != "file"]
    assert sorted(shown) == [("restart", unit) for unit in sorted(WAYS)]

    changed = node.apply("new")
    assert (changed.failed, set(changed.pending)) == ((), set(WAYS))
    assert node.apply("new", ["undo"], undo=list(WAYS)).pending == ()
    assert node.read("conf") == {unit: ["old"] for unit in WAYS}

    assert node.apply("by hand", ["ledger"]).ok
    assert node.read("calls") == calls
    assert node.apply("by hand", ["site-restart.php8__2-glob"]).ok
    assert {path.name for path in node.root.glob("var/restart-needed/*")} == set(WAYS) - {"php8.2-glob"}


def test_a_service_starts_although_it_crashed_with_the_configuration_of_its_package(node):
    crashed = node.root / "bare.crashed"
    crashed.touch()
    node.apply("old", test=True)
    assert crashed.exists()
    assert node.apply("old").failed == ()
    assert node.read("calls")["bare"] == ["start"]

    crashed.touch()
    assert node.apply("old").ok
    assert crashed.exists(), "a running service keeps its count of restarts"


def test_a_reload_and_the_services_of_other_nodes_are_left_to_salt(node):
    node.write(states("bare", "watch: [bare.conf], reload: true", "") + states("any", "watch: [any.conf]", ""))
    node.apply("old", ["ledger"])
    node.apply("new", ["ledger"])
    assert node.read("calls") == {"bare": ["start", "reload"], "any": ["start"]}
    node.apply("newer", ["ledger"], role_units={})
    assert node.read("calls")["any"] == ["start", "restart"]


def test_other_restarts_stop_the_run_before_any_change(node):
    node.write(
        states("unlisted", "watch: [unlisted.conf]", "")
        + "by a command: {cmd.wait: [name: systemctl restart bare.service]}\n"
        + "by a module: {module.wait: [name: service.restart, m_name: bare]}\n"
    )
    (failed,) = node.apply("old").failed
    assert all(f"{what} would restart" in failed.comment for what in ("unlisted", "'by a command'", "'by a module'"))
    assert not node.read("conf")


def test_a_failed_state_is_the_only_cause(node):
    node.write("broken: test.fail_without_changes\n")
    assert [state.id for state in node.apply("old").failed if not state.follows] == ["broken"]


def test_the_example_and_the_role_of_the_guide_render(tmp_path, render, minions):
    site = shutil.copytree(paths.CHECKOUT / "examples/site", tmp_path / "site")
    guide = yaml.safe_load((paths.CHECKOUT / "docs/operate/roles.md").read_text().split("```yaml")[1].split("```")[0])
    guide["nodes"]["admin-1"] = own_roles.NODES["admin-1"]
    tree, nodes = served_states.write(paths.SALT, tmp_path / "salt"), {}
    for env, name in ((str(site / "demo"), "demo/node-2"), (own_roles.write(site, guide), "own/ledger-1")):
        cluster = config.load(env)
        for path, (content, _) in role_files.served(cluster).items():
            (file := tree / Path(path).relative_to(files.STATES)).parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
        nodes[name] = minions(env)[name]
        nodes[name]["pillar"]["components"] = cluster.own_roles[0].components
    answers = render(tree, nodes)
    assert [answer["errors"] for answer in answers.values()] == [[], []]
    assert "nats-route://172.30.186.13:6222" in str(answers["demo/node-2"])


def test_a_role_with_data_lets_only_the_admin_node_fetch_it(tmp_path, render, minions):
    env = own_roles.write(tmp_path / "site", requires={"data": ["/var/lib/ledger"]})
    cluster, tree = config.load(env), served_states.write(paths.SALT, tmp_path / "salt")
    for path, (content, _) in role_files.served(cluster).items():
        (file := tree / Path(path).relative_to(files.STATES)).parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    (answer,) = render(tree, {"own/node-1": minions(env)["own/node-1"]}).values()
    assert answer["errors"] == []
    assert "ListenStream=10.20.0.11:845" in str(answer)
    assert '"client": "10.20.0.10"' in str(answer)
    (rule,) = (line for text in answer["files"].values() for line in text.splitlines() if "dport 845" in line)
    assert "admin" in rule
