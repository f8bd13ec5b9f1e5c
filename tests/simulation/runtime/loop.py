"""Run many processes in one event loop, whose clock jumps to the next timer.

Each callback belongs to the process that scheduled it. Those of a killed process never run, so no `finally` cleans up.
"""

import asyncio
import itertools
from collections import deque
from contextvars import Context, ContextVar, copy_context
from heapq import heappop, heappush

TURN = 1e-5  # seconds that a turn takes, so that code which polls the clock reaches its deadline
PROCESS = ContextVar("process")


class Process:
    """One run of a program on a host."""

    def __init__(self, host):
        self.host = host
        self.held = None  # while it does not run: the callbacks that are due
        self.is_dead = False
        self.signals = {}
        self.sockets = {}  # an ordered set
        self.context = Context()
        self.context.run(PROCESS.set, self)

    def start(self, work):
        """Return a task of this process."""
        return asyncio.get_running_loop().create_task(work, context=self.context.copy())

    def freeze(self):
        self.held = self.held or []

    def thaw(self):
        if not self.is_dead:
            asyncio.get_running_loop().ready.extend(self.held or ())
            self.held = None

    def kill(self):
        """Stop as after SIGKILL: only the sockets are closed."""
        self.freeze()
        self.is_dead = True
        for each in list(self.sockets):
            each.close()


class _Call:
    """A cheaper `asyncio.TimerHandle`."""

    __slots__ = ("arguments", "context", "function")

    def __init__(self, function, arguments, context):
        self.function, self.arguments = function, arguments
        self.context = copy_context() if context is None else context

    def cancel(self):
        self.function = self.arguments = None

    def cancelled(self):
        return self.function is None


class _Task(asyncio.Task):
    """A task whose place in a set does not depend on its address. A TaskGroup cancels in that order."""

    def __init__(self, work, number, **options):
        self._number = number
        super().__init__(work, **options)

    def __hash__(self):
        return self._number


class Loop(asyncio.BaseEventLoop):
    """It has no selector, so it can use no real socket."""

    def __init__(self):
        super().__init__()
        self.set_debug(False)
        self.now = 0.0
        self.ready = deque()
        self.blocked = 0.0  # seconds for which the present work of a thread would have waited
        self._timers, self._failed = [], []
        self._numbers = itertools.count()
        self._unfinished = set()  # Python would run the `finally` of a killed task when it frees the task

    def run(self, work):
        """Return the result of a coroutine. Other tasks stay as they are, and continue in the next call."""
        return self.run_until_complete(self.create_task(work, context=Process("outside").context))

    def time(self):
        return self.now

    def call_soon(self, callback, *arguments, context=None):
        self.ready.append(call := _Call(callback, arguments, context))
        return call

    call_soon_threadsafe = call_soon

    def call_at(self, when, callback, *arguments, context=None):
        heappush(self._timers, (when, next(self._numbers), call := _Call(callback, arguments, context)))
        return call

    def call_later(self, delay, callback, *arguments, context=None):
        return self.call_at(self.now + delay, callback, *arguments, context=context)

    def create_task(self, coro, **options):
        task = _Task(coro, next(self._numbers), loop=self, **options)
        self._unfinished.add(task)
        task.add_done_callback(self._finished, context=options.get("context") or copy_context())
        return task

    def report_unread_errors(self):
        """Log the errors of tasks that no one has awaited. asyncio would do that in a garbage collection."""
        for process, task in self._failed:
            if task._log_traceback and not process.is_dead:
                self.call_exception_handler(
                    {"message": f"a task of {process.host} failed", "exception": task.exception()}
                )

    def _finished(self, task):
        self._unfinished.remove(task)
        # aiohttp abandons its task that sends a body when the connection breaks. The caller gets an error of its own.
        if task._log_traceback and task.get_coro().__name__ != "write_bytes":
            self._failed.append((PROCESS.get(), task))

    def run_in_executor(self, executor, func, *arguments):
        """Do the work of a thread at once. Its result arrives after the time for which it would have waited."""
        future, self.blocked = self.create_future(), 0.0
        try:
            finish, result = future.set_result, func(*arguments)
        except Exception as error:
            finish, result = future.set_exception, error
        self.call_later(self.blocked, lambda: future.done() or finish(result))
        return future

    def add_signal_handler(self, sig, callback):
        PROCESS.get().signals[sig] = callback

    def _run_once(self):
        ready, timers = self.ready, self._timers
        self.now = now = self.now + TURN if ready else max(self.now, timers[0][0]) + TURN
        while timers and (timers[0][0] <= now or timers[0][2].function is None):
            ready.append(heappop(timers)[2])
        for _ in range(len(ready)):
            call = ready.popleft()
            if call.function is None:
                continue
            process = call.context.get(PROCESS)
            if process and process.held is not None:
                process.held.append(call)
            else:
                call.context.run(call.function, *call.arguments)  # an error ends the whole run
