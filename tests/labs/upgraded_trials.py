"""A preview and a waiting canary that an older release creates, before today's tool upgrades their platform."""

import json
import shutil
from contextlib import ExitStack, contextmanager

from loads import canary_app
from loads.steady_client import SteadyClient

from labs.applications import Application
from labs.lab import say, wait_for

LIVE, CANARY, PREVIEW = "tried.localhost", "tried--canary.localhost", "tried-preview--pr-1.localhost"
VERSIONS = {LIVE: "old", CANARY: "new", PREVIEW: "branch"}
SETTINGS = {
    **{"name": "tried", "team": "trials", "instances": 1, "memory": 64, "port": 8080, "health": "/health"},
    **{"files": {"/app.py": "canary_app.py"}, "command": ["python3", "-S", "/app.py"]},
    "update": {"watch": 0, "canary": "0%", "promote": "manual"},  # with a share, a busy computer could fail it
}


class UpgradedTrials:
    """One application with three versions, each at its own host name."""

    def __init__(self, lab, folder):
        self.lab, self.app = lab, Application(lab.name, folder / "tried")
        self.app.write(**SETTINGS, image=f"127.0.0.1:1051{lab.number}/base/debian:latest")
        shutil.copy(canary_app.__file__, self.app.folder)

    def create(self):
        for host, words in ((LIVE, "deploy"), (PREVIEW, "preview pr-1"), (CANARY, "deploy")):
            self.app.write(config={"VERSION": VERSIONS[host]})
            self._old(words)
            self.lab.await_page(host, VERSIONS[host])

    @contextmanager
    def answering(self):
        """Fail if a request fails in the block, or gets the answer of another version."""
        with ExitStack() as stack:
            clients = {host: stack.enter_context(self._users(host)) for host in VERSIONS}
            yield
        for host, client in clients.items():
            say(f"{host}: {client.summary()}")
            client.expect_no_failure()
            assert set(client.seen.bodies) == {VERSIONS[host]}

    def finish(self):
        """Both are as they were. Today's tool promotes the canary, and deletes the preview."""
        assert {host: self.lab.page(host) for host in VERSIONS} == VERSIONS
        canary = self.app.document("status", status=None)["canary"]
        assert (canary["release"], canary["stage"]) == (2, "waiting")
        self.app.utopia("promote 2")
        self.lab.await_page(LIVE, VERSIONS[CANARY])

        assert self._previews() == ["pr-1"]
        assert self.app.document("preview pr-1 --end")["deleted"]
        assert self._previews() == []
        wait_for("only the application is left", lambda: self._deployed() == ["/trials/tried"], within=90)
        wait_for("the preview has no route", lambda: self.lab.page(PREVIEW) != VERSIONS[PREVIEW], within=90)

    def _users(self, host):
        return SteadyClient(self.lab.edge, 80, host, timeout=30, pause=1)

    def _previews(self):
        return [each["name"] for each in json.loads(self._old("preview --list --json"))["previews"]]

    def _deployed(self):
        return [each["id"] for each in self.lab.marathon.get("/v2/apps?id=/trials/")["apps"]]

    def _old(self, words):
        return self.lab.old.run("utopia", *words.split(), cwd=self.app.folder).expect().out
