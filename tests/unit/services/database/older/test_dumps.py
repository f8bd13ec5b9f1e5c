"""The check of dumps of release 0.4.0."""

import pytest

from services.database.engine import FailedError
from services.database.older.dumps import check_whole


def test_a_dump_that_ends_between_statements_is_cut_off(tmp_path):
    (file := tmp_path / "dump").write_text("-- first\n" + "SELECT 1;\n" * 1000)
    with file.open("rb") as dump, pytest.raises(FailedError, match="cut off"):
        check_whole(dump, [b"-- first"], b"-- last")
