"""Compare `bootstrap verify` with and without one commit: results, requests, and processor time on both sides.

    python tests/bench/bench_verify.py COMMIT [--rounds 2]

It uses the running cluster `local` (or UTOPIA_E2E_ENV). The time of the nodes includes all their other work.
"""

from __future__ import annotations

import argparse
import compileall
import json
import os
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from lab import BOOTSTRAP, SPEC, on_node, say

from bootstrap.base import paths
from bootstrap.topology import config

# As sitecustomize.py, it writes a line for each request of every Python process.
COUNTING = """
import os, re, sys
log = os.open(os.path.join(os.path.dirname(__file__), "requests"), os.O_WRONLY | os.O_APPEND)
def count(event, args):
    if event == "socket.connect":
        os.write(log, b"connections\\n")
    elif event == "http.client.send" and b" HTTP/1.1" in args[1]:
        os.write(log, b"HTTP requests\\n")
    elif event == "subprocess.Popen" and re.search(r"\\bssh\\W+F", str(args[1])):
        os.write(log, b"SSH commands\\n")
sys.addaudithook(count)
"""


def checkout(folder: Path, without: str = "") -> Path:
    """Return a copy of HEAD that counts its requests."""
    folder.mkdir()
    files = subprocess.check_output(["git", "archive", "HEAD"], cwd=paths.CHECKOUT)
    subprocess.run(["tar", "-x"], input=files, cwd=folder, check=True)
    if without:
        change = subprocess.check_output(["git", "show", without, "--", "bootstrap"], cwd=paths.CHECKOUT)
        subprocess.run(["git", "apply", "--reverse"], input=change, cwd=folder, check=True)
    (folder / "sitecustomize.py").write_text(COUNTING)
    compileall.compile_dir(folder / "bootstrap", quiet=1)
    return folder


def ticks() -> Counter[str]:
    """Return the processor time of all nodes by program, with that of its finished children, in 1/100 s."""
    found: Counter[str] = Counter()
    for node in config.load(SPEC).nodes:
        for line in on_node(node.name, "cat /proc/[0-9]*/stat 2>/dev/null; true").splitlines():
            head, _, rest = line.rpartition(")")
            found[head.partition("(")[2]] += sum(map(int, rest.split()[11:15]))
    return found


def measured(folder: Path) -> dict[str, Any]:
    """Run the checks of a copy, print their cost, and return the verdict."""
    (folder / "requests").write_text("")
    command = [*BOOTSTRAP, "verify", "--env", str(config.locate(SPEC).resolve()), "--json"]
    nodes, before = ticks(), os.times()
    environment = os.environ | {"PYTHONPATH": str(folder)}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    after, used = os.times(), ticks()
    used.subtract(nodes)
    verdict: dict[str, Any] = json.loads(done.stdout or "{}")
    assert verdict.get("checks"), done.stdout + done.stderr
    here = after.children_user + after.children_system - before.children_user - before.children_system
    requests = Counter((folder / "requests").read_text().splitlines())
    say(f"{folder.name}: {verdict['passed']} passed, {verdict['failed']} failed in {verdict['seconds']:.1f} s")
    say("  " + ", ".join(f"{count} {kind}" for kind, count in sorted(requests.items())))
    programs = ", ".join(f"{name} {count / 100:.1f}" for name, count in used.most_common(10))
    say(f"  processor: {here:.1f} s here, {used.total() / 100:.1f} s on the nodes ({programs})")
    for problem in (*verdict["broken"], *(check for check in verdict["checks"] if not check["ok"])):
        say(f"  {problem}")
    return verdict


def main() -> int:
    """Return 1 unless all runs pass the same checks."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--rounds", type=int, default=2)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        both = [checkout(Path(folder, "without"), args.commit), checkout(Path(folder, "with"))]
        verdicts = [measured(copy) for turn in range(args.rounds) for copy in (both[::-1] if turn % 2 else both)]
    same = all(verdict["checks"] == verdicts[0]["checks"] for verdict in verdicts)
    say("the checks and their results are the same" if same else "the checks or their results differ")
    return 0 if same and all(verdict["ok"] for verdict in verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
