"""Find login passwords with a default in the code. People must know such a password, so none is generated."""

from __future__ import annotations

import re

from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal
from utopia.init.frameworks.reads import Read

_PASSWORD = re.compile(r"(PASSWORD|PASSWD|PASSPHRASE|PASSCODE|(^|_)PASS|_PWD?)$|^(ADMIN|AUTH)_(TOKEN|PIN)$")
_OF_ANOTHER_SERVER = re.compile(
    r"(^|_)(DB|PG)|DB_|DATABASE|POSTGRES|SQL|MONGO|REDIS|VALKEY|RABBIT|AMQP|BROKER|MQTT|ELASTIC|NEO4J|SMTP|MAIL|LDAP"
)
_SWITCH = re.compile(r"(?i)true|false|yes|no|on|off|0|1")


def defaults(code: Code) -> list[Read]:
    """Return one place for each such variable. Never print its `default`."""
    found: dict[str, Read] = {}
    for each in code.reads:
        if _PASSWORD.search(each.name) and not _OF_ANOTHER_SERVER.search(each.name):
            default = code.image.variables.get(each.name) or each.default or _later_default(code, each)
            if default and not _SWITCH.fullmatch(default):
                found.setdefault(each.name, each._replace(default=default))
    return list(found.values())


def risk(read: Read) -> str:
    """Return the start of the warning."""
    return f"{read.name} ({read.file}:{read.line}) keeps its default, so every reader of the code knows this password"


def add(code: Code, proposal: Proposal) -> None:
    """Warn of each password that gets no value."""
    for each in defaults(code):
        if not (proposal.has(each.name) or proposal.is_passed(each.name)):
            proposal.danger(f"{risk(each)}; add it to `secrets`, and run `utopia secret set {each.name}`")


def _later_default(code: Code, read: Read) -> str:
    """Return the text that a condition in the next lines uses for an empty variable."""
    text = "\n".join(code.rows(read.file)[read.line - 1 : read.line + 5])
    if not (assigned := re.match(r"\s*(?:(?:if|let|var|const) )?([\w.]+)(?:, \w+)? *:?=", text)):
        return ""
    name = re.escape(assigned[1])
    replaced = rf"\bif\b[^\n]*?[{{:)]\s*{name} *="
    returned = rf'(?:\b{name} == "" \{{|\bnot {name}:|\(!{name}\)(?: \{{)?|\breturn {name}\b[\s;}}]*?)\s*return'
    found = re.search(rf"""(?:{replaced}|{returned}) *(["'`])(.*?)\1""", text)
    return found[2] if found else ""
