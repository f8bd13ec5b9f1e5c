"""Compare the CPU time of `utopia init` on 20,000 files with release 0.6.0. Exit with 1 above a ratio of 0.25."""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from against_release import rounds

FILES = 20_000
APP = 'from flask import Flask\n\napp = Flask(__name__)\n\n\n@app.get("/")\ndef index():\n    return "hello"\n'
MODULE = "import os\n" + "".join(f"def f{number}(x):\n    return x+{number}\n\n" for number in range(40))


def main() -> int:
    """Measure and print."""
    options = rounds.parser(__doc__).parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name, "shop")
        files = {f"part{number // 100}/m{number}.py": MODULE for number in range(FILES)}
        for path, text in (files | {"app.py": APP, "requirements.txt": "flask\ngunicorn\n"}).items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text)

        def measure(side: rounds.Side) -> float:
            run = rounds.utopia(side, folder, Path(name), "init", "--yes", "--no-trial", "-a", "shop/cart")
            for written in ("Dockerfile", ".dockerignore", "utopia.yaml"):
                (folder / written).unlink()
            return run.cpu

        return rounds.verdict(rounds.alternating(rounds.sides(), options.rounds, measure), 0.25)


if __name__ == "__main__":
    sys.exit(main())
