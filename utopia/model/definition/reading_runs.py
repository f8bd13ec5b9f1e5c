"""Read the commands of utopia.yaml that run once: `release` and `jobs`."""

from __future__ import annotations

import time

from utopia.model.definition import reading_container, schedule, values
from utopia.model.definition.application import ReleaseCommand, ScheduledJob
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

MOST_JOBS = 100
_RELEASE, _JOB = ReleaseCommand(), ScheduledJob()
_NIGHTLY = '"0 3 * * *"'


def release(top: Section) -> ReleaseCommand | None:
    """Return `release`, if the file has it."""
    section = top.section("release", short="command")
    if not top.has("release"):
        return None
    found = ReleaseCommand(
        command=section.take_required("command", values.command, "./migrate"),
        timeout=section.take("timeout", values.seconds, _RELEASE.timeout),
        memory=section.take("memory", values.memory, None),
        entrypoint=section.take("entrypoint", reading_container.entrypoint, None),
        config=section.take_map("config", values.variable),
        update=reading_container.own_update(section, rolls=False),
    )
    section.close()
    return found


def jobs(top: Section) -> dict[str, ScheduledJob]:
    """Return `jobs`."""
    return {name: _job(section) for name, section in top.sections("jobs", MOST_JOBS)}


def _job(section: Section) -> ScheduledJob:
    job = ScheduledJob(
        command=section.take_required("command", values.command, "./clean-up"),
        schedule=section.take_required("schedule", _schedule, _NIGHTLY),
        timezone=section.take("timezone", _timezone, _JOB.timezone),
        timeout=section.take("timeout", values.seconds, _JOB.timeout),
        retries=section.take("retries", values.whole(0, 10), _JOB.retries),
        overlap=section.take("overlap", values.yes, _JOB.overlap),
        cpu=section.take("cpu", values.cores, None),
        memory=section.take("memory", values.memory, None),
        entrypoint=section.take("entrypoint", reading_container.entrypoint, None),
        config=section.take_map("config", values.variable),
        update=reading_container.own_update(section, rolls=False),
    )
    section.close()
    return job


def _schedule(item: Item) -> str:
    text = schedule.spelled_out(values.text(item))
    try:
        if next(schedule.times(text, "UTC", time.time()), None) is None:
            raise schedule.ScheduleError("this time never comes")  # noqa: TRY301
    except schedule.ScheduleError as error:
        needs = f"a cron schedule: minute, hour, day, month and weekday, for example {_NIGHTLY}"
        raise WrongError(needs, why=str(error), fix=schedule.of_phrase(text)) from None
    return text


def _timezone(item: Item) -> str:
    try:
        schedule.times("* * * * *", values.text(item), time.time())
    except schedule.ScheduleError:
        raise WrongError("the name of a time zone, for example Europe/Berlin") from None
    return values.text(item)
