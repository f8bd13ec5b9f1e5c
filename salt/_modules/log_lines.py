"""Write patterns for the shippers' configuration: which lines of a log belong together."""

import re

_INDENTED = " "  # and a tab, see below
_DOTTED = "[a-z][a-z0-9_]*([^a-z0-9_.]|[.][^a-z])"  # complement of a.b..., the name of a class
_ESCAPED = r"\\([^tu]|u[^0]|u0[^0]|u00[^0]|u000[^9])"  # escapes in JSON, except the tab: \t or \u0009


def end_pattern(heads):
    """Return a POSIX pattern for lines in Docker's JSON after which no line of the same message can come.

    Such a line ends with a newline (parts of a long line do not) and is not indented. It starts neither with one of
    `heads` nor with the dotted name of a class, because a trace may follow these. POSIX has no negation, so the
    pattern lists all other starts.
    """
    words = {}
    for head in _checked(heads):
        node = words
        for character in head:
            node = node.setdefault(character, {})
    first = f"[^{_INDENTED}a-z{''.join(sorted(words))}\\\\]"
    return f'^\\{{"log":"({"|".join([first, *_unlike("", words), _DOTTED, _ESCAPED])})(.*\\\\n|n|)","stream":"'


def _checked(heads):
    for head in heads:
        if not re.fullmatch("[A-Z][ -Z^-~]*", head):
            raise ValueError(f"a head of a trace begins with a capital letter, and holds no bracket: {head!r}")
    return heads


def _unlike(before, words):
    """Return patterns that start like one of the words and continue differently."""
    for character, rest in sorted(words.items()):
        beginning = before + (character if character.isalnum() or character == " " else f"[{character}]")
        if rest:
            yield f"{beginning}[^{''.join(sorted(rest))}]"
            yield from _unlike(beginning, rest)


def quoted(text):
    """Return a string for rsyslog's configuration."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
