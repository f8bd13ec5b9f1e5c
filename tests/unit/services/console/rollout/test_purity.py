"""The rules of changes and watches read nothing but the facts in their snapshot."""

import re
from pathlib import Path

import pytest

from services.console import rollout

ROOT = Path(rollout.__file__).parent
RULES = [
    *ROOT.glob("decide/*.py"),
    *(file for file in ROOT.glob("watch/*.py") if file.stem not in ("observe", "apply", "machine")),
    *(ROOT.parent / name for name in ("releases/verdicts.py", "releases/ends.py")),
    *(ROOT.parent / name for name in ("records/progress.py", "records/failures.py")),
]
TEXT = r"""(\.|\[")(message|text|what|cause|advice|stays|why)\b("\])?"""
FORBIDDEN = {
    "waits": r"\b(await|async|asyncio)\b",
    "reads a clock or chance": r"time\.(time|monotonic)|from time import|\b(datetime|random|uuid)\b",
    "reaches the platform": r"\b(logging|Console)\b|import .*\b(Store|audit|observe|apply|machine|os)\b",
    "reads a message": rf'import re\b|{TEXT}(\.(startswith|endswith)| [!=]= f?")|" (not )?in [\w.]*{TEXT}',
}


@pytest.mark.parametrize("fault", FORBIDDEN)
def test_no_rule(fault):
    assert {"rules.py", "decide.py", "evidence.py"} <= {file.name for file in RULES}
    assert [file for file in RULES if re.search(FORBIDDEN[fault], file.read_text())] == []
