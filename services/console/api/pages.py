"""Plain HTML pages for browsers. They need no script and load nothing."""

from __future__ import annotations

from html import escape
from urllib.parse import urlsplit

from aiohttp import web

from services.console.errors import ConsoleError

_PAGE = """<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>{title}</title>
<style>
body {{ font: 16px/1.5 system-ui, sans-serif; max-width: 44rem; margin: 3rem auto; padding: 0 1rem; }}
pre {{ background: #f2f2f0; padding: .8rem 1rem; overflow-x: auto; }}
input, button {{ font: inherit; padding: .4rem .6rem; }}
</style>
<h1>{title}</h1>
{body}
"""
_POLICY = ("default-src 'none'", "style-src 'unsafe-inline'", "form-action 'self'", "frame-ancestors 'none'")
_HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "; ".join(_POLICY),
    "Referrer-Policy": "no-referrer",  # the address of an invitation is a secret
    "X-Content-Type-Options": "nosniff",
}


def page(title: str, body: str, status: int = 200) -> web.Response:
    """Return a page. `body` is HTML."""
    text = _PAGE.format(title=escape(title), body=body)
    return web.Response(status=status, text=text, content_type="text/html", headers=_HEADERS)


def start(environment: str, url: str, wheel: str) -> str:
    """Return the text of the start page."""
    install = _install(environment, url, wheel) if wheel else ""
    return (
        f"<p>This is the console of the platform <b>{escape(environment)}</b>. "
        "With <code>utopia</code> you deploy, watch and roll back applications.</p>"
        f"{install}<p>Log in, and deploy from a folder with a Dockerfile:</p>"
        f"{_commands(_login(url), 'utopia init', 'utopia deploy')}"
        '<p>Or <a href="/login">log in here</a> and look at your applications.</p>'
        "<p>No account yet? An operator can send you a link.</p>"
    )


def _install(environment: str, url: str, wheel: str) -> str:
    """Return the steps for a machine that has only Python and curl.

    `pip --cert` would replace the CAs that pip needs for PyPI. And unlike curl, pip may not know names below localhost.
    """
    prepare = _commands("python3 -m venv ~/.venvs/utopia", ". ~/.venvs/utopia/bin/activate")
    download = _commands(f"curl --fail --cacert ca.crt -O {wheel}", f"pip install ./{wheel.rpartition('/')[2]}")
    ca = (
        "the file <code>ca.crt</code> of this platform, also for <code>utopia login --ca ca.crt</code>. "
        f"Operators have it in <code>~/.local/state/utopia/{escape(environment)}/ca/</code>."
    )
    first = f"<p>Install the command line in a virtual environment (Debian needs python3-venv for it):</p>{prepare}"
    if _is_lab(url):
        return f"{first}<p>You need {ca}</p>{download}"
    direct = _commands(f"pip install {wheel}")
    return f"{first}{direct}<p>If pip does not trust the certificate, you need {ca}</p>{download}"


def _login(url: str) -> str:
    return f"utopia login {url}" + (" --ca ca.crt" if _is_lab(url) else "")


def _is_lab(url: str) -> bool:
    return (urlsplit(url).hostname or "").endswith(".localhost")


def password_form(name: str, least: int) -> str:
    """Return the form of an invitation."""
    return (
        f"<p>Your name on this platform is <b>{escape(name)}</b>.</p>"
        '<form method="post">'
        f'<input type="hidden" name="username" autocomplete="username" value="{escape(name)}">'
        f'<p><label>Password, at least {least} characters<br><input type="password" name="password" '
        f'autocomplete="new-password" minlength="{least}" required autofocus></label></p>'
        "<p><button>Save</button></p></form>"
    )


def first_steps(url: str, name: str) -> str:
    """Return what to do after the choice of a password."""
    return (
        f"<p>Your password is saved. Log in as <b>{escape(name)}</b>:</p>{_commands(_login(url))}"
        '<p><a href="/install">How to install <code>utopia</code></a></p>'
        '<p><a href="/login">Log in here</a></p>'
    )


def error(problem: ConsoleError) -> web.Response:
    """Return the page for an error."""
    lines = [*problem.lines, problem.cause, *problem.next_steps]
    body = "".join(f"<p>{escape(line)}</p>" for line in lines if line)
    return page(problem.what, body, problem.http)


def _commands(*lines: str) -> str:
    return f"<pre>{escape(chr(10).join(lines))}</pre>"
