"""Time `utopia deploy --all` of independent workers against release 0.6.0. Exit with 1 above a ratio of 0.1.

Each side has its own console, scheduler and ZooKeeper on loopback, with a simulated Mesos.
With --cluster, only this checkout deploys, with real containers on the running cluster `local`.
"""

from __future__ import annotations

import sys
import tempfile
from contextlib import ExitStack
from itertools import count
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from against_release import platform, rounds
from clients.marathon_api import IMAGE

WORKER = {"team": "shop", "image": IMAGE, "command": ["sleep", "86400"], "instances": 1, "memory": 32, "cpu": 0.02}


def main() -> int:
    """Measure and print."""
    parser = rounds.parser(__doc__)
    parser.add_argument("--applications", type=int, default=50)
    parser.add_argument("--cluster", action="store_true")
    options, both, numbers = parser.parse_args(), rounds.sides(), count()
    with tempfile.TemporaryDirectory() as name, ExitStack() as stack:
        labs = () if options.cluster else both
        logins = {side: stack.enter_context(platform.running(side, Path(name, side.name))) for side in labs}

        def measure(side: rounds.Side) -> float:
            (folder := Path(name, str(number := next(numbers)))).mkdir()
            for each in range(options.applications):
                (folder / f"{each}.utopia.yaml").write_text(yaml.safe_dump(WORKER | {"name": f"set{number}-{each}"}))
            try:
                return rounds.utopia(
                    side, folder, logins.get(side), "deploy", "--all", "--no-verdict", "-e", "local"
                ).seconds
            finally:
                if options.cluster:
                    rounds.utopia(side, folder, None, "remove", "--all", "--yes", "-e", "local")

        medians = rounds.alternating(labs or both[1:], options.rounds, measure)
    return 0 if options.cluster else rounds.verdict(medians, 0.1)


if __name__ == "__main__":
    sys.exit(main())
