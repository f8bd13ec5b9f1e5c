"""Chromium and `utopia login` log in through a real provider, at two real consoles with ZooKeeper."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from clients.real_browser import accessibility_problems, chromium, scripts
from labs.console_lab import HOST, ROOT, ConsoleLab
from real_servers.openid_provider import OpenIdProvider

pytestmark = pytest.mark.nightly


class Lab(ConsoleLab):
    """People reach the first console. The provider sends them back to it, wherever they began."""

    def __init__(self, folder, provider):
        super().__init__(folder, agents=1)
        self.provider, self.ca = provider, folder / "tls"

    def _console(self, number, port):
        if number == 1:
            self.url = f"https://{HOST}:{port}"
            self._settings = {"url": self.url, "login": self.provider.register(self.url)}
        return super()._console(number, port)


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    folder = tmp_path_factory.mktemp("company")
    with OpenIdProvider(folder) as provider, Lab(folder, provider) as started:
        provider.person("id-1", "dev7@example.com", "team-shop")
        for number in (0, 1):
            started.client(number)  # waits for its session with ZooKeeper
        yield started


@pytest.fixture(scope="module")
def browser():
    with chromium() as started:
        yield started


@pytest.fixture
def page(browser):
    context = browser.new_context(ignore_https_errors=True)
    context.set_default_timeout(60_000)
    context.route(lambda url: not url.startswith(f"https://{HOST}:"), lambda route: route.abort())  # the provider's CSS
    yield context.new_page()
    context.close()


def authorize(page):
    page.get_by_placeholder("sub").fill("id-1")
    page.get_by_role("button", name="Authorize").click()


def test_the_dashboard(lab, page):
    page.goto(f"{lab.url}/hosts")
    assert accessibility_problems(page, scripts()[1]) == []
    page.get_by_role("link", name="Log in with your company account").click()
    authorize(page)
    page.get_by_text("dev7, team shop").wait_for()
    assert page.url == f"{lab.url}/hosts"
    page.get_by_role("button", name="Log out").click()
    page.get_by_role("heading", name="Log in").wait_for()


def test_a_token_for_another_audience_shows_the_cause(lab, page):
    with lab.provider.faulty(claims={"aud": "another-client"}):
        page.goto(f"{lab.url}/login/company")
        authorize(page)
        page.get_by_text("the ID token is for another audience").wait_for()
    page.goto(f"{lab.url}/hosts")
    page.get_by_role("heading", name="Log in").wait_for()


def test_utopia_login_without_a_browser_of_its_own(lab, page, tmp_path):
    second = f"https://{HOST}:{lab.consoles[1].port}"
    command = [sys.executable, "-m", "utopia.cli", "login", second, "--ca", str(lab.ca), "--json"]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(
        command, cwd=ROOT, env={**os.environ, "XDG_CONFIG_HOME": str(tmp_path)}, text=True, **pipes
    ) as cli:
        link = next(line.strip() for line in cli.stderr if "?terminal=" in line)
        page.goto(link.replace(lab.url, second))
        authorize(page)
        code = page.locator("#code").text_content()
        assert accessibility_problems(page, scripts()[1]) == []
        output, errors = cli.communicate(code + "\n", timeout=60)
    assert cli.returncode == 0, errors
    assert json.loads(output)["person"] == {"name": "dev7", "teams": ["shop"], "operator": False}
    token = json.loads((tmp_path / "utopia" / "environments.json").read_text())["local"]["token"]
    logs = "".join(console.log.read_text() for console in lab.consoles)
    assert '"audit":"company login"' in logs
    assert [secret for secret in (code, token) if secret in logs] == []
