"""Compare answers with those of the original Marathon, which the YAML files next to this one describe.

`like: app` in an expected object means: the fields of this shape in `shapes.yaml`, and those that follow. With
`like: created`, the fields that were sent come back, too. `null` means that a field is missing. Words in `<>` are
values that differ each time. `...` at the end of a list: any number of further items like the one before.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

FOLDER = Path(__file__).parent
Json = Any

_HEX = r"[0-9a-f-]{36}"
_WORDS = {
    "number": r"\d+",
    "time": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z",
    "id": rf"{_HEX}(-S?\d+)?|agent-[\w.-]+",
    "task": rf"[\w.-]+\.instance-{_HEX}\._app\.\d+",
    "host": r"[\w.-]+",
    "leader": r"[\w.-]+:\d+",
    "address": r"\d+(\.\d+){3}",
}
ANYTHING = "<any>"  # the moment decides, and the key may be missing
# Release 0.1.0 answered with more than Marathon, and scripts rely on it. tests/releases checks these values.
_ALSO_IF_EMPTY = {
    "constraints",
    "dependencies",
    "env",
    "fetch",
    "healthChecks",
    "readinessChecks",
    "labels",
    "tasks",
    "ignoreHttp1xx",
}
_ANY_WORD = re.compile(r"<(\w+)>")


def load(name: str) -> Json:
    """Return the content of a YAML file."""
    return yaml.load((FOLDER / name).read_text(), Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))


SHAPES = load("shapes.yaml")


def whole(expected: Json, sent: Json = None) -> Json:
    """Return the expected value with the fields of its shapes."""
    if isinstance(expected, list):
        return [whole(item, sent) for item in expected]
    if not isinstance(expected, dict):
        return expected
    own = {key: whole(value, sent) for key, value in expected.items() if key != "like"}
    if "like" not in expected:
        return own
    echo = sent if expected["like"] == "created" and isinstance(sent, dict) else {}
    given = {key: value for key, value in echo.items() if value is not None}
    return {key: value for key, value in {**SHAPES[expected["like"]], **given, **own}.items() if value is not None}


def differences(expected: Json, found: Json, path: str = "") -> list[str]:
    """Return what differs, one text for each value."""
    if isinstance(expected, dict) and isinstance(found, dict):
        found = _without_additions(expected, found)
        texts = [f"{path}/{key}: missing" for key in expected.keys() - found.keys() if expected[key] != ANYTHING]
        texts += [f"{path}/{key}: {found[key]!r} is too much" for key in found.keys() - expected.keys()]
        for key in expected.keys() & found.keys():
            texts += differences(expected[key], found[key], f"{path}/{key}")
        return sorted(texts)
    if isinstance(expected, list) and isinstance(found, list):
        if expected[-1:] == ["..."]:
            expected = [*expected[:-1], *[expected[-2]] * (len(found) - len(expected) + 1)]
        if len(expected) != len(found):
            return [f"{path}: {len(found)} items instead of {len(expected)}"]
        return [
            text
            for index, (one, other) in enumerate(zip(expected, found, strict=True))
            for text in differences(one, other, f"{path}({index})")
        ]
    return (
        [] if expected == ANYTHING or _equal(expected, found) else [f"{path or '/'}: {found!r} instead of {expected!r}"]
    )


def _without_additions(expected: dict[str, Json], found: dict[str, Json]) -> dict[str, Json]:
    added = {"taskStats", "versionInfo", *(key for key in _ALSO_IF_EMPTY if not found.get(key))} - expected.keys()
    kept = {key: value for key, value in found.items() if key not in added}
    return kept | {"servicePorts": []} if expected.get("servicePorts") == [] and "servicePorts" in kept else kept


def _equal(expected: Json, found: Json) -> bool:
    if expected == "<value>":
        return True
    if expected == "<port>":
        return isinstance(found, int) and found > 0
    if isinstance(expected, str) and isinstance(found, str) and _ANY_WORD.search(expected):
        parts = _ANY_WORD.split(expected)
        pattern = "".join(f"({_WORDS[part]})" if index % 2 else re.escape(part) for index, part in enumerate(parts))
        return re.fullmatch(pattern, found) is not None
    return bool(expected == found) and isinstance(expected, bool) == isinstance(found, bool)


def missing_metrics(sections: list[str], found: Json) -> list[str]:
    """Return the metrics that are missing. More than Marathon's are allowed."""
    if isinstance(found, dict):
        known = {name for section in found.values() if isinstance(section, dict) for name in section}
    else:
        known = set(re.findall(r"^# TYPE (\S+)", found, re.MULTILINE))
    names = [name for section in sections for name in SHAPES["metrics"][section]]
    if isinstance(found, str):
        names = [re.sub(r"\W", "_", name) for name in names]
    return [f"{name}: missing" for name in names if name not in known]


def refused(request: Json, found: Json) -> list[str]:
    """Compare an error. Its texts may differ, but not the fields that it names, nor the kind of each mistake.

    `invalid`: path -> kind of a wrong type or range. `broken`: paths of broken rules. `error`: the keys of the answer.
    """
    if not isinstance(found, dict):
        return [f"{found!r} is no error"]
    if "error" in request:
        return differences(sorted(request["error"]), sorted(key for key in found if found[key] != []))
    details = found.get("details")
    if not isinstance(details, list):
        return [f"no list of details: {found!r}"]
    if "broken" in request:
        return differences(sorted(request["broken"]), sorted(each["path"] for each in details))
    return differences(request["invalid"], {each["path"]: each["errors"][0].partition(":")[0] for each in details})
