"""Run a story of tests/e2e as a benchmark, so that a figure comes from a run whose results were checked."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest


class _Recorder:
    def __init__(self):
        self.figures = []

    def pytest_runtest_logreport(self, report):
        if report.when == "call":
            self.figures += report.user_properties


def run(story: str) -> tuple[bool, list[tuple[str, object]]]:
    """Return whether it has passed, and what its steps gave to `record_property`. pytest gets our arguments."""
    recorder, tests = _Recorder(), Path(__file__).parents[1]
    status = pytest.main([str(tests / "e2e" / story), "-v", *sys.argv[1:]], plugins=[recorder])
    return status == pytest.ExitCode.OK, recorder.figures
