"""The summary of a release that failed without a rollback."""

import pytest

from services.console.explain.serving import failure
from services.console.platform.marathon import App
from services.console.records.documents import FAILED, LIVE, Release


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
