"""The bodies that webhooks receive."""

import re

import pytest
from samples.release_documents import SETTINGS

from bootstrap.base import paths
from services.console.errors import Exit
from services.console.records.documents import Job
from services.console.records.watches import Watch
from services.console.releases import ends, verdicts
from services.console.runs.run import Run
from services.console.webhooks import messages

JOB = Job(id="a", app="shop/cart", do="deploy", release=2, by="dev1", at=100, definition={"env": {"A": "PRIVATE"}})
WATCH = Watch(app="shop/cart", release=2, began=100, since=110, seconds=60, failure={"cause": "crash", "advice": ""})
RUN = Run(id="r", app="shop/cart", job="report", args=("PRIVATE",), state="timed out", ended=200)


def ended(end, result):
    return {**end, "result": result, "seconds": 5, "log": ["PRIVATE"]}


BODIES = (
    messages.of_deployment(SETTINGS, JOB, ended(ends.live(JOB, 5), "live")),
    messages.of_deployment(SETTINGS, JOB, ended(ends.not_started(Exit.INVALID, "no", "PRIVATE"), "not started")),
    messages.of_verdict(SETTINGS, WATCH, ended(verdicts.rolled_back(WATCH, 3, data=""), "rolled back")),
    messages.of_run(SETTINGS, RUN),
    messages.of_test(SETTINGS, "shop", "dev1", 100),
)


def test_results_without_output_commands_or_config():
    assert [(each["ok"], each["summary"]) for each in BODIES[:-1]] == [
        (True, "Release 2 is live after 5 s."),
        (False, "no; nothing was changed"),
        (False, "release 2 failed after it was live and was rolled back: crash"),
        (False, "job report timed out"),
    ]
    assert "PRIVATE" not in repr(BODIES)


def test_scaling_names_the_numbers():
    job = Job(id="a", app="shop/cart", do="scale", release=2, by="dev1", at=100, instances=3, instances_before=1)
    body = messages.of_deployment(SETTINGS, job, ended(ends.live(job, 5), "live"))
    assert body["text"].endswith(": scale by dev1: from 1 to 3 instances")


def test_every_key_is_documented():
    section = (paths.CHECKOUT / "docs/reference/console-api.md").read_text().partition("## Messages of webhooks")[2]
    assert {key for body in BODIES for key in body} <= set(re.findall(r"`(\w+)`", section))


@pytest.mark.parametrize(
    ("given", "shown"),
    [
        ("<!channel> & @all", "&lt;!channel&gt; &amp; @\u200ball"),
        ("![a](https://b.example)", "![a]\u200b(https://b.example)"),
        ("*a* `b` ~c~ _d_ DB_URL", "\u2217a\u2217 'b' \u223cc\u223c \uff3fd\uff3f DB_URL"),
    ],
)
def test_markup_stays_text(given, shown):
    assert messages.plain(given) == shown


def test_a_reason_is_one_short_line():
    job = Job(id="a", app="shop/cart", do="restart", release=2, by="dev1", at=100, why="a\n# b\u202e" * 1000)
    body = messages.of_deployment(SETTINGS, job, ended(ends.live(job, 5), "live"))
    assert body["text"].isprintable()
    assert len(body["why"]) == messages.MOST_CHARACTERS
