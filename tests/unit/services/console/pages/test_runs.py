"""Starting a run from a page, and reading its output."""

from unittest import mock

from clients.browser import ask, fields, login
from stand_ins.simulated_runs import Platform

START, RUN = "/apps/shop/cart/jobs/run", "/apps/shop/cart/runs/manual-1"


def printing(stdout, stderr=b"", **settings):
    platform = Platform(**settings)
    platform.scheduler.add("manual-1")
    platform.sandboxes.write(platform.scheduler.launch("manual-1"), stdout, stderr)
    return platform, login(platform.console)


def test_a_form_starts_one_run_and_shows_its_warnings(monkeypatch):
    monkeypatch.setattr("services.console.rules.one_off.admit_run", mock.AsyncMock(return_value=["over the quota"]))
    platform = Platform()
    console, token = platform.console, login(platform.console)
    form = fields(ask(console, START, token=token))
    refused = ask(console, START, form | {"command": "x" * 20_000}, token=token)
    assert (refused.status, fields(refused)["command"]) == (400, "x" * 20_000)
    first, _ = (ask(console, START, form | {"command": "cd /app && make"}, token=token) for _ in range(2))
    assert [body["args"] for _, _, body in platform.scheduler.changes] == [["/bin/sh", "-c", "cd /app && exec make"]]
    address = first.headers["Location"]
    page = ask(console, address, token=token)
    assert ("Warning: over the quota" in page.text, "No output yet" in page.text) == (True, True)
    assert "Warning" not in ask(console, address.replace("quota", "moon"), token=token).text
    assert ask(console, f"/apps/shop/cart/runs/{form['id']}/stop", fields(page), token=token).status == 303
    assert platform.scheduler.changes[-1][:2] == ("DELETE", form["id"])


def test_output_is_text_and_can_be_private():
    platform, token = printing(b"\x1b[31m<b>red</b>\xff\n", b"oh no", private_teams=True)
    platform.scheduler.end("manual-1", "failed", 3)
    text = ask(platform.console, RUN, token=token).text
    assert "The command exited with status 3" in text
    assert "Standard output <b>red</b>\ufffd Standard error oh no" in text
    other = ask(platform.console, RUN, token=login(platform.console, "dev3", "pay")).text
    assert ("oh no" in other, "Only team shop" in other) == (False, True)


def test_a_long_output_shows_its_end():
    platform, token = printing((b"x" * 999 + b"\n") * 5000 + b"done\n")
    text = ask(platform.console, RUN, token=token).text
    assert ("only the end" in text, "x done" in text, len(text) < 70_000) == (True, True, True)


def test_a_silent_host_is_not_an_empty_output():
    platform, token = printing(b"lost")
    platform.scheduler.end("manual-1")
    platform.sandboxes.away = True
    text = ask(platform.console, RUN, token=token).text
    assert ("agent-01 does not answer" in text, "printed nothing" in text) == (True, False)


def test_the_schedules_warn_of_an_old_secret(monkeypatch):
    job = {"name": "bill", "schedule": "0 3 * * *", "timezone": "UTC", "next": None, "last": None}
    found = {"app": "shop/cart", "jobs": [job], "runs": [], "reminders": ["the job bill still gets revision 1"]}
    monkeypatch.setattr("services.console.explain.jobs.overview", mock.AsyncMock(return_value=found))
    console = Platform().console
    assert "Warning: the job bill still gets" in ask(console, "/apps/shop/cart/jobs", token=login(console)).text
