"""Find the keys with which an application signs its own sessions and tokens. A random value fits those."""

from __future__ import annotations

import re

from utopia.init.frameworks import edits
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import Proposal

# With any other word, as in STRIPE_SECRET_KEY, the value comes from a third party.
_OWN = frozenset(
    {"SECRET", "KEY", "APP", "DJANGO", "FLASK", "WTF", "CSRF", "SESSION", "COOKIE", "JWT", "AUTH", "NEXTAUTH", "BETTER"}
)
_OF_TOKENS = frozenset({"TOKEN", "ACCESS", "REFRESH", "RESET", "PASSWORD"})
_SETTING = (
    r"""(?:\bsecret_key|\b(?:JWT_)?SECRET_KEY["'\]]*|\b(?:JWT|SESSION)_SECRET|\b(?:jwt|session)Secret)(?:: *\w+)?"""
)
_RANDOM = r"os\.urandom\(\d+\)(?:\.hex\(\))?|secrets\.token_\w+\(\d*\)"
_FIXED = rf"{_SETTING} *:?= *b?{edits.STRING}"
_LITERAL = rf"(?:{_SETTING} *:?[=:] *(?:\[\]byte\()?|\bsecret: *)(b?{edits.STRING}|{_RANDOM})"


def is_own(code: Code, name: str) -> bool:
    """Return whether a variable is a key that only this application uses."""
    words = set(name.split("_")) - {"", "SECURITY"}  # a group of settings, as in SECURITY__SECRET_KEY
    has_tokens = any(re.search("jwt|jose|jsonwebtoken", each) for each in code.packages)
    is_key = "SECRET" in words or name in ("JWT_KEY", "SESSION_KEY")
    return is_key and words <= _OWN | (_OF_TOKENS if has_tokens else set()) and name != "SECRET_ACCESS_KEY"


def add(code: Code, proposal: Proposal) -> None:
    """Generate the keys that the code reads."""
    for each in code.reads:
        if is_own(code, each.name):
            proposal.secret(each.name)


def keep_hashes(code: Code, proposal: Proposal) -> None:
    """Ask for a bcrypt that passlib can use. The server starts without it, but each login fails."""
    may_fail = code.uses("passlib") and not code.is_pinned("bcrypt")
    if may_fail and code.first(r"""["']bcrypt["']|passlib\.hash import.*bcrypt"""):
        edits.install(code, proposal, "bcrypt<5", "because passlib needs it, and fails with later versions")


def name_defaults(code: Code, proposal: Proposal) -> None:
    """Name the keys that would keep the value in the code. For Compose, no key is generated."""
    for each in code.reads:
        if each.default and is_own(code, each.name) and not proposal.has(each.name):
            proposal.danger(
                f"{each.name} keeps its default of {each.file}:{each.line}, so its readers can forge logins; "
                f"add it to `secrets`, and run `openssl rand -hex 32 | utopia secret set {each.name}`"
            )
    if not any(is_own(code, each.name) for each in code.reads) and (line := code.first(_FIXED)):
        proposal.danger(
            f"{line} has a fixed secret key, so its readers can forge logins; let it read the variable SECRET_KEY, "
            "add that to `secrets`, and run `openssl rand -hex 32 | utopia secret set SECRET_KEY`"
        )


def replace_literals(code: Code, proposal: Proposal) -> None:
    """Ask for a variable in the place of a key that is in the code, or that each process draws for itself."""
    has_sessions = code.uses("express-session", "cookie-session", "@fastify/session")
    fields = {(each.file, each.line) for each in code.reads}
    for line in code.lines(_LITERAL):
        is_field = (line.file, line.number) in fields
        is_session = has_sessions and code.first(r"""(?i)session(["']\))?\(""", line.file)
        if is_field or (line.match[0].startswith("secret:") and not is_session):
            continue
        name = (
            "JWT_SECRET" if "jwt" in line.match[0][: line.match.start(1) - line.match.start()].lower() else "SECRET_KEY"
        )
        proposal.secret(name)
        if re.search(rf"\$\{{?{name}\b", code.start):  # the start script passes it on
            continue
        value = edits.lookup(code, proposal, line.file, name)
        why = f"to keep the key secret and the same in each process. On your machine, then set {name} too"
        edits.replace(proposal, line, line.match.span(1), value, why)
