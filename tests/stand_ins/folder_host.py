"""A host that is a folder, for the program of `bootstrap uninstall`. Only its programs for files really run."""

from __future__ import annotations

import subprocess

from bootstrap.operations.uninstall.on_host import steps
from bootstrap.operations.uninstall.on_host.host import Host

SINCE = 1_700_000_000


class FolderHost(Host):
    """`old`: paths from before the platform. `answers`: the start of a command -> its output. `ran`: other commands."""

    def __init__(self, folder):
        super().__init__(str(folder))
        self.old, self.answers, self.ran = set(), {}, []

    def put(self, files):
        """Create files. A path that ends with a slash is a folder, and a content that starts with `->` is a link."""
        for path, content in files.items():
            self.at(path).parent.mkdir(parents=True, exist_ok=True)
            if path.endswith("/"):
                self.at(path).mkdir(exist_ok=True)
            elif content.startswith("->"):
                self.at(path).symlink_to(self.at(content[2:]) if content[2:] != "/dev/null" else "/dev/null")
            else:
                self.at(path).write_text(content)

    def mount(self, *paths):
        rows = [f"1 1 8:{number} / {path} rw" for number, path in enumerate(("/", *paths))]
        self.put({"/proc/self/mountinfo": "\n".join(rows)})

    def files(self):
        """Return all files and links with their content."""
        found = [path for path in self.find("/**") if self.link(path) or not self.at(path).is_dir()]
        return {path: self.text(path) for path in found if not path.startswith("/proc/")}

    def uninstall(self, order, names=("services", "rules", "files", "packages", "rest")):
        return [steps.run(self, name, "node-1", order) for name in names][-1]

    def link(self, path):
        return super().link(path).removeprefix(self.root)

    def born(self, path):
        return SINCE - 1 if path in self.old else SINCE

    def has(self, program):
        return False

    def attempt(self, *words, seconds=60):
        if words[0] in ("rm", "du"):
            assert all(word.startswith(("-", f"{self.root}/")) for word in words[1:]), words
            return super().attempt(*words, seconds=seconds)
        self.ran.append(line := " ".join(words))
        answer = next((text for start, text in self.answers.items() if line.startswith(start)), "")
        return subprocess.CompletedProcess(words, 0, answer, "")
