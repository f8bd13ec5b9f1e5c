"""`--all` with a real console and scheduler."""

import json
from pathlib import Path

from labs.console_lab import HEALTHY, MISSING_IMAGE, failing, utopia_yaml

from utopia.machine import secrets


def write(name, **settings):
    Path(f"{name}.utopia.yaml").write_text(utopia_yaml(f"shop/set-{name}", **{"instances": 1, **settings}))


def results(shown):
    documents = [json.loads(line) for line in shown.splitlines() if line.startswith("{")]
    assert all(each["app"] and each["file"] for each in documents if "end" in each or "plan" in each)
    return [(row["file"][0], row["result"], row["release"]) for each in documents for row in each.get("results", ())]


def test_nothing_changes_unless_the_whole_set_passes(utopia):
    write("x", memory=5000, instances=2, secrets="[KEY]")
    write("y", memory=5000, instances=2, uses="[set-x]")  # each fits alone
    write("z", uses="[set-y, nowhere]")
    assert "utopia secret set KEY -a shop/set-x" in utopia("deploy --all", 3)
    secrets.write("shop/set-x", {"KEY": b"hunter2"})
    assert "utopia deploy --all --local-secrets" in utopia("deploy --all", 3)
    shown = utopia("deploy --all --local-secrets", 20)
    assert "y.utopia.yaml: shop/set-y does not fit" in shown
    assert "z.utopia.yaml: shop/nowhere does not exist" in shown
    assert "KEY" not in utopia("secret list -a shop/set-x")
    assert "Nothing to change." in utopia("remove --all --yes")


def test_a_failure_stops_the_set_and_the_same_command_continues(lab, utopia):
    write("a", uses="[set-b]", secrets="[KEY, OWN]")
    write("b", uses="[set-c]")
    write("c", uses="[set-b]", data="/data")
    secrets.write("shop/set-a", {"KEY": b"hunter2", "OWN": b"hunter2", "UNUSED": b"hunter2"})
    utopia("secret set OWN -a shop/set-a", given=b"stronger")
    assert "would change shop/set-c, shop/set-b, shop/set-a." in utopia("plan --all")

    broken = failing("TASK_FAILED", MISSING_IMAGE)
    lab.mesos.behaviour = lambda mesos, task: (broken if "set-b" in task.id else HEALTHY)(mesos, task)
    shown = utopia("deploy --all --local-secrets --json", 21)
    assert results(shown) == [("c", "deployed", 1), ("b", "failed", None), ("a", "not started", None)]
    assert "hunter2" not in shown
    stored = json.loads(utopia("secret list -a shop/set-a --json"))["secrets"]
    assert {each["name"]: each["revision"] for each in stored} == {"KEY": 1, "OWN": 1}

    lab.mesos.behaviour = HEALTHY
    shown = utopia("deploy --all --json --tag other --wait 1m")
    assert results(shown) == [("c", "unchanged", 1), ("b", "deployed", 2), ("a", "deployed", 1)]

    shown = utopia("remove --all --yes --json")
    assert results(shown) == [(name, "removed", None) for name in "abc"]
    assert "will fail" not in shown
