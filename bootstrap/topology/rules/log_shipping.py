"""Check the source of Fluentd, and log aggregators: our own (a role) and third-party ones (a setting)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding, Keys

LOGS, AGGREGATOR, SHIPPER = "logs", "log-aggregator", "fluentd"
_SETTING = ("settings", SHIPPER, "aggregators")
_PLACE = re.compile(r"[A-Za-z0-9][A-Za-z0-9.-]*:([1-9][0-9]{0,4})")
_FORWARD = 24224  # the usual port
_PACKAGE = "fluent-package"
_OLDEST = (6, 0, 4)  # docs/operate/providers.md has the reasons
# Setting -> the form of its value or of each item, what it is, and an example.
_SOURCE = {
    "version": (r"[0-9][A-Za-z0-9.+~-]*", "a version of a Debian package", "6.0.4-1"),
    "repository": (
        r"(https?://[\w.-]+(:[0-9]{1,5})?|file://(?=/))(/[!$-;=@-~]*)?",
        "an https, http or file URL without a login",
        "https://mirror.example.com/fluentd",
    ),
    "key_files": (r"\w[\w.-]*", "a plain file name", "[GPG-KEY-fluent-package]"),
    "key_fingerprints": (r"( *[0-9A-Fa-f]){40}", "a fingerprint", "the 40 hexadecimal digits of `gpg --show-keys`"),
}


def package(draft: Draft) -> Iterator[FileFinding]:
    """Report settings of the package that apt would misread. Wrong types are already reported."""
    settings = draft.settings.get(_PACKAGE)
    for key, (form, what, example) in _SOURCE.items():
        value = settings.get(key) if isinstance(settings, Mapping) else None
        keys: Keys = ("settings", _PACKAGE, key)
        if not key.startswith("key_"):
            texts = {keys: value}
        elif value == []:
            yield draft.finding(keys, None, "is empty, so no package can be verified", "remove the setting")
            continue
        else:
            texts = {(*keys, index): item for index, item in enumerate(value if isinstance(value, list) else [])}
        for place, text in texts.items():
            if isinstance(text, str) and not re.fullmatch(form, text, re.ASCII):
                shown = None if key == "repository" else text  # a URL may contain a password
                yield draft.finding(place, shown, f"is not {what}", f"write something like {example}")


def release(draft: Draft) -> Iterator[FileFinding]:
    """Report a release of the package that exposes its passwords."""
    settings = draft.settings.get(_PACKAGE)
    version = settings.get("version") if isinstance(settings, Mapping) else None
    numbers = re.match(r"[0-9]{1,9}(\.[0-9]{1,9})*", version) if isinstance(version, str) else None
    if numbers and tuple(map(int, numbers[0].split("."))) < _OLDEST:
        oldest = ".".join(map(str, _OLDEST))
        message = f"before {oldest}, other processes can read Fluentd's passwords"
        yield draft.finding(("settings", _PACKAGE, "version"), version, message, "remove it, or name a later release")


def aggregators(draft: Draft) -> Iterator[FileFinding]:
    """Report aggregators without senders, and aggregators that are listed twice."""
    if AGGREGATOR not in draft.roles or LOGS not in draft.roles:
        return
    carriers = [entry for entry in draft.entries if AGGREGATOR in entry.roles]
    provider = draft.provider(draft.roles[LOGS])
    shipped = any(LOGS in entry.roles for entry in draft.entries)
    if carriers and shipped and provider != SHIPPER:
        yield draft.finding(
            *draft.gives(carriers[0], AGGREGATOR),
            f"no shipper sends to role {AGGREGATOR}: {provider} fills {LOGS}, and writes into the index itself",
            f"write providers: {{{LOGS}: {SHIPPER}}}, or take the role away",
        )
    for entry in carriers:
        if LOGS not in entry.roles:
            yield draft.finding(
                *draft.gives(entry, AGGREGATOR),
                f"role {AGGREGATOR} without role {LOGS} on the same node: its lost lines would not be reported",
                f"write everywhere: [{LOGS}], or add {LOGS} to its roles",
            )
    listed = _listed(draft)
    if carriers and listed:
        yield draft.finding(
            _SETTING,
            listed,
            f"nodes with role {AGGREGATOR} take the lines, so nothing is sent to these",
            f"remove the setting, or take the role {AGGREGATOR} away",
        )
    yield from _places(draft, listed)


def _listed(draft: Draft) -> list[object]:
    fluentd = draft.settings.get(SHIPPER)
    listed = fluentd.get("aggregators") if isinstance(fluentd, Mapping) else None
    return listed if isinstance(listed, list) else []  # other types are already reported


def _places(draft: Draft, listed: list[object]) -> Iterator[FileFinding]:
    for index, place in enumerate(listed):
        match = _PLACE.fullmatch(place) if isinstance(place, str) else None
        if not match or int(match[1]) > 65535:
            host = str(place).partition(":")[0] or "logs.example.com"
            yield draft.finding(
                (*_SETTING, index),
                place,
                "not a place to send lines to",
                f'write host:port, such as "{host}:{_FORWARD}"',
            )
