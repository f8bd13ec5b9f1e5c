"""Make a shell's command fail if a part of one of its pipes fails. Pure.

`pipefail` is not enough: Debian 12's `sh` lacks it, and a later command hides the status. So each part reports its
failure to an outer shell. The script itself takes the same course as before, and so reaches its own cleanup.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

_SHELL = re.compile(r"(.*/)?(sh|ash|dash|bash)")
_OUTER = """failed=; trap failed=1 URG; "$@"; status=$?
if [ -n "$failed" ]; then echo "a part of a pipe has failed" >&2; [ $status != 0 ] || status=1; fi; exit $status"""
# 141: the reader needed no more, as in `ls | head -1`. The trap also sees an `exit`, and the end by `set -e`.
_REPORT = '_part() { [ "$1" -le "$2" ] || [ "$1" = 141 ] || kill -s URG $PPID; }; '
_BEFORE, _AFTER = "( _was=$?; trap '_part $? {}' EXIT; (exit $_was) && :; ( ", " ) )"
_FINDS = re.compile(r"(.*/)?[ef]?grep")  # its status 1 only means that no line matches

_BLANK = re.compile(r"(?:[ \t]+|\\\n|#[^\n]*)*")
_OPERATOR = re.compile(r"&&|\|[|&]?|;;&?|;&?|&(?!>)|\((?!\()|[)\n]|\Z")
_HERE = re.compile(r"""<<(-?)[ \t]*((?:'[^']*'|"[^"]*"|\\.|[^\s;&|()<>'"\\])+)""")
_PLAIN = re.compile(r"\\.|`(?:\\.|[^`\\])*`|<<<|[<>]&|>\||&>|.", re.DOTALL)
_SEPARATORS = (";", "&", "\n", "&&", "||")
_ENDS = (*_SEPARATORS, "|", "|&", ";;", ";&", ";;&", "(", ")", "")
_CLOSERS = {"(": ")", "{": "}", "if": "fi", "while": "done", "until": "done", "for": "done"}


def checked(args: Sequence[str]) -> list[str]:
    """Return the arguments that run these. Raise ValueError if a shell's text with a `|` cannot be read."""
    shell = next((at for at, word in enumerate(args) if _SHELL.fullmatch(word)), len(args))
    at = next((at + 1 for at in range(shell + 1, len(args) - 1) if re.fullmatch(r"-[a-z]*c[a-z]*", args[at])), 0)
    if not at or "|" not in args[at]:
        return list(args)
    text, script = args[at], _Script(args[at])
    script.commands("")
    if not script.insertions:
        return list(args)
    for place, addition in sorted(script.insertions, reverse=True):
        text = text[:place] + addition + text[place:]
    inner = [*args[shell:at], _REPORT + text, *args[at + 1 :]]
    return [*args[: shell + 1], "-c", _OUTER, "sh", *inner]


