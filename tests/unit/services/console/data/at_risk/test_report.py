"""The team learns of lasting files outside `data` from the status, the page and each plan that ends an instance."""

import asyncio
import json
import socket
from unittest.mock import patch

import pytest
from labs import data_console, files_console
from real_servers import data_agent
from stand_ins.planning_console import file, lines

from services.console.data.at_risk import report
from services.console.platform import written_files as asking

keys, platform, written = data_console.keys, files_console.platform, files_console.written
STRANGER = "mail"
DATABASE = "the database file /app/db.sqlite3"


def why(platform, team="shop"):
    platform.answers["/v2/queue"] = {"queue": []}
    return platform.send("GET", "/v1/apps/shop/cart/why", team=team)


def warnings(plan):
    found = [each for each in plan["warnings"] if "delete" in each["what"].lower()]
    assert all(each["danger"] for each in found)
    return [each["what"] for each in found]


def test_the_status_warns_and_reports_no_problem(platform, written):
    written["b2f0"] = ["/app/db.sqlite3", "/app/media/a.png"]
    platform.run("5d3e", "b2f0", instances=2)
    status = platform.status()
    database, uploads = status["files_at_risk"]["folders"]
    assert (database["files"], database["instances"]) == (["/app/db.sqlite3"], ["5d3e", "b2f0"])
    assert (uploads["folder"], uploads["kind"], status["problem"]) == ("/app/media", "uploads", "")
    first, second, rescue = status["reminders"]
    assert first.startswith(f"The end of instances 5d3e, b2f0 deletes {DATABASE}. To keep such files, use `databases`")
    assert second.endswith("set `data: /app/media` (only with one instance).")
    assert rescue.endswith("the host keeps them for 7 days, for `utopia data rescue`.")


@pytest.mark.parametrize(
    ("healthy", "times", "named"),
    [
        ("1970-01-01T00:00:05.000Z", {"at": 4.9}, []),
        ("1970-01-01T00:00:05.000Z", {"at": 5.1}, ["/app/state/a.json", "/app/public/a.png"]),
        ("", {"at": 4.9}, ["/app/state/a.json"]),
        ("1970-01-01T00:00:05.000Z", {}, ["/app/state/a.json"]),
    ],
)
def test_an_early_file_counts_if_a_user_can_have_caused_it(healthy, times, named):
    flags = {"is_database": False, "only_at_start": True, **times}
    files = [{"path": path, **flags} for path in ("/app/public/a.png", "/app/state/a.json")]
    seen = asking._judged({"files": files, "complete": True, "image": {}}, "agent-1", (), healthy)
    assert [each for folder in seen.folders for each in folder.files] == named


def test_a_plan_marks_the_loss_for_its_client(platform, written):
    platform.run("5d3e")
    assert platform.planned("restart")["deletes_files"]
    written["5d3e"] = []
    assert "deletes_files" not in platform.planned("restart")


def test_a_plan_waits_for_a_busy_host_or_warns(platform, written, monkeypatch):
    asked = asking._asked

    async def busy(*arguments):
        await asyncio.sleep(0.5)
        return await asked(*arguments)

    monkeypatch.setattr(asking, "_asked", busy)
    monkeypatch.setattr(asking, "PLAN", asking.Patience(0, 0))
    monkeypatch.setattr("services.console.api.limits._MOST_SECONDS", 120)
    platform.run("5d3e")
    patient = platform.send("POST", "/v1/apps/shop/cart/plan", {"do": "restart"}, Prefer="wait=120")
    assert (patient["deletes_files"], "may_delete_files" in patient) == (True, False)
    hasty = platform.planned("restart")
    assert hasty["may_delete_files"]
    assert warnings(hasty) == [
        "this may delete files outside `data`, which were not checked (agent-1: no answer in time)"
    ]


def test_the_list_warns_the_team_on_request(platform, written, monkeypatch):
    monkeypatch.setattr(report, "_LIST_SECONDS", 60.0)
    platform.run("5d3e")
    document = platform.answers["/v2/apps/shop/cart"]["app"]
    platform.answers["/v2/apps"] = {"apps": [document]}

    def reminders(query, team="shop"):
        return [each.get("reminders") for each in platform.send("GET", f"/v1/apps{query}", team=team)["apps"]]

    warning = f"The end of instance 5d3e deletes {DATABASE}. Next: utopia status -a shop/cart"
    assert (reminders("?files=any"), reminders(""), reminders("?files=any", STRANGER)) == ([[warning]], [None], [None])


