"""Carry messages between hosts as TCP does: in order, after a delay, and only when a split has healed."""

import math
import random
from collections import deque

LATENCY = (0.0003, 0.003)  # seconds


class Network:
    """`taps`: functions that get each Message, and may disturb it."""

    def __init__(self, loop):
        self.loop = loop
        self.taps = []
        self._splits = {}
        self.seed(0)

    def seed(self, seed):
        self._seed, self._latencies = seed, {}

    def latency(self, source, target):
        """Return the same delay throughout a story. So one more request in the product does not change all others."""
        if (source, target) not in self._latencies:
            self._latencies[source, target] = random.Random(f"{self._seed} {source} {target}").uniform(*LATENCY)
        return self._latencies[source, target]

    def split(self, host, others, seconds):
        """Let nothing pass between a host and the others."""
        for other in others:
            until = max(self.heals_at(host, other), self.loop.now + seconds)
            self._splits[host, other] = self._splits[other, host] = until

    def heals_at(self, source, target):
        return self._splits.get((source, target), 0.0)

    def connects(self, source, target):
        return self.heals_at(source, target) <= self.loop.now

    def announce(self, message):
        for tap in tuple(self.taps):
            tap(message)
        return message


class Wire:
    """One direction of a connection, from a host to a process."""

    def __init__(self, network, source, receiver):
        self.source, self.target = source, receiver.host
        self._network, self.loop, self._context = network, network.loop, receiver.context
        self._waiting = deque()
        self._stalled_until = 0.0
        self._timer = None

    def send(self, function, *arguments):
        """Call the function in the receiver."""
        self._waiting.append((function, arguments))
        if self._timer is None:
            self._arrive_after(self.loop.now)

    def stall(self, seconds):
        self._stalled_until = self.loop.now + seconds

    def drop(self):
        """Lose what is on its way."""
        self._waiting.clear()

    def flush(self):
        """Deliver everything now, unless a fault is in the way."""
        while self._waiting and self._free_at() <= self.loop.now:
            function, arguments = self._waiting.popleft()
            self._context.copy().run(function, *arguments)

    def _free_at(self):
        return max(self._stalled_until, self._network.heals_at(self.source, self.target))

    def _arrive_after(self, moment):
        due = moment + self._network.latency(self.source, self.target)
        self._timer = self.loop.call_at(due, self._arrive, context=self._context)

    def _arrive(self):
        self.flush()
        self._timer = None
        if self._waiting:
            self._arrive_after(self._free_at())


class Message:
    """A request that may change something, or its answer. It has just been put on the wire.

    `text`: such as "console-1 > scheduler-2 PUT /v2/apps/shop/cart". An answer has "<" instead.
    `arrived_at`: when an HTTP server has read a request. `answered_at`: when its client has learned the result.
    """

    def __init__(self, wire, request, disconnect, *, is_answer):
        self.client, self.server = (wire.target, wire.source) if is_answer else (wire.source, wire.target)
        self.text = f"{self.client} {'<' if is_answer else '>'} {self.server} {request}"
        self.what, self.at = request, wire.loop.now
        self.arrived_at = self.answered_at = math.inf
        self._wire, self._disconnect = wire, disconnect

    @property
    def is_answered(self):
        return self.answered_at < math.inf

    def delay(self, seconds):
        self._wire.stall(seconds)

    def lose(self):
        """Break the connection before the message arrives."""
        self._wire.drop()
        self._disconnect()
