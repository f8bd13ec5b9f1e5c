"""A slow query is shown without its values, wherever the server has cut it off."""

import pytest

from services.database.health.queries import MARIADB, POSTGRES, without_values


@pytest.mark.parametrize(
    ("dialect", "query", "shown"),
    [
        (POSTGRES, "a1 = 'Z''Z' AND \"it's\" IN (7.7e7, 0x7, $1)", 'a1 = ? AND "it\'s" IN (?, ?, $1)'),
        (POSTGRES, "DO $a$ Z $$ Z $a$; SELECT $$Z'$$, a # 7", "DO ?; SELECT ?, a # ?"),
        (POSTGRES, "a -- Z's\n /* Z' */ = 'Z\nZ'", "a = ?"),
        (POSTGRES, "a /* Z /* Z */ Z */", "a ..."),
        (POSTGRES, r"E'Z\'Z', 'Z'", "E..."),
        (POSTGRES, r"'Z\', 'Z'", "..."),
        (MARIADB, "`it's` = \"Z\" # Z's\n OR x'77' OR a--'Z\nZ'", "`it's` = ? OR x? OR a--?"),
        (MARIADB, r'a = "Z\"Z"', "a = ..."),
    ],
)
def test_no_value_is_left(dialect, query, shown):
    assert without_values(query, dialect) == shown
    for end in range(len(query)):
        assert not {"Z", "7"} & set(without_values(query[:end], dialect))
