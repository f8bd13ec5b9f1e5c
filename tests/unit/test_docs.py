"""Test that the documentation matches the code."""

from __future__ import annotations

import dataclasses
import re
import textwrap
from pathlib import Path

import yaml

import utopia.cli
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.cli import command_names
from utopia import definition
from utopia.errors import Exit

PAGES = sorted(
    page
    for pattern in ("*.md", "docs/*.md", "examples/**/README.md", "packaging/*/README.md")
    for page in paths.CHECKOUT.glob(pattern)
)


def prose(page: Path) -> str:
    """Return a page without its fenced code, where `#` starts no heading."""
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def anchors(page: Path) -> set[str]:
    """Return the anchors of a page's headings, as GitHub spells them."""
    headings = re.findall(r"(?m)^#+ (.+)", prose(page))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page: Path) -> list[str]:
    """Return the targets of a page's relative links and pictures."""
    targets = re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
    return [target for target in targets if not re.match(r"[a-z]+:", target)]


def broken_links(page: Path) -> list[str]:
    """Return the links of a page whose file or heading is missing."""
    broken = []
    for link in links(page):
        name, _, anchor = link.partition("#")
        target = page.parent / name if name else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    return broken


def test_every_relative_link_leads_to_a_file_and_a_heading() -> None:
    assert [f"{page.relative_to(paths.CHECKOUT)}: {link}" for page in PAGES for link in broken_links(page)] == []


def test_a_missing_file_or_heading_is_a_broken_link(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text(
        "# What is `a.b`?\n```\n# comment\n[code](no.md)\n```\n"
        "[`a`](#what-is-ab) [b](page.md) [c](https://example.com/) [d](page.md#comment) ![e](gone.png)\n"
    )
    assert broken_links(page) == ["page.md#comment", "gone.png"]


def test_the_index_of_the_readme_has_every_page() -> None:
    index = (paths.CHECKOUT / "README.md").read_text().partition("\n## Documentation\n")[2]
    assert [page.name for page in paths.CHECKOUT.glob("docs/*.md") if f"(docs/{page.name})" not in index] == []


def test_the_error_catalogue_has_every_exit_status() -> None:
    text = (paths.CHECKOUT / "docs" / "errors.md").read_text()
    rows = dict(re.findall(r"^\| (\d+) \| ([A-Z_]+) \|", text, re.MULTILINE))
    assert rows == {str(int(status)): status.name for status in ExitStatus}


def test_the_documentation_lists_every_command() -> None:
    text = (paths.CHECKOUT / "docs" / "commands.md").read_text()
    assert [name for name in command_names() if f"`bootstrap {name}" not in text] == []


def test_the_readme_shows_what_the_first_deployment_prints() -> None:
    transcripts = yaml.safe_load((paths.CHECKOUT / "tests/unit/utopia/cli/transcripts/deploy.yaml").read_text())
    [shown] = [each["screen"] for each in transcripts["transcripts"] if each["title"].endswith("as in README.md")]
    assert textwrap.indent(shown, "    ") in (paths.CHECKOUT / "README.md").read_text()


def test_the_guide_of_utopia_has_every_exit_status_and_command() -> None:
    text = (paths.CHECKOUT / "docs" / "utopia.md").read_text()
    rows = dict(re.findall(r"^\| (\d+) \| ([A-Z_]+) \|", text, re.MULTILINE))
    assert rows == {str(int(status)): status.name for status in Exit}
    assert [name for name in utopia.cli.command_names() if f"`utopia {name}" not in text] == []


def test_the_guide_of_utopia_explains_every_setting() -> None:
    text = (paths.CHECKOUT / "docs" / "utopia.md").read_text()
    example = text.partition("All settings:\n\n```yaml\n")[2].partition("```")[0]
    settings = example.replace("tcp: 15432  ", "# tcp: 15432")  # host names exclude it
    settings = settings.replace("data: /var", "# data: /var")  # `processes` excludes it
    settings = settings.replace("\nbackup: ", "\n# backup: ")  # it needs `data`
    app = definition.read(settings.replace("instances: 1 ", "instances: 0 "), "utopia.yaml", "prod")
    page = (paths.CHECKOUT / "docs" / "builds.md").read_text()
    builds = page.partition("```yaml\n")[2].partition("```")[0]  # `image` excludes it
    shown = {*app.lines, *definition.read(builds, "utopia.yaml", "prod").lines, "tcp", "data", "backup"}
    unused = {field.name for field in dataclasses.fields(app)} - shown - {"lines", "cpu_capped"}  # no settings
    assert unused == set()
