"""Test the output of `bootstrap upgrade --preview`."""

import json

from bootstrap import cli
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.operations.updates.packages import Found


def test_the_guide_shows_the_real_output(lab, capsys):
    lab.before = dict.fromkeys(
        ["agent-1", "agent-2"], Found({"rsyslog": ("8.2302.0-1", "8.2302.0-1+deb12u1")}, stale=["rsyslog"])
    )
    lab.before["edge-1"] = Found({}, reboot=["/run/reboot-required"])
    assert cli.main(["upgrade", "--preview"]) == ExitStatus.OK
    assert f"--preview\n{capsys.readouterr().out}```" in (paths.CHECKOUT / "docs/operate/updates.md").read_text()
    assert (lab.steps, list(lab.records_folder.iterdir())) == ([], [])


def test_a_dead_node_is_unknown_and_hides_no_other(lab, capsys):
    lab.before, lab.dead = {"agent-1": Found({}, stale=["ssh", "docker"])}, {"agent-2": "is off", "edge-1": "is off"}
    assert cli.main(["upgrade", "--preview", "--json", "--node", "agent-*"]) == ExitStatus.UNREACHABLE
    found = json.loads(capsys.readouterr().out)
    assert list(found["unknown"]) == ["agent-2"]
    assert [(each["restarts"], each["reboot"]) for each in found["nodes"].values()] == [
        ([], ["docker uses replaced files"])
    ]
