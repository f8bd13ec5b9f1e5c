"""Find the lines in a unit's journal that explain its failure. The last lines are often only a stack trace."""

import json
import os
import re
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

LINES = 1000  # of the journal
_QUOTED, _WIDTH = 3, 400
OURS = Path("/etc/systemd/system")
_MARK = "# managed by Salt"
_NEEDS = ("Requires", "Requisite", "BindsTo", "Wants")
_KEYS = ("Id", "ActiveState", "NRestarts", "ExecMainStartTimestampMonotonic", "After", "User", "DropInPaths", *_NEEDS)
_MOST_UNITS = 3  # that are quoted beside the one that was asked for
_STEADY_SECONDS = 60  # a service that runs longer has left its loop of crashes
# Frames are indented. HAProxy ends with a summary, which would hide the alert before it.
_NOISE = re.compile(
    r"\s|$|Traceback |goroutine \d|\*\*\* |PC: @"
    r"|\[ALERT\].*(Fatal errors found|Error\(s\) found in|Some protocols failed)"
)
# From the most to the least specific.
_CAUSES = [
    re.compile(pattern)
    for pattern in (
        r"No space left on device|Address already in use|OutOfMemoryError|Unrecognized (VM )?option|Invalid \w+ heap",
        r"^damaged store: ",
        r"^Caused by: |^F\d{4} |EXIT with status|\[ALERT\]|^panic: |(?i:\bfatal\b|\bcritical\b)",
        r"^[\w.$]+(Error|Exception)\b",
        r"^E\d{4} |(?i:\berror\b)",
        r"(?i:\b(failed|invalid|unable|cannot|unknown|denied|refused)\b)",
    )
]
# bootstrap/phases/stores.py looks for the lines of `_of_store`. Often, only the frames of a trace show what was read.
# A member of an ensemble logs only the first if it meets the damage after its start.
_LAST_WORDS = re.compile(
    r"Unable to load database on disk|Unexpected exception, exiting abnormally"
    r"|fatal exception while booting Elasticsearch"
)
_CHECKED = "damaged store: "  # of services/node/store_check
_DAMAGED_METRICS = re.compile(r"opening storage failed: .*(corrupt|sequential|invalid (magic|checksum)).*")
_DAMAGE = re.compile(r"\.loadDataBase\(|\.(CorruptIndex|CorruptState|IndexFormatTooOld)Exception\b")
_NO_DAMAGE = re.compile(
    r"No space left|quota exceeded|Permission denied|AccessDenied|Read-only file system|Too many open|OutOfMemoryError"
)
_DAMAGED_REGISTRY = re.compile(
    r"(Failed to recover the log|Error writing to log): (Corruption|IO error: .*(No such file|Invalid argument))"
)
_DAMAGED_SHARD = re.compile(
    r"\[([\w.@+-]+)\]\[\d+\]: failed to list shard.*(?:\n[^\[\n].*)*?\nCaused by: \S+CorruptState"
)
_NO_CLUSTER = "has not previously joined a bootstrapped cluster, and [cluster.initial_master_nodes] is empty"


def quote(unit):
    """Return the lines that explain why `unit` fails, with a heading and without this node's secrets.

    Broken units that it needs come first, because its own failure may only follow from theirs.
    """
    return "\n".join([*(_quote(name, f", which {unit} needs") for name in _broken_needs(unit)), _quote(unit)])


def of_broken(units):
    """Return a quote for each broken unit among `units` and among those that our states write.

    CLI Example: salt '*' log_cause.of_broken '[docker]'
    """
    listed = _systemctl("list-units", "--all", "--plain", "--no-legend", "--type=service").splitlines()
    ours = [name for line in listed if _is_ours(name := line.split()[0])]
    broken = dict.fromkeys(_short(unit["Id"]) for unit in _show([*units, *ours]) if _is_broken(unit))
    needs = [need for name in broken for need in _broken_needs(name)]
    return [_quote(name) for name in list(dict.fromkeys([*needs, *broken]))[: _MOST_UNITS + 1]]


def _broken_needs(unit):
    """Return the broken services and mounts that `unit` needs, also indirectly. The most basic one comes first."""
    found, waiting = [], _show([unit])
    seen = {each["Id"] for each in waiting}
    while waiting:
        names = sorted({name for each in waiting for name in _needs(each)} - seen)
        seen.update(names)
        waiting = _show(names)
        found += [_short(each["Id"]) for each in waiting if _is_broken(each)]
    return found[::-1][:_MOST_UNITS]


def _needs(unit):
    # The order alone proves a need only among our units: many start after cloud-init, and work without it.
    names = [*" ".join(unit.get(key, "") for key in _NEEDS).split(), *filter(_is_ours, unit.get("After", "").split())]
    return [name for name in names if name.endswith((".service", ".mount"))]


def _is_broken(unit):
    """Return whether it has failed or keeps crashing. With `Restart=always`, systemd never calls it failed."""
    restarts = int(unit.get("NRestarts") or 0)
    if unit["ActiveState"] in ("active", "reloading"):
        age = time.monotonic() - int(unit.get("ExecMainStartTimestampMonotonic") or 0) / 1e6
        return restarts > 1 and age < _STEADY_SECONDS
    return unit["ActiveState"] == "failed" or (unit["ActiveState"] != "inactive" and restarts > 0)


