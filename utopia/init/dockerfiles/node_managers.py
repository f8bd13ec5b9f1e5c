"""Find out how a Node project installs its dependencies: with npm, pnpm or Yarn, and in which version."""

from __future__ import annotations

from dataclasses import dataclass

from utopia.init.dockerfiles import versions
from utopia.init.dockerfiles.project import Document, Project, UnclearError, search

_LOCKS = {
    "pnpm": ("pnpm-lock.yaml",),
    "yarn": ("yarn.lock",),
    "npm": ("npm-shrinkwrap.json", "package-lock.json"),
    "bun": ("bun.lock", "bun.lockb"),
}
_PNPM_OF_LOCK = {"5.3": "6", "5.4": "7", "6.0": "8", "6.1": "8"}
_YARN_OF_LOCK = {"4": "2", "5": "3", "6": "3"}


@dataclass(frozen=True, slots=True)
class Manager:
    """`tool`: the package that contains it, unless the image has it. Node has no Corepack since version 25.

    `no_scripts` and `no_development` are options of `install`. `resolves`: programs find modules only through it.
    """

    name: str
    lock: str
    tool: str
    install: str
    no_development: str = ""
    no_scripts: str = "--ignore-scripts"
    resolves: bool = False


def of(project: Project, package: Document) -> Manager:
    """Return the manager that package.json names, or else that of the lock file. Raise UnclearError."""
    name, _, wanted = package.get(str, "packageManager").partition("+")[0].partition("@")
    name = name or _implied(project, package)
    if name not in ("npm", "pnpm", "yarn"):
        cause = f"the project uses {name[:40]!r}, but only npm, pnpm and Yarn are known"
        raise UnclearError(cause, "if it also runs on Node, create a lock file with one of them")
    lock = next(iter(project.having(*_LOCKS[name])), "")
    wanted = (
        wanted or package.get(str, "volta", name) or next((each.tag for each in versions.pins(project, (), name)), "")
    )
    wanted, allowed = "".join(wanted.split()), package.get(str, "engines", name)
    if name == "npm":
        is_minimum = allowed.startswith((">", "*")) and "<" not in allowed  # the newest npm may refuse this Node
        wanted = wanted or ("" if is_minimum else " ".join(allowed.split()))
        return Manager(name, lock, wanted and f"npm@{wanted}", "npm ci" if lock else "npm install", "--omit=dev")
    wanted = wanted or versions.within(allowed, package.name, [_writer(project, name)]).tag
    frozen = f"{name} install{' --frozen-lockfile' if lock else ''}"
    if name == "pnpm" or wanted.partition(".")[0] == "1":
        return Manager(name, lock, f"{name}@{wanted}", frozen, "--prod" if name == "pnpm" else "--production")
    settings = project.text(".yarnrc.yml")
    return Manager(
        name,
        lock,
        "yarn@1"
        if search(r"^(yarnPath):", settings)
        else f"@yarnpkg/cli-dist@{wanted}",  # it starts the project's copy
        frozen.replace("--frozen-lockfile", "--immutable"),
        no_scripts="--skip-builds" if wanted.startswith("2") else "--mode=skip-build",
        resolves=search(r"^nodeLinker:\W*([\w-]+)", settings) in ("", "pnp"),
    )


def _implied(project: Project, package: Document) -> str:
    locked = [name for name, locks in _LOCKS.items() if project.having(*locks)]
    known = [name for name in locked if name != "bun"]
    if known[1:]:
        cause = f"there are lock files of {' and '.join(known)}"
        raise UnclearError(cause, "delete the outdated one, or set `packageManager` in package.json")
    return [*locked, *(name for name in _LOCKS if package.find("engines", name)), "npm"][0]


def _writer(project: Project, name: str) -> str:
    """Return the major version that writes the format of the lock file."""
    text = project.text(*_LOCKS[name])
    if name == "pnpm":
        return _PNPM_OF_LOCK.get(search(r"^lockfileVersion:\W*([0-9.]+)", text), "10")
    form = search(r"^__metadata:\s+version: ([0-9]+)", text)
    return _YARN_OF_LOCK.get(form, "4") if form else "1"
