"""`utopia database` acts on exactly one database, and leaves no partial dump."""

from pathlib import Path
from unittest import mock

import pytest

from utopia import cli
from utopia.cli import _context, _database_streams
from utopia.errors import Exit, UtopiaError

ROWS = [
    {"app": f"shop/{name}", "name": name, "state": "healthy", "host": "b", "users": users}
    for name, users in {"db": {"shop/cart": ["DB"]}, "cache": {"shop/cart": ["CACHE"]}, "idle": {}}.items()
]


@pytest.fixture
def api(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    Path("utopia.yaml").write_text("name: cart\nteam: shop")
    made = mock.Mock(**{"get.return_value": {"databases": ROWS}})
    monkeypatch.setattr(_context, "console", lambda _: made)
    return made


@pytest.mark.parametrize(("end", "status"), [(0, 0), (1, Exit.PROBLEM), (None, Exit.UNREACHABLE)])
def test_only_a_whole_export_replaces_the_file(api, monkeypatch, end, status):
    def run(write):
        write(1, b"new")
        if end is None:
            raise UtopiaError("the connection is lost", Exit.UNREACHABLE)
        return end

    monkeypatch.setattr(_database_streams.websocket, "connect", mock.Mock())
    monkeypatch.setattr(_database_streams.exec_session, "Session", lambda *_: mock.Mock(run=run))
    Path("dump").write_text("old")
    assert cli.main(["database", "export", "DB", "--to", "dump"]) == status
    assert (Path("dump").read_text(), len(list(Path().iterdir()))) == ("old" if status else "new", 2)


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["import", "--yes"], "2 databases fit"),
        (["import", "--yes", ""], "there is no database ''"),
        (["import", "--yes", "db", "--from", "missing"], "cannot use missing"),
        (["remove", "idle"], "no terminal"),
        (["remove", "--yes", "db"], "is used by shop/cart"),
        (["export", "db", "--to", "."], "expected a file"),
        (["build", "postgres"], "postgres:17-from-15"),
    ],
)
def test_refusals_change_nothing(api, capsys, words, expected):
    assert cli.main(["database", *words])
    assert expected in capsys.readouterr().err
    assert {call[0] for call in api.method_calls} <= {"get"}


def test_a_removal_deletes_the_current_folder_last(api):
    folders = {"folders": [{"host": "b"}, {"host": "a"}], "former": [{"host": "b", "name": "x"}], "unanswered": []}
    api.get.side_effect = [{"databases": [ROWS[2] | {"state": "removed"}]}, folders, {"secrets": []}]
    assert cli.main(["database", "remove", "--yes", "idle"]) == 0
    assert [call.args[0].partition("/idle/data/")[2] for call in api.delete.call_args_list] == ["b/x", "a", "b"]
