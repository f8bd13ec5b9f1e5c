"""Leave out applications that HAProxy rejected, so that all others can be loaded. Pure."""

from __future__ import annotations

from dataclasses import replace

from services.router.haproxy.model import Wanted

SECONDS = 30.0  # after this, the application is tried again


class LeftOut:
    """`now` is in monotonic seconds."""

    def __init__(self) -> None:
        # (application, port of the edge or 0 for all of it) -> why, until
        self._entries: dict[tuple[str, int], tuple[str, float]] = {}

    def add(self, app: str, why: str, now: float, port: int = 0) -> None:
        """Leave out an application, or only its port of the edge."""
        self._entries[app, port] = why, now + SECONDS

    def is_over(self, now: float) -> bool:
        """Return whether an application must be tried again."""
        return any(until < now for _, until in self._entries.values())

    def forget_old(self, now: float) -> None:
        """Forget the applications that must be tried again."""
        self._entries = {key: entry for key, entry in self._entries.items() if entry[1] > now}

    def problems(self) -> dict[str, str]:
        """Return why each application is left out."""
        reasons: dict[str, list[str]] = {}
        for (app, _), (why, _) in sorted(self._entries.items()):
            reasons.setdefault(app, []).append(why)
        return {app: "; ".join(whys) for app, whys in reasons.items()}

    def without(self, wanted: Wanted) -> Wanted:
        """Return what is wanted without them."""
        if not self._entries:
            return wanted
        gone = {app for app, port in self._entries if not port}
        backends = {name: one for name, one in wanted.backends.items() if one.app not in gone}
        return replace(
            wanted,
            backends=backends,
            splits=tuple(one for one in wanted.splits if one.old in backends and one.new in backends),
            acls=tuple(acl for acl in wanted.acls if acl.app not in gone),
            listeners=tuple(
                one for one in wanted.listeners if one.app not in gone and (one.app, one.port) not in self._entries
            ),
        )
