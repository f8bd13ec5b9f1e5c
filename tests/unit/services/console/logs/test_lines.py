from __future__ import annotations

import pytest

from services.console.logs.lines import Wanted, filters, moment, seconds

CART = "/shop/cart"


@pytest.mark.parametrize(
    ("wanted", "condition"),
    [
        (Wanted(app_id=CART, grep="Timeout"), {"wildcard": {"message": {"value": "*timeout*"}}}),
        (Wanted(app_id=CART, grep="at db.example"), {"wildcard": {"message": {"value": "*example*"}}}),
    ],
)
def test_conditions(wanted: Wanted, condition: dict[str, object]) -> None:
    assert condition in filters(wanted, "now-1h")


@pytest.mark.parametrize("text", ["", "-", "%!", "é", "x"])
def test_a_text_without_words_is_searched_here(text: str) -> None:
    assert not [each for each in filters(Wanted(app_id=CART, grep=text), "now-1h") if "wildcard" in each]


def test_a_text_is_found_in_any_case() -> None:
    wanted = Wanted(app_id=CART, grep="GET /cart")
    assert wanted.matches("x get /CART/18")
    assert not wanted.matches("get x /cart")


def test_times() -> None:
    assert seconds("2026-12-18T12:00:00.123456789Z") == pytest.approx(1797595200.123456)
    assert moment(1797595200.5) == "2026-12-18T12:00:00.500000Z"
