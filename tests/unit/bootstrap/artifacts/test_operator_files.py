"""Files that the operator must supply are named before a run."""

import json

import pytest
from labs.lab import changed_copy

from bootstrap import cli
from bootstrap.artifacts.operator_files import given_files
from bootstrap.topology import catalogue, config


@pytest.mark.parametrize(
    ("entry", "severity", "text"),
    [
        (None, "error", "the artifact marathon has no checksum"),
        ({}, "warning", "UTOPIA_MIRROR is not set"),
        ({"sources": [{"path": "lost file.tgz"}]}, "warning", "lost file.tgz"),
        ({"sources": [{"path": "cluster.yaml"}]}, None, "no findings"),
    ],
)
def test_the_archive_of_marathon(tmp_path, monkeypatch, capsys, *, entry, severity, text):
    monkeypatch.delenv("UTOPIA_MIRROR", raising=False)
    spec = changed_copy(tmp_path, "small", lambda topology: topology.update(providers={"marathon": "marathon"}))
    if entry is not None:
        document = {"artifacts": {"marathon": {"version": "1.11.24", "sha256": "ab" * 32, **entry}}}
        (tmp_path / "small/artifacts.yaml").write_text(json.dumps(document))
    with catalogue.read_by(lambda: config.artifacts(spec)):
        assert [each.severity for each in given_files(config.load(spec))] == ([severity] if severity else [])
    assert cli.main(["validate", "--env", spec]) == 0
    assert text in "".join(capsys.readouterr())
    assert cli.main(["artifacts", "list", "marathon", "--env", spec, "--json"]) == 0
    [row] = json.loads(capsys.readouterr().out)["artifacts"]
    assert row["state"] == {"error": "no checksum", "warning": "to supply", None: "to download"}[severity]
