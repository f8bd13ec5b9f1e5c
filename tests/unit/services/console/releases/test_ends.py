"""What people read at the end of a deployment."""

from __future__ import annotations

from typing import Any

import pytest
from stand_ins.shop_console import CART, task

from services.console.platform import marathon
from services.console.records.documents import Job
from services.console.releases import ends

FIRST: dict[str, Any] = {"do": "deploy", "release": 1, "definition": {}, "url": "https://cart.example.com"}
NEXT = {**FIRST, "release": 42, "previous": 41, "base": "v41", "instances_before": 6}
WORKER = {**NEXT, "url": ""}
ROLLBACK = {**NEXT, "do": "rollback"}
SCALE = {"do": "scale", "release": 41, "previous": 41, "base": "v41", "instances": 10, "instances_before": 6}
RESTART = {**SCALE, "do": "restart"}


def job(**fields: Any) -> Job:
    return Job(**{"id": "1", "app": "shop/cart", "by": "dev1", "at": 0.0, **fields})


LIVE = [
    (FIRST, "Release 1 is live after 41 s: https://cart.example.com", ""),
    (NEXT, "Release 42 is live after 41 s: https://cart.example.com", "utopia rollback 41"),
    ({**WORKER, "last_good": 39}, "Release 42 is live after 41 s.", "utopia rollback 39"),
    (WORKER, "Release 42 is live after 41 s.", "utopia rollback 41"),
    (ROLLBACK, "Release 42 is live after 41 s: https://cart.example.com", "utopia rollback 41"),
    (
        {**NEXT, "instances": 0},
        "Release 42 is ready, but shop/cart is stopped. `utopia scale file` starts it.",
        "utopia rollback 41",
    ),
    (
        {**SCALE, "instances": 0},
        "shop/cart is stopped, and deployments keep it stopped. `utopia scale file` starts it.",
        "utopia scale 6",
    ),
    (SCALE, "Deployments keep this number until you change `instances` in utopia.yaml.", "utopia scale 6"),
    (RESTART, "All instances were restarted after 41 s.", ""),
]


@pytest.mark.parametrize(("fields", "text", "undo"), LIVE)
def test_live(fields: dict[str, Any], text: str, undo: str) -> None:
    end = ends.live(job(**fields), 41.2)
    assert (end["status"], end["text"], end["undo"]) == (0, text, undo)


def test_requests_are_a_line_of_their_own() -> None:
    end = ends.live(job(**NEXT), 41.2, "12,480 requests during the deployment, no 5xx status.")
    assert end["text"].splitlines()[1:] == ["12,480 requests during the deployment, no 5xx status."]


FAILED = [
    (FIRST, "release 1 failed and was rolled back", "rolled back, nothing is left running"),
    (NEXT, "release 42 failed and was rolled back", "rolled back, release 41 stayed live"),
    (SCALE, "scaling to 10 failed and was rolled back", "rolled back, 6 instances are wanted again"),
    (RESTART, "the restart failed and was rolled back", "rolled back, release 41 stayed live"),
]


@pytest.mark.parametrize(("fields", "what", "text"), FAILED)
def test_rolled_back(fields: dict[str, Any], what: str, text: str) -> None:
    end = ends.rolled_back(job(**fields), "the health check failed", "")
    assert (end["status"], end["error"]["what"], end["text"]) == (21, what, text)


CHANGED = [
    ([], "the health check failed"),
    (["image"], "the health check failed; this release changed image"),
    (["image", "DATABASE_HOST"], "the health check failed; this release changed image and DATABASE_HOST"),
    (["image", "memory", "A", "B", "C"], "the health check failed; this release changed image, memory, A and 2 more"),
]


@pytest.mark.parametrize(("changed", "cause"), CHANGED)
def test_the_cause_names_what_changed(changed: list[str], cause: str) -> None:
    error = ends.rolled_back(job(**NEXT, changed=changed), "the health check failed", "")["error"]
    assert error["cause"] == cause
    assert error["next"][0] == "utopia logs --release 42"


def test_advice_replaces_guesses() -> None:
    error = ends.rolled_back(job(**NEXT, changed=["image"]), "no such image", "push the image")["error"]
    assert (error["cause"], error["next"]) == ("no such image", ["push the image"])


@pytest.mark.parametrize(("healthy", "more"), [(3, ""), (1, ", but with 1 of 3 healthy")])
def test_a_rollback_names_missing_instances(healthy, more):
    tasks = [task(f"000{n}", healthCheckResults=[{"alive": n < healthy}]) for n in range(3)]
    app = marathon.parse({**CART, "instances": 3, "tasks": tasks})
    end = ends.with_shortfall(ends.rolled_back(job(**NEXT), "it crashed", ""), app)
    assert end["text"] == f"rolled back, release 41 stayed live{more}"
