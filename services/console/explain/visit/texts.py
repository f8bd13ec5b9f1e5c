"""Put the report of a visit into the events, the end and the verdict of a deployment. Pure."""

from __future__ import annotations

from services.console.records.documents import Json


def events(visit: Json) -> list[str]:
    """Return what each page has answered."""
    return [f"GET {page['url']}: {page['text']}" for page in visit["pages"]]


def with_fault(end: Json, visit: Json | None) -> Json:
    """Return a good end or verdict whose text ends with the first fault. Older clients and pages show only that."""
    if not (visit and visit["faults"]) or end["status"]:
        return end
    return end | {"text": f"{end['text']}\nBut {visit['faults'][0]['text']}."}
