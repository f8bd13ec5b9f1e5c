"""Find the lines in a unit's journal that explain its failure. The last lines are often only a stack trace."""

import json
import re

LINES = 1000  # of the journal
_QUOTED, _WIDTH = 3, 400
_NOISE = re.compile(r"\s|$|Traceback |goroutine \d|\*\*\* |PC: @")  # frames are indented
# From the most to the least specific.
_CAUSES = [
    re.compile(pattern)
    for pattern in (
        r"No space left on device|Address already in use|OutOfMemoryError|Unrecognized (VM )?option|Invalid \w+ heap",
        r"^Caused by: |^F\d{4} |EXIT with status|\[ALERT\]|^panic: |(?i:\bfatal\b|\bcritical\b)",
        r"^[\w.$]+(Error|Exception)\b",
        r"^E\d{4} |(?i:\berror\b)",
        r"(?i:\b(failed|invalid|unable|cannot|unknown|denied|refused)\b)",
    )
]


def quote(unit):
    """Return the lines that explain why `unit` fails, with a heading and without this node's secrets."""
    fields = "--output-fields=MESSAGE,_PID,_SYSTEMD_INVOCATION_ID,INVOCATION_ID"
    command = ["journalctl", "--no-pager", "--all", "--output=json", fields, f"--lines={LINES}", "--unit", unit]
    journal = __salt__["cmd.run_stdout"](command, python_shell=False, output_loglevel="quiet")
    lines = causes([json.loads(line) for line in journal.splitlines() if line.startswith("{")])
    if not lines:
        return f"`journalctl -u {unit}` shows no error"
    return "\n".join([f"from `journalctl -u {unit}`:", *(masked(line)[:_WIDTH] for line in lines)])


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
            return [*(_telling(own) or _plain(own)[-_QUOTED:]), exits[0]]
    return _telling(list(starts.values())[-1][0]) if starts else []


def masked(text):
    """Return `text` without this node's secrets. The master stores what a state returns."""
    words = {word for value in __pillar__.get("secrets", {}).values() for word in value.split()}
    for word in sorted(words, key=len, reverse=True):
        text = text.replace(word, "***")
    return re.sub(r"\b[0-9a-f]{64}\b", "***", text)  # the process may still have an older password


def _telling(lines):
    """Return the last line of each kind of cause, the most specific first."""
    plain = _plain(lines)[::-1]
    found = (next((line for line in plain if cause.search(line)), "") for cause in _CAUSES)
    return list(dict.fromkeys(line for line in found if line))[:_QUOTED]


def _plain(lines):
    return [line for line in lines if not _NOISE.match(line)]
