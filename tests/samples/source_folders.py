"""Folders of source code, and a developer who pastes what `init` prints."""

import re

_HEADING = re.compile(r"^(Replace line (\d+) of|Insert before line (\d+) of|Add to the end of) (\S+), .*:\n\n", re.M)


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def paste(folder, printed):
    """Follow each heading in the output, in its order. Return the changed files."""
    headings = list(_HEADING.finditer(printed))
    for heading in headings:
        new = re.split(r"\n\n(?=Replace |Insert |Add to |Run this|Created |next: |\Z)", printed[heading.end() :])[0]
        lines = (folder / heading[4]).read_text().splitlines()
        at = int(heading[2] or heading[3] or len(lines) + 1) - 1
        lines[at : at + bool(heading[2])] = new.splitlines()
        (folder / heading[4]).write_text("\n".join(lines) + "\n")
    return {heading[4] for heading in headings}
