"""`--all` with a real console and scheduler."""

import json
import re
from pathlib import Path

from labs.console_lab import HEALTHY, MISSING_IMAGE, failing, never_healthy, utopia_yaml

from utopia import cli
from utopia.cli.sets import watch as set_watch
from utopia.client.machine import secrets
from utopia_lib.base.errors import Exit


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


def test_independent_members_finish_after_a_failure_and_all_are_reported(lab, utopia):
    write("d")
    write("e")
    write("f")
    write("g", uses="[set-f]")
    broken, launched, held = failing("TASK_FAILED", MISSING_IMAGE), set(), []

    def behave(mesos, task):
        """Nothing starts after a failure, so none comes before all three have started."""
        launched.add(task.id.partition(".")[0])
        held.append(task)
        while held and launched >= {f"shop_set-{name}" for name in "def"}:
            each = held.pop(0)
            (HEALTHY if "set-e" in each.id else broken)(mesos, each)

    lab.mesos.behaviour = behave
    shown = utopia("deploy --all --json", 21)
    assert results(shown) == [
        ("d", "failed", None),
        ("e", "deployed", 1),
        ("f", "failed", None),
        ("g", "not started", None),
    ]
    assert "has stopped at shop/set-d" in shown
    lab.mesos.behaviour = HEALTHY
    assert [result for _, result, _ in results(utopia("deploy --all --json"))] == [
        "deployed",
        "unchanged",
        "deployed",
        "deployed",
    ]
    utopia("remove --all --yes")


def test_a_set_needs_no_client_and_can_be_stopped(lab, utopia, monkeypatch, capsys):
    write("m")
    write("n", uses="[set-m]")
    lab.mesos.behaviour = never_healthy
    stop = re.search(r"rollback --stop-set \w+", shown := utopia("deploy --all --timeout 1s", 23))[0]
    assert f"accepted the set {stop.split()[-1]}" in shown
    assert cli.main(["status", "--all"]) in (Exit.OK, Exit.PROBLEM)  # other tests leave broken applications
    shown = capsys.readouterr().out
    assert (stop in shown, "waits for its turn" in shown, "deploy --all" in shown) == (True, True, False)
    assert stop in utopia("why -a shop/set-n", Exit.IN_PROGRESS)
    assert utopia(stop).split() == ["shop/set-m", "rolled", "back", "shop/set-n", "not", "started"]
    lab.mesos.behaviour = HEALTHY

    def interrupt(watch, *_):
        watches.append(watch)
        raise KeyboardInterrupt

    watches = []
    monkeypatch.setattr(set_watch.Watch, "show", interrupt)
    for command, result in (("deploy --all --wait 1m", "deployed"), ("remove --all --yes", "removed")):
        assert "the platform continues it" in utopia(command, 130)
        watches[-1].wait_for(lambda: False)
        assert [each["result"] for each in watches[-1].state["members"]] == [result] * 2


def test_one_file_gets_local_secrets_only_on_request(utopia):
    write("one", secrets="[KEY]")
    secrets.write("shop/set-one", {"KEY": b"hunter2", "UNUSED": b"hunter2"})
    assert "--local-secrets copies" in utopia("deploy -f one.utopia.yaml", 3)
    shown = utopia("deploy -f one.utopia.yaml --local-secrets")
    assert ("Set KEY for shop/set-one." in shown, "hunter2" in shown, "no effect" in shown) == (True, False, False)
    utopia("remove -f one.utopia.yaml --yes")
