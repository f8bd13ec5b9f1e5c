"""Releases from utopia.yaml: what changes, what stays, and what is missing."""

from __future__ import annotations

import time
from typing import Any

import pytest
from samples.release_documents import FILE, SETTINGS, facts, released, sent

from services.console.errors import ConsoleError
from services.console.releases import from_file
from services.console.releases.draft import Draft
from services.console.releases.request import Request


def deploy(file: str, known: Any, host: str = "", **more: Any) -> Draft:
    request = Request(do="deploy", file=file, **more)
    return from_file.drafted(request, known, from_file.wanted(request, known, SETTINGS), host)


def shown(draft: Draft) -> list[str]:
    return [f"{change.name}: {change.text}" for change in draft.changes]


PORT = "port: 8080"
CHANGES = [
    ("", "", []),
    ("1.4.2", "1.5.0", ["image: 1.4.2 -> 1.5.0"]),
    ("example/cart:1.4.2", "other/cart:1", ["image: example/cart:1.4.2 -> other/cart:1"]),
    ("{CURRENCY: EUR}", "{CURRENCY: USD}", ["config: CURRENCY  EUR -> USD"]),
    ("{CURRENCY: EUR}", "{A: x}", ["config: A  x (new)", "config: CURRENCY  removed"]),
    (PORT, f"{PORT}\nmemory: 768", ["memory: 256 -> 768 MiB"]),
    (PORT, f"{PORT}\ncpu: 0.5", ["cpu: 0.1 -> 0.5 cores", "cpu: a share, plus idle processors -> a limit"]),
    (PORT, f"{PORT}\nlabels: {{cost: a}}", ["labels: cost  a (new)"]),
    (PORT, f"{PORT}\nowner: dev1@example.com", ["owner: dev1@example.com (new)"]),
    (PORT, f"{PORT}\ncommand: [serve]", ['command: ["serve"] (new)']),
    (PORT, f"{PORT}\nplace: {{apart: host}}", ["place: apart  host (new)"]),
    (
        PORT,
        f"{PORT}\nupdate: {{extra: 2}}",
        ["update: extra  1 -> 2", "update: several at once after the first -> `extra` at a time"],
    ),
    (PORT, f"{PORT}\nupdate: {{patience: 5m}}", ["update: patience  120 -> 300 s"]),
    (PORT, f"{PORT}\nplace: {{only: {{zone: a}}}}", ["place: only.zone  a (new)"]),
    (PORT, f"{PORT}\ndata: /db\nenvironments: {{prod: {{instances: 1}}}}", ["data: /db (new)", "instances: 3 -> 1"]),
    ("instances: 3", "instances: 4", ["instances: 3 -> 4"]),
    (PORT, f"{PORT}\nroutes: [a.example.com]", ["routes: cart.example.com -> a.example.com"]),
]


@pytest.mark.parametrize(("old", "new", "changes"), CHANGES)
def test_changes(old: str, new: str, changes: list[str]) -> None:
    draft = deploy(FILE.replace(old, new) if old else FILE, facts(sent()))
    assert shown(draft) == changes
    assert draft.changed == bool(changes)


def test_long_values_are_shown_from_their_difference() -> None:
    long = "wait-for-the-database && migrate --all-tables && serve --workers 4 --port 8080"
    file = FILE + f"command: {long}\n"
    known = facts(sent(file), released(file=file))
    assert shown(deploy(FILE + f"command: {long[:-4]}9090\n", known)) == [
        "command: ...4 --port 8080 -> ...4 --port 9090"
    ]


def test_the_first_release() -> None:
    draft = deploy(FILE, facts())
    assert (draft.title, draft.changed, shown(draft)) == ("first release", True, [])
    assert draft.routes == ["cart.example.com"]


IMAGES = [
    ("example/cart:1.4.2", {}, "example/cart:1.4.2"),
    ("example/cart:1.4.2", {"tag": "2"}, "example/cart:2"),
    ("example/cart:1.4.2", {"image": "here/cart@sha256:ab"}, "here/cart@sha256:ab"),
    ("example/cart", {}, "example/cart:1.4.2"),  # the live tag
    ("example/cart", {"tag": "2"}, "example/cart:2"),
    ("localhost:5000/cart", {"tag": "2"}, "localhost:5000/cart:2"),
    ("", {}, "example/cart:1.4.2"),
    ("", {"tag": "2"}, "example/cart:2"),
]


