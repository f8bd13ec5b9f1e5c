"""Time `utopia logs --since` with 100,000 lines against release 0.6.0. Exit with 1 above a ratio of 0.25.

Each side has its own console on loopback. Both read the same real Elasticsearch, which needs root.
"""

from __future__ import annotations

import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from against_release import platform, rounds
from real_servers.small_log_index import SmallLogIndex

from services.console.logs.lines import moment

LINES, BATCH = 100_000, 5000
OWN = {
    "app": "/shop/cart",
    "stream": "stdout",
    "task": "shop_cart.instance-91ac0000-0000-0000-0000-000000000000._app.1",
}


def main() -> int:
    """Measure and print."""
    options, both, index = rounds.parser(__doc__).parse_args(), rounds.sides(), SmallLogIndex()
    with tempfile.TemporaryDirectory() as name, ExitStack() as stack:
        stack.callback(index.stop)
        index.start()
        first, texts = time.time() - 600, [f"{number} {'x' * 58}" for number in range(LINES)]
        lines = [OWN | {"@timestamp": moment(first + at / 200), "message": text} for at, text in enumerate(texts)]
        for at in range(0, LINES, BATCH):
            index.add(lines[at : at + BATCH])
        settings = {"index": {"urls": [index.url]}}
        logins = {side: stack.enter_context(platform.running(side, Path(name, side.name), **settings)) for side in both}

        def measure(side: rounds.Side) -> float:
            run = rounds.utopia(side, Path(name), logins[side], "logs", "--since", "2h", "-a", "shop/cart")
            if [line.split(maxsplit=2)[2] for line in run.output.splitlines()] != texts:
                raise RuntimeError(f"{side.name} has shown other lines:\n{run.output[:500]}")
            return run.seconds

        measure(both[1])  # the index's first searches are slow
        return rounds.verdict(rounds.alternating(both, options.rounds, measure), 0.25)


if __name__ == "__main__":
    sys.exit(main())
