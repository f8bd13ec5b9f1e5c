"""`release:` runs once before a deployment sends anything. Each check here is that of a new leader."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import orjson
import pytest
from samples.release_documents import FILE, released, spec_of
from stand_ins import stored_changes
from stand_ins.simulated_runs import Platform

from services.console.platform.service import Answer
from services.console.records import journals, steps
from services.console.records.documents import Job, Journal
from services.console.releases import release_command
from services.console.releases.first_journal import first_journal
from services.console.rollout.machine import Machine

WITH_COMMAND = f"{FILE}release: {{command: ./migrate --all, timeout: 5m, memory: 512}}\n"
RUN = "release-2-0123abcd"


class Deploying(Platform):
    def __init__(self, do: str = "deploy") -> None:
        super().__init__()
        spec = spec_of(WITH_COMMAND)
        fields: dict[str, Any] = {"by": "dev1", "at": 1.0, "base": "1", "previous": 1}
        self.job = Job(id="0123abcd" * 4, app="shop/cart", do=do, release=2, definition=spec.definition(), **fields)
        asyncio.run(stored_changes.add_release(self.console.store, "shop/cart", released(2, WITH_COMMAND, result="")))
        if first := first_journal(self.job, spec):
            asyncio.run(journals.begin(self.console.store, self.job, first))

    def check(self) -> Journal:
        async def once() -> Journal:
            machine = await Machine.begin(self.console, self.job)
            while machine.journal.step == steps.COMMAND and await machine.turn():
                pass
            return machine.journal

        return asyncio.run(once())

    def running(self) -> str:
        self.check()
        return self.scheduler.launch(RUN)


def texts(journal: Journal) -> list[str]:
    return [event["text"] for event in journal.events]


def test_it_runs_once_with_the_new_definition_and_shows_each_line_once() -> None:
    platform = Deploying()
    task = platform.running()
    platform.sandboxes.write(task, b"one\n\x1b[32mtw", b"12:00:00.123 executor: subscribed\n10%\r100%\n")
    assert platform.check().step == steps.COMMAND
    platform.sandboxes.write(task, b"o\x1b[0m\nthree")
    platform.scheduler.end(RUN)
    journal = platform.check()
    assert texts(journal) == [
        f"the release command started on agent-01 ({RUN})",
        *("| one", "| 100%", "| two", "| three"),
        "the release command succeeded after 3 s",
    ]
    assert (journal.step, journal.failure, journal.progress) == ("new", None, {})
    wanted = {"kind": "release", "by": "dev1", "args": ["./migrate", "--all"], "env": {}, "timeout": 300, "mem": 512}
    assert platform.scheduler.changes == [("PUT", RUN, {**wanted, "app": platform.job.definition})]


@pytest.mark.parametrize(("do", "runs"), [("deploy", True), ("config", True), ("rollback", False)])
def test_the_plan_says_whether_it_runs(do: str, runs: bool) -> None:
    platform = Deploying(do)
    platform.check()
    [line] = release_command.planned(do, spec_of(WITH_COMMAND))
    assert (bool(platform.scheduler.runs), "runs once" in line.text, line.differs) == (runs, runs, False)


@pytest.mark.parametrize(
    ("result", "cause", "advice"),
    [
        (("failed", 3), "exited with status 3", f"utopia job logs {RUN}"),
        (("failed", 137, "Container exited with status 137: it ran out of memory"), "256 MiB", "`release.memory`"),
        (("timed out", 143, "The command was stopped at its time limit"), "timed out", "`release.timeout`"),
        (("lost", None, "The task is gone"), "was lost: The task is gone", "all, some or none"),
        (("stopped", 143, "Stopped on request"), "was stopped", f"utopia job logs {RUN}"),
    ],
)
def test_after_a_failure_the_old_release_stays(result: tuple[Any, ...], cause: str, advice: str) -> None:
    platform = Deploying()
    platform.running()
    platform.scheduler.end(RUN, *result)
    end = platform.check().end
    assert end
    assert (end["status"], end["result"], end["text"].partition(";")[0]) == (21, "rolled back", "release 1 stayed live")
    assert cause in end["error"]["cause"]
    assert advice in end["error"]["next"][0]


def test_a_failure_counts_the_old_instances_if_some_are_missing():
    platform = Deploying()
    platform.running()
    platform.scheduler.app["instances"] = 2
    platform.scheduler.end(RUN, "failed", 1)
    end = platform.check().end
    assert end["text"] == "release 1 stayed live, but with 0 of 2 running; what the command has changed is not undone"
    assert end["error"]["next"][0].startswith("utopia why")


def test_a_run_that_the_scheduler_has_forgotten_is_lost_and_not_repeated() -> None:
    platform = Deploying()
    platform.running()
    platform.scheduler.runs.clear()
    end = platform.check().end
    assert end
    assert "was lost" in end["error"]["cause"]
    assert len(platform.scheduler.changes) == 1


def test_a_rollback_stops_it_and_waits_for_its_end() -> None:
    platform = Deploying()
    platform.running()
    platform.job = replace(platform.job, stopped_by="dev2")
    assert platform.check().end is None
    assert platform.scheduler.changes[-1] == ("DELETE", RUN, None)
    platform.scheduler.end(RUN, "stopped", 143)
    end = platform.check().end
    assert end
    assert (end["result"], end["stopped"]) == ("stopped", "dev2")


@pytest.mark.parametrize("change", [{"stopped_by": "dev2"}, {"base": "0"}])
def test_it_does_not_start_for_a_deployment_that_will_not(change: dict[str, Any]) -> None:
    platform = Deploying()
    platform.job = replace(platform.job, **change)
    assert (platform.check().step, platform.scheduler.changes) == ("new", [])


@pytest.mark.parametrize(("status", "expected"), [(404, "too old"), (422, "rejects the release command")])
def test_a_refusal_changes_nothing(status: int, expected: str) -> None:
    platform = Deploying()
    platform.scheduler.refusal = Answer(status, {"message": "no"})
    end = platform.check().end
    assert end
    assert (end["result"], expected in end["error"]["what"]) == ("not started", True)


def test_a_host_that_does_not_answer_does_not_delay_the_release() -> None:
    platform = Deploying()
    platform.running()
    platform.sandboxes.away = True
    platform.scheduler.end(RUN)
    journal = platform.check()
    assert (journal.step, "its output cannot be read" in texts(journal)[1]) == ("new", True)


@pytest.mark.parametrize("line", [b"\n", b"short\n", b'"\\' * 2000 + b"\n", b"\xff\x00" * 300 + b"\n"], ids=len)
def test_the_journal_stays_small_and_has_the_last_lines(line: bytes) -> None:
    platform = Deploying()
    task = platform.running()
    for _ in range(3):
        platform.sandboxes.write(task, line * 400)
        platform.check()
    platform.sandboxes.write(task, stderr=b"the real error\n")
    platform.scheduler.end(RUN, "failed", 1)
    journal = platform.check()
    assert len(orjson.dumps(journal)) < 100 * 1024
    assert texts(journal)[-2] == "| the real error"
    assert sum("too long" in text for text in texts(journal)) == 1
