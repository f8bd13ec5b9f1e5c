"""What Flask needs."""

from __future__ import annotations

import re
import shlex

from utopia.client.screen import dangers
from utopia.init.dockerfiles.project import search
from utopia.init.frameworks import edits, migrations, python_servers, tables
from utopia.init.frameworks.code import Code, Line
from utopia.init.frameworks.proposal import Proposal


def add(code: Code, proposal: Proposal) -> None:
    """Add its settings."""
    created = code.first(r"^[ \t]*(\w+) *= *(?:flask\.)?Flask\(.*\)\s*$")
    is_told = python_servers.trust_edge(code, proposal)
    if created and not (is_told or code.first(r"\bProxyFix\(")):
        app = created.match[1]
        lines = ("from werkzeug.middleware.proxy_fix import ProxyFix", f"{app}.wsgi_app = ProxyFix({app}.wsgi_app)")
        edits.after(proposal, created, "so that Flask notices HTTPS", *lines)
    if not re.search("gunicorn|uwsgi|waitress|uvicorn", code.start):
        _without_debugger(code, proposal)
    if not code.uses("flask-compress"):
        proposal.edge("compress", "Flask does not compress")
    if proposal.only_web:
        return
    if code.first(r"\.from_prefixed_env\(\)"):
        proposal.secret("FLASK_SECRET_KEY")
    if code.uses("flask-migrate") and code.project.below("versions/*.py", 3):
        target = tables.flask_app(code) or (code.image.relative(created.file) if created else "")
        is_known = not target or "FLASK_APP" in code.image.variables or "FLASK_APP" in code.project.text(".flaskenv")
        if not is_known:
            proposal.config("FLASK_APP", target, "for the command `flask`")
        migrations.release(code, proposal, "flask db upgrade")
    elif created:
        _create_tables(code, proposal, created)


def _without_debugger(code: Code, proposal: Proposal) -> None:
    """The development server's debugger shows the code, and offers a shell."""
    proposal.config("FLASK_DEBUG", "0", "no debugger", over_image=True)
    if "--debug" in code.start:
        proposal.danger("the command has --debug, which shows visitors Flask's debugger; remove it")
    for line in code.lines(r"\.run\(.*\bdebug *= *(True)") if "flask run" not in code.start else ():
        edits.replace(proposal, line, line.match.span(1), "False", dangers.marked("or visitors get Flask's debugger"))


def _create_tables(code: Code, proposal: Proposal, created: Line) -> None:
    """A server such as Gunicorn never runs what is below `if __name__ == "__main__"`."""
    for file, text in code.files.items():
        before, _, main = text.partition("\nif __name__")
        if ".create_all()" not in main:
            continue
        module = code.image.relative(file).removesuffix(".py").replace("/", ".")
        if "corn" in code.start and "create_all(" not in before and module.replace(".", "_").isidentifier():
            database, app = search(r"^[ \t]*(\w+)\.create_all\(\)", main), search(r"(\w+)\.(?:run|app_context)\(", main)
            if database and re.search(rf"(?m)^({app or created.match[1]} *=|from .* import)", before):
                app = app or created.match[1]
                script = f"import {module} as m; m.{app}.app_context().push(); m.{database}.create_all()"
                migrations.release(code, proposal, f"python3 -c {shlex.quote(script)}")
                return
