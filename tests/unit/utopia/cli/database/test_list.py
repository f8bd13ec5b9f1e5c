"""`database list` names the size of each former folder, beside the list that programs read."""

from services.database.__main__ import _list
from services.database.folders import Folders


def test_former_folders_have_a_size_and_a_command(tmp_path, capsys):
    folders = Folders(tmp_path)
    for name in ("15_a", "17_b"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "rows").write_bytes(b"x" * (2 << 20))
        folders.use(tmp_path / name)
    _list(folders)
    shown = capsys.readouterr()
    assert [line.split(" (")[0] for line in shown.out.splitlines()] == ["15_a former", "17_b in use"]
    assert shown.err == "`database delete 15_a` frees 2 MiB for good\n"
