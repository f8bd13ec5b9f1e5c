"""Explain the trouble of a database, with steps that work in that state. Each names the database. Pure."""

from __future__ import annotations

from dataclasses import replace

from services.console.explain.databases import pairs
from services.console.explain.databases.health import BLOCKED, NO_PRIMARY, UNKNOWN, Health
from services.console.explain.databases.report import Blocker
from services.console.explain.problem import Problem
from services.console.phrases import count, duration
from services.console.records.spec import Spec
from utopia_lib.base.sizes import byte_size
from utopia_lib.model.databases import server

_RECOVERS = "Writes resume by themselves when there is enough space. A restart does not help."
_CACHE = "or, only for a cache, set `evict: true` there: Redis then deletes keys that have an expiry"
_RESET = "BEGIN READ WRITE; ALTER DATABASE app RESET {0}; ALTER ROLE app RESET {0}; COMMIT"


def problem(health: Health, *, has_exec: bool, quotes: bool = False) -> Problem:
    """Explain why it is unhealthy. `quotes`: the reader may see its statements."""
    if health.loss:
        return health.loss
    if health.pair and health.cause == NO_PRIMARY:
        return pairs.without_primary(health.pair)
    report, lines = health.report, []
    facts = [("error code", report.code)] if report.code else []
    if health.cause == "disk-full":
        facts = [("free space", f"{size(report.free)} on {health.host}")]
        lines = [_RECOVERS]
    if health.cause == "connections" and report.connections is not None:
        facts = [("connections", f"{report.connections} of {report.most_connections}")]
    text = f"The database {health.server.id} is not healthy: {health.text}."
    steps = _steps(health, has_exec=has_exec)
    if blocker := report.blocker:  # waiting sessions also use up the connections
        facts += _of_blocker(blocker, health.server.team, quotes=quotes)
        if health.cause == BLOCKED:  # otherwise no client can connect to end it
            steps = _unblocking(_serving(health), blocker, has_exec=has_exec)
    return Problem(text, facts=facts, lines=lines, next=steps)


def _serving(health: Health) -> server.Server:
    """Return the database under the name of the member that serves."""
    return replace(health.server, name=health.pair.primary.app.partition("/")[2]) if health.pair else health.server


def _of_blocker(blocker: Blocker, team: str, *, quotes: bool) -> list[tuple[str, str]]:
    facts = [("waiting", count(blocker.waiting, "session"))]
    if blocker.session:
        state = "idle in a transaction" if blocker.is_idle else "in a transaction"
        facts.append(("blocker", f"session {blocker.session}, {state} that began {duration(blocker.seconds)} ago"))
    if blocker.query:
        name = "last statement" if blocker.is_idle else "statement"
        facts.append((name, blocker.query if quotes else f"`utopia why` shows it only to team {team}"))
    return facts


def _unblocking(database: server.Server, blocker: Blocker, *, has_exec: bool) -> list[str]:
    inside, restart = f"utopia exec -a {database.id} -- database", f"utopia restart -a {database.id}"
    if blocker.is_ours:  # the applications' login cannot end it
        return ["wait: it is the server's own work, or an export", f"{restart}    or end all sessions"]
    if not blocker.session:
        return [f"{f'{inside} disconnect' if has_exec else restart}    end all sessions: the blocker is unknown"]
    option, sql = ("-c", "SELECT pg_terminate_backend({})") if database.engine == "postgres" else ("-e", "KILL {}")
    sql, effect = sql.format(blocker.session), "end it, and roll back its transaction"
    step = f"{inside} connect {option} '{sql}'    {effect}" if has_exec else f"to {effect}, in any client run: {sql}"
    return [step, "or wait, if it is a migration that must finish"]


