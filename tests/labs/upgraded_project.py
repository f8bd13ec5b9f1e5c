"""A Compose project that an older release converts and deploys, before today's tool upgrades its platform."""

import json
import shutil
from contextlib import contextmanager

from loads import link_probe

from labs.applications import Application
from labs.lab import say

SITE, STORE = "-f site.utopia.yaml", "-f store.utopia.yaml"
COMPOSE = """
name: archive
x-probe: &probe
  build: .
  command: [python3, -S, /probe.py, serve]
  mem_limit: 64m
  cpus: 0.05
services:
  site: {<<: *probe, ports: ["80:8080"], depends_on: [store], environment: {WHO: front}}
  store: {<<: *probe, expose: [8080], volumes: ["rows:/rows"], environment: {WHO: store, PASSWORD: Old-Pass-123}}
volumes: {rows: {}}
"""


class UpgradedProject:
    """`site` calls `store`, which has a volume and a password."""

    def __init__(self, lab, folder):
        self.lab, self.app = lab, Application(lab.name, folder / "archive")
        self.app.folder.mkdir()
        shutil.copy(link_probe.__file__, self.app.folder / "probe.py")
        base = f"127.0.0.1:1051{lab.number}/base/debian"
        (self.app.folder / "Dockerfile").write_text(f"FROM {base}\nCOPY probe.py /\n")
        (self.app.folder / "compose.yaml").write_text(COMPOSE)

    def create(self):
        self._old("init --yes --no-pull --team composed")
        self._old("deploy --all --local-secrets")
        self._old(f"exec {STORE} -- touch /rows/first")
        self.expect_whole()

    @contextmanager
    def calling(self):
        """Fail if a call between its services fails in the block."""
        self._ask("localhost:8080/new/store:8080")
        yield
        (answers,) = json.loads(self._ask("localhost:8080/stop")).values()
        say(f"calls in the Compose project: {answers}")
        assert list(answers) == ["store 8080"]

    def finish(self):
        """Today's tool deploys the old files, and then its own conversion. Both are the same project."""
        self.app.utopia("deploy --all")
        self.expect_whole()
        for file in self.app.folder.glob("*utopia.yaml"):
            file.unlink()
        self.app.utopia("init --yes --no-pull --team composed")
        self.app.utopia("deploy --all")
        self.expect_whole()

    def expect_whole(self):
        assert self._ask("store:8080") == "store 8080"
        check = 'test "$PASSWORD" = Old-Pass-123 && ls /rows'
        assert self._old(f"exec {STORE} -- sh -c", check) == "first\n"

    def _ask(self, place):
        return json.loads(self._old(f"exec {SITE} -- python3 -S /probe.py call {place}"))[place]

    def _old(self, words, *more):
        return self.lab.old.run("utopia", *words.split(), *more, cwd=self.app.folder).expect().out
