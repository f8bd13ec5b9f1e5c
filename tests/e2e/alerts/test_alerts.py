"""A setup raises no alert. This file is the first by name, so it sees the cluster right after its setup."""

from __future__ import annotations

import pytest
from labs.lab import events
from labs.next_day import expect_no_alert

pytestmark = [pytest.mark.e2e, pytest.mark.usefixtures("local")]


def test_no_alert_follows_a_setup() -> None:
    expect_no_alert(max(event["time"] for event in events() if event["event"] == "run-start"))
