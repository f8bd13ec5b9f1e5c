"""The console serves the developers' manual, as a release renders it."""

import json
import re
import runpy
from urllib.parse import quote, urljoin

import pytest
from clients.browser import ask, login
from stand_ins.small_console import small_console

from bootstrap.artifacts import builders
from bootstrap.base import paths
from services.console.pages import manual
from services.console.pages.rendering import POLICY

render = runpy.run_path(str(paths.CHECKOUT / "packaging/services/manual.py"))["files"]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    made = tmp_path_factory.mktemp("release") / "manual"
    for name, content in render(paths.CHECKOUT / "docs").items():
        (made / name).parent.mkdir(parents=True, exist_ok=True)
        (made / name).write_bytes(content)
    (made.parent / "outside.json").write_text("{}")
    return made


@pytest.fixture
def console(folder, monkeypatch):
    monkeypatch.setattr(manual, "_FOLDER", folder)
    return small_console()


def test_each_page_opens_without_a_login_under_the_policy_and_its_links_work(console, folder):
    addresses = set(re.findall(r'href="(/docs/[^"]+)"', ask(console, "/docs").html))
    assert "/docs/reference/utopia-yaml" in addresses
    pages = {address: ask(console, address) for address in addresses}
    for address, page in pages.items():
        assert (page.status, page.headers["Content-Security-Policy"]) == (200, "; ".join(POLICY))
        article = page.html.partition("<article")[2].partition("</article>")[0]
        assert not re.search(r'<script|<style|style="|src="\w+:|&lt;!--', article)
        for link in re.findall(r'(?:href|src)="([^":]+)"', article):
            path, _, anchor = urljoin(address, link).partition("#")
            assert path in pages or (folder / path.removeprefix("/docs/")).is_file(), (address, link)
            assert not anchor or f'id="{anchor}"' in pages[path].html, (address, link)


def test_the_dashboard_links_to_it(console):
    assert 'href="/docs"' in ask(console, "/install", token=login(console)).html.partition("</header>")[0]


def test_the_search_leads_to_the_section(console):
    found = ask(console, "/docs?q=What+is+UPDATE.patience%3F").html
    assert 'href="/docs/reference/utopia-yaml#update"' in found
    assert "<mark>update.patience</mark>" in found
    ranked = re.findall(r'<h2><a href="([^"]+)', ask(console, "/docs?q=utopia+data+restore").html)
    assert ranked[0] == "/docs/reference/utopia#utopia-data-restore"


@pytest.mark.parametrize("query", ["patience xylophone", '"><i>x', "(a+)+[\\", "?", "\0"])
def test_a_query_stays_text(console, query):
    page = ask(console, f"/docs?q={quote(query)}")
    assert (page.status, "0 results" in page.text, "<i>" in page.html) == (200, True, False)


@pytest.mark.parametrize(
    ("address", "status"),
    [
        ("/docs/", 200),
        ("/docs/reference/openapi.json", 200),
        ("/docs/reference/utopia.md", 200),
        ("/docs/reference/bootstrap", 404),
        ("/docs/..%2Foutside.json", 404),
        ("/docs?q=" + "x" * 101, 400),
    ],
)
def test_addresses(console, address, status):
    assert ask(console, address).status == status


def test_a_console_without_rendered_pages_reports_that(tmp_path, monkeypatch):
    monkeypatch.setattr(manual, "_FOLDER", tmp_path)
    assert "this console has no manual" in ask(small_console(), "/docs").text


def test_markup_stays_text_and_pages_for_operators_are_named(tmp_path):
    (tmp_path / "develop").mkdir()
    (tmp_path / "develop/a.md").write_text("# A\n## A\n<b> [nodes](../operate/nodes.md#x)")
    assert json.loads(render(tmp_path)["pages.json"])["develop/a"]["html"].splitlines()[1:] == [
        '<h2 id="a-1">A</h2>',
        '<p>&lt;b&gt; <span title="In Utopia\'s repository: docs/operate/nodes.md">nodes</span></p>',
    ]


def test_a_changed_page_makes_another_release():
    assert paths.CHECKOUT / "docs/reference/utopia.md" in builders.BUILDERS["services"].inputs()
