"""Gather the evidence in a project: its source files, dependencies, variables and start command."""

from __future__ import annotations

import posixpath
import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import cached_property
from itertools import accumulate, compress, count, product
from typing import NamedTuple

from utopia.init.dockerfiles import python_managers
from utopia.init.dockerfiles.project import Document, Project, UnclearError
from utopia.init.frameworks import image, reads, signs, sources
from utopia.init.frameworks.reads import Read

_SUFFIXES = {
    "Python": (".py",),
    "Node": (".js", ".mjs", ".cjs", ".ts", ".mts", ".jsx", ".tsx", ".vue", ".svelte", ".astro", ".prisma"),
    "Go": (".go",),
}
_NOT_SERVING = re.compile(
    r"(^|/)(test_[^/]*|tests\.py|conftest\.py)$|[._](test|spec|min|d)\.\w+$|(^|/)(dist|site-packages)/"
    r"|(^|/)build/.*js$"
)
_ASIDE = re.compile(
    r"_*tests?_*|e2e|cypress|docs?|examples?|build|coverage|generated"
)  # unless the application is there
_EXAMPLE = re.compile(r"\.?env[._-](\w+\.)?(example|sample|template|dist|defaults?)|\.?(example|sample|template)\.env")
_ASSIGNS = r"^[ \t]*(?:(?:const|let|var) )?(\w+) *:?= *(.*)"
_OPTION = re.compile(r"""(?<!\S)--?(\w[\w.-]*)(?:=| +)["']?([^\s"';|-][^\s"';|]*)""")
_DEPTH, _MOST_WORDS = 5, 4


class Line(NamedTuple):
    """A line of a source file, and the match in it."""

    file: str
    number: int
    text: str
    match: re.Match[str]

    @property
    def indent(self) -> str:
        """Return the blanks at its start."""
        return self.text[: len(self.text) - len(self.text.lstrip())]

    def __str__(self) -> str:
        """Return its place."""
        return f"{self.file}:{self.number}"


