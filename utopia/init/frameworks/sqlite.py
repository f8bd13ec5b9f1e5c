"""Keep an SQLite database in `data`, and never in the folder of the code."""

from __future__ import annotations

import posixpath
import re

from utopia.client.screen import dangers
from utopia.init.frameworks import edits, folders, overrides, servers
from utopia.init.frameworks.code import Code, Line
from utopia.init.frameworks.proposal import DATA, Proposal
from utopia_lib.model.container_files import written

WHAT = "the SQLite database"
_JOINED = r"(?:path\.(?:join|resolve)|filepath\.Join)\((?:[^()]|\([^()]*\))*\)"
_URL = re.compile(r"(sqlite[\w+]*:///?|file:)?([^?]*)(\?.*)?", re.DOTALL)
_OPENED = r"""(?:sqlite3?\.(?:connect|Database)|new Database(?:Sync)?|sqlite\.Open|Open\("sqlite3?",) ?\(?\s*$"""
_OPTION = re.compile(r"(?i)(db|database|sqlite3?|dsn)([-_.]?(path|file|name|url|dsn|db))?")
_VARIABLE = "SQLITE_DATABASE"


def add(code: Code, proposal: Proposal) -> bool:
    """Move the database to a lasting folder. Return whether the code has one."""
    fixed = [name for name, value in code.image.variables.items() if value.startswith("sqlite:///")]
    names = [*(each.name for each in code.reads), *fixed]  # a start script may pass these on
    urls = servers.url_names(code, names)
    is_used = any("sqlite" in each for each in (*code.packages, *map(code.default, urls))) or code.first("(?i)sqlite")
    if not is_used:
        return False
    paths = [
        name
        for name in servers.in_production(names)
        if re.fullmatch(r"\w*(DB|DATABASE|SQLITE)_?(PATH|FILE\w*)|SQLITE_DATABASE[_0-9]*", name)
    ]
    named = [name for name in servers.in_production(names) if servers.engine_of(code.default(name)) == "sqlite"]
    paths += [name for name in named if not code.default(name).isalnum()]  # "sqlite3" alone names the driver
    lines = [(line, span) for line in code.lines(r"(?i)sqlite|\.db|database") if (span := _literal(line))]
    given, replaced = _of_command(code, lines)
    for value in given:
        if not _kept_in_place(code, proposal, value, ""):
            proposal.loses_sqlite = True
            proposal.loss(f"the SQLite database that the command names; move it to {DATA} there, with `data: {DATA}`")
    unused = {each.name for line in replaced for each in code.reads_by_line.get((line.file, line.number), ())}
    if variables := [name for name in dict.fromkeys([*urls, *paths]) if name not in unused]:
        for name in variables:
            _by_variable(code, proposal, name, is_url=name in urls)
        return True
    lines = [(line, span) for line, span in lines if line not in replaced]
    numbers: dict[str, int] = {}
    if len(lines) == 1 and (name := _replacing(code, *lines[0])):
        _by_variable(code, proposal, name, is_url=False)
        return True
    for line, span in lines:
        number = numbers.setdefault(_file(line.text[slice(*span)]), len(numbers))
        _by_literal(code, proposal, line, span, f"{_VARIABLE}_{number + 1}" if number else _VARIABLE)
    if not (lines or given or code.first(":memory:")):
        proposal.loses_sqlite = True
        proposal.danger(
            f"found SQLite, but not its file, which each restart DELETES; keep it in {DATA}, with `data: {DATA}`"
        )
    return bool(lines or given)


def keep(proposal: Proposal, folder: str) -> bool:
    """Keep the folder of the database. Return whether that is possible."""
    is_new = not proposal.keeps(folder)
    is_kept = proposal.data(folder, WHAT)
    proposal.adds_sqlite |= is_kept and is_new
    proposal.loses_sqlite |= not is_kept
    if is_kept and not proposal.settings.get("backup"):
        proposal.note(
            "a backup of SQLite can fail if the database is busy and larger than 128 MiB. Then use `databases`, "
            "or add a `backup` command that writes a consistent copy; see docs/develop/data.md"
        )
    return is_kept


def _of_command(code: Code, lines: list[tuple[Line, tuple[int, int]]]) -> tuple[list[str], set[Line]]:
    """Return the databases that options of the container's command name, and the lines whose paths they replace."""
    options = {name: value for name, value in code.options.items() if ":memory:" not in value}
    declared = {
        line: value
        for line, span in lines
        if (value := overrides.of_line(code, line).get(_content(line.text[slice(*span)]), "")) in options.values()
    }
    named = [
        value
        for name, value in options.items()
        if _OPTION.fullmatch(name) and written.kind(written.File(f"/app/{_file(value)}")) == "database"
    ]
    # The default can be far from its option. Then it has the same name, or is the only file in the code.
    files = {line: _file(line.text[slice(*span)]) for line, span in lines}
    same = set(map(_file, named))
    if named and not declared and len(only := set(files.values())) == 1:
        same = only
    replaced = {line for line, file in files.items() if line in declared or file in same}
    return list(dict.fromkeys([*declared.values(), *named])), replaced


