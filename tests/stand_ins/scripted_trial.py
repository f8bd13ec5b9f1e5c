"""A trial that starts nothing, for tests of what `init` concludes."""

from dataclasses import replace

from utopia.init import trial
from utopia.init.trial import Observed, Trial

WEB = Observed(app="", state="listens", port=8080, ports=(8080,), is_http=True, path="/", status=200, peak=20)
WORKER = Observed(app="", state="runs", peak=20)
DONE = Observed(app="", state="finished", once=True, exit_status=0, peak=20)


def script(monkeypatch, *mains, notes=(), **others):
    """Let each trial observe the next main process, and then the last. Return the list that gets the subjects."""
    tried = []

    def run(subjects, *_, **__):
        app, main = subjects[0].app, mains[min(len(tried), len(mains) - 1)]
        tried.append(subjects[0])
        parts = ({"release": DONE} if app.release else {}) | {"web": main} | dict.fromkeys(app.processes, WORKER)
        return Trial(tuple(replace(each, app=app.id, process=name) for name, each in (parts | others).items()), notes)

    monkeypatch.setattr(trial, "run", run)
    return tried
