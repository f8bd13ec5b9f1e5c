"""`status` counts the exits of a process that keeps ending with status 0."""

import pytest
from labs import data_console, files_console
from stand_ins.planning_console import PATH

keys, platform = data_console.keys, files_console.platform
EXITS = {"count": 7, "seconds": 900, "last": "2026-12-18T12:00:00.000Z"}
COUNTED = "exited 7 times with status 0 in the last 15 minutes. Next: utopia why"


@pytest.mark.parametrize("count", [1, 7])
def test_the_status_and_the_list_warn_and_report_no_problem(platform, count):
    platform.run("5d3e")
    app = platform.answers[PATH]["app"]
    app |= {"exits": EXITS | {"count": count}, "tasksRunning": 1, "tasksHealthy": 1}
    platform.answers["/v2/apps"] = {"apps": [app]}
    for found in (platform.status(), *platform.send("GET", "/v1/apps")["apps"]):
        assert (found["problem"], found.get("exits")) == ("", EXITS if count > 1 else None)
        assert (f"It {COUNTED}" in found.get("reminders", ())) == (count > 1)


def test_the_status_names_the_process(platform):
    platform.run("b2f0", "mail.5d3e", processes={"mail": "send"})
    platform.answers[f"{PATH}.mail"]["app"]["exits"] = EXITS
    found = platform.status()
    assert [each.get("exits") for each in found["processes"]] == [None, EXITS]
    assert (found["problem"], found["reminders"][0]) == ("", f"Process mail {COUNTED}")
