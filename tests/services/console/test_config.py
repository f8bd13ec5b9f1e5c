"""`utopia config` and `utopia secret`, from the command line to the real scheduler and ZooKeeper."""

from __future__ import annotations

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from labs.console_lab import HEALTHY, MISSING_IMAGE, AnswerError, ConsoleLab, failing, utopia_yaml

Utopia = Callable[..., str]
PASSWORD = b"correct-horse-battery"


def test_config_and_secrets_from_before_the_first_deployment(lab: ConsoleLab, app: str, utopia: Utopia) -> None:
    Path("utopia.yaml").write_text(utopia_yaml(app, instances=1, secrets="[PASSWORD, {KEY: {file: /run/key}}]"))
    assert "is not deployed" in utopia("config import -", given="export SIZE='1 0'\r\n".encode("utf-16"))
    assert "the secrets KEY and PASSWORD are not set" in utopia("deploy", 3)
    shown = utopia("secret import -", given=b"PASSWORD=" + PASSWORD) + utopia("secret set KEY", given=b"\0\xff\n")
    utopia("deploy")
    assert lab.marathon(f"/v2/apps/{app}")["app"]["env"]["SIZE"] == "1 0"
    assert "older" not in utopia("secret list")

    shown += utopia("secret set PASSWORD", given=PASSWORD + b"2\n")
    assert "(revision 2)" in shown
    assert "1 running instance has an older revision" in shown
    assert "NOT live: waiting" in utopia("secret list")
    assert "is stored, but not live" in utopia("status")
    assert "release 1 uses revision 1 of PASSWORD" in utopia("secret forget PASSWORD", 3)
    assert "release 1 uses PASSWORD" in utopia("secret unset PASSWORD", 3)
    assert "the value is not text" in utopia("secret set PASSWORD", 3, PASSWORD + b"\xff")
    assert "(`secrets`, line 8)" in utopia("config set PASSWORD=1", 3)

    assert "SIZE  1 0 -> 20" in utopia("config set SIZE=20")
    assert (utopia("config get SIZE"), "older" in utopia("secret list")) == ("20\n", False)
    assert "secret PASSWORD 1 -> 2" in utopia("releases")
    assert "Deleted revision 1 of PASSWORD" in utopia("secret forget PASSWORD")
    utopia("secret set PASSWORD", given=PASSWORD)
    assert "Deleted revision 3 of PASSWORD. Revision 2 stays" in utopia("secret revert PASSWORD")
    logs = "".join(each.log.read_text() for each in (lab.scheduler, *lab.consoles))
    assert '"audit":"secret"' in logs
    assert PASSWORD.decode() not in logs + shown


@pytest.mark.nightly
def test_a_failed_value_does_not_come_back(lab: ConsoleLab, app: str, utopia: Utopia) -> None:
    def size() -> str:
        return str(lab.marathon(f"/v2/apps/{app}")["app"]["env"]["SIZE"])

    Path("utopia.yaml").write_text(utopia_yaml(app, processes="{mail: send}", secrets="[KEY]"))
    utopia("config set SIZE=good")
    utopia("secret set KEY", given=PASSWORD)
    utopia("deploy")
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    utopia("config set SIZE=bad --why 'try it'", 21)
    lab.mesos.behaviour = HEALTHY
    assert "release 2 was rolled back" in utopia("config history")
    assert "`utopia config redo 2`" in utopia("deploy --tag 2")
    assert size() == "good"

    utopia("config redo 2")
    assert (size(), lab.marathon(f"/v2/apps/{app}.mail")["app"]["env"]["SIZE"]) == ("bad", "bad")
    utopia("rollback")
    assert (size(), utopia("config list --export")) == ("good", "SIZE=good\n")
    utopia("config set --later SIZE=other")
    assert "have these values already" in utopia("config set SIZE=good")
    assert "Nothing to change" in utopia("deploy --tag 2")
    assert "3 running instances have an older revision" in utopia("secret set KEY", given=PASSWORD)

    removal = utopia("remove --yes")
    assert ("1 variable stays" in removal, "1 secret stays" in removal) == (True, True)
    utopia("secret unset KEY")
    assert json.loads(utopia("secret list --json"))["secrets"] == []


@pytest.mark.nightly
def test_no_accepted_change_is_lost_when_people_race_at_two_consoles(lab: ConsoleLab, app: str) -> None:
    people = [lab.client(number, f"dev{number + 1}") for number in (0, 1)]

    def change(number: int) -> str:
        try:
            people[number % 2].ask("PATCH", f"/v1/apps/{app}/config", {"config": {f"V{number}": "1"}})
        except AnswerError as error:
            if error.status != 409:
                raise
            return ""
        return f"V{number}"

    with ThreadPoolExecutor(8) as pool:
        accepted = sorted(filter(None, pool.map(change, range(40))))
    found = people[0].ask("GET", f"/v1/apps/{app}/config")
    assert accepted
    assert ([each["name"] for each in found["variables"]], found["next_revision"]) == (accepted, len(accepted))
