"""Know the tasks with which HAProxy has finished. No I/O.

Only what this router has seen counts. A replaced process keeps its servers, and uses them for the clients that it has.
"""

from __future__ import annotations

from collections.abc import Collection

from services.router.haproxy.model import Layout
from services.router.haproxy.old_processes import MOST


class Finished:
    """What is known of emptied slots, and of replaced processes."""

    def __init__(self) -> None:
        self._unused: dict[str, bool] = {}  # task id -> whether all its slots ended without a request
        self._replaced: dict[int, set[str]] = {}  # process id -> its tasks

    def freed(self, task: str, *, unused: bool) -> None:
        """Record the end of a slot. It is still used if its time to drain was over."""
        self._unused[task] = unused and self._unused.get(task, True)

    def replaced(self, pid: int, layout: Layout) -> None:
        """Record the last layout of a process."""
        self._replaced[pid] = _tasks(layout)
        if len(self._replaced) > MOST:
            del self._replaced[next(iter(self._replaced))]

    def in_present(self, stopping: Collection[str], layout: Layout) -> set[str]:
        """Return the stopping tasks with which the present process has finished. Forget those that do not stop."""
        self._unused = {task: unused for task, unused in self._unused.items() if task in stopping}
        found = {task for task, unused in self._unused.items() if unused}
        return found and found - _tasks(layout)

    def in_others(self, tasks: set[str], others: Collection[int]) -> set[str]:
        """Return the tasks that none of the other processes has. An unknown process may have all."""
        self._replaced = {pid: held for pid, held in self._replaced.items() if pid in others}
        return tasks.difference(*(self._replaced.get(pid, tasks) for pid in others))


def _tasks(layout: Layout) -> set[str]:
    return {slot.server.task for section in layout.sections.values() for slot in section.slots if slot.server}