def _is_ours(name):
    file = OURS / re.sub(r"(?<=@).*(?=\.)", "", name)  # an instance has the file of its template
    return file.is_file() and _MARK in file.read_text(errors="replace")


def _short(name):
    return name.removesuffix(".service")


def _show(names):
    text = _systemctl("show", f"--property={','.join(_KEYS)}", "--", *names) if names else ""
    units = (dict(line.split("=", 1) for line in block.splitlines()) for block in text.strip().split("\n\n"))
    return [unit for unit in units if "Id" in unit]


def _systemctl(*words):
    return __salt__["cmd.run_stdout"](["systemctl", *words], python_shell=False, output_loglevel="quiet")


def _quote(unit, remark=""):
    fields = "--output-fields=MESSAGE,_PID,_SYSTEMD_INVOCATION_ID,INVOCATION_ID"
    command = ["journalctl", "--no-pager", "--all", "--output=json", fields, f"--lines={LINES}", "--unit", unit]
    journal = __salt__["cmd.run_stdout"](command, python_shell=False, output_loglevel="quiet")
    lines = causes([json.loads(line) for line in journal.splitlines() if line.startswith("{")])
    if not lines:
        return f"`journalctl -u {unit}` shows no error"
    lines += [fact for shown in _show([unit]) for fact in _circumstances(shown, lines)]
    return "\n".join([f"from `journalctl -u {unit}`{remark}:", *(masked(line)[:_WIDTH] for line in lines)])


def _circumstances(unit: Mapping[str, str], lines: list[str]) -> Iterator[str]:
    """Yield what the journal leaves out: the owner of a denied file, and drop-ins that are not ours."""
    denied = " ".join(line for line in lines if re.search(r"(?i)permission denied|AccessDenied", line))
    if (user := unit.get("User")) and (found := re.search(r"(?<![\w/:])/(?:[\w.@-]+/)+[\w.@-]+", denied)):
        path = next(filter(os.path.exists, (Path(found[0]), *Path(found[0]).parents)))
        command = ["stat", "--dereference", "--format=%U, with the mode %a", str(path)]
        yield f"it runs as {user}, and {path} belongs to {__salt__['cmd.run_stdout'](command, python_shell=False)}"
    for path in map(Path, unit.get("DropInPaths", "").split()):
        if path.is_relative_to(OURS) and path.is_file() and _MARK not in path.read_text(errors="replace"):
            yield f"{path} changes its unit, and is not ours"


def causes(entries):
    """Return the lines with the cause, from the last start that failed or else from the last start."""
    starts, key = {}, None
    for entry in entries:
        if isinstance(entry.get("MESSAGE"), str):  # not binary
            # A line has no id if its process ended before journald read it.
            key = entry.get("INVOCATION_ID") or entry.get("_SYSTEMD_INVOCATION_ID") or key
            own, systemd = starts.setdefault(key, ([], []))
            (systemd if entry.get("_PID") == "1" else own).extend(entry["MESSAGE"].splitlines())
    starts.pop(None, None)
    # The last start may be too young to have failed. An earlier failure than the one before it is history.
    for own, systemd in list(starts.values())[:-3:-1]:
        if exits := [line for line in systemd if "process exited" in line or "Failed with result" in line]:
            return [*(_telling(own) or _plain(own)[-_QUOTED:]), *_of_store(own), exits[0]]
    own = list(starts.values())[-1][0] if starts else []
    return [*_telling(own), *_of_store(own)]


def masked(text):
    """Return `text` without this node's secrets. The master stores what a state returns."""
    words = {word for value in __pillar__.get("secrets", {}).values() for word in value.split()}
    for word in sorted(words, key=len, reverse=True):
        text = text.replace(word, "***")
    return re.sub(r"\b[0-9a-f]{64}\b", "***", text)  # the process may still have an older password


def _of_store(lines):
    """Return a line if a service has failed on the content of its store, or was held back because of it."""
    _, *fatal = _LAST_WORDS.split(text := "\n".join(lines))
    is_held_back = lines and lines[-1].startswith(_CHECKED)
    if is_held_back or ((metrics := _DAMAGED_METRICS.search(text)) and not _NO_DAMAGE.search(metrics[0])):
        return ["its store is damaged"]
    if (fatal and _DAMAGE.search(fatal[-1]) and not _NO_DAMAGE.search(fatal[-1])) or _DAMAGED_REGISTRY.search(text):
        return ["its store is damaged"]
    if indices := sorted(set(_DAMAGED_SHARD.findall(text))):  # its API only reports that it waits for them
        return [f"its store has damaged shards of {','.join(indices[:_QUOTED])}"]
    return ["its store has no cluster"] if _NO_CLUSTER in text else []


def _telling(lines):
    """Return the last line of each kind of cause, the most specific first."""
    plain = _plain(lines)[::-1]
    found = (next((line for line in plain if cause.search(line)), "") for cause in _CAUSES)
    return list(dict.fromkeys(line for line in found if line))[:_QUOTED]


def _plain(lines):
    return [line for line in lines if not _NOISE.match(line)]
