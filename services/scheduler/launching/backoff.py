"""Calculate the delay before the next launch of a failing application. Times are seconds of a monotonic clock."""

from __future__ import annotations

from dataclasses import dataclass

from services.scheduler.definitions.app import App

VIABLE_AFTER = 60.0  # seconds; a task that ran this long, or an application without failures for this long, is healthy
_USUAL = 1.0  # the default of `backoffSeconds`. A longer one is a pause that its author wants


@dataclass(frozen=True, slots=True)
class Delay:
    """The delay for one configuration of an application."""

    configuration: str  # App.last_config_change_at: a new configuration starts without a delay
    seconds: float
    until: float


class Backoff:
    """The delays of all failing applications."""

    def __init__(self) -> None:
        self._delays: dict[str, Delay] = {}

    def excuse(self, app: App, now: float) -> bool:
        """Record a failure without a delay, if there was no other one lately. Return whether it did."""
        self.settled(now)
        last = self._delays.get(app.id)
        if app.backoff_seconds > _USUAL or (last is not None and last.configuration == app.last_config_change_at):
            return False
        self._delays[app.id] = Delay(app.last_config_change_at, 0.0, now)
        return True

    def failed(self, app: App, now: float, *, ran: float = 0.0) -> Delay:
        """Record a failure of a task that ran for `ran` seconds: the delay grows, or starts again."""
        self.settled(now)
        last = self._delays.get(app.id)
        if last and last.seconds and last.configuration == app.last_config_change_at and ran < VIABLE_AFTER:
            # Instances that fail together count as one failure: the delay grows only after it has ended.
            seconds = last.seconds if now < last.until else last.seconds * app.backoff_factor
        else:
            seconds = app.backoff_seconds
        seconds = min(seconds, app.max_launch_delay_seconds)
        delay = Delay(app.last_config_change_at, seconds, now + seconds)
        self._delays[app.id] = delay
        return delay

    def until(self, app: App, now: float) -> float:
        """Return when the next launch is allowed. This is not later than `now` if it is allowed."""
        delay = self._delays.get(app.id)
        if delay is None or delay.configuration != app.last_config_change_at:
            return now
        return max(delay.until, now)

    def reset(self, app_id: str) -> bool:
        """End the delay. Return whether there was one."""
        return self._delays.pop(app_id, None) is not None

    def settled(self, now: float) -> None:
        """Forget delays that ended long ago without another failure."""
        for app_id in [app_id for app_id, delay in self._delays.items() if now > delay.until + VIABLE_AFTER]:
            del self._delays[app_id]
