"""Answer questions in a few lasting processes. Unlike threads, they can be stopped when no one waits any longer.

Equal questions share an answer, but only one whose work begins after they have arrived. So each answer is fresh.
"""

from __future__ import annotations

import os
import selectors
import signal
import socket
import sys
import traceback
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Generic, TypeVar

Asker = TypeVar("Asker")
MOST_WORKERS = 8
_MOST_DYING = 64  # a process that waits for a broken disk survives SIGKILL
_SIZE = 4  # bytes before each message


def forked(work: Callable[[], object], *, keep: int) -> int:
    """Run `work` in a new process group that has only the descriptor `keep`. Return its id. Raise OSError."""
    if child := os.fork():
        os.setpgid(child, child)  # here, so that the group exists when this returns
        return child
    status = 1
    try:
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)  # the listening socket
        os.closerange(3, keep)
        os.closerange(keep + 1, os.sysconf("SC_OPEN_MAX"))
        work()
        status = 0
    except OSError as error:
        print(error, file=sys.stderr)
    except Exception:
        traceback.print_exc()
    finally:
        sys.stderr.flush()
        os._exit(status)  # the parent's objects name descriptors that are closed, or now belong to others


@dataclass(eq=False)
class _Worker(Generic[Asker]):
    process: int
    line: socket.socket
    question: bytes = b""
    askers: list[Asker] = field(default_factory=list)
    received: bytearray = field(default_factory=bytearray)


class Workers(Generic[Asker]):
    """`work` answers a question. `answered` gets each asker with the answer, which is empty after a failure."""

    def __init__(
        self, selector: selectors.BaseSelector, work: Callable[[bytes], bytes], answered: Callable[[Asker, bytes], None]
    ) -> None:
        self._selector, self._work, self._answered = selector, work, answered
        self._waiting: dict[bytes, list[Asker]] = {}
        self._workers: list[_Worker[Asker]] = []
        self._dying: set[int] = set()

    def ask(self, question: bytes, asker: Asker) -> None:
        """Add a question."""
        self._waiting.setdefault(question, []).append(asker)
        self._assign()

    def leave(self, asker: Asker) -> None:
        """Forget an asker, and stop the work that no one else waits for."""
        rest = {question: [each for each in askers if each is not asker] for question, askers in self._waiting.items()}
        self._waiting = {question: askers for question, askers in rest.items() if askers}
        for worker in [each for each in self._workers if asker in each.askers]:
            worker.askers.remove(asker)
            if not worker.askers:
                self._end(worker)
                self._assign()

    def stop(self) -> None:
        """End all workers."""
        for worker in list(self._workers):
            self._end(worker)

    def _assign(self) -> None:
        while question := next((each for each in self._waiting if self._may_begin(each)), b""):
            askers = self._waiting.pop(question)
            try:
                worker = next((each for each in self._workers if not each.question), None) or self._start()
                worker.line.sendall(_message(question))
            except OSError as error:
                print(f"no worker takes the question: {error}", file=sys.stderr)
                self._tell(askers, b"")
            else:
                worker.question, worker.askers = question, askers

    def _may_begin(self, question: bytes) -> bool:
        busy = [each.question for each in self._workers if each.question]
        return question not in busy and len(busy) < MOST_WORKERS

    def _start(self) -> _Worker[Asker]:
        self._dying = {each for each in self._dying if not os.waitpid(each, os.WNOHANG)[0]}
        if len(self._dying) >= _MOST_DYING:
            raise OSError("earlier workers do not end")
        ours, theirs = socket.socketpair()
        with theirs:
            worker: _Worker[Asker] = _Worker(forked(partial(_serve, theirs, self._work), keep=theirs.fileno()), ours)
        self._workers.append(worker)
        self._selector.register(ours, selectors.EVENT_READ, partial(self._read, worker))
        return worker

    def _read(self, worker: _Worker[Asker]) -> None:
        try:
            worker.received += (piece := worker.line.recv(1 << 16))
        except ConnectionError:  # it was killed before it read its question
            piece = b""
        if piece and len(worker.received) < _SIZE + int.from_bytes(worker.received[:_SIZE]):
            return
        askers, answer = worker.askers, bytes(worker.received[_SIZE:]) if piece else b""
        worker.question, worker.askers, worker.received = b"", [], bytearray()
        if not piece:
            self._end(worker)
        self._tell(askers, answer)
        self._assign()

    def _tell(self, askers: list[Asker], answer: bytes) -> None:
        for asker in askers:
            self._answered(asker, answer)

    def _end(self, worker: _Worker[Asker]) -> None:
        self._workers.remove(worker)
        self._selector.unregister(worker.line)
        worker.line.close()
        os.killpg(worker.process, signal.SIGKILL)  # with its `du`
        self._dying.add(worker.process)


def _message(content: bytes) -> bytes:
    return len(content).to_bytes(_SIZE) + content


def _serve(line: socket.socket, work: Callable[[bytes], bytes]) -> None:
    with line.makefile("rb") as questions:
        while size := questions.read(_SIZE):
            line.sendall(_message(work(questions.read(int.from_bytes(size)))))