def test_an_instance_with_only_disposable_files_adds_nothing(platform, written):
    written["5d3e"] = ["/tmp/a", "/app/a.pid"]
    platform.run("5d3e")
    assert not platform.status().keys() & {"files_at_risk", "reminders"}
    assert platform.planned("restart")["changes"] == []


@pytest.mark.parametrize(
    ("do", "asked", "verb"),
    [
        ("deploy", {"file": file(instances=2, memory=512)}, "DELETES"),
        ("restart", {}, "DELETES"),
        ("rollback", {}, "DELETES"),
        ("remove", {}, "DELETES"),
        ("config", {"config": {"A": "b"}}, "DELETES"),
        ("scale", {"instances": 0}, "DELETES"),
        ("scale", {"instances": 1}, "may delete"),
        ("scale", {"instances": 3}, ""),
        ("deploy", {"file": file(instances=2)}, ""),
    ],
)
def test_each_plan_that_ends_an_instance_warns(platform, written, do, asked, verb):
    platform.run(instances=2, image="example/cart:0")
    platform.run("5d3e", "b2f0", instances=2)
    plan = platform.planned(do, **asked)
    assert [each.partition(";")[0] for each in warnings(plan)] == [f"this {verb} {DATABASE} with instance 5d3e"][
        : bool(verb)
    ]
    assert all(f"warning: {each}" in lines(plan) for each in warnings(plan))


def test_a_long_list_has_the_most_important_first_and_says_where_it_is_cut(platform, written):
    many = [f"/a{number:02}/note.txt" for number in range(22)]
    uploads = [f"/y/uploads/{number:02}.png" for number in range(12)]
    written["5d3e"] = ["/.tool/state", "/app/cache/a", *many, "/x/data/users.json", *uploads, "/z/shop.db"]
    platform.run("5d3e")
    plan, status = platform.planned("restart"), platform.status()
    *named, cut = (each["what"].partition(" with ")[0] for each in plan["warnings"][-4:])
    assert named == [
        "this DELETES the database file /z/shop.db",
        "this DELETES uploads in /y/uploads (00.png, 01.png, 02.png and 9 more)",
        "this DELETES files in /x/data (users.json)",
    ]
    rest = "list is cut: such files are also in /a00, /a01, /a02 and 20 more;"
    assert all(rest in each for each in (cut, status["reminders"][3], why(platform)["notes"][-1]["text"]))
    found = status["files_at_risk"]
    assert (len(found["folders"]), found["more_folders"], found["folders"][1]["more_files"]) == (20, 6, 2)


def test_a_plan_says_which_instances_it_has_not_checked(platform, written):
    names = [f"000{number}" for number in range(7)]
    written |= dict.fromkeys(names, ("/app/db.sqlite3",))
    platform.run(*names, instances=7)
    plan = platform.planned("restart")
    assert "instances 0000, 0001, 0002, 0003, 0004 (2 more not checked);" in warnings(plan)[0]


def test_a_worker_counts_only_if_it_ends(platform, written):
    platform.run("b2f0", "mail.5d3e", processes={"mail": "send"})
    assert "`data` allows no `processes`" in platform.status()["reminders"][0]
    for do, asked, count in (
        ("restart", {}, 1),
        ("restart", {"process": "mail"}, 1),
        ("restart", {"process": "web"}, 0),
        ("scale", {"process": "mail", "instances": 0}, 1),
        ("scale", {"instances": 0}, 0),
    ):
        assert len(warnings(platform.planned(do, **asked))) == count, (do, asked)


def test_names_are_text_and_only_for_the_team(platform, written):
    written["5d3e"] = ["/srv/<b>$(x)\x1b[2J\n/uploads/private.pdf"]
    platform.run("5d3e")
    status = platform.status()
    assert all(each.isprintable() for each in status["reminders"])
    assert "private.pdf" not in json.dumps([platform.status(STRANGER), platform.planned("restart", STRANGER)])
    for path in ("/apps/shop/cart", "/apps/shop/cart/restart"):
        page = platform.page(path)
        assert "/srv/&lt;b&gt;$(x)?[2J?/uploads (private.pdf)" in page
    assert "private.pdf" not in platform.page("/apps/shop/cart", STRANGER)


