"""The names of `services.common.sse`, where releases up to 0.3.0 had them."""

from services.common.sse import MAX_EVENT, Event, EventTooLongError, Parser

__all__ = ["MAX_EVENT", "Event", "EventTooLongError", "Parser"]
