"""Store the streams of one backup, and then its manifest."""

from __future__ import annotations

import contextlib
import hashlib
import json
import time
from collections.abc import Generator, Iterable, Iterator, Sequence
from dataclasses import replace

from services.backup import completeness, store
from services.backup.parts import Contents, Say, Source
from services.backup.settings import Settings
from utopia_lib.backups.catalogue import MANIFEST, STREAM, Catalogue, Entry
from utopia_lib.backups.errors import DamagedError, NewerFormatError, PartError
from utopia_lib.backups.manifest import APPLICATION, PLATFORM, Manifest, Missing, Stream, name_at
from utopia_lib.base import atomic
from utopia_lib.base.sizes import byte_size

_PROGRESS_SECONDS = 5.0


class Writer:
    """A backup that is being taken. With an `application`, it is of that kind."""

    def __init__(
        self, settings: Settings, catalogue: Catalogue, say: Say, *, application: str = "", spares: str = ""
    ) -> None:
        self._settings, self._catalogue, self._say = settings, catalogue, say
        self._taken, self._began = time.time(), time.monotonic()
        self.name = _new_name(settings, catalogue, self._taken)
        kind = APPLICATION if application else PLATFORM
        self._entry = Entry("", STREAM, self.name, kind, settings.environment, settings.lineage, application, spares)
        self._streams: list[Stream] = []
        self.contents = Contents()

    def add(self, part: str, source: Source) -> None:
        """Store a stream. Raise PartError if its producer fails, and another BackupError if the destination does."""
        label, digest, size = f"{part} {source.key}".strip(), hashlib.sha256(), 0

        def measured(blocks: Iterable[bytes]) -> Iterator[bytes]:
            nonlocal size
            said = time.monotonic()
            try:
                for block in blocks:
                    digest.update(block)
                    size += len(block)
                    if time.monotonic() - said > _PROGRESS_SECONDS:
                        said = time.monotonic()
                        self._say(f"saving {label}: {byte_size(size)}")
                    yield block
            except OSError as error:
                raise PartError(str(error) or type(error).__name__) from error
            if not size:  # restic stores no empty stream
                raise PartError("it gave no data")

        self._say(f"saving {label}")
        try:
            tags = [*self._entry.tags(), f"part={part}"]
            snapshot, added = self._catalogue.restic.store(measured(source.blocks), tags)
        finally:
            if isinstance(source.blocks, Generator):
                source.blocks.close()
        self.contents.add(source.contents)
        facts = dict(source.facts)
        self._streams.append(Stream(part, source.key, snapshot, size, digest.hexdigest(), self.name, added, facts))

    def commit(self, missing: Sequence[Missing], by: str, role: str = MANIFEST) -> Manifest:
        """Store the manifest, which makes the streams a backup. It also names what live releases need and lack."""
        store.require_writer(self._settings)
        registry = self._settings.registry.name if self._settings.registry else ""
        missing = (*missing, *completeness.gaps(self.contents, registry, missing))
        self._catalogue = self._catalogue.again()
        entry = replace(self._entry, role=role)
        streams = (*map(self._with_whole_id, self._streams), *self._stand_ins(missing))
        backup = Manifest(
            name=self.name,
            kind=entry.kind,
            env=entry.env,
            lineage=entry.lineage,
            release=self._settings.release,
            taken=self._taken,
            seconds=round(time.monotonic() - self._began, 3),
            streams=streams,
            missing=tuple(missing),
            application=entry.application,
            by=by,
            compared=True,
            elsewhere=completeness.elsewhere(self.contents, registry),
        )
        self._catalogue.restic.store_whole(json.dumps(backup.as_json()).encode(), entry.tags(), self._taken)
        store.note_change(self._settings)
        return backup

    def _with_whole_id(self, stream: Stream) -> Stream:
        """Complete the snapshot's id, of which restic 0.14 prints eight digits."""
        for each in self._catalogue.snapshots:
            if each.name == self.name and each.snapshot.startswith(stream.snapshot):
                return replace(stream, snapshot=each.snapshot)
        raise DamagedError(
            f"the snapshot of {stream.label} vanished while the backup was taken",
            "find out who else removes snapshots at the destination, then take a backup again",
        )

    def _stand_ins(self, missing: Sequence[Missing]) -> list[Stream]:
        """Return the newest earlier stream for each gap. So a restore and retention need only this manifest."""
        wanted = {(gap.part, gap.key) for gap in missing if gap.key}
        parts = {gap.part for gap in missing if not gap.key}
        there = {each.snapshot for each in self._catalogue.snapshots}.difference(store.damage(self._settings).lost)
        own = {(stream.part, stream.key) for stream in self._streams}
        found: dict[tuple[str, str], Stream] = {}
        for entry in reversed(self._catalogue.entries(lineage=self._entry.lineage)):
            if not parts and wanted <= found.keys() | own:
                break
            if entry.name == self.name:
                continue
            for stream in self._earlier(entry):
                place = (stream.part, stream.key)
                is_wanted = place in wanted or (entry.kind == PLATFORM and stream.part in parts)
                if is_wanted and place not in own and stream.snapshot in there:
                    found.setdefault(place, stream)
            if entry.kind == PLATFORM and self._earlier(entry):
                parts = set()  # it has its own stand-ins; older backups would add what was deleted since
        return list(found.values())

    def _earlier(self, entry: Entry) -> tuple[Stream, ...]:
        try:
            return self._catalogue.manifest(entry).streams
        except (DamagedError, NewerFormatError) as error:
            self._say(f"backup {entry.name} cannot stand in for what is missing: {error}")
            return ()


def _new_name(settings: Settings, catalogue: Catalogue, now: float) -> str:
    """Return the time as a name. Backups that start in the same second get the following ones."""
    used, recent = {each.name for each in catalogue.snapshots}, store.records(settings) / "names"
    with store.lock(settings, "names.lock"):
        given = []
        with contextlib.suppress(FileNotFoundError):
            given = recent.read_text(errors="replace").split()
        while (name := name_at(now)) in used or name in given:
            now += 1
        atomic.write(recent, "\n".join([*given[-99:], name]))
    return name
