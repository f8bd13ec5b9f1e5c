"""The dashboard's forms change real instances, through the edge. The tests build on each other."""

import re
import secrets
from contextlib import closing
from html import unescape
from urllib.parse import urlencode

import pytest
from clients.browser import HTML, Page, fields
from clients.marathon_api import IMAGE, SERVER
from labs import lab
from labs.applications import Application

from services.console.pages.session import COOKIE
from utopia_lib.console import connection, environments

pytestmark = [pytest.mark.e2e, pytest.mark.nightly, pytest.mark.usefixtures("local")]

TEAM, PERSON = "e2e-forms", "dev8"
APP = f"{TEAM}/clicked"
UPDATE = {"watch": 0, "stop": "1s"}


class Browser:
    def __init__(self, token=""):
        self.environment, self.cookie = environments.chosen(lab.NAME), f"{COOKIE}={token}"

    def ask(self, path, form=None):
        headers = {**HTML, "Cookie": self.cookie, "Origin": self.environment.url}
        headers["Content-Type"] = "application/x-www-form-urlencoded"
        with closing(connection.opened(self.environment.url, self.environment.ca, 120)) as edge:
            answer = edge.ask("GET" if form is None else "POST", path, form and urlencode(form).encode(), headers)
            page = Page(answer.status, answer.read().decode(), answer.headers)
        assert page.status in (200, 303), page.text
        self.cookie = page.headers.get("Set-Cookie", self.cookie).partition(";")[0]
        return self.ask(page.headers["Location"]) if page.status == 303 else page

    def send(self, path, **typed):
        """Open a page, and send its last form."""
        page = self.ask(path)
        action = re.match(r'[^>]*action="([^"]+)"', page.html.rpartition("<form ")[2])
        return self.ask(unescape(action[1]) if action else path, fields(page) | typed)


@pytest.fixture(scope="module")
def app(local, tmp_path_factory):
    made = Application(lab.NAME, tmp_path_factory.mktemp("forms"))
    made.write(name="clicked", team=TEAM, image=IMAGE, command=["sh", "-c", SERVER], port=8080, health="/")
    made.write(cpu=0.05, memory=32, update=UPDATE, secrets=["KEY"], config={"VERSION": "old"})
    made.utopia("secret set KEY", given="first")
    made.utopia("deploy")
    yield made
    for words in ("preview trial --end", "remove --yes", "secret unset KEY", f"admin people remove {PERSON}"):
        made.utopia(words, status=None)


@pytest.fixture(scope="module")
def browser():
    return Browser()


def finished(app):
    return lab.wait_for("the result", lambda: app.document("releases")["releases"][0]["result"], within=180, every=2)


def variable(app, name):
    return app.utopia("exec", "sh", "-c", f"echo ${name}").strip()


def test_an_invited_person_logs_in(app, browser):
    invited = Browser(browser.environment.token).send("/people/invite", name=PERSON, teams=TEAM)
    password = secrets.token_hex(16)
    browser.send(re.search(r"/welcome/\S+", invited.text)[0], password=password)
    assert PERSON in browser.send("/login", name=PERSON, password=password).text


def test_a_restart_brings_the_new_secret(app, browser):
    browser.send(f"/apps/{APP}/secrets/set", secret="KEY", value="second\r\n")
    browser.send(f"/apps/{APP}/restart")
    assert (finished(app), variable(app, "KEY")) == ("live", "second")


def test_a_canary_is_stopped_and_the_next_is_promoted_and_rolled_back(app, browser):
    app.write(update={**UPDATE, "canary": 0}, config={"VERSION": "new"})
    for action, version in (("stop", "old"), ("promote", "new"), ("rollback", "old")):
        if action != "rollback":
            app.utopia("deploy")
        browser.send(f"/apps/{APP}/{action}")
        finished(app)
        assert variable(app, "VERSION") == version, action


def test_a_preview_is_deleted(app, browser, marathon):
    app.utopia("preview trial")
    browser.send(f"/previews/{TEAM}/trial/delete")
    lab.wait_for("its end", lambda: not app.document("preview --list")["previews"], within=180, every=2)
    assert [each["id"] for each in marathon.get(f"/v2/apps?id=/{TEAM}/")["apps"]] == [f"/{APP}"]


def test_it_is_scaled_and_removed(app, browser, marathon):
    browser.send(f"/apps/{APP}/scale?instances=2")
    assert "Nothing to change" in app.utopia("scale 2 --wait 3m")
    assert len(marathon.running(f"/{APP}")) == 2
    browser.send(f"/apps/{APP}/remove")
    lab.wait_for("its removal", lambda: not marathon.get(f"/v2/apps?id=/{TEAM}/")["apps"], within=180, every=1)
