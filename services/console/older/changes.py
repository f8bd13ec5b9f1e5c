"""Compare definitions of Marathon. Today, the console compares the values of releases. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from services.console.records import migration
from services.console.records.changes import Change, differences, staying
from services.console.records.compare import Path


def changes(live: Mapping[str, Any], new: Mapping[str, Any], kept: Collection[Path] = ()) -> list[Change]:
    """Return the differences between two definitions of Marathon. `kept`: what was changed outside `utopia`."""
    app = str(new.get("id", "")).strip("/")
    before, after = (migration.read(app, {**each, "instances": new.get("instances", 1)}) for each in (live, new))
    return differences(before, after) + staying(live, kept)
