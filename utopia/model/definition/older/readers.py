"""Keep the released readers of sections that need no code any more."""

from typing import cast

from utopia.model.definition.application import Application, OwnUpdate, Process, ReleaseCommand, ScheduledJob
from utopia.model.definition.declaring import Group
from utopia.model.definition.reading.given import Given
from utopia.model.definition.section import Section


def own_update(part: Section, *, rolls: bool) -> OwnUpdate:
    """Return `update` of a process, which `rolls`, or of a command that runs once."""
    return cast("OwnUpdate", Given(part, Group(Process if rolls else ReleaseCommand)).take("update"))


def release(top: Section) -> ReleaseCommand | None:
    """Return `release`, if the file has it."""
    return cast("ReleaseCommand | None", Given(top, Group(Application)).take("release"))


def jobs(top: Section) -> dict[str, ScheduledJob]:
    """Return `jobs`."""
    return cast("dict[str, ScheduledJob]", Given(top, Group(Application)).take("jobs"))
