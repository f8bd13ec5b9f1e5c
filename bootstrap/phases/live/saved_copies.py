"""Find which backup has the data of a node that leaves, and the command that restores it."""

from __future__ import annotations

from functools import cached_property

from bootstrap.backups import service
from bootstrap.base.errors import OperatorError
from bootstrap.phases import Context
from bootstrap.state import lineage
from bootstrap.topology import backup
from utopia_lib.backups import manifest
from utopia_lib.backups.manifest import Manifest


class SavedCopies:
    """The backups of an environment. They are listed once, and only if a message needs them."""

    def __init__(self, context: Context) -> None:
        self._context = context

    def advice(self, part: str, key: str = "") -> str:
        """Return what backups have of a part, or of one application's data. Without a destination, return ""."""
        if not self._context.cluster.with_role(backup.ROLE):
            return ""
        command = f"utopia data restore -a {key} --to HOST" if key else f"bootstrap restore --part {part}"
        if isinstance(self._listed, str):
            return f"the backups cannot be listed ({self._listed}); if one has a copy, `{command}` restores it later"
        streams = [stream for each in self._listed for stream in each.of(part) if key in ("", stream.key)]
        names = [each.backup for each in streams]
        if key and any(each.facts.get("database") for each in streams):
            command = f"utopia database restore {key} --at latest --to HOST"
        return f"backup {max(names)} has a copy, which `{command}` restores" if names else "no backup has a copy"

    @cached_property
    def _listed(self) -> list[Manifest] | str:
        """Return the backups, or why they are unknown."""
        context = self._context
        if context.absent.issuperset(names := [node.name for node in backup.nodes(context.cluster)]):
            return f"{names[0]} does not answer"
        try:
            found = map(manifest.from_json, service.call(context, "list")["backups"])
        except OperatorError as error:
            return error.what
        return [each for each in found if each.lineage == lineage.read(context.cluster.env)]
