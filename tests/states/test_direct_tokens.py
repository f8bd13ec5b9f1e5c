"""With the launcher's shortcut, the API accepts a token only as long as the master does."""

import json
import subprocess

import salt_venv

from bootstrap.salt import launcher

PROGRAM = """
import json, runpy, sys, time
import salt.auth, salt.config

runpy.run_path(sys.argv[1])["_read_tokens_directly"](sys.argv[2])
master = salt.auth.LoadAuth(salt.config.master_config(sys.argv[2]))
master.cache.store("tokens", "aa", {"expire": time.time() + 600})
master.cache.store("tokens", "bb", {"expire": time.time() - 1})
seen = {name: bool(salt.auth.Resolver.get_token(None, name)) for name in ("aa", "bb", "cc")}
master.rm_token("aa")
print(json.dumps(seen | {"revoked": bool(salt.auth.Resolver.get_token(None, "aa"))}))
"""


def test_expired_unknown_and_revoked_tokens_are_refused(tmp_path):
    (tmp_path / "master").write_text(f"id: admin\nroot_dir: {tmp_path}\n")
    command = [salt_venv.ensure() / "bin" / "python", "-BP", "-c", PROGRAM, launcher.__file__, tmp_path / "master"]
    assert json.loads(subprocess.check_output(command)) == {"aa": True, "bb": False, "cc": False, "revoked": False}