class Code:
    """The code of one language. `dockerfile` has each instruction on one line."""

    def __init__(self, project: Project, language: str, dockerfile: str) -> None:
        self.project, self.language, self.dockerfile = project, language, dockerfile
        self.image = image.of(dockerfile)
        self.last_stage = re.split(r"(?im)^FROM ", dockerfile)[-1]
        self._first: dict[tuple[str, str], Line | None] = {}
        self._rows: dict[str, list[str]] = {}
        self._values: dict[str, dict[str, list[str]]] = {}

    @property
    def files(self) -> dict[str, str]:
        """Return the text of each source file, the shallowest first. Comments and generated lines are blank."""
        return self._sources.texts

    @property
    def unread(self) -> list[str]:
        """Return the source files that a limit has cut or left out."""
        return self._sources.unread

    def twin(self) -> Code:
        """Return the same code without reading its files again. It can forget other reads."""
        made = Code(self.project, self.language, self.dockerfile)
        vars(made).update(_sources=self._sources, _lowered=self._lowered)
        return made

    def rows(self, file: str) -> list[str]:
        """Return the lines of a source file."""
        if file not in self._rows:
            self._rows[file] = self.files[file].split("\n")
        return self._rows[file]

    @cached_property
    def _sources(self) -> sources.Sources:
        environments = tuple(name.removesuffix("pyvenv.cfg") for name in self.project.having("*/pyvenv.cfg"))
        names = [
            name
            for name in self.project.below("*.*", _DEPTH)
            if name.endswith(_SUFFIXES[self.language])
            and not (_NOT_SERVING.search(name) or name.startswith(environments) or self._is_aside(name))
        ]
        return sources.read(self.project, names, f"{self.dockerfile}\n{self.start}")

    def _is_aside(self, file: str) -> bool:
        """Return whether a file is in a folder of tests, examples or the like."""
        parts = file.split("/")[:-1]
        folders = ["/".join(parts[: at + 1]) for at, part in enumerate(parts) if _ASIDE.fullmatch(part)]
        return not all(each in self._own_folders for each in folders)

    @cached_property
    def _own_folders(self) -> set[str]:
        """Return the folders that have the application, whatever their names are."""
        files = self.project.below("manage.py", 2)[:1]
        for root in (each.removesuffix("manage.py") for each in files[:]):
            found = self.project.having(*(f"{root}*/{name}" for name in ("wsgi.py", "asgi.py", "apps.py")))
            default = self.project.text(f"{root}manage.py")
            files += [each for each in found if "test" not in (name := each.split("/")[-2]) or f"{name}." in default]
        words = [word for word in re.findall(r"[\w./:-]+", self.start) if re.search(r"\w[./:]\w", word)]
        files += [re.sub(r"[.:]", "/", word).lstrip("/") for word in words]  # a path, or a module of Python
        return {"/".join(parts[:end]) for parts in (each.split("/") for each in files) for end in range(1, len(parts))}

    @cached_property
    def package(self) -> Document:
        """Return package.json. A broken one is left to the build, which names the line."""
        with suppress(UnclearError):
            return self.project.json("package.json")
        return Document("package.json", {})

    @property
    def _members(self) -> Iterator[Document]:
        """Yield each package.json of a workspace."""
        is_workspace = self.package.find("workspaces") or self.project.having("pnpm-workspace.yaml")
        for name in self.project.below("package.json", 2)[1:] if is_workspace else ():
            with suppress(UnclearError):
                yield self.project.json(name)

    @cached_property
    def manager(self) -> python_managers.Manager | None:
        """Return what installs Python's packages, if it is a known one."""
        with suppress(UnclearError):
            return python_managers.of(self.project, self.project.toml("pyproject.toml"))
        return None

    @cached_property
    def listed(self) -> str:
        """Return the text that names Python's packages with their versions."""
        lists = self.project.text(*self.project.below("requirements*.txt", 2))
        return f"{lists}\n{self.manager.listed}" if self.manager else lists

    @cached_property
    def packages(self) -> frozenset[str]:
        """Return the names of the dependencies."""
        if self.language == "Node":
            return frozenset(name for each in (self.package, *self._members) for name in dependencies(each))
        if self.language == "Go":
            return frozenset(
                re.findall(r"(?m)^(?:require)?[ \t]+(\S+?)(?:/v\d+)? v\S+", sources.plain(self.project.text("go.mod")))
            )
        if self.manager and self.manager.packages - {""}:
            return self.manager.packages
        listed = self.project.text("Pipfile", *self.project.below("requirements*.txt", 2))
        installed = " ".join(re.findall(r"pip3? install(.*)", self.dockerfile)).split()
        names = (re.match(r"[\w.-]*", each.strip("\"' ")) for each in [*listed.splitlines(), *installed])
        return frozenset(re.sub(r"[_.]", "-", each[0].lower()) for each in names if each)

    @cached_property
    def reads(self) -> list[reads.Read]:
        """Return each place that reads a variable."""
        return [each for name in self._having(reads.SIGNS) for each in reads.of(name, self.files[name])]

    @cached_property
    def examples(self) -> dict[str, str]:
        """Return the values in files such as .env.example, also of the folders of a workspace."""
        files = [name for name in self.project.below("*env*", 1) if _EXAMPLE.fullmatch(posixpath.basename(name))]
        return _assigned(self.project.text(*reversed(files)))

    @cached_property
    def samples(self) -> dict[str, str]:
        """Return the values of the examples and of .env, which show the form that the code expects."""
        return _assigned(self.project.text(".env")) | self.examples

    @cached_property
    def start(self) -> str:
        """Return the command of the container, and the scripts that it names."""
        text = f"{self.image.entrypoint} {self.project.command or self.image.command}"
        for name in re.findall(r"\b(?:npm|pnpm|yarn) (?:run )?([\w:-]+)", text):
            text += "".join(f"\n{self.package.get(str, 'scripts', each)}" for each in (f"pre{name}", name))
        names = {posixpath.basename(word) for word in text.split() if re.search(r"\.sh$|entrypoint$|/start$", word)}
        scripts = [
            file for name in sorted(names) if re.fullmatch(r"[\w.-]+", name) for file in self.project.below(name, 3)
        ]
        return sources.plain(f"{text}\n{self.project.text(*scripts)}")

    @cached_property
    def options(self) -> dict[str, str]:
        """Return the value of each option in the container's command, by its name without dashes."""
        found = _OPTION.findall(image.filled(self.start, self.image.variables))
        return {name: value for name, value in found if "$" not in value}

    @cached_property
    def reads_by_line(self) -> dict[tuple[str, int], list[Read]]:
        """Return the variables that each line of each file reads."""
        found: dict[tuple[str, int], list[Read]] = {}
        for each in self.reads:
            found.setdefault((each.file, each.line), []).append(each)
        return found

    @property
    def is_site(self) -> bool:
        """Return whether Node only builds files, which a web server then serves."""
        has_server = bool(re.search("nginx|caddy|httpd", self.last_stage))
        return self.language == "Node" and has_server and "node" not in self.start

    def uses(self, *names: str) -> bool:
        """Return whether one of these is a dependency."""
        return not self.packages.isdisjoint(names)

    def is_pinned(self, name: str) -> bool:
        """Return whether a package of Python has an upper limit."""
        limit = r'(\[[\w,]*\])?("\nversion| *(==|~=|[<>=0-9., ]*<))'
        return bool(re.search(rf'(?im)(^[ \t"]*|name = "){name}{limit}', self.listed))

    def lines(self, pattern: str, file: str = "") -> Iterator[Line]:
        """Yield the lines that match, of one file or of all."""
        # A search of the whole text could run from each line to the end of the file.
        search = re.compile(pattern).search
        for name in [file] if file else self._having(signs.of(pattern)):
            rows = self.rows(name)
            for at in compress(count(), map(search, rows)):
                if found := search(rows[at]):
                    yield Line(name, at + 1, rows[at], found)

    def _having(self, texts: tuple[str, ...]) -> list[str]:
        """Return the files that may have one of these texts in any case. Without texts, return all."""
        names, (whole, ends) = list(self.files), self._lowered
        places = set() if texts else set(range(len(names)))
        for text in texts:
            at = whole.find(text)
            while at >= 0:
                places.add(place := bisect_right(ends, at))
                at = whole.find(text, ends[place])
        return [names[place] for place in sorted(places)]

    @cached_property
    def _lowered(self) -> tuple[str, list[int]]:
        """Return all files as one text in lower case, and where each one ends."""
        texts = [signs.lowered(text) for text in self.files.values()]
        return "".join(texts), list(accumulate(map(len, texts)))

    def first(self, pattern: str, file: str = "") -> Line | None:
        """Return the first line that matches. Asking again costs nothing."""
        if (pattern, file) not in self._first:
            self._first[pattern, file] = next(self.lines(pattern, file), None)
        return self._first[pattern, file]

    def values(self, file: str, name: str) -> list[str]:
        """Return the different expressions that a file assigns to a name."""
        if file not in self._values:
            found: dict[str, list[str]] = {}
            for key, value in dict.fromkeys(line.match.groups() for line in self.lines(_ASSIGNS, file)):
                found.setdefault(key, []).append(value)
            self._values[file] = found
        return self._values[file].get(name, [])

    def is_imported(self, file: str) -> bool:
        """Return whether another file seems to import this one."""
        stem = posixpath.splitext(posixpath.basename(file))[0]
        return any(each != file for each in self._importers.get("-".join(re.findall(r"\w+", stem)[:_MOST_WORDS]), ()))

    @cached_property
    def _importers(self) -> dict[str, set[str]]:
        """Return the files that have a name in an import. A name may have several words, as in init-db."""
        found: dict[str, set[str]] = {}
        for line in self.lines(r"\b(?:import|require|from)\b(.*)|^\s+([\w.-]+),?$"):
            for path in re.findall(r"[\w.@+-]+", line.match[1] or line.match[2] or ""):
                words = re.findall(r"\w+", path)
                spans = product(range(len(words)), range(1, _MOST_WORDS + 1)) if line.match[1] else [(0, _MOST_WORDS)]
                for start, length in spans:
                    found.setdefault("-".join(words[start : start + length]), set()).add(line.file)
        return found

    @cached_property
    def code_folders(self) -> set[str]:
        """Return the paths of the image that are code or migrations, and each folder above them."""
        migrations = [] if self.language == "Go" else self.project.below("*.sql", 3)  # Go needs neither in the image
        return _with_parents([self.image.workdir, *map(self.image.place, [*self.files, *self.unread, *migrations])])

    @cached_property
    def filled_folders(self) -> set[str]:
        """Return the files that the image gets from the project, and each folder above them."""
        return _with_parents(map(self.image.place, self.project.below("*.*", 3)))

    def forget_reads(self, is_unused: Callable[[str], bool]) -> None:
        """Leave out the variables of files that production does not load."""
        self.reads[:] = [each for each in self.reads if not is_unused(each.file)]
        vars(self).pop("_defaults", None)

    @cached_property
    def _defaults(self) -> dict[str, str]:
        return {each.name: each.default for each in reversed(self.reads) if each.default}

    def default(self, name: str) -> str:
        """Return a usual value of a variable: its default in the code, or else its sample."""
        return self._defaults.get(name) or self.image.variables.get(name, "") or self.samples.get(name, "")


def dependencies(package: Document) -> list[str]:
    """Return the names in one package.json."""
    return [*package.get(dict, "dependencies"), *package.get(dict, "devDependencies")]


def _assigned(text: str) -> dict[str, str]:
    found = re.findall(r"""(?m)^(?:export +)?(\w+) *= *(?:"([^"\n]*)"|'([^'\n]*)'|([^#\n]*))""", text)
    return {name: "".join(values).strip() for name, *values in found}


def _with_parents(paths: Iterable[str]) -> set[str]:
    split = (path.split("/") for path in paths)
    return {"/".join(parts[:end]) or "/" for parts in split for end in range(1, len(parts) + 1)}
