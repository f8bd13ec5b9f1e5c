"""Read Django's settings without running them."""

from __future__ import annotations

import ast
import posixpath
import re
import warnings
from collections.abc import Iterator
from typing import NamedTuple

from utopia.init.dockerfiles.project import search
from utopia.init.frameworks import reads
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.sources import SETTINGS_MODULE

SWITCH = "DJANGO_PRODUCTION"  # of the lines that we ask for
ROOT = "/<project>"  # stands for the project's folder in a path
_DEEPEST = 8  # of names that refer to others


class _Assignment(NamedTuple):
    """`is_whole`: it replaces the value. `conditions`: the tests of the `if` statements around it."""

    file: str
    value: ast.expr
    is_whole: bool
    conditions: tuple[ast.expr, ...]


class Settings:
    """The module that production uses, with those that it imports by `*`. `file` is empty if it was not found.

    `searches`: without a `chosen` module, one named `production` wins over the default.
    """

    def __init__(self, code: Code, manage: str, chosen: str, *, searches: bool) -> None:
        self._code, self._root = code, posixpath.dirname(manage)
        starters = [name for name in code.files if name.endswith(("/wsgi.py", "/asgi.py"))]
        self.defaults = {
            found for name in (manage, *starters) if (found := search(SETTINGS_MODULE, code.files.get(name, "")))
        }
        modules = sorted(self.defaults, key=lambda each: ("prod" not in each, each))
        self.module = chosen or (self._for_production(modules) if searches else "") or next(iter(modules), "")
        self.file = self._file(self.module, self._root)
        self._assignments: dict[str, list[_Assignment]] = {}
        self._seen: set[str] = set()
        try:
            self._load(self.file)
        except (SyntaxError, ValueError, RecursionError, MemoryError):  # perhaps of a newer Python
            self.file = ""

    def has(self, name: str) -> bool:
        """Return whether the name is assigned."""
        return bool(self._of(name))

    def text(self, name: str, *, with_conditions: bool = True) -> str:
        """Return the code that decides the value, with that of the names in it."""
        texts, names = [], [name]
        for each in names:  # the list grows
            for assignment in self._of(each):
                for node in (assignment.value, *(assignment.conditions if with_conditions else ())):
                    texts.append(ast.unparse(node))
                    used = (inner.id for inner in ast.walk(node) if isinstance(inner, ast.Name))
                    names += [inner for inner in dict.fromkeys(used) if inner not in (*names, "env", "config", "DEBUG")]
        return "\n".join(texts)

    def variables(self, name: str) -> list[str]:
        """Return the environment variables in the value."""
        return list(dict.fromkeys(each.name for each in reads.of(".py", self.text(name, with_conditions=False))))

    def conditions(self, name: str) -> list[str]:
        """Return the tests on which the value depends."""
        tests = [test for each in self._of(name) for test in each.conditions]
        tests += [each.value.test for each in self._of(name) if isinstance(each.value, ast.IfExp)]
        return [ast.unparse(each) for each in tests]

    def reads(self) -> Iterator[reads.Read]:
        """Yield the variables that these files read."""
        return (each for each in self._code.reads if each.file in self._seen)

    def is_unused(self, file: str) -> bool:
        """Return whether a file has the settings of another environment."""
        return "settings/" in file and file not in self._seen

    def path(self, name: str, depth: int = 0) -> str:
        """Return a setting that is a path, or an empty text if that is unknown."""
        last = self._of(name)[-1:]
        found = self._path(last[0].value, last[0].file, depth + 1) if last and depth < _DEEPEST else ""
        return posixpath.normpath(found) if found and "?" not in found else ""

    def _path(self, node: ast.expr, file: str, depth: int) -> str:  # noqa: PLR0911 - one for each form
        """Return the path, with `?` for what is unknown."""

        def inner(each: ast.expr) -> str:
            return self._path(each, file, depth)

        match node:
            case ast.Constant(value=str(text)):
                return text
            case ast.Name(id=name):
                return f"{ROOT}/{file}" if name == "__file__" else self.path(name, depth) or "?"
            case ast.BinOp(left=left, op=ast.Div() | ast.Add() as operator, right=right):
                return inner(left) + ("/" if isinstance(operator, ast.Div) else "") + inner(right)
            case ast.Attribute(value=value, attr="parent"):
                return "?" if "?" in (path := inner(value)) else posixpath.normpath(f"{path}/..")
            case ast.Call(func=ast.Attribute(value=value, attr="resolve" | "absolute")):
                return inner(value)
            case ast.Call(func=function, args=[first, *more]):
                called, path = ast.unparse(function).rpartition(".")[2], posixpath.join(inner(first), *map(inner, more))
                if called in ("join", "Path", "str", "abspath", "realpath", "normpath"):
                    return path
                return posixpath.dirname(path) if called == "dirname" and "?" not in path else "?"
        return "?"

    def _of(self, name: str) -> list[_Assignment]:
        """Return the assignments from the last one that certainly replaces the value."""
        found = self._assignments.get(name, [])
        certain = [at for at, each in enumerate(found) if each.is_whole and not each.conditions]
        return found[certain[-1] if certain else 0 :]

    def _for_production(self, modules: list[str]) -> str:
        for module in modules:
            for package in (module, module.rpartition(".")[0]):
                for name in ("production", "prod") if "settings" in package else ():
                    if self._file(f"{package}.{name}", self._root):
                        return f"{package}.{name}"
        return ""

    def _file(self, module: str, folder: str) -> str:
        path = posixpath.normpath(posixpath.join(folder, module.replace(".", "/")))
        return next((name for name in (f"{path}.py", f"{path}/__init__.py") if name in self._code.files), "")

    def _load(self, file: str) -> None:
        if file and file not in self._seen:
            self._seen.add(file)
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # of escapes in the developer's texts
                self._walk(ast.parse(self._code.project.text(file)).body, file, ())

    def _walk(self, body: list[ast.stmt], file: str, conditions: tuple[ast.expr, ...]) -> None:
        for node in body:
            match node:
                case ast.ImportFrom(module=module, names=[ast.alias(name="*")], level=level):
                    folder = posixpath.join(posixpath.dirname(file), *[".."] * (level - 1)) if level else self._root
                    self._load(self._file(module or "", folder))
                case ast.If(test=test) if SWITCH in ast.unparse(test):
                    self._walk(node.body, file, conditions)
                case ast.If(test=test):
                    self._walk([*node.body, *node.orelse], file, (*conditions, test))
                case ast.Try():
                    self._walk(node.body, file, conditions)
                case (
                    ast.Assign(targets=[target, *_], value=value)
                    | ast.AnnAssign(target=target, value=ast.expr() as value)
                    | ast.AugAssign(target=target, value=value)
                    | ast.Expr(value=ast.Call(func=target) as value)
                ):
                    name = search(r"^(\w+)", ast.unparse(target))
                    is_all = ast.unparse(target) in (name, "DATABASES['default']")
                    is_new = not re.search(rf"\b{name}\b(?!['\"])", ast.unparse(value))
                    is_whole = is_all and is_new and isinstance(node, ast.Assign | ast.AnnAssign)
                    self._assignments.setdefault(name, []).append(_Assignment(file, value, is_whole, conditions))
