"""The measures of cost find the faults that they are for."""

from contextlib import suppress

import pytest
from harness.work import Lines, assert_linear


def test_too_many_lines_end_a_loop_and_cannot_be_swallowed():
    with pytest.raises(AssertionError, match="more than 100 lines"), Lines(most=100), suppress(AssertionError):
        sum(1 for _ in iter(int, 1))


def test_quadratic_work_within_one_line_is_found():
    assert_linear(lambda size: lambda: set(range(size)), 3200)
    with pytest.raises(AssertionError, match="among 3200 as among 100"):
        assert_linear(lambda size: lambda: [*map([*range(size)].count, range(size))], 3200)