def _steps(health: Health, *, has_exec: bool) -> list[str]:
    name, engine = _serving(health).id, health.server.engine
    inside, restart = f"utopia exec -a {name} -- database", f"utopia restart -a {name}"
    logs = f"utopia logs -a {name}    show what the server logs"
    former = [f"{inside} list    show the former data of imports and upgrades"] if health.report.former else []
    former += [f"{inside} delete {each}    only if you need none of its rows" for each in health.report.former]
    writable = f"{restart}    return to the platform's settings"
    if engine == "postgres":  # its settings outlast a restart
        writable = f"in any client, run: {_RESET.format('default_transaction_read_only')}"
    drop = []  # the image has made the server read-only
    if engine == "postgres":
        drop = ["to drop a table, run: BEGIN READ WRITE; DROP TABLE NAME; COMMIT"]
    elif engine == "mariadb" and has_exec:
        drop = [f"utopia exec -a {name} -- mariadb -S /run/database/socket app -e 'DROP TABLE NAME'    drop a table"]
    steps = {
        "disk-full": [
            *(former if has_exec else ()),
            f"utopia data list -a {name}    show its folders, also those that restores have set aside",
            f"ask an operator to free space on {health.host}, or to move the database",
            *drop,
        ],
        "disk-fails": [logs, f"ask an operator to check the disk of {health.host}"],
        "connections": [
            # Redis keeps no connection for its administrator.
            f"{f'{inside} disconnect' if has_exec and engine != 'redis' else restart}    end all sessions",
            "then make the applications' pools smaller: each instance and worker has its own",
        ],
        "read-only": [f"{inside} writable    allow writes again" if has_exec else writable],
        "password": [f"{restart}    give the server the password of its secret again"],
        "recovery": [logs, "wait: a restart would begin the recovery again"],
        "hangs": [logs, f"{restart}    replace the server, if it is not just busy"],
        "memory-full": [
            *([f"{inside} connect --memkeys    find the largest keys, to delete some"] if has_exec else ()),
            more_memory(health.server),
            *(() if health.server.evict else [_CACHE]),
        ],
        "refused": [logs],
    }
    return steps.get(health.cause, [f"utopia why -a {name}"])


def more_memory(database: server.Server) -> str:
    """Return the step that raises its limit. A database has no file of its own."""
    return f"set `memory: {2 * database.memory}` for {database.name} under `databases` of its application, and deploy"


def kill(health: Health) -> list[Problem]:
    """Explain a recent kill for lack of memory, if there was one."""
    text = f"A process of the database {health.server.id} was killed: {health.kill}."
    facts = [("limit", f"{health.server.memory} MiB")]
    lines = ["If it ran a query, the server has ended all sessions. Committed rows are kept."]
    return [Problem(text, facts=facts, lines=lines, next=[more_memory(health.server)])] if health.kill else []


def doubts(health: Health) -> list[Problem]:
    """Explain what is not known, and how to find it out."""
    name = health.server.id
    if health.state == UNKNOWN:
        step = f"try again in a minute; if nothing changes, ask an operator about {health.host}"
        if health.pair:
            hosts = " and ".join(sorted(each.host for each in (health.pair.primary, health.pair.standby) if each.host))
            step = "wait: if the primary's host is lost, a synchronous standby takes over within 30 s"
            step += f". If nothing changes, ask an operator about {hosts}"
        return [Problem(f"The state of the database {name} is unknown: {health.text}.", next=[step])]
    if health.report.outdated == "image":
        text = f"The image of {name} tries no commits: only its free space and the server's answer are checked."
        return [Problem(text, next=[f"utopia database upgrade {name} --to {health.server.version}"])]
    if health.report.outdated:
        text = f"{health.host} does not report on commits of {name}: only the server's answer is checked."
        return [Problem(text, next=["ask an operator to run `bootstrap cluster`"])]
    return []


def switches_data(live: Spec, before: Spec | None) -> bool:
    """Return whether a rollback may give a database other files, or an application another database."""
    own, used = server.of(live.application), live.application.databases
    if before is None:
        return bool(own or used)
    if own:
        old = server.of(before.application)
        return old is None or (old.version, before.host) != (own.version, live.host)
    return any(used.get(variable, each).name != each.name for variable, each in before.application.databases.items())


def size(number: float | None) -> str:
    """Return bytes for people."""
    return "unknown" if number is None else byte_size(int(number))
