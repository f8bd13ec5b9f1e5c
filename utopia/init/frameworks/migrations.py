"""Find the command that brings the database's tables up to date. It must be safe to repeat."""

from __future__ import annotations

import posixpath
import re
import shlex

from utopia.init.dockerfiles.project import search
from utopia.init.frameworks import edits, entry_point, tables
from utopia.init.frameworks.code import Code, dependencies
from utopia.init.frameworks.proposal import Proposal

_AT_START = re.compile(r"\bmigrate\b|db upgrade|alembic\b.* upgrade|db (push|update)|migration:run")
_SCRIPTS = ("migrate:deploy", "db:deploy", "migrate:prod", "db:migrate", "migrate", "migration:run", "migrate:up")
_UNSAFE = re.compile(r"\b(dev|reset|fresh|drop|undo|rollback|down|force|seed|generate|make|create)\b|env-file|dotenv")
_ONLY_ONCE = re.compile(
    r"(?i)\b(drop\s+(table|schema|database)|truncate)\s"
    r"|\b(create\s+(table|type|(unique\s+)?index)|add\s+(constraint|column))\s+(?!\s|if\s+not)"
)
_KEEPS_TRACK = re.compile(r"(?i)\binto\s+\S{0,60}(migrat|version)|user_version")
_OF_PRISMA_7 = (  # the package with the program, a sign of its migrations, and the command
    ("prisma", "migration.sql", "prisma migrate deploy"),
    ("prisma", "schema.prisma", "prisma db push"),  # it stops before it would lose data
)
_OF_PRISMA_8 = (("prisma", "migrations/app/*/migration.*", "prisma db migrate"),)
_OF_NODE = (
    ("knex", "knexfile.*", "knex migrate:latest"),
    ("sequelize-cli", "migrations/*.*js", "sequelize-cli db:migrate"),
    ("drizzle-kit", "_journal.json", "drizzle-kit migrate"),
    ("node-pg-migrate", "migrations/*", "node-pg-migrate up"),
)


def release(code: Code, proposal: Proposal, command: str) -> None:
    """Run a command before each release, as the image runs its own, unless that one migrates already."""
    if not command or _AT_START.search(code.start) or _migrates_itself(code):
        return
    runner = search(r"\b((?:uv|poetry|pipenv|pdm) run) ", code.start)
    command = re.sub(r"^((?:cd \S+ && )?(?:\w+=\S+ )*)", rf"\1{runner} ", command, count=1) if runner else command
    proposal.release(command, "migrations", without_entrypoint=not entry_point.passes_on(code))


def _migrates_itself(code: Code) -> bool:
    """Return whether the code calls Alembic, and not only in a script or in a command of its own."""
    imports = code.lines(r"from (flask_migrate|alembic) import|import flask_migrate")
    for file in dict.fromkeys(line.file for line in imports):
        for block in re.split(r"\n\n(?=\S)", code.files[file]):  # a function, with its decorators
            call = re.search(r"(?m)^[ \t]+((flask_migrate|command)\.)?upgrade\(.*", block)
            if call and not (re.search(r"\.command\b|__main__", block[: call.end()]) or tables.is_script(code, file)):
                return True
    return False


def add(code: Code, proposal: Proposal) -> None:
    """Ask for the migrations of Alembic or of a tool of Node. Name others."""
    if code.language == "Python" and alembic(code, proposal):
        return
    if code.language == "Node" and (command := of_node(code)):
        _with_node(code, proposal, command)
    elif not (proposal.settings.get("release") or _AT_START.search(code.start) or _migrates_itself(code)):
        release(code, proposal, tables.add(code, proposal))


def of_node(code: Code) -> str:
    """Return the command of a Node project, or an empty text."""
    scripts = code.package.get(dict, "scripts")
    for name in _SCRIPTS:
        if isinstance(text := scripts.get(name), str) and not _UNSAFE.search(text):
            return f"npm run {name}"
    own = dependencies(code.package)  # the tool of a workspace's member would not find its files from here
    tools = (*(_OF_PRISMA_8 if has_prisma_8(code) else _OF_PRISMA_7), *_OF_NODE)
    known = (command for name, sign, command in tools if name in own and code.project.below(sign, 4))
    return next((f"npx --no -- {command}" for command in known), "")


def has_prisma_8(code: Code) -> bool:
    """Return whether Prisma has the commands of version 8. If package.json leaves that open, its library shows it."""
    wanted = code.package.get(str, "devDependencies", "prisma") or code.package.get(str, "dependencies", "prisma")
    major = search(r"^[~^=v]*([0-9]{1,4})", wanted)
    return int(major) >= 8 if major else any(each.startswith("@prisma/orm-") for each in code.packages)


def _with_node(code: Code, proposal: Proposal, command: str) -> None:
    script = code.package.get(str, "scripts", command.removeprefix("npm run ")) or command
    tools = [
        name
        for name in code.package.get(dict, "devDependencies")
        if name.removesuffix("-cli") in re.split(r"[ :]|-cli", script)
    ]
    is_pruned = re.search(
        r"--omit[= ]dev|--prod|--only[= ]prod|standalone|NODE_ENV[= ]production[\s\S]*npm (ci|i)", code.last_stage
    )
    if "standalone" in code.last_stage or (tools and is_pruned):
        proposal.note(f"the image may lack the tools for `{command}`; install them there, and add that as `release`")
    elif _is_repeatable(code, script):
        release(code, proposal, command)
    elif not (proposal.settings.get("release") or _AT_START.search(code.start)):
        proposal.afterwards(f"utopia job run -- {command}", "only once: create the tables")


def _is_repeatable(code: Code, script: str) -> bool:
    """Return False if a script has SQL that fails or deletes rows at a second run, and does not record its runs."""
    words = {posixpath.normpath(word) for word in script.split()}
    own = [text for file, text in code.files.items() if words & {file, posixpath.splitext(file)[0]}]
    text = "\n".join([script, *own])
    text += code.project.text(*(each for each in code.project.below("*.sql", 4) if posixpath.basename(each) in text))
    return bool(_KEEPS_TRACK.search(text)) or not _ONLY_ONCE.search(text)


def alembic(code: Code, proposal: Proposal) -> bool:
    """Ask for Alembic's migrations. Return whether the project calls it without Flask-Migrate."""
    if code.uses("flask-migrate") or not (settings := code.project.below("alembic.ini", 2)):
        return False
    folder = code.image.relative(posixpath.dirname(settings[0]) or ".")
    release(code, proposal, f"{'' if folder == '.' else f'cd {shlex.quote(folder)} && '}alembic upgrade head")
    line = next((each for each in code.lines(r"^config = context\.config\s*$") if each.file.endswith("env.py")), None)
    urls = [*proposal.settings.get("databases", ())]
    urls = [name for name, value in proposal.settings.get("config", {}).items() if value.startswith("sqlite")] or urls
    if (
        line
        and urls
        and not re.search(
            r"set_(main|section)_option|\[.sqlalchemy\.url.\] *=|create_(async_)?engine\(|import.*\bengine\b(?!_)",
            code.files[line.file],
        )
    ):
        value = edits.lookup(code, proposal, line.file, urls[0])
        lines = (f'if "{urls[0]}" in os.environ:', f'    config.set_main_option("sqlalchemy.url", {value})')
        edits.after(proposal, line, "so that Alembic migrates the platform's database", *lines)
    return True
