"""With the launcher's memory, the pinned Salt finds the same modules as without it."""

import json
import subprocess

import salt_venv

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
ours["_remember_modules"](), ours["_remember_extensions"]()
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


KEYS = """
import runpy, sys
import salt.crypt, salt.exceptions

runpy.run_path(sys.argv[1])["_remember_keys"]()
(one, public), (other, _) = salt.crypt.gen_keys(2048), salt.crypt.gen_keys(2048)
first, again, rotated = map(salt.crypt.PrivateKey.from_str, (one, one, other))
verify = salt.crypt.PublicKey.from_str(public).verify
print(first.key is again.key, verify(b"job", again.sign(b"job")), verify(b"job", rotated.sign(b"job")))
try:
    salt.crypt.PrivateKey.from_str(one[:200])
except salt.exceptions.InvalidKeyError:
    print("rejected")
"""


def test_a_key_is_loaded_once_and_never_stands_for_another():
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", KEYS, launcher.__file__]
    assert subprocess.check_output(command, text=True).split() == ["True", "True", "False", "rejected"]


RETURNS = """
import json, runpy, sys, types
import salt.config, salt.loader, salt.utils.job

runpy.run_path(sys.argv[1])["_shorten_returns"]()
opts, events = dict(salt.config.DEFAULT_MASTER_OPTS) | {"cachedir": sys.argv[2], "pki_dir": sys.argv[2]}, []
bus = types.SimpleNamespace(fire_event=lambda load, tag: events.append(load["fun_args"]), fire_ret_load=len)
master, jid = types.SimpleNamespace(returners=salt.loader.returners(opts, {})), "20260101000000000000"
master.returners["local_cache.save_minions"](jid, ["one", "other"])
for node, function in (("one", "states.apply"), ("other", "test.arg")):
    load = {"id": node, "jid": jid, "fun": function, "fun_args": ["base", {"sums": 1}], "return": "done"}
    salt.utils.job.store_job(opts, load, event=bus, mminion=master)
print(json.dumps([events, master.returners["local_cache.get_jid"](jid)["one"]]))
"""


def test_a_return_loses_only_the_long_arguments_of_our_jobs(tmp_path):
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", RETURNS, launcher.__file__, tmp_path]
    assert json.loads(subprocess.check_output(command)) == [[["base"], ["base", {"sums": 1}]], {"return": "done"}]
