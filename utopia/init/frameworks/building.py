"""Find out what the build of a generated Dockerfile needs from the framework."""

from __future__ import annotations

import re

from utopia.init.dockerfiles.project import Building, Project
from utopia.init.frameworks import migrations, needs, public_values
from utopia.init.frameworks.proposal import DATA

_SCHEMES = {"postgres": "postgres", "mariadb": "mysql", "redis": "redis"}
_NO_SERVER = "localhost:1"


def of(project: Project, dockerfile: str) -> Building:
    """Return the needs of the build. `dockerfile`: a first draft, with each instruction on one line."""
    if not (code := needs.code_of(project, dockerfile)) or code.language == "Go":
        return Building()
    needed = needs.of(project, dockerfile, {}, code=code.twin())
    # A build loads the settings, but has neither secrets nor databases. "1" also passes as a number or a switch.
    values = {each.name: "1" for each in code.reads if each.is_required and re.search("settings", each.file)}
    values |= dict.fromkeys(needed.variables, "1")
    values |= {name: value.replace(f"{DATA}/", "/tmp/") for name, value in needed.settings.get("config", {}).items()}  # noqa: S108
    for name, written in needed.settings.get("databases", {}).items():
        values[name] = f"{_SCHEMES[written if isinstance(written, str) else written['engine']]}://build@{_NO_SERVER}/0"
    for name in ("FORWARDED_ALLOW_IPS", "NODE_ENV", "HOSTNAME", "AUTH_TRUST_HOST"):
        values.pop(name, None)
    if code.language == "Python":
        return Building(stand_ins=dict(sorted(values.items())), collects=bool(code.first(r"^[ \t]*STATIC_ROOT\b")))
    is_new = migrations.has_prisma_8(code)
    sign, first = ("prisma.config.*", "prisma contract emit") if is_new else ("*.prisma", "prisma generate")
    return Building(
        arguments=public_values.names(code),
        stand_ins=dict(sorted(values.items())),
        first=first if code.uses("prisma") and code.project.below(sign, 3) else "",
        keeps_tools=bool(migrations.of_node(code)),
    )