def _by_variable(code: Code, proposal: Proposal, name: str, *, is_url: bool) -> None:
    usual = code.default(name)
    if proposal.is_given(name):
        usual = proposal.settings.get("config", {}).get(name, "")
        if servers.engine_of(usual) == "sqlite" and not _kept_in_place(code, proposal, usual, ""):
            lines = f"`data: {DATA}` and `{name}: {_moved(usual, name)}`"
            proposal.loses_sqlite = True
            proposal.loss(f"the SQLite database of {name}; keep it in {DATA}, with {lines}")
        return
    if name in code.image.variables and _kept_in_place(code, proposal, code.image.variables[name], ""):
        return
    if servers.engine_of(usual) != "sqlite" or re.search(r"[{$%]", usual):
        is_async = code.uses("aiosqlite") and code.first("create_async_engine")
        start = "file:" if code.language == "Node" else "sqlite+aiosqlite:///" if is_async else "sqlite:///"
        is_plain = not is_url or code.language == "Go" or code.uses("better-sqlite3", "sqlite3")
        usual = "" if is_plain and not code.uses("prisma", "@prisma/client") else start
    if keep(proposal, DATA):
        proposal.config(name, _moved(usual, name), WHAT, over_image=True)


def _literal(line: Line) -> tuple[int, int] | None:
    """Return the place of the database's path or URL in a line."""
    for found in re.finditer(edits.STRING, line.text):
        text = _content(found[0])
        is_opened = re.search(_OPENED, line.text[: found.start()]) and text and ":memory:" not in text
        is_file = re.fullmatch(r"\S*[\w}]", text) and not re.search(r"://\S*@", text)  # a server has a login
        is_named = is_file and written.kind(written.File(f"/app/{_file(text)}")) == "database"
        if (is_opened or is_named) and not re.search(
            r"\b(import|require|from|print|log)\b", line.text[: found.start()]
        ):
            around = (each for each in re.finditer(_JOINED, line.text) if each.start() < found.start() < each.end())
            return (found if line.file.endswith(".py") else next(around, found)).span()
    return None


def _replacing(code: Code, line: Line, span: tuple[int, int]) -> str:
    """Return a variable such as SHOP_DB, if the code puts its value in the place of this plain path."""
    holder = re.search(r"(\w+) *:?= *$", line.text[: span[0]])
    if not holder or not re.fullmatch(r"""["'][\w./-]+["'];?\s*""", line.text[span[0] :]):
        return ""
    texts = code.rows(line.file)
    for each in code.reads:
        if each.file == line.file and servers.in_production([each.name]) and each.name.endswith(("_DB", "_DATABASE")):
            near = "\n".join(texts[each.line - 1 : each.line + 1])
            value = re.search(r"(\w+)(?:, \w+)? *:?= *os\.", near)
            if value and re.search(rf"(?m)\b{holder[1]} = {value[1]};?\s*$", near):
                return each.name
    return ""


def _by_literal(code: Code, proposal: Proposal, line: Line, span: tuple[int, int], name: str) -> None:
    expression = line.text[slice(*span)]
    text = _content(re.findall(edits.STRING, expression)[-1])
    is_whole = bool(re.fullmatch(edits.STRING, expression)) and not re.search(r"[/+]\s*$|join\(", line.text[: span[0]])
    if "instance_path" in line.text or (
        text.startswith("sqlite:///") and _has_instance_folder(code, text) and is_whole
    ):
        keep(proposal, folders.flask_instance(code))
    elif not (is_whole and _kept_in_place(code, proposal, text, line.file)) and keep(proposal, DATA):
        if re.search(r"\+\s*$", line.text[: span[0]]) and "sqlite:///" not in line.text[: span[0]][-16:]:
            proposal.loses_sqlite = True
            proposal.loss(f"the SQLite database of {line}; let the code keep it in {DATA}")
            return
        name += "_URL" if text.startswith(("sqlite", "file:")) and ":" in text else ""
        proposal.config(name, _moved(text, name), WHAT)
        if line.file.endswith(".prisma"):
            value = f'env("{name}")'
        else:
            value = edits.lookup(code, proposal, line.file, name, expression)
        edits.replace(proposal, line, span, value, dangers.marked("or each restart DELETES the database"))


def _has_instance_folder(code: Code, url: str) -> bool:
    """Flask-SQLAlchemy puts a relative path into the instance folder from version 3 on."""
    is_old = re.search(r"""(?i)flask.sqlalchemy(==|~=|"\nversion = ")[012]\.""", code.listed)
    is_relative = re.fullmatch(r"sqlite:///(\./)?[\w.-]+", url)
    return code.uses("flask-sqlalchemy") and bool(is_relative) and not is_old


def _kept_in_place(code: Code, proposal: Proposal, text: str, file: str) -> bool:
    """Keep the folder of a plain path, if it has no code."""
    path = _parts(text)[1]
    if re.search(r"[{$%]", path) or (
        not path.startswith("/") and (file.endswith(".prisma") or text.startswith("file:"))
    ):
        return False
    folder = posixpath.dirname(posixpath.normpath(posixpath.join(code.image.workdir, path)))
    return folders.can_be_data(code, folder) and keep(proposal, folder)


def _moved(text: str, name: str) -> str:
    """Return the value of a variable. Ours names the same file when `init` runs again, after the code has changed."""
    start, _, options = _parts(text)
    file = f"app{name.removeprefix(_VARIABLE).removesuffix('_URL')}.db" if name.startswith(_VARIABLE) else _file(text)
    return f"{start}{DATA}/{file}{'' if re.search('[{$%]', options) else options}"


def _file(text: str) -> str:
    name = re.findall(r"[\w.-]+", _parts(text)[1])[-1:]
    return name[0] if name and name[0].strip(".") else "app.db"


def _parts(text: str) -> tuple[str, str, str]:
    found = _URL.fullmatch(text)
    return (found[1] or "", found[2], found[3] or "") if found else ("", text, "")


def _content(literal: str) -> str:
    return literal.removeprefix("f")[1:-1]
