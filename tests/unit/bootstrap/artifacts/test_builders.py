"""What the operator sees of a build."""

from bootstrap.artifacts import builders

SCRIPT = """
import pathlib, sys
print("unpacking")
print("warning: the quick download failed")
pathlib.Path(sys.argv[1].removeprefix("--output="), "wheels.tar").touch()
"""


def test_a_build_that_succeeds_shows_only_its_warnings(tmp_path, monkeypatch):
    (script := tmp_path / "build.py").write_text(SCRIPT)
    (folder := tmp_path / "out").mkdir()
    monkeypatch.setattr(builders, "BUILDERS", {"wheels": builders.Builder(script, {})})
    shown = []
    assert builders.build("wheels", {}, folder, lambda *line: shown.append(line)) == folder / "wheels.tar"
    assert shown == [("wheels", "warning: the quick download failed")]
