"""Test the list of artifacts: the real one, and every mistake in others."""

from __future__ import annotations

import pytest
import yaml

from bootstrap.artifacts import builders
from bootstrap.base.errors import InvalidTopologyError
from bootstrap.topology import catalogue


def test_the_catalogue_itself():
    entries = catalogue.load()
    assert {"mesos", "mesos-binary", "task-image"} <= set(entries)
    for entry in entries.values():
        fetched = [source for source in entry.sources if source.kind != "build"]
        assert not fetched or entry.sha256 is not None
        assert set(catalogue.BUILDERS) == set(builders.BUILDERS)


def test_machine_images_lack_what_changes_often_or_serves_one_node():
    entries = catalogue.load()
    assert [name for name, entry in entries.items() if not entry.baked] == ["base-image", "services"]


BROKEN = """\
artifacts:
  a: {version: "1", file: ../a, sha256: xyz, licence: MIT, sources: [{url: "http://x"}]}
  b: {version: "1", file: b, licens: MIT, sources: [{urll: x}, 3, {build: {with: nobody, from: [zzz]}}]}
  c: {version: "1", file: c, licence: MIT, sources: [{url: "http://x"}]}
  d: {version: "1", file: d, licence: MIT, end_of_life: soon, size: big, baked: perhaps, sources: []}
"""


def test_every_mistake_of_a_catalogue_at_once(tmp_path):
    file = tmp_path / "artifacts.yaml"
    file.write_text(BROKEN)
    with pytest.raises(InvalidTopologyError) as failure:
        catalogue.load(file)
    output = "\n".join(failure.value.lines)
    for part in (
        "artifacts.a.file: '../a'",
        "artifacts.a.sha256: 'xyz'",
        "artifacts.b.licens: unknown key, did you mean licence?",
        "artifacts.b.licence: missing",
        "unknown kind 'urll', did you mean url?",
        "artifacts.b.sources[1]",
        "'nobody' is not one of",
        "'zzz' is not another artifact",
        "artifacts.c.sha256: mandatory",
        "artifacts.d.end_of_life: 'soon'",
        "artifacts.d.size: 'big'",
        "artifacts.d.sources: missing",
    ):
        assert part in output, part
    assert f"{file}:4: artifacts.c" in output


RELEASE = {"file": "a2.deb", "sha256": "ab" * 32, "sources": [{"mirror": "a2.deb"}]}


@pytest.mark.parametrize(
    ("releases", "expected"),
    [
        ({"2": RELEASE}, None),
        ([RELEASE], ".releases: not a mapping of versions"),
        ({"1": RELEASE}, ".releases.1: that is the default already"),
        ({"2": "a2.deb"}, ".releases.2: not a mapping"),
        ({"2": {**RELEASE, "licence": "MIT"}}, ".releases.2.licence: unknown key"),
        ({"2": {"file": "a2.deb", "sha256": None}}, ".releases.2.sources: missing"),
        ({"2": {"file": "a2.deb", "sources": [{"mirror": "a"}]}}, ".releases.2.sha256: mandatory for what is fetched"),
    ],
)
def test_other_releases_are_whole_rows(tmp_path, releases, expected):
    row = {"version": "1", "file": "a.deb", "sha256": "cd" * 32, "licence": "MIT", "sources": [{"mirror": "a.deb"}]}
    path = tmp_path / "artifacts.yaml"
    path.write_text(yaml.safe_dump({"artifacts": {"a": {**row, "baked": False, "releases": releases}}}))
    if expected is None:
        entries = catalogue.load(path)
        assert entries["a"].versions == ("1", "2")
        chosen = catalogue.chosen(entries, {"a": "2"})["a"]
        assert (chosen.version, chosen.file, chosen.licence, chosen.baked) == ("2", "a2.deb", "MIT", False)
        return
    with pytest.raises(InvalidTopologyError) as wrong:
        catalogue.load(path)
    assert any(f"artifacts.a{expected}" in line for line in wrong.value.lines)
