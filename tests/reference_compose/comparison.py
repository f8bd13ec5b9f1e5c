"""Find the differences between two reports of a probe, and the line of `utopia init` that names each. Pure."""

import re
from typing import Any, NamedTuple

_SHORTER, _LONGER = 4, 8  # seconds by which a time may differ. Load delays a check or a kill on the platform
_NET_RAW = 1 << 13  # its bit among the capabilities
_TIMES = ("check interval", "stop time")
_RANDOM = re.compile(r"[0-9a-f]{12}")  # the host name of a container without `hostname`
_VARIABLE, _PATH = r"(check )?variable (?P<item>.*)", r"(content|executable|writable) (?P<item>.*)"
_INHERITED = r"^check \S+: it also gets the variables and files of"
# The aspect, how it differs, and what a line must say. ITEM is the variable, the name, or the path or a folder above.
# A line that each service gets names only what it says: that about a health check excuses no missing check.
_NAMED_BY = (
    (r"(check )?variable (?P<item>PORT)", "added", r"^check environment: the platform adds ITEM\b"),
    (r"(check )?variable (?P<item>MARATHON_|MESOS_).*", "added", r"^check environment: the platform adds .*\bITEM"),
    (_VARIABLE, "added", r"^check environment\.ITEM: (added|it has no value)"),
    (f"{_VARIABLE}|content .*|executable .*|writable .*", "added", _INHERITED),
    (r"init", "added", r"^check init: an init process"),
    (r"new rights", "missing", r"^check init: .*No program gains rights"),
    (r"name .*", "missing own|missing silent", r"^check names: only `uses`"),
    (r"name (?P<item>.*)", "missing.*", r"^left out extra_hosts: no setting names ITEM,"),
    (r"name .*", "added", r"^check depends_on: .* without a common network"),
    (r"checked", "missing", r"^left out healthcheck: (?!it has no `test`)"),
    (_PATH, ".*", r"^check volumes ITEM: it starts without your files"),
    (r"writable (?P<item>.*)", "missing", r"^check volumes ITEM: .*read-only"),
    (r"writable /(var/lib/rows|srv/uploads|srv/site|etc/probe.d).*", "added", r"^check volumes: .* can write to each"),
    (r"(content|writable) /scratch", "missing", r"^left out tmpfs: "),
    (r"read-only root|writable /srv", ".*", r"^left out read_only: "),
    (r"stop time", "changed", r"^check stop_grace_period: without it"),
    (r"capabilities", "no NET_RAW", r"^check init: .*removes NET_RAW"),
    (r"capabilities", "changed", r"^left out cap_drop: "),
    (r"terminal|(check )?variable TERM", "missing", r"^left out tty: "),
    (r"shared memory", "changed", r"^check shm_size: "),
    (r"few open files", "missing", r"^check ulimits: "),
)


class Difference(NamedTuple):
    """A value is None if that side has no such thing."""

    aspect: str
    compose: Any
    platform: Any


def differences(compose, platform):
    compose, platform = _without_shell(compose), _without_shell(platform)
    found = (Difference(each, compose.get(each), platform.get(each)) for each in sorted({*compose, *platform}))
    return [each for each in found if not _is_same(*each)]


def _without_shell(report):
    """A shell that starts the program adds PWD, which only repeats the folder."""
    repeated = {f"{part}variable PWD": report.get(f"{part}folder") for part in ("", "check ")}
    return {aspect: value for aspect, value in report.items() if value != repeated.get(aspect)}


def _is_same(aspect, compose, platform):
    if aspect in _TIMES and None not in (compose, platform):
        return -_SHORTER <= platform - compose <= _LONGER
    if aspect.endswith(("hostname", "variable HOSTNAME")) and _RANDOM.fullmatch(compose or "") and platform:
        return True
    return compose == platform


def unnamed(compose, platform, lines):
    """Return the differences that no line names. A line is "KIND KEY: REASON"."""
    found = differences(compose, platform)
    return [each for each in found if not _is_named(each.aspect, _how(each, compose.get("variable WHO")), lines)]


def _how(difference, who):
    aspect, compose, platform = difference
    if compose is None or compose is False:
        return "added"
    if aspect == "capabilities" and platform and int(compose, 16) & ~_NET_RAW == int(platform, 16):
        return "no NET_RAW"
    if platform is not None and platform is not False:
        return "changed"
    if aspect.startswith("name "):  # who answered in Compose
        return "missing silent" if not compose else "missing own" if {*compose.values()} == {who} else "missing"
    return "missing"


def _is_named(aspect, how, lines):
    for pattern, kinds, wanted in _NAMED_BY:
        if (found := re.fullmatch(pattern, aspect)) and re.fullmatch(kinds, how):
            parts = (found.groupdict().get("item") or "").split("/")
            items = "|".join(re.escape("/".join(parts[: end + 1])) for end in range(len(parts)) if parts[end])
            if any(re.search(wanted.replace("ITEM", f"({items})"), line) for line in lines):
                return True
    return False
