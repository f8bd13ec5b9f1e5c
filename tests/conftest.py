"""What all kinds of test share."""

import pytest

from bootstrap.base.errors import OperatorError


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call):
    """Add the details of an operator's error to the report. Its traceback has only the first line, not the cause."""
    report = yield
    if call.excinfo and isinstance(error := call.excinfo.value, OperatorError):
        details = (error.where, *error.lines, error.cause)
        report.sections.append((error.what, "\n".join(filter(None, details))))
    return report
