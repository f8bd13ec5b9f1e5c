"""With the shortcuts, the pinned Salt does less work, and still finds every change."""

import json
import subprocess

from harness import salt_venv

from bootstrap.base import paths

PROGRAM = """
import hashlib, json, pathlib, sys
import jinja2, salt.config, salt.state

folder, work, seen = pathlib.Path(sys.argv[2]), [], {}
template, target = folder / "template", folder / "target"
opts = dict(salt.config.minion_config(None)) | {"file_client": "local", "cachedir": f"{folder}/cache"}
opts |= {"grains": {"os": "Debian", "os_family": "Debian", "kernel": "Linux"}}
(folder / "cache").mkdir()
state = salt.state.State(opts, initial_pillar={"none": 0})
ours = {"__opts__": opts}
exec(pathlib.Path(sys.argv[1]).read_text(), ours)
compile_anew = jinja2.Environment.compile
jinja2.Environment.compile = lambda *args: work.append("compiled") or compile_anew(*args)

def run(name, word="password", served="base/template"):
    work.clear()
    low = {"state": "file", "fun": "managed", "name": str(target), "__id__": "a", "__sls__": "a", "__env__": "base"}
    with ours["taken"]({served: hashlib.sha256(template.read_bytes()).hexdigest()}):
        result = state.call(low | {"source": str(template), "template": "jinja", "context": {"word": word}})
        assert result["result"], result
    assert not any(b"password" in file.read_bytes() for file in folder.glob("cache/utopia-*"))
    seen[name] = [target.read_text(), *work]

template.write_text("a {{ word }}")
run("first"), run("second"), run("other data", "b")
run("of the operator", served="site/template")
template.write_text("b {{ word }}")
run("edited")
for file in folder.glob("cache/utopia-*"):
    file.write_bytes(file.read_bytes()[:-5])
run("damaged")
print(json.dumps(seen))
"""


def test_work_is_repeated_only_after_a_change(tmp_path):
    module = paths.SALT / "_modules" / "shortcuts.py"
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", PROGRAM, module, tmp_path]
    assert json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout) == {
        "first": ["a password", "compiled"],
        "second": ["a password"],
        "other data": ["a b"],
        "of the operator": ["a password", "compiled"],
        "edited": ["b password", "compiled"],
        "damaged": ["b password", "compiled"],
    }