class _Script:
    """Finds the parts of pipes. `_next` lies between `_start` and `_end`; the one before it ended at `_last`."""

    def __init__(self, text: str, at: int = 0) -> None:
        self.insertions: list[tuple[int, str]] = []
        self._text, self._next = text, "\n"
        self._last = self._start = self._end = at
        self._documents: list[re.Match[str]] = []  # here-documents that start in the next line

    def commands(self, *closers: str, is_tested: bool = False) -> int:
        """Read up to one of the closers, and return its end. `is_tested`: the commands are a condition."""
        while self._next not in closers:
            if self._next in ("then", "do", "else", "elif"):
                is_tested = self._advance() == "elif"
            elif self._next in _SEPARATORS:
                self._advance()
            else:
                self._pipe(is_tested=is_tested)
        return self._end

    def _pipe(self, *, is_tested: bool) -> None:
        """The last part is left out if the script tests its status, or if it is a loop or the like."""
        if self._next == "!":
            is_tested = bool(self._advance())
        parts = [self._command()]
        while self._next in ("|", "|&"):
            self._advance()
            self._skip_lines()
            parts.append(self._command())
        if len(parts) == 1 or is_tested or self._next in ("&&", "||") or parts[-1][0] in (*_CLOSERS, "case", "[["):
            parts.pop()
        for first, start, end in parts:
            self.insertions += [(start, _BEFORE.format(int(bool(_FINDS.fullmatch(first))))), (end, _AFTER)]

    def _command(self) -> tuple[str, int, int]:
        """Return the first word, the start and the end."""
        start, first = self._start, self._advance()
        if first in _CLOSERS:
            if first == "for":
                self._advance()
            self.commands(_CLOSERS[first], is_tested=first in ("if", "while", "until"))
            self._advance()
        elif first == "case":
            self._case()
        elif first == "[[":
            self._pass("]]")
        elif first in _ENDS:
            raise ValueError(f"unexpected {first!r}")
        while self._next not in _ENDS and not (first == "function" and self._next == "{"):
            self._advance()
        if self._next == "(":  # a function, whose body is the next command
            self._pass(")")
        return first, start, self._last

    def _case(self) -> None:
        self._pass("in")
        self._skip_lines()
        while self._next != "esac":
            self._pass(")")
            self.commands(";;", ";&", ";;&", "esac")
            if self._next != "esac":
                self._advance()
                self._skip_lines()

    def _pass(self, token: str) -> None:
        while self._advance() != token:
            pass

    def _skip_lines(self) -> None:
        while self._next == "\n":
            self._advance()

    def _advance(self) -> str:
        """Read the next token, and return the one before. The end of the text is an empty token."""
        text, before, at = self._text, self._next, self._end
        if not before:
            raise ValueError("it ends too early")
        while before == "\n" and self._documents:
            tabs, word = self._documents.pop(0).groups()
            name = re.escape(re.sub(r"""['"\\]""", "", word))
            found = re.compile(("^\t*" if tabs else "^") + name + "$\n?", re.MULTILINE).search(text, at)
            at = found.end() if found else len(text)
        self._last, self._start = self._end, self._after(_BLANK, at)
        operator = _OPERATOR.match(text, self._start)
        self._end = operator.end() if operator else self._word(self._start)
        self._next = text[self._start : self._end]
        return before

    def _word(self, at: int) -> int:
        text = self._text
        while text[at : at + 1] not in " \t\n;&|()" or text.startswith(("&>", "(("), at):
            if document := _HERE.match(text, at):
                self._documents.append(document)
            at = document.end() if document else self._piece(at, is_quoted=False)
        return at

    def _piece(self, at: int, *, is_quoted: bool) -> int:
        """Return the end of a character, a quotation or a substitution. Pipes in those only compute a word."""
        text = self._text
        if text.startswith("$(", at) and not text.startswith("$((", at):
            return _Script(text, at + 2).commands(")")
        if text.startswith("${", at):
            return self._enclosed(at + 2, "}", is_quoted=is_quoted)
        if text[at] == '"':
            return self._enclosed(at + 1, '"', is_quoted=True)
        if not is_quoted and text[at] == "'":
            return self._after(re.compile("'[^']*'"), at)
        if not is_quoted and (opened := re.compile(r"[$<>=@?*+]?\(").match(text, at)):
            return self._enclosed(opened.end(), ")", is_quoted=False)
        return self._after(_PLAIN, at)

    def _enclosed(self, at: int, closer: str, *, is_quoted: bool) -> int:
        while self._text[at : at + 1] != closer:
            if at >= len(self._text):
                raise ValueError(f"{closer} is missing")
            at = self._piece(at, is_quoted=is_quoted)
        return at + 1

    def _after(self, pattern: re.Pattern[str], at: int) -> int:
        if found := pattern.match(self._text, at):
            return found.end()
        raise ValueError("a quotation is not closed")
