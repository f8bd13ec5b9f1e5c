"""The commands of the manual's starting pages, for the tests that run them."""

import re
import shlex

from bootstrap.base import paths


def blocks(page):
    """Return the text of each block of shell commands."""
    text = (paths.CHECKOUT / "docs" / "start" / f"{page}.md").read_text()
    return re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def one_host(name, host):
    """Return the words of `init`, `cluster` and `status`, with the reader's own environment and host."""
    own = {"prod": name, "root@10.20.0.10": host}
    lines = blocks("own-machines")[0].splitlines()
    return [[own.get(word, word) for word in shlex.split(line, comments=True)] for line in lines]
