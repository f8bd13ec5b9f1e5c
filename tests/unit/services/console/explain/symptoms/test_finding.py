"""An application that uses the address from `databases` is not told to correct it."""

import pytest

from services.console.explain.problem import Problem
from services.console.explain.symptoms import causes
from services.console.explain.symptoms.finding import Finding, with_cause, with_own_database
from utopia_lib.model import definition

FILE = "name: cart\nteam: shop\ndatabases: {URL: {engine: postgres, name: db}}"


@pytest.mark.parametrize(
    ("line", "is_own"),
    [
        ('connection to server at "db" (169.254.64.1), port 5432 failed: Connection refused', True),
        ('connection to server at "169.254.64.1", port 5432 failed: Connection refused', True),
        ("connect ECONNREFUSED 169.254.64.1:5432", True),
        ("Connection to db:5432 failed: connection refused", True),
        ("Connection to old-db:5432 failed: connection refused", False),
        ("connect ECONNREFUSED 127.0.0.1:5432", False),
        ("connect ECONNREFUSED 169.254.64.2:6379", False),
    ],
)
def test_only_another_address_is_doubted(line, is_own):
    finding = Finding("", with_cause(Problem(""), causes.find([line])))
    [step] = with_own_database(finding, definition.read(FILE, "", "")).problem.next
    assert step.startswith("utopia why -a shop/db " if is_own else "check the address")
