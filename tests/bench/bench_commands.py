"""Time each command of both tools, and each page, on a small input and on one ten times as large.

The small input has 100 nodes, 10 applications, people and variables, and 1,000 source files and log lines.
`cpu` is the time of the command and of the platform's services meanwhile, and `own` is the command's part.
The table starts with the most CPU time on the large input. The wall time includes that of the simulators.
"""

from __future__ import annotations

import argparse
import os
import resource
import shlex
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, nullcontext
from http.client import HTTPSConnection
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from every_command import cases, site

from services.console.pages.session import COOKIE

SHARED_SECONDS = 1.1  # the console reuses an answer for a second


class Cost(NamedTuple):
    """The seconds of one command or page."""

    wall: float
    cpu: float
    own: float


def clocks(services: Sequence[int]) -> Cost:
    """Return the time, and the CPU time so far."""
    own = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    # The ids are those of clock_getcpuclockid(3). /proc counts in steps of 10 ms, which is more than a page takes.
    return Cost(time.monotonic(), own + sum(time.clock_gettime(~pid << 3 | 2) for pid in services), own)


def perform(line: str, folder: Path, url: str) -> None:
    """Run a command, or load a page. Raise RuntimeError if that fails."""
    command, _, given = line.partition(" < ")
    program, *words = shlex.split(command)
    if program == "GET":
        tls = ssl.create_default_context(cafile=folder / "tls")
        with closing(HTTPSConnection(url.removeprefix("https://"), timeout=60, context=tls)) as connection:
            headers = {"Cookie": f"{COOKIE}={(folder / 'token').read_text()}", "Accept": "text/html"}
            connection.request("GET", words[0], headers=headers)
            answer = connection.getresponse()
            failed, text = answer.status != 200, answer.read().decode()
    else:
        run = subprocess.run(
            [Path(sys.executable).with_name(program), *words],
            cwd=folder,
            input=(folder / given).read_text() if given else "",
            capture_output=True,
            text=True,
            timeout=600,
            check=False,
        )
        failed, text = run.returncode != cases.STATUSES.get(line, 0), run.stdout + run.stderr
    if failed:
        raise RuntimeError(f"`{line}` has failed:\n{text[-3000:]}")


def measure(scenes: Mapping[str, Sequence[str]], size: int) -> Iterator[tuple[str, Cost]]:
    """Yield the cost of each line on an input of this size."""
    with tempfile.TemporaryDirectory() as name:
        site.write_files(folder := Path(name), size)
        os.environ.update(XDG_CONFIG_HOME=name, UTOPIA_STATE_DIR=f"{name}/state", DOCKER_HOST=f"unix://{name}/none")
        for variable in ("UTOPIA_TOKEN", "PYTHONDONTWRITEBYTECODE"):
            os.environ.pop(variable, None)
        offline = set(scenes) <= set(cases.OFFLINE)
        with nullcontext(([], {"url": ""})) if offline else site.running(folder, size) as (services, values):
            for scene, lines in scenes.items():
                print(f"size {size}: {scene}", file=sys.stderr)
                place = folder / scene if (folder / scene).is_dir() else folder
                for line in lines:
                    work = (line.removeprefix("- ").format_map(cases.VALUES | values), place, values["url"])
                    if line.startswith("GET"):
                        perform(*work)  # the first visit compiles the templates
                        time.sleep(SHARED_SECONDS)
                    before = clocks(counted := () if scene in cases.OFFLINE else services)
                    perform(*work)
                    if not line.startswith("-"):
                        yield line, Cost(*(now - then for now, then in zip(clocks(counted), before, strict=True)))


def main() -> None:
    """Measure and print."""
    scenes = cases.scenes()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=scenes, default=scenes, help="run only these scenes")
    parser.add_argument("--size", type=int, default=10, help="the applications of the small input, at least 10")
    options = parser.parse_args()
    chosen = {name: lines for name, lines in scenes.items() if name in options.only}
    small, large = (dict(measure(chosen, size)) for size in (options.size, 10 * options.size))
    print(f"{'seconds':<52}" + "".join(f"{name:>9}{'10x':>7}{'ratio':>6}" for name in Cost._fields))
    for line in sorted(large, key=lambda line: large[line].cpu, reverse=True):
        pairs = zip(small[line], large[line], strict=True)
        print(f"{line:<52.52}" + "".join(f"{one:9.3f}{ten:7.3f}{ten / one:6.1f}" for one, ten in pairs if one))
    for file, (program, names) in cases.ELSEWHERE.items():
        print(f"{program} {names}: see tests/{file}")


if __name__ == "__main__":
    main()
