"""What the templates of Django and Vite create works in a browser, after `init`, its advice and `deploy`.

The templates are fetched for each run. Debian's packages take the place of the public base images.
"""

import re
import shutil
import ssl
import subprocess
import sys
from contextlib import contextmanager

import pytest
from clients import real_browser
from labs.applications import Application
from samples import source_folders

from bootstrap.base import engine
from utopia.client.machine import secrets
from utopia.init import source

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(1800)]

TEAM, REGISTRY, HTTPS = "frameworks", "127.0.0.1:10500", 10443  # published by the environment `local`
DJANGO, VITE_TEMPLATE, VITE = "Django==5.2.20", "create-vite@6.5.0", "6.3.5"  # later ones need more than Debian 12 has
# The build trusts what this machine trusts, because a package mirror may have its own authority.
BASE = """FROM $REGISTRY/base/debian{stage}
RUN apt-get update && apt-get install --yes --no-install-recommends {packages} && useradd --create-home node
COPY trusted.crt /etc/
ENV PIP_CERT=/etc/trusted.crt NODE_EXTRA_CA_CERTS=/etc/trusted.crt
ENV NPM_CONFIG_AUDIT=false NPM_CONFIG_FUND=false NPM_CONFIG_UPDATE_NOTIFIER=false"""
PACKAGES = {"python": "python3-venv python-is-python3", "node": "nodejs npm"}


def run(folder, *words):
    subprocess.run(words, cwd=folder, check=True, stdin=subprocess.DEVNULL, timeout=600)


def write_dockerfile(folder):
    """Write the files of `init`, with another base image."""
    draft = source.drafted(folder, "", REGISTRY)
    text = re.sub(
        r"FROM (python|node):\S+(.*)",
        lambda found: BASE.format(packages=PACKAGES[found[1]], stage=found[2]),
        draft.dockerfile,
    )
    assert all(image == "$REGISTRY/base/debian" for image in re.findall(r"(?m)^FROM (\S+)", text))
    source_folders.write(
        folder, {"Dockerfile": f"ARG REGISTRY={REGISTRY}\n{text}", ".dockerignore": draft.dockerignore}
    )
    shutil.copy(ssl.get_default_verify_paths().cafile, folder / "trusted.crt")


@contextmanager
def initialized(cluster, folder):
    """Yield the application after `init` and its advice. Remove it with its data and secrets at the end."""
    app, name = Application(cluster.env, folder), f"{TEAM}/{folder.name}"
    write_dockerfile(folder)
    try:
        source_folders.paste(folder, app.utopia(f"init --yes -a {name}"))
        yield app
    finally:
        for words in ("remove --yes", "data remove --yes", *(f"secret unset {each}" for each in secrets.read(name))):
            app.utopia(words, status=None)
        secrets.write(name, {})


@pytest.fixture(scope="module")
def browser():
    with real_browser.chromium() as running:
        yield running


@pytest.fixture
def page(browser):
    context = browser.new_context(ignore_https_errors=True)
    yield context.new_page()
    context.close()


def test_a_browser_logs_in_to_a_new_django_project(local, tmp_path, page):
    run(tmp_path, sys.executable, "-m", "pip", "install", "--quiet", "--target=tools", DJANGO)
    folder = source_folders.write(tmp_path / "diary", {"requirements.txt": f"{DJANGO}\n"})
    run(tmp_path / "tools", sys.executable, "-m", "django", "startproject", "diary", folder)
    address = f"https://diary.localhost:{HTTPS}"
    with initialized(local, folder) as app:
        app.utopia("deploy --local-secrets")
        create = "python manage.py createsuperuser --no-input --username admin --email admin@example.com"
        app.utopia("exec", "sh", "-c", f"DJANGO_SUPERUSER_PASSWORD=$(cat) {create}", given="tea-at-five")

        page.goto(f"{address}/admin/")
        page.fill("[name=username]", "admin")
        page.fill("[name=password]", "tea-at-five")
        with page.expect_navigation():
            page.click("[type=submit]")
        assert (page.url, "Site administration" in page.title()) == (f"{address}/admin/", True)
        assert page.evaluate("getComputedStyle(document.querySelector('#header')).display") == "flex"  # static files
        missing = page.goto(f"{address}/missing")
        assert (missing.status, "DEBUG" in missing.text()) == (404, False)

        # The session needs the same rows and the same secret key.
        (app.folder / "version").write_text("2")
        for words in ("restart", "deploy"):
            app.utopia(words)
            page.goto(f"{address}/admin/")
            assert "Site administration" in page.title()


def test_a_browser_gets_each_release_of_a_new_vite_project(local, tmp_path, page):
    engine.install({"npm": "npm"}, real_browser.quiet, why="Vite's template comes from npm")
    quietly = ("--no-audit", "--no-fund", "--no-update-notifier")
    run(tmp_path, "npm", "exec", "--yes", *quietly, "--", VITE_TEMPLATE, "poster", "--template", "vanilla")
    folder, address = tmp_path / "poster", f"https://poster.localhost:{HTTPS}"
    run(folder, "npm", "pkg", "set", *quietly, f"devDependencies.vite={VITE}")
    main = folder / "src" / "main.js"
    main.write_text(main.read_text() + "document.title = `first ${import.meta.env.VITE_API}`\n")
    (folder / ".env").write_text("VITE_API=/api\n")
    with initialized(local, folder) as app:
        app.utopia("deploy")
        caching = page.goto(f"{address}/any/route").headers["cache-control"].split()
        assert caching == ["no-cache", "private"]  # the edge adds the second with its sticky cookie
        page.click("#counter")
        assert (page.title(), page.inner_text("#counter")) == ("first /api", "count is 1")
        script = page.get_attribute("script[type=module]", "src")

        main.write_text(main.read_text().replace("first", "second"))
        app.utopia("deploy")
        page.goto(f"{address}/any/route")
        assert page.title() == "second /api"
        assert page.evaluate("path => fetch(path, {cache: 'reload'}).then(answer => answer.status)", script) == 404
