"""Pass the variables that a build writes into the pages. The image gets no .env file that would have them."""

from __future__ import annotations

import re

from utopia import env_file
from utopia._frameworks.code import Code
from utopia._frameworks.proposal import Proposal
from utopia._frameworks.result import Change
from utopia.rules.of_safety import looks_secret

_PUBLIC = re.compile(r"(VITE|NEXT_PUBLIC|REACT_APP|VUE_APP|GATSBY|NUXT_PUBLIC)_\w+")
_FILES = (".env", ".env.production")  # the later one wins; those with `.local` belong to one machine


def names(code: Code) -> list[str]:
    """Return the public variables that the code reads."""
    found = [each.name for each in code.reads] + re.findall(r"%(\w+)%", code.project.text("index.html"))
    return sorted({name for name in found if _PUBLIC.fullmatch(name)})


def add(code: Code, proposal: Proposal) -> None:
    """Put their values into `build.args`, and name those without one."""
    wanted = names(code)
    values: dict[str, str] = {}
    for file in filter(code.project.text, _FILES if wanted else ()):
        try:
            values |= env_file.read(code.project.text(file).encode(), wanted=wanted.__contains__, may_be_empty=True)
        except env_file.EnvFileError:
            proposal.note(f"{file} has lines that tools read in different ways, so the build gets none of its values")
    values = {name: value for name, value in values.items() if not looks_secret(name, value)}
    for name, value in values.items():
        proposal.argument(name, value, "the build writes it into the pages")
        if re.search(r"\b(localhost|127\.0\.0\.1)\b", value):
            proposal.note(f"build.args.{name} names localhost, which is the visitor's own computer; correct it")
    if missing := [name for name in wanted if name not in values and not code.image.variables.get(name)]:
        example = f"`build: {{args: {{{missing[0]}: VALUE}}}}`"
        proposal.note(
            f"the pages read {', '.join(missing)}, but the build has no value; add {example}. Visitors can read it"
        )
    lines = code.project.text("Dockerfile").splitlines()
    builds = [at for at, line in enumerate(lines, 1) if re.match(r"(?i)RUN .*\bbuild\b(?!-)", line)]
    if builds and (lacking := [name for name in wanted if not re.search(rf"\b{name}\b", code.dockerfile)]):
        proposal.change(
            Change(
                "Dockerfile", "so that `build.args` has an effect", tuple(f"ARG {name}" for name in lacking), builds[-1]
            )
        )
