"""Read reports that the databases' own code has written, through a script in place of Docker."""

from types import SimpleNamespace

import pytest
from stand_ins.folder_nodes import FolderNodes

from bootstrap.operations.updates.judgement import databases
from services.database.health import watch
from services.database.health.probe import Cause


@pytest.fixture
def score(tmp_path, monkeypatch):
    (tmp_path / "docker").write_text(f"""#!/bin/sh
case "$*" in
"ps --quiet --filter label=MESOS_TASK_ID=db.1") echo abc;;
"exec abc cat {watch.REPORT}") cat {tmp_path}/REPORT;;
esac
""")
    (tmp_path / "docker").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    for name in ("REPORT", "SPARED"):
        monkeypatch.setattr(watch, name, tmp_path / name)
    return lambda: databases.score(SimpleNamespace(hosts=FolderNodes(tmp_path)), "agent-1", "db.1")


@pytest.mark.parametrize("cause", Cause)
def test_only_a_commit_counts(score, cause):
    watch._publish({"cause": cause}, spared=True)
    assert score() == ((0, cause.value) if cause.value else (1, "clients can commit"))


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"cause": "", "at": 5}', '{"cause": "", "at": "now"}'])
def test_an_old_or_unreadable_report_does_not(score, text):
    watch.REPORT.write_text(text)
    assert score()[0] == 0
