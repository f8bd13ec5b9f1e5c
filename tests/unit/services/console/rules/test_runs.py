"""`release` and `jobs` need our scheduler, and share `data` with the instance."""

from __future__ import annotations

import pytest
from samples.release_documents import FILE, spec_of

from services.console.rules import checks
from services.console.rules.finding import Proposal
from services.console.rules.surroundings import Surroundings

COMMANDS = 'release: ./migrate\njobs: {nightly: {command: ./clean, schedule: "0 3 * * *"}}\n'


@pytest.mark.parametrize(("do", "refuses"), [("deploy", True), ("config", True), ("rollback", False)])
def test_the_original_marathon_cannot_run_them(do: str, refuses: bool) -> None:
    found = checks.run(Proposal(spec=spec_of(FILE + COMMANDS), do=do, around=Surroundings(scheduler="marathon")))
    assert [(each.key, each.refuses) for each in found if "original Marathon" in each.cause] == [
        ("release", refuses),
        ("jobs", refuses),
    ]


def test_shared_data_is_a_warning_the_first_time() -> None:
    spec = spec_of(FILE.replace("instances: 3", "data: /data") + COMMANDS)
    first, again = (checks.run(Proposal(spec=spec, before=before)) for before in (None, spec))
    assert [(each.key, each.refuses) for each in first if "beside" in each.what] == [
        ("release", False),
        ("jobs", False),
    ]
    assert [each for each in again if "beside" in each.what] == []
