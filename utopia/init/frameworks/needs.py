"""Ask each framework of a project what it needs."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping
from itertools import islice
from typing import Any, NamedTuple

from utopia.init.dockerfiles import languages
from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import (
    django,
    entry_point,
    express,
    fastapi,
    flask,
    folders,
    go,
    logins,
    migrations,
    nextjs,
    other_writes,
    pages,
    public_values,
    python_servers,
    records,
    required,
    secret_keys,
    servers,
    sources,
    sqlite,
    tables,
    vite,
)
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal
from utopia.init.frameworks.result import Needs
from utopia_lib.model import names


class _Framework(NamedTuple):
    """`packages`: one of these dependencies shows it. Without any, the language does."""

    name: str
    language: str
    packages: tuple[str, ...]
    add: Callable[[Code, Proposal], None]


_FRAMEWORKS = (
    _Framework("Django", "Python", ("django", "wagtail"), django.add),
    _Framework("Flask", "Python", ("flask",), flask.add),
    _Framework("FastAPI", "Python", ("fastapi", "starlette"), fastapi.add),
    _Framework("Express", "Node", ("express",), express.add),
    _Framework("Next", "Node", ("next",), nextjs.add),
    _Framework("Vite", "Node", ("vite",), vite.add),
    _Framework("Go", "Go", (), go.add),
)
# Their clients send several requests that must reach the same process.
_STICKY = re.compile(r"socket\.io|sockjs|(flask|python)-socketio|streamlit|gradio|nicegui|.*/go-socket\.io")
_MODE = re.compile(r"((APP|FLASK|DJANGO|GO|FASTAPI)_)?(ENV|ENVIRONMENT|CONFIG)")


def of(
    project: Project,
    dockerfile: str,
    given: Mapping[str, Any],
    *,
    original: bool = False,
    only_web: bool = False,
    passed: Collection[str] = (),
    bamboo: bool = False,
    code: Code | None = None,
) -> Needs:
    """Return the needs. `dockerfile` has each instruction on one line, and `given` has settings of utopia.yaml.

    `code`: that of `code_of`, if it is read already. `Proposal` describes the other arguments.
    """
    code = code or code_of(project, dockerfile) or Code(project, "", dockerfile)
    proposal = Proposal(given, code.image.variables, original=original, only_web=only_web, passed=passed, bamboo=bamboo)
    if not only_web:  # the commands of a Compose file are meant for the entry point
        entry_point.add(code, proposal)
    if not code.language:
        return proposal.result()
    if code.unread:
        proposal.note(
            f"`init` reads {sources.MOST_OF_A_FILE // 1000} kB of a source file, "
            f"and {sources.MOST_CHARACTERS // 10**6} MB in all, "
            f"so it did not read all of {names.some(code.unread)}; check the variables and files used there"
        )
    used = (each for each in _FRAMEWORKS if each.language == code.language and _is_used(code, each))
    found = list(islice(used, 1 if code.language == "Python" else None))
    proposal.found += [each.name for each in found]
    is_own_server = not (code.is_site or only_web)
    has_database = is_own_server and "Django" not in proposal.found and _storage(code, proposal)
    for each in found:
        each.add(code, proposal)
    if code.language == "Python":
        python_servers.trust_edge(code, proposal)
        python_servers.check(code, proposal)
    if sticky := sorted(filter(_STICKY.fullmatch, code.packages)):
        proposal.edge("sticky", f"{sticky[0]} needs it with several instances")
    if code.language == "Node" and not only_web:
        public_values.add(code, proposal)
    pages.add(code, proposal)
    servers.keep_driver(code, proposal)
    secret_keys.keep_hashes(code, proposal)
    if has_database:
        migrations.add(code, proposal)
    if is_own_server:
        _any_server(code, proposal)
    elif not code.is_site:
        secret_keys.name_defaults(code, proposal)
    return proposal.result()


def code_of(project: Project, dockerfile: str) -> Code | None:
    """Return the code of the project's language, if it is a known one."""
    language = next(iter(languages.found(project)), "")
    return Code(project, language, dockerfile) if language in {each.language for each in _FRAMEWORKS} else None


def _is_used(code: Code, framework: _Framework) -> bool:
    if framework.language == "Python":  # it may come with another package, or with Debian's
        return bool(code.first(rf"^[ \t]*(from|import) ({'|'.join(framework.packages)})\b"))
    return not framework.packages or code.uses(*framework.packages)


def _storage(code: Code, proposal: Proposal) -> bool:
    """Add what Django has settings for. Return whether there is an SQL database."""
    has_server = servers.add_sql(code, proposal)
    has_file = not has_server and sqlite.add(code, proposal)
    folders.add_of_command(code, proposal)
    folders.add_uploads(code, proposal)
    records.add(code, proposal)
    secret_keys.replace_literals(code, proposal)
    tables.keep_rows(code, proposal)
    return has_server or has_file


def _any_server(code: Code, proposal: Proposal) -> None:
    servers.add_redis(code, proposal)
    secret_keys.add(code, proposal)
    if code.language == "Node":
        proposal.config("NODE_ENV", "production", "production mode")
    if code.first(r"""["']production["']"""):
        for name in (each.name for each in code.reads if _MODE.fullmatch(each.name)):
            proposal.config(name, "production", "production mode")
    logins.add(code, proposal)
    required.add(code, proposal)
    other_writes.add(code, proposal)
