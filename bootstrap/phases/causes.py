"""Name the cause of a failed phase, and advise another run only where that can help.

Nodes quote the journals of their units: see salt/_modules/log_cause.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import takewhile
from typing import TYPE_CHECKING

from bootstrap.base import paths
from bootstrap.base.errors import OperatorError
from bootstrap.health.diagnosis.masks import Masks, of_state_folder
from bootstrap.phases import stores
from bootstrap.topology.model import BASE_ROLE, Cluster

if TYPE_CHECKING:
    from bootstrap.contracts.verdict import Verdict
    from bootstrap.phases import Context
    from bootstrap.salt.returns import FailedState

_HEADING = re.compile(r"^from `journalctl -u (?P<unit>\S+)`.*:$", re.MULTILINE)
_EXITED = re.compile(r" process exited, code=|Failed with result '(?!timeout)")  # systemd's words
_INTRODUCES = re.compile(r"(\bline \d+\.?|:)$")  # the reason is in the next lines
# Time limits, lost connections and locks of other programs.
_PASSING = re.compile(
    r"(?i)not ready within|left to the roll|timed out|Timeout(Error|Expired)|timeout (was exceeded|after)"
    r"|ended after \d|no answer within|\bin time\b"
    r"|temporar(y failure|ily unavailable)|connection (reset|aborted|closed|failed)|broken pipe|network is unreachable"
    r"|no route to host|could not get lock|is running as PID"
)
_MOST_NODES = 3  # whose journals are read
_BRIEF = 200  # characters of a reason that the cause repeats
_ASK_SECONDS = 20
_AGAIN = "run the same command again"
_NO_USE = "another run fails in the same way until that is corrected"


def of_states(failed: Mapping[str, Sequence[FailedState]], cluster: Cluster | None = None) -> tuple[str, str]:
    """Return the cause and the next step for the failed states of each node. A lasting failure outranks the others."""
    causes = [(node, state) for node in sorted(failed) for state in failed[node] if not state.follows]
    causes = causes or [(min(failed), failed[min(failed)][0])]
    if cluster and (advice := _of_stores(cluster, [(node, state.comment) for node, state in causes])):
        return advice
    for node, state in causes:
        if advice := _of_exit(node, masked(state.comment)):
            return advice
    lasting = [(node, state) for node, state in causes if not _PASSING.search(_HEADING.split(state.comment)[0])]
    node, state = (lasting or causes)[0]
    heading = _HEADING.search(state.comment)
    look = _journal(node, heading["unit"]) if heading else f"bootstrap ssh {node} -- journalctl -e"
    if lasting:
        is_brief = 0 < len(reason := state.comment.strip()) <= _BRIEF and "\n" not in reason
        what = f"'{state.id}' failed on {node}" + (f": {reason.rstrip('.')}" if is_brief else "")
        return f"{what}; {_NO_USE}", f"correct what its lines report; for more: {look}"
    return f"'{state.id}' ran out of time or lost a connection on {node}", f"{_AGAIN}; if it fails again: {look}"


def explain_checks(context: Context, verdict: Verdict, error: OperatorError) -> None:
    """Correct the error of a `verify` inside a run. Alone, `verify` advises that very run."""
    if verdict.damaged_store:
        return
    nodes = [check.node for check in verdict.failed if check.node]
    nodes += [node.name for check in verdict.failed if not check.node for node in context.cluster.with_role(check.role)]
    reasons = [check.why for check in verdict.failed] or ["\n".join(verdict.broken)]
    has_applied_all = context.options.may_spare and not context.work.spared
    if all(_PASSING.search(why) for why in reasons):
        error.cause, error.next_step = "checks ran out of time or lost a connection", f"bootstrap status; {_AGAIN}"
    elif has_applied_all and verdict.failed:
        error.cause = "this run has applied all files, so another one does not repair this"
        error.next_step = "correct what the lines report; bootstrap status may show more; bootstrap verify checks again"
    add_broken_units(context, nodes, error, advise=has_applied_all)
    error.lines = (*error.lines, *(f"warning: {warning}" for warning in verdict.warnings))


def add_broken_units(
    context: Context, nodes: Iterable[str], error: OperatorError, units: Sequence[str] = (), *, advise: bool = True
) -> None:
    """Add the reasons of the platform's broken units on these nodes, and of `units`, to the error.

    `advise`: a service that exits also replaces the cause and the next step.
    """
    lines, advice, texts = [], None, []
    for node in list(dict.fromkeys(context.present(nodes)))[:_MOST_NODES]:
        try:
            wanted = [*units, *_units_of(context, node)]
            quotes = context.salt.call([node], "log_cause.of_broken", wanted, timeout=_ASK_SECONDS)[node]
        except OperatorError as unasked:  # the first error is the one to report
            lines.append(f"{node}: its journal was not read: {unasked.what}")
            break
        for quote in without_secrets(context.cluster.env, quotes):
            lines.append(f"{node}: {quote}")
            texts.append((node, quote))
            advice = advice or _of_exit(node, quote)
    error.lines = (*error.lines, *lines)
    if stores := _of_stores(context.cluster, texts):  # a complete run would not repair it either
        error.cause, error.next_step = stores
    elif advice and advise:
        error.cause, error.next_step = advice


def masked(text: str) -> str:
    """Mask what has the shape of a secret in the quotes of a text. A node knows only the platform's own secrets."""
    heading = _HEADING.search(text)
    return text[: heading.start()] + Masks().apply(text[heading.start() :]) if heading else text


def without_secrets(env: str, lines: Iterable[str]) -> list[str]:
    """Return lines of a journal without the environment's secrets, and without what has the shape of one."""
    return list(map(Masks(of_state_folder(paths.state_dir(env))).apply, lines))


def _of_stores(cluster: Cluster, texts: Sequence[tuple[str, str]]) -> tuple[str, str] | None:
    """Return the cause and the way back if the text of a node shows a damaged store."""
    quotes = [(node, unit, quote) for node, text in texts for unit, quote in _quotes(text)]
    return stores.of_quotes(cluster, quotes) or stores.of_indices(cluster, [text for _, text in texts])


def _quotes(text: str) -> Iterable[tuple[str, str]]:
    """Return each unit that the text quotes, with its lines."""
    _, *parts = _HEADING.split(text)
    return zip(parts[::2], parts[1::2], strict=True)


def _of_exit(node: str, text: str) -> tuple[str, str] | None:
    """Return the cause and the next step if the text quotes a unit that exits. The first quote is the most basic."""
    for unit, quote in _quotes(text):
        if _EXITED.search(quote):
            first, *rest = quote.strip().splitlines()
            more = takewhile(lambda line: not _EXITED.search(line), rest if _INTRODUCES.search(first) else ())
            reason = " ".join([first, *more]).rstrip(".")
            step = f"correct that, or the setting that leads to it; for more: {_journal(node, unit)}"
            return f"{unit} exits on {node}: {reason}", f"{step} ({_NO_USE})"
    return None


def _units_of(context: Context, name: str) -> list[str]:
    node = next(each for each in context.cluster.nodes if each.name == name)
    roles = [context.cluster.roles[role] for role in (BASE_ROLE, *node.roles)]
    return [unit for role in roles for unit in (*role.beside_roles(node.roles).restart, *role.units)]


def _journal(node: str, unit: str) -> str:
    return f"bootstrap ssh {node} -- journalctl -n 50 -u {unit}"
