"""Where the time goes."""

import pytest
import times


def test_guests_count_once_and_stolen_time_is_neither_work_nor_idle():
    assert times.processors("cpu  100 200 300 1000 200 10 40 77 55 0\ncpu0 1\ncpu1 1\nintr 5\n") == (6.5, 6)


def test_the_slowest_file_need_not_have_the_slowest_test(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(times, "FOLDER", tmp_path)
    for part, name, phase, wall in (
        ("unit-a", "many.py::one", "setup", 3),
        ("unit-a", "many.py::one", "call", 3),
        ("unit-b", "few.py::two", "setup", 5),
        ("states", "other.py::three", "call", 9),
    ):
        times.record(tmp_path / f"{part}.times", name, phase, times.Times(wall, 1, wall - 1, 2, 0))
    times.main(["--part=unit", "--count=1"])
    assert [" ".join(line.split()) for line in capsys.readouterr().out.splitlines() if ".py" in line] == [
        "6.0 2.0 4.0 4.0 0.0 many.py (unit-a)",
        "5.0 1.0 4.0 2.0 0.0 setup few.py::two (unit-b)",
    ]
    with pytest.raises(SystemExit, match="2"):
        times.main(["--part=nightly"])
    assert "no times of nightly" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("content", "word"), [(b"{}\n", "damaged"), (b"null\n", "damaged"), (b"\xff", "damaged"), (b'{"na', "incomplete")]
)
def test_missing_times_are_named_and_hide_no_others(tmp_path, capsys, content, word):
    times.record(tmp_path / "states.times", "states", times.WHOLE, times.Times(1, 1, 0, 1, 0))
    (tmp_path / "lint.times").write_bytes(content)
    assert times.slowest(tmp_path.glob("*.times"), 1).endswith("states")
    (warning,) = capsys.readouterr().err.splitlines()
    assert word in warning
    assert "lint" in warning
