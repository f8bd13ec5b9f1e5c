"""The admin node's copy of the environment's folder is enough to load the environment."""

from __future__ import annotations

from pathlib import Path

import pytest
from labs import backup_lab

from bootstrap.phases import topology_copy
from bootstrap.topology import backup, config
from bootstrap.topology.formulas import copied_names


def test_the_copy_needs_nothing_of_the_operators_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    own = {"states": {"motd": {}}, "formulas": {"web": {}}}
    env = backup_lab.write(tmp_path / "site", "slim", 71, change=lambda d: d.update(own))
    for path, text in {
        "states/motd/init.sls": "# shared\n",
        "formulas/web-formula/web/init.sls": "",
        "formulas/web-formula/web/start page.html": "",
        "pillar/web.sls": "",
        "pillar/of-another-environment.sls": "",
        "artifacts.yaml": "artifacts: {marathon: {size: 5, end_of_life: 2030-01-01}}\n",
        "slim/artifacts.yaml": "artifacts: {marathon: {size: 7}}\n",
    }.items():
        (env.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (env.folder / path).write_text(text)
    copy = tmp_path / "elsewhere" / "slim"
    for path, (content, mode) in topology_copy.wanted(config.load(env.spec)).items():
        assert not mode & 0o077
        if not path.endswith("/"):
            file = copy / copied_names.decode(path.removeprefix(f"{backup.TOPOLOGY}/"))
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
    assert config.load(str(copy)).state_files["motd/init.sls"].read_text() == "# shared\n"
    assert config.load(str(copy)).formula_files.keys() == config.load(env.spec).formula_files.keys()
    assert [file.name for file in (copy / "pillar").iterdir()] == ["web.sls"]
    assert config.artifacts(str(copy)) == config.artifacts(env.spec)
    assert config.artifacts(str(copy))["marathon"].size == 7


def test_without_backups_there_is_no_copy() -> None:
    assert topology_copy.wanted(config.load("local")) == {}
