"""Measure the peak memory of our code in a backup and a restore of `data`, at two sizes. restic's own is not counted.

    .venv/bin/python tests/bench/bench_backup_memory.py [MIB]

Half of the data is one file, the other half files of 16 KiB. The second size is ten times the first. The backup service
and the agent's server are the real programs, on loopback. It needs free space of three times the data.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import socket
import socketserver
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests")]

from labs import (  # noqa: E402
    backup_data,
    backup_site,
)
from real_servers import data_agent  # noqa: E402

MIB = 1 << 20
SMALL, IN_A_FOLDER = 16 * 1024, 1000
# The kernel's peak of one process. That of `wait4` would include restic.
MEASURED = """
import atexit, importlib, re, sys
record, module = sys.argv.pop(1), sys.argv.pop(1)
peak = lambda: re.search(r"VmHWM:\\s*(\\d+)", open("/proc/self/status").read())[1]
atexit.register(lambda: print(peak(), file=open(record, "a"), flush=True))
sys.exit(importlib.import_module(module).main())
"""


def fill(folder: Path, mib: int) -> None:
    folder.mkdir(parents=True)
    with (folder / "large").open("wb") as file:
        file.writelines(os.urandom(MIB) for _ in range(mib // 2))
    for number in range(mib // 2 * MIB // SMALL):
        (inner := folder / str(number // IN_A_FOLDER)).mkdir(exist_ok=True)
        (inner / str(number)).write_bytes(os.urandom(SMALL))


def program(record: Path, module: str, *arguments: str, connection: socket.socket | None = None) -> str:
    """Run a program, which appends its peak in KiB to `record`. Return its output."""
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    command = [sys.executable, "-c", MEASURED, str(record), module, *arguments]
    done = subprocess.run(command, stdin=connection, env=environment, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"{module} failed: {done.stdout[-1000:]}{done.stderr[-1000:]}")
    return done.stdout


def measure(work: Path, mib: int) -> None:
    def serve(connection: socket.socket, *_: object) -> None:  # as systemd does
        program(work / "agent.peak", "services.agent.server", str(work / "agent.json"), connection=connection)

    def step(*arguments: str) -> dict[str, object]:
        began = time.monotonic()
        with data_agent.serving(server := socketserver.ThreadingTCPServer(("127.0.0.1", 0), serve)):
            (work / "agents").write_text(json.dumps({"one": f"https://127.0.0.1:{server.server_address[1]}"}))
            output = program(work / "service.peak", "services.backup.__main__", f"--config={config}", *arguments)
        seconds, peaks = time.monotonic() - began, []
        for record in (work / "service.peak", work / "agent.peak"):
            peaks.append(max(map(int, record.read_text().split())) / 1024)
            record.unlink()
        print(f"| {mib} MiB | {arguments[0]} | {peaks[0]:.1f} MiB | {peaks[1]:.1f} MiB | {seconds:.0f} s |", flush=True)
        return dict(json.loads(output.splitlines()[-1])["result"])

    with backup_data.running(work) as platform:
        platform.define("shop/db")
        (config := work / "service.json").write_text(
            json.dumps(platform.config | backup_site.Site(work / "site").document)
        )
        agent = {"certificate": work / "agent", "key": work / "agent", "ca": work / "ca", "root": work / "data"}
        agent |= {"consoles": [], "backups": [data_agent.BACKUP], "docker_socket": "", "locks": work}
        (work / "agent.json").write_text(json.dumps(agent, default=str))
        fill(work / "data/shop/db", mib)
        assert step("take")["complete"]
        shutil.rmtree(work / "data")
        assert step("load", "latest", "data")["facts"] == {"loaded": ["shop/db"], "notes": []}
        assert step("compare", "latest", "data")["differences"] == {"data": []}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mib", type=int, nargs="?", default=100, help="the smaller size")
    first = parser.parse_args().mib
    print("| data | command | backup service | agent | time |\n|---|---|---|---|---|")
    for mib in (first, 10 * first):
        with TemporaryDirectory(dir="/var/tmp") as work:
            measure(Path(work), mib)


if __name__ == "__main__":
    main()
