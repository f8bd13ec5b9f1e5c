"""Compare the results of a step. Printed JSON may gain keys and entries; all else must be the same."""

from __future__ import annotations

import difflib
import json
from collections.abc import Iterator
from typing import Any

from releases.replay import meaning

Result = dict[str, Any]


def between(then: Result, now: Result) -> Iterator[str]:
    """Yield lines such as `status was 0, is 3`."""
    for key in ("status", "text", "commands"):
        yield from _changes(then.get(key), now.get(key), key)
    yield from _changes(then.get("platform", {}), now.get("platform", {}), "platform")
    yield from _changes(_files(then), _files(now), "files")
    if then["status"] == now["status"]:  # an error has other keys than a success
        yield from (f"json{key} is gone" for key in then.get("keys", ()) if key not in now.get("keys", ()))
        yield from _lost_entries(_documents(then), _documents(now), "json")


def _documents(result: Result) -> list[Any]:
    """Return the documents, with a short one for each further plan of an application."""
    found, planned = [], set()
    for document in meaning.of_json(result.get("json", [])):
        app = document["plan"].get("app") if "plan" in document and isinstance(document["plan"], dict) else None
        found.append({"second plan": app} if app and app in planned else document)
        planned.add(app)
    return found


def _files(result: Result) -> dict[str, Any]:
    return {name: meaning.of_file(name, text) for name, text in result.get("files", {}).items()}


def _changes(then: Any, now: Any, path: str) -> Iterator[str]:
    if isinstance(then, dict) and isinstance(now, dict):
        for key in then | now:
            if key in then and key in now:
                yield from _changes(then[key], now[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is gone" if key in then else f"{path}.{key} is new: {json.dumps(now[key])}"
    elif isinstance(then, meaning.Lines) and isinstance(now, meaning.Lines):
        lines = list(difflib.ndiff(then, now))
        for sign, verb in (("-", "loses"), ("+", "gains")):
            if changed := [line[2:] for line in lines if line[0] == sign]:
                yield f"{path} {verb} {' | '.join(changed)}"
    elif then != now or isinstance(then, bool) != isinstance(now, bool):
        yield f"{path} was {json.dumps(then)}, is {json.dumps(now)}"


def _losses(then: Any, now: Any, path: str) -> Iterator[str]:
    if isinstance(then, dict) and isinstance(now, dict):
        for key, value in then.items():
            yield from _losses(value, now[key], f"{path}.{key}") if key in now else [f"{path}.{key} is gone"]
    elif isinstance(then, list) and isinstance(now, list) and any(isinstance(each, dict) for each in then + now):
        yield from _lost_entries(then, now, f"{path}[]")
    else:
        yield from _changes(then, now, path)


def _lost_entries(then: list[Any], now: list[Any], path: str) -> Iterator[str]:
    """Compare each entry with the most similar one. The members of a set finish in any order."""
    free, changed = list(now), []
    for entry in then:
        if same := [each for each in free if not any(_losses(entry, each, path))]:
            free.remove(same[0])
        else:
            changed.append(entry)
    for entry in changed:
        similar = [each for each in free if not isinstance(entry, dict) or set(entry) & set(each)]
        if not similar:
            yield f"{path} loses {json.dumps(entry)}"
            continue
        found, partner = min(((list(_losses(entry, each, path)), each) for each in similar), key=lambda p: len(p[0]))
        free.remove(partner)
        yield from found
