"""Name the command that creates the tables of a project without migrations.

Such a file or script often drops the tables first. So the developer runs it once, and it is never a release command.
"""

from __future__ import annotations

import posixpath
import re
import shlex

from utopia.client.screen import dangers
from utopia.init.dockerfiles.project import search
from utopia.init.frameworks import edits
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal

_CREATES = (
    r"(?i)create_all|generate_schemas|create table|automigrate|\.sync\(|synchronize: *true|migrate\.(latest|new)"
    r"|goose\.up|migrationsRun|create_tables|\bmigrate\(|executescript\(|\.createTable\("
)
_SERVES = r"\b(Flask|FastAPI|Starlette|Bottle|express|fastify|createServer)\(|\.listen\("
_SETS_UP = r"(?i)(init|create|setup)[-_:]?(db|database|tables?|schema)|(db|database|schema)[-_:]?(init|create|setup)"
_COMMAND = r"""^[ \t]*@(?:click|\w+\.cli)\.command\((?:name=)?(?:["']([\w-]+))?.*\n(?:[ \t]*@.*\n)*[ \t]*def (\w+)"""
_FUNCTION = r"(?m)^def (\w+)\(\).*\n((?:[ \t].*\n?|\n|(?!def |class |@|if )[A-Z()].*\n)*)"
_NOT_REPEATABLE = r"(?i)drop_all|drop +table|delete +from|\.(remove|unlink)\("
_OF_URL = r"(?i)(url|uri\b|dsn|conn|create_engine|\b(Client|Pool|Sequelize|postgres)(?=\())"
_WHY = "only once, also if that deployment failed: create the tables"


def add(code: Code, proposal: Proposal) -> str:
    """Add the step, unless the application creates its tables when it starts. Or return a safe release command."""
    if command := _below_main(code):
        return command
    files = _sql_files(code)
    names = "|".join(re.escape(posixpath.basename(each)) for each in files)
    creators = list(dict.fromkeys(line.file for line in code.lines(f"{_CREATES}|{names}" if files else _CREATES)))
    scripts = [each for each in creators if is_script(code, each)]
    command = _of_flask(code, proposal) if creators else ""
    if not command and (creators != scripts or (files and _is_loaded(code, files[0]))):
        return ""
    server = next((name for name, engine in proposal.engines.items() if engine != "redis"), "")
    command = command or (_started(code, scripts[0], server) if scripts else "")
    if files and server:  # this needs no running application
        proposal.afterwards(_loading(code, files, server), _WHY)
    elif command := command or (_into_sqlite(code, proposal, files) if files else ""):
        proposal.afterwards(f"utopia job run -- {command}", "only once: create the tables")
    elif safe := _from_committed(code, proposal) or _from_models(code):
        return safe
    else:
        proposal.note(
            f"nothing was found that creates the tables of a new database{f' from {files[0]}' if files else ''}. "
            "Add a `release` command that is safe to repeat, or create them once with `utopia job run -- COMMAND`"
        )
    return ""


def keep_rows(code: Code, proposal: Proposal) -> None:
    """Stop a server from emptying its database whenever it starts. Name a database in memory."""
    for line in code.lines(r"\.sync\(\{ *force: *(true) *\}\)"):
        if not is_script(code, line.file) and "seed" not in line.file:
            edits.replace(
                proposal, line, line.match.span(1), "false", dangers.marked("or each restart DELETES all rows")
            )
    if opened := code.first(r"""(connect|Database|Sequelize|Open)\([^)]*:memory:["'] *[,)]"""):
        proposal.danger(f"{opened} has its database in memory, so each restart DELETES it; use a file in `data`")


