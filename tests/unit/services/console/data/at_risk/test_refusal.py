"""A plan needs a person if it deletes a database or uploads, and each line that it prints ends that."""

import asyncio

import pytest
import yaml
from labs import data_console, files_console
from real_servers import data_agent
from stand_ins.planning_console import file
from stand_ins.shop_console import SICK

from services.console.platform import written_files
from services.console.records import history
from services.console.records.documents import FAILED

keys, platform, written = data_console.keys, files_console.platform, files_console.written
UPLOAD = "/app/media/a.png"


def needs_person(platform, do, **asked):
    return "needs_person" in platform.planned(do, **asked)


@pytest.mark.parametrize(
    ("do", "asked", "waits"),
    [
        ("deploy", {"file": file(instances=2, memory=512)}, True),
        ("deploy", {"file": file(instances=1, memory=512)}, True),
        ("deploy", {"file": file(instances=2, memory=512, discard="/app/med")}, True),
        ("restart", {}, True),
        ("config", {"config": {"A": "b"}}, True),
        ("deploy", {"file": file(instances=2)}, False),
        ("deploy", {"file": file(instances=1)}, False),
        ("deploy", {"file": file(instances=0, memory=512)}, False),
        ("rollback", {}, False),
        ("remove", {}, False),
        ("scale", {"instances": 0}, False),
        ("scale", {"instances": 1}, False),
    ],
)
def test_only_a_change_that_can_wait_needs_a_person(platform, written, do, asked, waits):
    written["5d3e"] = [UPLOAD]
    platform.run(instances=2, image="example/cart:0")
    platform.run("5d3e", "b2f0", instances=2)
    assert needs_person(platform, do, **asked) == waits


@pytest.mark.parametrize("state", ["unhealthy", "failed", "no answer"])
def test_a_repair_goes_on_and_no_answer_is_no_evidence(platform, written, monkeypatch, state):
    platform.run("5d3e")
    assert needs_person(platform, "restart")
    if state == "unhealthy":
        platform.live["tasks"][0]["healthCheckResults"] = SICK
    elif state == "failed":
        asyncio.run(history.change(platform.console.store, "shop/cart", 1, result=FAILED))
    else:
        monkeypatch.setattr(data_agent.data_server.written_files, "PATH", "/v1/other")
    assert not needs_person(platform, "restart")
    assert not needs_person(platform, "deploy", file=file(memory=512))


@pytest.mark.parametrize(
    ("paths", "before", "data", "discard"),
    [
        ([UPLOAD], {}, "/app/media", "/app/media"),
        ([UPLOAD, "/srv/db/a.db-wal"], {}, ["/srv/db", "/app/media"], ["/srv/db", "/app/media"]),
        ([UPLOAD], {"data": "/kept", "discard": "/old"}, ["/kept", "/app/media"], ["/old", "/app/media"]),
        (["/app/db.sqlite3", "/app/db.sqlite3-wal"], {}, None, "/app/db.sqlite3"),  # beside the code
        (["/srv/a.db"], {"data": "/srv/kept"}, None, "/srv/a.db"),
        (["/srv/x/a b/uploads/c.png"], {}, None, "/srv/x"),
    ],
)
def test_each_printed_line_ends_the_refusal(platform, written, *, paths, before, data, discard):
    written["5d3e"] = paths
    platform.run("5d3e", **before)
    steps = [each.partition("    ")[0] for each in platform.planned("restart")["needs_person"]["next"]]
    printed = yaml.safe_load("\n".join(each for each in steps if each.startswith(("data:", "discard:"))))
    assert printed == {"data": data or before.get("data", "/data"), "discard": discard}
    for key in ("data", "discard") if data else ("discard",):
        plan = platform.planned("deploy", file=file(**before | {"memory": 512, key: printed[key]}))
        assert (plan["changed"], plan.keys() & {"needs_person", "deletes_files"}) == (True, set())


def test_discard_is_stored_without_a_restart_and_counts_from_then_on(platform, written):
    written["5d3e"] = [UPLOAD]
    platform.run("5d3e")
    live = platform.live
    for discard in ("/app/media", None):
        plan = asyncio.run(platform.deploy(discard=discard))
        assert (plan["changed"], plan["stores"], plan["release"], platform.live) == (False, True, 1, live)
        assert needs_person(platform, "restart") == ("files_at_risk" in platform.status()) == (discard is None)
        assert "stores" not in platform.planned("deploy", file=file(discard=discard))


HEALTHY = "1970-01-01T00:00:05.000Z"


def precious(path, healthy=HEALTHY, **flags):
    files = [{"path": path, "is_database": False, "only_at_start": False, "at": 60} | flags]
    return bool(written_files._judged({"files": files, "complete": True, "image": {}}, "host", (), healthy).precious)


@pytest.mark.parametrize(
    "path",
    [
        *("/tmp/app.db", "/tmp/uploads/a.png", "/app/tmp/a.sqlite3", "/var/tmp/a.db", "/app/page_cache/a.db"),
        *("/app/cache/a.db", "/app/cache.sqlite3", "/app/media/cache/a.png", "/app/media/a.tmp", "/app/media/a.log"),
        *("/app/sessions.db", "/app/logs/a.db", "/app/static/media/a.js", "/root/.config/chromium/a.db"),
        *("/app/state/a.json", "/app/celerybeat-schedule.db"),
    ],
)
def test_caches_temporary_files_and_guesses_stop_nothing(path):
    assert not precious(path)


@pytest.mark.parametrize("path", [UPLOAD, "/app/db.sqlite3", "/data/dump.rdb", "/home/node/.n8n/database.sqlite"])
def test_only_what_was_written_after_the_start_is_evidence(path):
    assert precious(path) and precious(path, "") and precious(path, only_at_start=True, at=6)
    assert not precious(path, only_at_start=True, at=4)
    assert not precious(path, "", only_at_start=True, at=6)
