"""Distribute events for `/v2/events`, in Marathon's format.

Publishing never waits. A subscriber that is too slow is disconnected. Its client connects again and reads the state, as
the API documentation says.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable, Collection
from functools import cached_property
from typing import Any

import orjson

from services.scheduler import clock

DEFAULT_LIMIT = 10_000  # waiting events per subscriber
# Not in Marathon. Its clients may fail on an unknown type, so a stream has these only if it names them.
RELEASE_COMMAND, TASK_FAILURE = _OWN = ("utopia_release_command_event", "utopia_task_failure_event")


class Event:
    """One event. Clients see `document`, which ends with `eventType` and `timestamp`."""

    def __init__(self, event_type: str, fields: dict[str, Any]) -> None:
        self.type = event_type
        self.document = {**fields, "eventType": event_type, "timestamp": clock.now()}

    @cached_property
    def data(self) -> bytes:
        """Return the document as JSON, encoded once for all subscribers."""
        return orjson.dumps(self.document)


class Subscription:
    """An async iterator over events. Empty `types` means all that Marathon has."""

    def __init__(self, bus: EventBus, types: Collection[str], limit: int) -> None:
        self._bus = bus
        self._types = frozenset(types)
        self._limit = limit
        self._waiting: deque[Event] = deque()
        self._arrived = asyncio.Event()
        self.dropped = False  # because it was too slow
        self.closed = False

    @property
    def follows_tasks(self) -> bool:
        """Return whether it gets events from which a router could learn of tasks."""
        return not self._types or not self._types <= {"deployment_success", "deployment_failed", *_OWN}

    def offer(self, event: Event) -> None:
        """Add an event of the wanted types. If the queue is full, end the subscription."""
        if event.type not in self._types and (self._types or event.type in _OWN):
            return
        if len(self._waiting) >= self._limit:
            self.dropped = True
            self._waiting.clear()
            self.close()
            return
        self._waiting.append(event)
        self._arrived.set()

    def close(self) -> None:
        """End the iteration after the waiting events."""
        self.closed = True
        self._bus.unsubscribe(self)
        self._arrived.set()

    async def next(self, timeout: float | None = None) -> Event | None:
        """Return the next event, or None after `timeout` seconds. Raise StopAsyncIteration at the end."""
        if not self._waiting and not self.closed:
            self._arrived.clear()
            try:
                async with asyncio.timeout(timeout):
                    await self._arrived.wait()
            except TimeoutError:
                return None
        if self._waiting:
            return self._waiting.popleft()
        raise StopAsyncIteration

    def __aiter__(self) -> AsyncIterator[Event]:
        return self

    async def __anext__(self) -> Event:
        event = await self.next()
        if event is None:  # only with a timeout
            raise StopAsyncIteration
        return event


class EventBus:
    """Passes each event to all subscriptions and to listeners in this process."""

    def __init__(self) -> None:
        self._subscriptions: set[Subscription] = set()
        self._listeners: list[Callable[[Event], None]] = []

    @property
    def subscribers(self) -> int:
        """Return the number of open streams."""
        return len(self._subscriptions)

    @property
    def routers(self) -> int:
        """Return the number of streams whose clients may send requests to tasks."""
        return sum(subscription.follows_tasks for subscription in self._subscriptions)

    def publish(self, event_type: str, **fields: Any) -> None:
        """Publish an event. This costs almost nothing without subscribers."""
        if not self._subscriptions and not self._listeners:
            return
        event = Event(event_type, fields)
        for subscription in tuple(self._subscriptions):
            subscription.offer(event)
        for listener in self._listeners:
            listener(event)

    def subscribe(self, types: Collection[str] = (), limit: int = DEFAULT_LIMIT) -> Subscription:
        """Return a new stream of these event types (none: all). Its reader must close it."""
        subscription = Subscription(self, types, limit)
        self._subscriptions.add(subscription)
        return subscription

    def unsubscribe(self, subscription: Subscription) -> None:
        """Remove a stream, if it exists."""
        self._subscriptions.discard(subscription)

    def listen(self, listener: Callable[[Event], None]) -> None:
        """Call `listener` with each event. It must be quick and must not raise."""
        self._listeners.append(listener)

    def close(self) -> None:
        """End all streams, because this scheduler no longer leads."""
        for subscription in tuple(self._subscriptions):
            subscription.close()
