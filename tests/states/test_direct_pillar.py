"""With the launcher's shortcut, the pinned master returns the same pillar data as without it."""

import json
import subprocess
from pathlib import Path

import salt_venv

from bootstrap.salt import files, launcher
from bootstrap.topology import config, plan

PROGRAM = """
import json, runpy, sys, types
import salt.config, salt.master

root, compiled = sys.argv[2], []
opts = salt.config.apply_master_config({"root_dir": root, "pillar_roots": {"base": [root]}, "minion_data_cache": False})
master = types.SimpleNamespace(opts=opts, fs_=types.SimpleNamespace(update_opts=lambda: compiled.append(1)))

def pillars():
    more = {"grains": {"id": "admin-1"}, "pillar_override": {"step": "apply", "node": {"roles": ["other"]}}}
    nodes = ("agent-1", "control-1", "damaged", "unknown", "../cluster")
    return [salt.master.AESFuncs._sync_pillar(master, {"id": node, **more}) for node in nodes]

plain = pillars()
compiled.clear()
runpy.run_path(sys.argv[1])["_read_pillars_directly"](root)
print(json.dumps([plain, pillars(), len(compiled)]))
"""


def test_values_order_and_errors_are_those_of_salt(tmp_path):
    made = plan.make(config.load("local"))
    (tmp_path / "nodes").mkdir()
    (tmp_path / "nodes/damaged.sls").write_text("#!json\n{")
    for path, (content, _) in files.pillar(made.pillar, made.node_pillar).items():
        if content:
            (tmp_path / Path(path).relative_to(files.PILLAR)).write_bytes(content)
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", PROGRAM, launcher.__file__, tmp_path]
    plain, direct, compiled = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    assert [each["node"]["name"] for each in direct[:2]] == ["agent-1", "control-1"]
    assert direct == plain
    assert json.dumps(direct[0]["settings"]) == json.dumps(plain[0]["settings"]), "files have them in this order"
    assert compiled == 2, "only the damaged and the unknown one"
    assert launcher._read_pillars_directly.__defaults__ == (files.PILLAR,)