@pytest.mark.parametrize(("image", "wanted", "expected"), IMAGES)
def test_the_image(image: str, wanted: dict[str, str], expected: str) -> None:
    file = FILE.replace("image: example/cart:1.4.2\n", f"image: {image}\n" if image else "")
    definition = deploy(file, facts(sent()), **wanted).definition
    assert definition is not None
    assert definition["container"]["docker"]["image"] == expected


ERRORS = [
    (PORT, "prot: 8080", "nothing was changed"),
    ("name: cart", "name: card", "utopia.yaml describes shop/card, not shop/cart; nothing was changed"),
    ("image: example/cart:1.4.2\n", "", "no image is given; nothing was changed"),
    ("cart:1.4.2", "cart", "example/cart has no tag; nothing was changed"),
]


@pytest.mark.parametrize(("old", "new", "message"), ERRORS)
def test_errors(old: str, new: str, message: str) -> None:
    with pytest.raises(ConsoleError, match=message) as caught:
        deploy(FILE.replace(old, new), facts())
    assert caught.value.status == 3


def scaled_now(instances: int) -> dict[str, Any]:
    return {"instances": instances, "by": "dev1", "at": time.time()}


NUMBERS = [
    (3, True, 6, "instances: 6 (scaled by dev1 today; utopia.yaml says 3)"),
    (3, False, 6, "instances: 6 (scaled outside `utopia`; utopia.yaml says 3)"),
    (4, True, 4, "instances: 6 -> 4"),
    (6, True, 6, ""),
]


@pytest.mark.parametrize(("own", "scaled", "number", "change"), NUMBERS)
def test_the_scaled_number_stays(own: int, scaled: bool, number: int, change: str) -> None:
    record = released(scaled=scaled_now(6)) if scaled else released()
    known = facts(sent() | {"instances": 6}, record)
    draft = deploy(FILE.replace("instances: 3", f"instances: {own}"), known)
    assert (draft.instances, shown(draft)) == (number, [change] if change else [])
    assert draft.changed == (number != 6)


def test_a_stopped_application_stays_stopped() -> None:
    draft = deploy(FILE.replace("1.4.2", "2"), facts(sent() | {"instances": 0}, released(scaled=scaled_now(0))))
    expected = "instances: 0, it stays stopped (scaled by dev1 today; utopia.yaml says 3)"
    assert (draft.instances, shown(draft)[-1]) == (0, expected)


DATA = FILE.replace("instances: 3", "instances: 1") + "data: /var/lib/cart\n"
ON = [["hostname", "IS", "agent-7"]]
HOSTS = [
    ("the best host at first", DATA, facts(), "agent-1"),
    ("the present host", DATA, facts(sent(DATA, constraints=ON), released(spec=None, host="agent-7")), "agent-7"),
    ("the host from before its removal", DATA, facts(None, released(host="agent-7")), "agent-7"),
    (
        "the host in the file",
        DATA + "place: {only: {host: agent-3}}\n",
        facts(sent(DATA, constraints=ON), released(spec=None, host="agent-7")),
        "agent-3",
    ),
]


@pytest.mark.parametrize(("file", "known", "host"), [case[1:] for case in HOSTS], ids=[case[0] for case in HOSTS])
def test_data_stays_on_its_host(file: str, known: Any, host: str) -> None:
    draft = deploy(file, known, "agent-1")
    assert draft.definition is not None
    assert draft.definition["constraints"] == [["hostname", "IS", host]]


def test_changes_made_outside_stay() -> None:
    now = sent() | {"mem": 1024, "env": {"CURRENCY": "EUR", "PORT": "8080", "DEBUG": "1"}}
    known = facts(now, before=sent())
    draft = deploy(FILE.replace("1.4.2", "2"), known)
    assert shown(draft) == [
        "image: 1.4.2 -> 2",
        "config: DEBUG  changed outside `utopia`, stays; `--overwrite` restores it (1)",
        "memory: changed outside `utopia`, stays; `--overwrite` restores it (1024 MiB)",
    ]
    assert draft.definition is not None
    assert (draft.definition["mem"], draft.definition["env"]["DEBUG"]) == (1024, "1")
    assert deploy(FILE, known).changed is False
    assert shown(deploy(FILE, known, overwrite=True)) == ["memory: 1024 -> 256 MiB", "config: DEBUG  removed"]
    assert "memory: 1024 -> 512 MiB" in shown(deploy(FILE + "memory: 512\n", known))  # the file was changed, too


def test_the_release_after_a_removal_is_not_the_first() -> None:
    assert deploy(FILE, facts(None, released())).title == "release 2"
