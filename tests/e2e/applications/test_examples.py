"""Each example deploys twice in CI. Those for Spring Boot, Rails and PHP work in a browser, over HTTPS."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from clients import real_browser
from labs.applications import Application

from bootstrap.base import paths
from bootstrap.topology.model import Cluster

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.timeout(1800)]

HTTPS = 10443  # published by the environment `local`
AUTHORITIES = Path("/usr/local/share/ca-certificates")
NOTES = ["<b>Tea</b> & 'Käse'", "after the restart"]
MISSING_PAGE = "fetch('/missing', {headers: {Accept: 'text/html'}}).then(async got => [got.status, await got.text()])"
INTERNALS = re.compile(r"Routing Error|Rails\.root|org\.springframework|Stack trace|Apache/\d")


def trust_this_machines_authorities(folder: Path) -> None:
    """Let Maven reach a package mirror that has its own authority."""
    shutil.copytree(AUTHORITIES, folder / "authorities")
    file = folder / "Dockerfile"
    trust = f"COPY authorities {AUTHORITIES}\nRUN update-ca-certificates\n"
    file.write_text(file.read_text().replace(" AS build\n", f" AS build\n{trust}"))


@pytest.fixture(autouse=True)
def in_ci(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CI", "true")


def deploy_again(app: Application) -> None:
    """Deploy a change that replaces all instances."""
    labels = yaml.safe_load((app.folder / "utopia.yaml").read_text()).get("labels", {})
    assert "Nothing to change" not in app.write(labels=labels | {"round": "2"}).utopia("deploy")


@pytest.mark.parametrize(
    "names", [["web", "worker"], ["guestbook/db", "guestbook"], ["orders"]], ids=lambda each: each[-1]
)
def test_the_other_examples_deploy_twice(local: Cluster, tmp_path: Path, names: list[str]) -> None:
    copy = shutil.copytree(paths.CHECKOUT / "examples", tmp_path / "examples")
    apps = [Application(local.env, copy / name) for name in names]
    try:
        for each in apps:
            each.utopia("deploy")
        for each in apps:
            deploy_again(each)
    finally:
        for each in reversed(apps):
            each.utopia("remove --yes", status=None)
        leftovers = {"guestbook/db": "data remove --yes", "orders": "database remove --yes orders-postgres"}
        if names[0] in leftovers:
            apps[0].utopia(leftovers[names[0]], status=None)


@pytest.fixture(params=["spring-boot", "rails", "php"])
def app(request: pytest.FixtureRequest, local: Cluster, tmp_path: Path) -> Iterator[Application]:
    folder = shutil.copytree(paths.CHECKOUT / "examples" / request.param, tmp_path / request.param)
    if (folder / "pom.xml").exists():
        trust_this_machines_authorities(folder)
    made = Application(local.env, folder)
    settings = yaml.safe_load((folder / "utopia.yaml").read_text())
    yield made
    secrets = [f"secret unset {name}" for name in settings.get("secrets", [])]
    for words in ("remove --yes", f"database remove --yes {settings['name']}-postgres", *secrets):
        made.utopia(words, status=None)


@pytest.fixture
def page() -> Iterator[Any]:
    with real_browser.chromium() as browser:
        yield browser.new_context(ignore_https_errors=True).new_page()


def send(page: Any, note: str) -> str:
    """Send the form, and return the target of its redirect."""
    page.fill("[name=text]", note)
    with page.expect_navigation(), page.expect_response(lambda answer: answer.request.method == "POST") as sent:
        page.click("button")
    assert sent.value.status in (302, 303), page.content()
    return str(sent.value.headers["location"])


def test_a_form_is_saved_and_stays_on_https(app: Application, page: Any) -> None:
    address = re.findall(rf"https://[\w-]+\.localhost:{HTTPS}", (app.folder / "README.md").read_text())[0] + "/"
    app.utopia("deploy")
    assert int(app.utopia("exec", "id", "-u")) != 0

    page.goto(address)
    assert page.evaluate("getComputedStyle(document.body).fontFamily") == "sans-serif"  # the style sheet was served
    assert send(page, NOTES[0]) == address
    assert page.locator("li").all_inner_texts() == NOTES[:1]
    assert {each["secure"] for each in page.context.cookies()} == {True}

    # The open form needs the same secret key in the new instances.
    app.utopia("restart")
    assert send(page, NOTES[1]) == address
    assert page.locator("li").all_inner_texts() == NOTES[::-1]

    app.utopia("job run", yaml.safe_load((app.folder / "utopia.yaml").read_text())["release"])  # safe to repeat
    status, text = page.evaluate(MISSING_PAGE)
    assert (status, INTERNALS.findall(text)) == (404, [])
    deploy_again(app)
