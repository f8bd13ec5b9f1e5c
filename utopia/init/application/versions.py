"""Read from the log of a failed build or start that versions do not fit each other, and say what to change. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence

from utopia.init.dockerfiles.project import search

_AGAIN = "then run `utopia init` again"
_OLDER_PYTHON = (  # a sign in the log, and the last Python without it
    (r"from 'collections'|module 'collections' has no attribute", 9),
    (r"module 'inspect' has no attribute '(get|format)argspec'|module 'asyncio' has no attribute 'coroutine'", 10),
    (r"No module named '(distutils|imp|asyncore|\w+(\.\w+)*\.six\.moves)'|'ImpImporter'|'wrap_socket'", 11),
    (r"No module named '(cgi|crypt|imghdr|audioop)'|directly inherits TypingOnly|'recursive_guard'", 12),
)
_OLDER_PACKAGE = (  # a list that pins only the framework gets newer versions of these, which it cannot use
    (r"cannot import name '\w+' from 'werkzeug|Invalid hash method 'sha256'", "Werkzeug<2.3 Flask<2.3"),
    (r"cannot import name '\w+' from '(jinja2|itsdangerous|markupsafe)'", "Jinja2<3.1 itsdangerous<2.1 MarkupSafe<2.1"),
    (
        r"cannot import name '(Markup|escape|_\w+_ctx_stack|JSONEncoder)' from 'flask|'before_first_request'",
        "Flask<2.3",
    ),
    (r"module 'sqlalchemy' has no attribute '__all__'", "SQLAlchemy<2"),
    (r"`BaseSettings` has been moved", "pydantic<2"),
    (r"No module named 'pkg_resources'", "setuptools<81"),
    (r"password cannot be longer than 72 bytes", "bcrypt<4.1"),
    (r"numpy\.dtype size changed", "numpy<2"),
)
_PACKAGES = {  # by module: those with another name, or with a variant that needs no library of the system
    "psycopg": "psycopg[binary]",
    "psycopg_binary": "psycopg[binary]",
    "psycopg2": "psycopg2-binary",
    "dotenv": "python-dotenv",
    "yaml": "PyYAML",
    "PIL": "Pillow",
}
_OF_NODE = (
    (r"ERR_OSSL_EVP_UNSUPPORTED|envelope routines::unsupported", "ENV NODE_OPTIONS=--openssl-legacy-provider"),
    (r"npm (ERR!|error) (code )?ERESOLVE", "ENV npm_config_legacy_peer_deps=true"),
    (r'The engine "node" is incompatible', "ENV YARN_IGNORE_ENGINES=true"),
)
_OF_ONE_SYSTEM = r"py(pi)?win32|pywinpty|twisted.iocpsupport|windows.curses|python.magic.bin|pkg.resources"
_COMPILES = r"Failed (building|to build) |Getting requirements to build wheel.*error|metadata-generation-failed"
_LACKS_TOOLS = (
    r"'(gcc|g\+\+|cc)'|pg_config|pkg-config|mysql_config|Unknown compiler|gyp ERR! find Python|not found: make"
)
_OLDEST_PYTHON, _OLDEST_NODE = 8, 14


def advice(log: Sequence[str], dockerfile: str) -> tuple[str, tuple[str, ...]]:
    """Return the cause and the next steps. Without a known sign, both are empty."""
    text = "\n".join(line[:500] for line in log)
    base = search(r"(?i)^\s*FROM\s+(?:--\S+\s+)*(?:\S*/)?((?:python|node):[\w.-]+)", dockerfile)
    cause, step = _of_node(text, base) if base.startswith("node") else _of_python(text, base)
    return cause, (step, _AGAIN) if step else ()


def _of_python(text: str, base: str) -> tuple[str, str]:
    minor = int(search(r":3\.([0-9]{1,2})", base) or 99)
    for sign, last in _OLDER_PYTHON:
        if re.search(sign, text) and minor > last:
            return "a package is too old for this Python", _instead(base, f"python:3.{last}{_variant(base)}")
    for sign, pins in _OLDER_PACKAGE:
        if re.search(sign, text):
            lines = ", ".join(f"`{each}`" for each in pins.split())
            return "a package without a pin is too new for the rest", f"add to requirements.txt, a line each: {lines}"
    module = search(r"(?:ModuleNotFoundError|'binary' implementation): No module named '(\w+)'", text)
    if module and not re.search(_COMPILES, text):
        unknown = f"if {module} is no file of yours, add its package"
        step = f"add `{_PACKAGES[module]}`" if module in _PACKAGES else unknown
        return f"the image lacks {module}", f"{step} to your dependencies"
    return _of_installation(text, base, minor)


def _of_installation(text: str, base: str, minor: int) -> tuple[str, str]:
    if name := search(rf"(?i)No matching distribution found for ({_OF_ONE_SYSTEM})\b", text):
        return f"{name} belongs to the computer on which the list was made", f"delete {name} from your dependencies"
    if (needed := search(r"requires a different Python: \S+ not in '>= ?3\.([0-9]{1,2})\b", text)) and int(
        needed
    ) > minor:
        return "a package needs a newer Python", _instead(base, f"python:3.{needed}{_variant(base)}")
    if base and re.search(_COMPILES, text):
        if re.search(_LACKS_TOOLS, text) and base.endswith("slim"):
            return "a package must be compiled, and the slim image has no compiler", _instead(base, base[:-5])
        if minor > _OLDEST_PYTHON:
            older = f"python:3.{max(min(minor, 13) - 2, _OLDEST_PYTHON)}"
            return "probably a pinned package that is too old for this Python", _instead(base, older)
    return "", ""


def _of_checks(text: str) -> tuple[str, str]:
    """Name the way around checks that only a build runs, and not the development server."""
    cause = "the build checks the code more strictly than the development server"
    if "next build" in text and re.search(r"Type error: |Failed to type check|\d+:\d+ +Error: ", text):
        options = "typescript: {ignoreBuildErrors: true}, eslint: {ignoreDuringBuilds: true}"
        return cause, f"correct it, or add to next.config.js (a new one: `module.exports = {{...}}`): {options}"
    if "Image Optimization using the default loader is not compatible" in text:
        return "a static export has no server that resizes images", "add to next.config.js: images: {unoptimized: true}"
    if "vite build" in text and re.search(r"error TS[0-9]+", text):
        return cause, 'correct it, or write into the scripts of package.json: "build": "vite build"'
    return "", ""


def _of_node(text: str, base: str) -> tuple[str, str]:
    for sign, line in _OF_NODE:
        if re.search(sign, text):
            return "the packages are too old for this Node", f"in the Dockerfile, add below `FROM {base}`: {line}"
    if re.search(r"`npm ci` (command )?can only install", text):
        return "package-lock.json does not fit package.json", "in the Dockerfile, replace `npm ci` by `npm install`"
    if re.search(_LACKS_TOOLS, text) and base.endswith("slim"):
        return "a package must be compiled, and the slim image has no compiler", _instead(base, base[:-5])
    major = int(search(r":([0-9]{1,2})\b", base) or 24)
    if (
        re.search(r"gyp ERR! build error|ERR_PACKAGE_PATH_NOT_EXPORTED|Node Sass does not", text)
        and major > _OLDEST_NODE
    ):
        older = f"node:{max(major - 4, _OLDEST_NODE)}"
        return "probably a package that is too old for this Node", _instead(base, older)
    return _of_checks(text)


def _variant(base: str) -> str:
    return search(r"(-slim|-alpine)", base)


def _instead(base: str, other: str) -> str:
    return f"in the Dockerfile's line FROM, replace {base or 'the image'} by {other}"
