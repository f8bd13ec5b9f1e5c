"""The commands of the manual's starting pages, for the tests that run them."""

import re

from bootstrap.base import paths


def blocks(page):
    """Return the text of each block of shell commands."""
    text = (paths.CHECKOUT / "docs" / "start" / f"{page}.md").read_text()
    return re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def one_host(repository, host):
    """Return the README's commands for one host, with the reader's own values for its two placeholders."""
    text = (paths.CHECKOUT / "README.md").read_text()
    block = re.search(r"^    pip install .*?\n\n", text, re.MULTILINE | re.DOTALL)[0]
    block = block.replace("<this repository>", repository).replace("203.0.113.10", host)
    return [line.partition("#")[0].strip() for line in block.strip().splitlines()]
