"""How a plan describes a change."""

import pytest

from services.console.records.changes import change, images

ONE, TWO = (f"sha256:{digit * 64}" for digit in "12")


@pytest.mark.parametrize(
    ("before", "after", "text"),
    [
        (f"cart:a@{ONE}", f"cart:b@{ONE}", "a -> b (the same image under another tag)"),
        (f"cart:a@{ONE}", f"cart:b@{TWO}", "a -> b"),
        ("cart:a", "cart:b", "a -> b"),
        (f"cart:a@{ONE}", f"cart:a@{TWO}", "a (111111111111) -> a (222222222222)"),
    ],
)
def test_an_image_is_told_apart_from_its_tag(before, after, text):
    assert images(before, after) == text


def test_without_promote_the_default_applies():
    assert change(("update", "promote"), "manual", None).text == "promote  manual -> the default"
