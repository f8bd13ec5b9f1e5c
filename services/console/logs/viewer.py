"""Read lines for one viewer: each line once, with its release, and with marks where releases begin."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections import Counter
from collections.abc import AsyncGenerator, Iterable
from dataclasses import replace
from typing import Any

from services.console.logs import lines
from services.console.logs.attribution import Attribution, Mark
from services.console.logs.lines import PAGE, Line, Wanted
from services.console.platform import log_index
from services.console.platform.context import Console

Json = dict[str, Any]
NEWEST = 100  # lines that are shown if no time is given
OLDEST = "now-30d"  # for these lines
MOST_PAGES = 20  # that are searched for them
OVERLAP = 10.0  # seconds that are read again, because lines of some hosts arrive later
LONG = 9.0  # seconds that a search for a text may take
_LARGE_PAGE, _PAGE_CHARACTERS = 5 * PAGE, 2_000_000  # limits of the pages after a full one
_LATE = 900  # seconds by which a line may be late, and still follows
_KEPT = 20 * PAGE  # lines that are remembered. A late line before all of them does not follow
_SLICE = 10  # seconds whose lines are counted together
_COUNT_SECONDS = 10.0  # between two counts


class Viewer:
    """Remembers what was shown. `begin`: the first moment that matters, in seconds since 1970."""

    def __init__(self, console: Console, wanted: Wanted, begin: float) -> None:
        self._console = console
        self._wanted = wanted
        self._attribution = Attribution(console, wanted.app_id.strip("/"))
        self._begin = begin
        self._marked = begin  # marks up to this time were shown
        self._newest: int | None = None  # the release of the last mark
        self._seen: dict[str, float] = {}  # id of a line -> its time
        self._names: dict[str, tuple[str, str]] = {}  # task -> its process and its instance
        self._unsent: list[Line] = []  # seen before a search failed
        self._counts: dict[int, int] = {}  # start of a slice -> its lines in the index at the last count
        self._counted = self._tried = time.time()

    def skip(self, until: float) -> None:
        """Show no line before this time."""
        self._begin = max(self._begin, until)

    async def before(self, now: float, since: float | None) -> AsyncGenerator[list[Json]]:
        """Yield pages of the lines of the last seconds, or one page with the newest lines."""
        await self._find_workers()
        if since is None:
            yield await self._last()
            return
        moment = lines.moment(now - since)
        versions = await self._versions(moment)
        async with contextlib.aclosing(self._pages(moment, versions)) as pages:
            async for found in pages:
                yield await self._documents(found)

    async def _last(self) -> list[Json]:
        """Return the newest lines. Older ones do not matter from now on."""
        found, ended = await self._search_back(await self._versions(OLDEST))
        if found:
            self._begin = self._marked = found[0].at
        if len(found) < NEWEST and not ended:  # earlier ones may be on their way
            self._begin -= _LATE
        documents = await self._documents(self._new(found))
        if ended:
            when = f"{ended[:19].replace('T', ' ')} UTC"
            documents.append({"note": f"Lines before {when} were not searched. `--since 24h` searches a whole day."})
        return documents

    async def page(self, since: float | None, until: str, most: int) -> AsyncGenerator[list[Json]]:
        """Yield one page with the newest lines up to a moment. `earlier` is the `until` of the page before it."""
        await self._find_workers()
        oldest = OLDEST if since is None else lines.moment(self._begin)
        found, earlier = await self._search_back(await self._versions(oldest), oldest, until, most + 1)
        more: list[Json] = []
        if len(found) > most:
            earlier = found[0].moment
        if earlier and (not found or found[-1].moment != earlier):  # the next page has all lines of that moment
            found = [line for line in found if line.moment != earlier]
        elif earlier:
            more = [{"note": "More lines may have the same time. Search for a text or an instance to see them."}]
            earlier = lines.moment(lines.seconds(earlier) - 1e-6)
        if earlier:
            self._marked = lines.seconds(earlier)
            more.append({"earlier": earlier})
        elif found and since is None:
            self._marked = found[0].at
        yield [*await self._documents(found), *more]

    async def _search_back(
        self, versions: list[str] | None, since: str = OLDEST, until: str = "", most: int = NEWEST
    ) -> tuple[list[Line], str]:
        """Return the newest matching lines in their order, and the moment where the search gave up, if it did.

        The index finds only lines that may contain the text, so one page may have no match at all.
        """
        size = PAGE if self._wanted.grep else most
        found: dict[str, Line] = {}
        for _ in range(MOST_PAGES):
            query = lines.query(self._wanted, since=since, versions=versions, size=size, newest=True, until=until)
            page = await self._search(query)
            found.update((line.id, line) for line in page if self._wanted.matches(line.text))
            if len(found) >= most or len(page) < size:
                until = ""
                break
            if page[-1].moment == until:
                break
            until = page[-1].moment  # other lines may have the same time
        return list(found.values())[:most][::-1], until

    async def later(self, at: float, now: float) -> list[Json]:
        """Return new lines, and marks up to `now`. `at`: when lines were read before."""
        await self._find_workers()
        moment = lines.moment(int(at - OVERLAP))  # whole seconds: the same search for all viewers
        if now >= self._tried + _COUNT_SECONDS:
            try:
                await self._read_late(int(at - OVERLAP))
            finally:
                self._tried = time.time()  # a count that fails must not hold up new lines
        async for page in self._pages(moment, None, shared=True):
            self._unsent += page
        documents = await self._documents(self._unsent, until=now)
        self._unsent = []
        return documents

    async def _read_late(self, until: int) -> None:
        """Read those slices of time again in which the index has more lines than were seen."""
        since = lines.moment(_slice(max(self._begin, self._counted - _LATE)))
        slices = {"field": "@timestamp", "fixed_interval": f"{_SLICE}s", "min_doc_count": 1}
        query = {
            "size": 0,
            "query": {"bool": {"filter": lines.filters(self._wanted, since)}},
            "aggs": {"slices": {"date_histogram": slices}},
        }
        answer = await log_index.search(self._console, query, LONG)
        buckets = answer.get("aggregations", {}).get("slices", {}).get("buckets", ())
        counts = {each["key"] // 1000: each["doc_count"] for each in buckets if each["key"] < until * 1000}
        seen = Counter(map(_slice, self._seen.values()))
        for start, count in counts.items():
            if count > max(seen[start], self._counts.get(start, 0)) and start + _SLICE > self._begin:
                first, last = lines.moment(max(start, self._begin)), lines.moment(start + _SLICE)
                async for page in self._pages(first, None, until=last):
                    self._unsent += page
        self._counts, self._counted = counts, until

    async def _find_workers(self) -> None:
        self._wanted = replace(self._wanted, processes=await self._attribution.processes())

    async def _versions(self, since: str) -> list[str] | None:
        """Return the versions of the wanted release, or None for all."""
        if self._wanted.release is None:
            return None
        answer = await log_index.search(self._console, lines.versions_query(self._wanted, since))
        found = [str(bucket["key"]) for bucket in answer["aggregations"]["versions"]["buckets"]]
        return [version for version in found if await self._attribution.release(version) == self._wanted.release]

    async def _pages(
        self, since: str, versions: list[str] | None, *, shared: bool = False, until: str = ""
    ) -> AsyncGenerator[list[Line]]:
        """Yield the new lines page by page. The index searches for the next page while the caller works."""

        def search(since: str, size: int) -> asyncio.Future[list[Line]]:
            query = lines.query(self._wanted, since=since, versions=versions, size=size, until=until)
            return asyncio.ensure_future(self._search(query, shared=shared))

        following = search(since, size := PAGE)
        try:
            while len(found := await following) == size and found[-1].moment != since:
                fitting = _PAGE_CHARACTERS * size // (1 + sum(len(line.text) for line in found))
                since, size = found[-1].moment, max(PAGE, min(fitting, _LARGE_PAGE))  # others may have the same time
                following = search(since, size)
                await asyncio.sleep(0)  # lets it send its request
                yield self._new(found)
            yield self._new(found)
        finally:
            following.cancel()
            await asyncio.gather(following, return_exceptions=True)  # its reader is gone

    async def _search(self, query: Json, *, shared: bool = False) -> list[Line]:
        seconds = LONG if self._wanted.grep or query["size"] > PAGE else log_index.SECONDS
        if not shared:
            return lines.parse(await log_index.search(self._console, query, seconds))
        answer = await self._console.shared.get(
            ("lines", repr(query)), lambda: log_index.search(self._console, query, seconds)
        )
        return lines.parse(answer)

    def _new(self, found: Iterable[Line]) -> list[Line]:
        """Return the lines that were not seen before. Forget those that will not be read again."""
        new = []
        for line in found:
            if line.id not in self._seen and (at := line.at) >= self._begin:
                self._seen[line.id] = at
                new.append(line)
        if len(self._seen) > _KEPT * 1.5:
            times = sorted(self._seen.values())
            self.skip(min(times[-_KEPT], min(times[-1], time.time()) - 3 * OVERLAP))
            self._seen = {name: at for name, at in self._seen.items() if at >= self._begin}
        return [line for line in new if self._wanted.matches(line.text)]

    async def _documents(self, found: Iterable[Line], until: float = 0.0) -> list[Json]:
        marks = []
        if self._wanted.release is None:
            marks = [mark for mark in await self._attribution.marks() if mark.at > self._marked]
        documents = []
        for line in found:
            while marks and marks[0].at <= line.at:
                documents.append(self._mark(marks.pop(0)))
            release = await self._attribution.release(line.version)
            if self._wanted.release in (None, release):
                documents.append(self._line(line, release))
        documents += [self._mark(mark) for mark in marks if mark.at <= until]
        return documents

    def _mark(self, mark: Mark) -> Json:
        self._marked, self._newest = mark.at, mark.release
        return {"at": mark.at, "mark": mark.text}

    def _line(self, line: Line, release: int | None) -> Json:
        if line.task not in self._names:
            self._names[line.task] = lines.process_of(self._wanted.app_id, line.task), line.instance
        process, instance = self._names[line.task]
        return {
            **({"process": process} if process else {}),
            "id": line.short_id,
            "at": line.at,
            "instance": instance,
            "release": release,
            "newest": release is not None and release == self._newest,
            "text": line.text,
        }


def _slice(at: float) -> int:
    return int(at) // _SLICE * _SLICE