def test_why_names_the_files_as_a_risk_for_the_team(platform, written):
    platform.run("5d3e")
    own, other = why(platform), why(platform, STRANGER)
    risk = own["risks"][-1]
    assert risk["text"] == f"The end of instance 5d3e deletes {DATABASE}."
    assert risk["next"][1] == "or name them in `discard`, if they may be lost"
    assert (own["problems"], "db.sqlite3" in json.dumps(other)) == (other["problems"], False)


def test_an_older_agent_is_unknown(platform, monkeypatch):
    monkeypatch.setattr(data_agent.data_server.written_files, "PATH", "/v1/other")
    platform.run("5d3e")
    status = platform.status()
    assert status["files_at_risk"] == {"folders": [], "rescue": "", "unknown": ["agent-1 runs an older release"]}
    unchecked = "Not all files outside `data` were checked (agent-1 runs an older release)."
    assert (status["problem"], status["reminders"]) == ("", [unchecked])
    assert why(platform)["notes"][-1]["text"] == unchecked
    plan = platform.planned("restart")
    assert lines(plan) == ["note: not all files outside `data` were checked (agent-1 runs an older release)"]


def test_a_silent_agent_is_asked_once_and_delays_only_the_first_viewer(platform):
    async def views():
        answers = []
        for _ in range(4):
            answers.append(await asking.seen(platform.console, "agent-1", {"t": ""}, (), asking.Patience(0.3, 30)))
        return answers

    with socket.create_server(("127.0.0.1", 0)) as silent:
        platform.file.write_text(json.dumps({"agent-1": f"https://127.0.0.1:{silent.getsockname()[1]}"}))
        with patch.object(asyncio, "wait", wraps=asyncio.wait) as wait:
            answers = asyncio.run(views())
        silent.accept()[0].close()
        silent.setblocking(False)
        with pytest.raises(BlockingIOError):
            silent.accept()
    assert answers == [{"t": asking.Seen(unknown="agent-1: no answer in time")}] * 4
    limits = [call.kwargs["timeout"] for call in wait.call_args_list if "timeout" in call.kwargs]
    assert limits[1:] == [0.02] * 3


def test_only_the_status_has_the_last_known_files_of_a_slow_host(platform, written, monkeypatch):
    async def late(_settings, host, tasks, _kept, _extra):
        return dict.fromkeys(tasks, asking.Seen(unknown=f"{host}: {asking.LATE}"))

    platform.run("5d3e")
    assert "late_sources" not in platform.status()["files_at_risk"]
    monkeypatch.setattr(asking, "_asked", late)
    files = platform.status()["files_at_risk"]
    [known] = files.pop("late_sources")
    assert files == {"folders": [], "rescue": "", "unknown": ["agent-1: no answer in time"]}
    assert (known["source"], known["text"]) == ("agent-1", "files outside `data` were in /app")
    assert "were in /app" in platform.page("/apps/shop/cart")
    monkeypatch.setattr(report, "_LIST_SECONDS", 60.0)
    platform.answers["/v2/apps"] = {"apps": [platform.answers["/v2/apps/shop/cart"]["app"]]}
    [listed] = platform.send("GET", "/v1/apps?files=any")["apps"][0]["reminders"]
    assert "(agent-1: no answer in time). Last known, " in listed and listed.endswith("were in /app.")
    assert "were in" not in str(platform.status(STRANGER)) + platform.page("/apps/shop/cart", STRANGER)
    plan = platform.planned("restart")
    assert (plan["may_delete_files"], "deletes_files" in plan) == (True, False)


def test_the_page_of_a_plan_starts_with_its_dangers(platform, written):
    platform.run("5d3e")
    page = platform.page("/apps/shop/cart/restart")
    assert page.count("this DELETES") == 1
    assert page.index("<strong>DANGER</strong> this DELETES") < page.index('<dl class="facts">')
