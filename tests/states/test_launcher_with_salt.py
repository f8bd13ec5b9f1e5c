"""With the launcher's memory, the pinned Salt finds the same modules as without it."""

import json
import subprocess

from harness import salt_venv

from bootstrap.salt import launcher

PROGRAM = """
import json, pathlib, runpy, sys
import salt.config, salt.loader, salt.loader.lazy

folder, scans = pathlib.Path(sys.argv[2]), []
opts = salt.config.minion_config(None) | {"module_dirs": [str(folder)]}
own = folder / "own.py"

def look(**more):
    loader = salt.loader.minion_mods(opts | more)
    works = "own" in loader.file_mapping and "own.hello" in loader  # for a missing one, Salt loads all others
    return [loader.file_mapping, loader.suffix_order, sorted(loader.suffix_map), works]

def story():
    seen = [look(), look(disable_modules=["test"])]
    own.write_text("def hello(): pass")
    seen += [look(), look()]
    own.unlink()
    return [*seen, look()]

plain, scan = story(), salt.loader.lazy.LazyLoader._refresh_file_mapping
salt.loader.lazy.LazyLoader._refresh_file_mapping = lambda loader: (scans.append(1), scan(loader))
ours = runpy.run_path(sys.argv[1])
ours["_remember_modules"]()
remembered = story()
scans.clear()
look()
print(json.dumps([plain, remembered, len(scans)]))
"""


def test_added_removed_and_disabled_modules_are_noticed_and_nothing_else_is_searched_again(tmp_path):
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", PROGRAM, launcher.__file__, tmp_path]
    plain, remembered, scans = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    assert remembered == plain
    assert [seen[-1] for seen in plain] == [False, False, True, True, False]
    assert scans == 0