def _below_main(code: Code) -> str:
    """Return a call of the function that creates the tables only below `if __name__`, which no server runs."""
    module, app = _served(code)
    file = next((each for each in code.files if code.image.relative(each) == f"{module.replace('.', '/')}.py"), "")
    before, _, main = code.files.get(file, "").partition("\nif __name__")
    calls = dict(re.findall(r"(?m)^[ \t]+((?:\w+\.)?(\w+))\(\)\s*$", main))
    texts = [code.files[file], *code.files.values()] if calls else []
    bodies = dict(reversed([each for text in texts for each in re.findall(_FUNCTION, text)]))  # the first one wins
    for call, name in calls.items():
        body = bodies.get(name, "")
        body += code.project.text(*_sql_files(code)) if ".sql" in body else ""
        is_safe = re.search(r"(?i)create_all|create table if not", body) and not re.search(_NOT_REPEATABLE, body)
        is_reached = is_safe and re.search(rf"(?m)^(def|from|import) .*\b{call.partition('.')[0]}\b", before)
        if is_reached and not re.search(rf"(?m)^[ \t]*{re.escape(call)}\(\)", before):
            context = f"m.{app}.app_context().push(); " if code.uses("flask") else ""
            return f"python3 -c 'import {module} as m; {context}m.{call}()'"
    return ""


def _served(code: Code) -> tuple[str, str]:
    """Return the module that Gunicorn or Uvicorn loads, and its application or the call that creates it."""
    target = search(r"""corn\b.*[\s'"]([A-Za-z_][\w.]*:[A-Za-z_]\w*(?:\(\))?)(?![^\s'";])""", code.start)
    module, _, app = target.partition(":")
    return module, app


def flask_app(code: Code) -> str:
    """Return the application that the container starts, as the command `flask` finds it."""
    if served := ":".join(filter(None, _served(code))):
        return posixpath.join(search(r"--chdir[ =](\S+)", code.start), served)
    return search(r"--app[ =](\S+)", code.start) or search(r"python3? (\S+\.py)", code.start)


def _from_committed(code: Code, proposal: Proposal) -> str:
    """Return the command that starts with a copy of the SQLite file in git. It never replaces a database."""
    let_in = re.findall(r"(?m)^!([\w./-]+\.(?:db|sqlite3?))$", code.project.text(".dockerignore"))
    named = [each for each in let_in if code.project.having(each) and code.first(re.escape(posixpath.basename(each)))]
    path = _sqlite_path(proposal)
    return f"test -s {path} || cp {shlex.quote(code.image.place(named[0]))} {path}" if named and path else ""


def _from_models(code: Code) -> str:
    """Return the command with which Flask-SQLAlchemy creates the missing tables of one module."""
    line = code.first(r"^(\w+) *= *SQLAlchemy\((?:(\w+)[,)])?")
    module = code.image.relative(line.file).removesuffix(".py").replace("/", ".") if line else ""
    if not (line and re.fullmatch(r"\w+(\.\w+)*", module)):
        return ""
    served, app = _served(code)
    if not (line.match[2] or served):
        return ""
    script = f"import {module.removesuffix('.__init__')} as m; "
    script += f"m.{line.match[2]}" if line.match[2] else f"import {served} as s; s.{app}"  # a factory has it
    script += ".app_context().push(); "
    return f"python3 -c '{script}m.{line.match[1]}.create_all()'"


def _sqlite_path(proposal: Proposal) -> str:
    paths = (search(r"(/data/[\w.-]+)", value) for value in proposal.settings.get("config", {}).values())
    return next(filter(None, paths), "")


def _sql_files(code: Code) -> list[str]:
    """Return the file with the tables, or the numbered files of one folder in their order."""
    found = [
        each
        for each in code.project.below("*.sql", 4)
        if not re.search(r"(^|/)_*tests?\b|[._-](down|undo)\.sql$", each)
        and re.search(r"(?i)\b(create|alter) +(table|(unique )?index|extension|type)", code.project.text(each))
    ]
    numbered = [each for each in found if re.match(r"V?[0-9]", posixpath.basename(each))]
    if not numbered or numbered[0] != found[0]:
        return found[:1]
    series = [each for each in numbered if posixpath.dirname(each) == posixpath.dirname(numbered[0])]
    return sorted(series, key=lambda each: [int(number[:20]) for number in re.findall(r"[0-9]+", each)])


def _is_loaded(code: Code, file: str) -> bool:
    """Return whether the command names the file, or a Go program contains it."""
    sources = code.project.text(*code.files) if code.language == "Go" else ""
    embedded = re.search(r"(?m)^//go:embed .*(\.sql|migrations)", sources)
    return bool(embedded) or posixpath.basename(file) in code.start


