"""The summary of a release that failed without a rollback."""

import pytest

from services.console.explain.serving import failure, last_failed
from services.console.explain.why import Situation, explain
from services.console.platform.marathon import App
from services.console.records.documents import FAILED, LIVE, NOT_STARTED, Release


@pytest.mark.parametrize(
    ("result", "serving", "text"),
    [
        (FAILED, [2], "release 3 failed; release 2 still serves"),
        (FAILED, [1, 2, 3], "release 3 failed; releases 1 and 2 still serve beside it"),
        (FAILED, [], "release 3 failed; none serves"),
        (LIVE, [2, 3], ""),
    ],
)
def test_failure(result, serving, text):
    current = Release(release=3, id="", by="dev1", at=0, result=result)
    assert failure(App("/shop/cart", {}, "", ""), current, serving) == text


@pytest.mark.parametrize(("later", "is_named"), [([], True), ([NOT_STARTED], True), ([""], False), ([LIVE], False)])
def test_a_failed_release_is_named_until_the_next_one_starts(later, is_named):
    latest = [Release(release=4, id="", by="dev1", result=result) for result in later]
    latest.append(Release(release=3, id="", by="dev1", result=FAILED))
    notes = explain(Situation(app=App("/shop/cart", {}, "", ""), now=0, undone=last_failed(latest)))["notes"]
    assert [note["text"] for note in notes] == ["Release 3 by dev1 failed and was not rolled back."] * is_named
