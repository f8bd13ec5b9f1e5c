"""The drains of a scheduler, in memory."""

from collections.abc import Iterable
from dataclasses import replace

from bootstrap.phases.live.scheduler import Drain, Task


class Scheduler:
    """`tasks` stay until they are in `stop`. The preview knows only the `foreseen` ones."""

    def __init__(self) -> None:
        self.kept: dict[str, Drain] = {}
        self.tasks: list[Task] = []
        self.foreseen = self.tasks
        self.begun = 0
        self.apps: list[dict[str, object]] = []

    def applications(self) -> list[dict[str, object]]:
        return self.apps

    def drains(self) -> dict[str, Drain]:
        left = {host: tuple(task for task in self.tasks if task.app not in at.stop) for host, at in self.kept.items()}
        return {
            host: replace(each, tasks=left[host], state="draining" if left[host] else "drained")
            for host, each in self.kept.items()
        }

    def preview(self, host: str) -> Drain:
        return Drain(host, tasks=tuple(self.foreseen))

    def begin(self, host: str, by: str, stop: Iterable[str]) -> None:
        self.kept[host], self.begun = Drain(host, by, stop=tuple(sorted(stop))), self.begun + 1

    def end(self, host: str) -> None:
        del self.kept[host]