def is_script(code: Code, file: str) -> bool:
    """Return whether a file runs only if someone starts it."""
    stem = posixpath.splitext(posixpath.basename(file))[0]
    if (
        code.language == "Go"
        or stem in ("__init__", "index", "route", "page")
        or re.search(r"(^|/)(migrations|models|app/api)/", file)
    ):
        return False
    if re.search(rf"\b{re.escape(stem)}\b", code.start) or code.first(_SERVES, file):
        return False
    return not code.is_imported(file)


def _started(code: Code, file: str, server: str) -> str:
    """Return the command of a script. Only the container's shell sees a URL, and npm must not echo it."""
    command = _runner(code, file)
    if not (server and _takes_url(code, file)):
        return command
    if command.startswith("npm run "):
        command = f"npm run --silent {command.removeprefix('npm run ')} --"
    command = re.sub(r"^npx ", "npx --silent ", command)
    return shlex.join(["sh", "-c", f'{command} "${server}"'])


def _takes_url(code: Code, file: str) -> bool:
    """Return whether a script's first argument is the address of its database."""
    text = code.files[file]
    first = r"argv\[1\]" if code.language == "Python" else r"argv(\[2\]|\.at\(2\)|\.slice\(2\))|, *,.*\] *=.*argv"
    for line in (each for each in text.splitlines() if re.search(first, each)):
        name = search(r"(\w+)\]? *=(?!=)", line)
        if re.search(_OF_URL, line) or (name and re.search(rf"{_OF_URL}\w*[ :=(]+{name}\b(?!\[[1-9])", text)):
            return True
    return bool(re.search(_OF_URL, search(r"""add_argument\(\s*["'](\w+)""", text)))


def _runner(code: Code, file: str) -> str:
    path = code.image.relative(file)
    if code.language == "Python":  # as a module, it finds the packages of the project
        module = path.removesuffix(".py").replace("/", ".")
        return f"python3 -m {module}" if re.fullmatch(r"\w+(\.\w+)+", module) else f"python3 {path}"
    scripts = code.package.get(dict, "scripts")
    own = [name for name, text in scripts.items() if file in str(text) and "env-file" not in str(text)]
    return f"npm run {shlex.quote(own[0])}" if own else f"{'node' if file.endswith('js') else 'npx tsx'} {path}"


def _of_flask(code: Code, proposal: Proposal) -> str:
    """Return a command such as `init-db` of Flask's tutorial."""
    for text in code.files.values() if "Flask" in proposal.found else ():
        for name, function in re.findall(_COMMAND, text, re.MULTILINE):
            word = name or function.removesuffix("_command").replace("_", "-")
            if re.fullmatch(_SETS_UP, word):
                target = flask_app(code)
                return f"{f'env FLASK_APP={shlex.quote(target)} ' if target else ''}flask {word}"
    return ""


def _loading(code: Code, files: list[str], server: str) -> str:
    """Return the command for a database server. The user `app` has only one database, so the file cannot choose it."""
    text, listed = code.project.text(*files), " ".join(files)
    if "+goose Down" in text:
        return f"awk 'FNR == 1 {{up = 1}} /[+]goose Down/ {{up = 0}} up' {listed} | utopia database connect {server}"
    if re.search(r"(?im)^[ \t]*((create|drop) +database|use |\\c)", text):
        others = shlex.quote(r"^ *((create|drop) +database|use |\\c(onnect)? )")
        return f"grep -hviE {others} {listed} | utopia database connect {server}"
    return f"cat {listed} | utopia database connect {server}"


def _into_sqlite(code: Code, proposal: Proposal, files: list[str]) -> str:
    if files[1:] or not (path := _sqlite_path(proposal)):
        return ""
    file = code.image.relative(files[0])
    if code.language == "Python":
        return f"""python3 -c 'import sqlite3; sqlite3.connect("{path}").executescript(open("{file}").read())'"""
    if code.uses("better-sqlite3", "sqlite3"):
        opener = 'require("better-sqlite3")' if code.uses("better-sqlite3") else 'require("sqlite3").Database'
        return f"""node -e 'new ({opener})("{path}").exec(fs.readFileSync("{file}", "utf8"))'"""
    return ""
