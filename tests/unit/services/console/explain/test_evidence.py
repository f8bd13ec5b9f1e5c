"""`status`, `why` and the lists believe the edge more than Marathon."""

import asyncio
import time
from dataclasses import replace

from stand_ins import shop_console, stored_changes
from stand_ins.shop_console import CART, MARATHON, Answers, task

from services.console.explain import evidence, reports
from services.console.records import history
from services.console.records.documents import Job
from utopia.client.screen import reports as screen
from utopia_lib.model.names import data_folder

SPREAD = ("agent-1", "agent-2")


def shown(hosts=SPREAD, *, dead="", errors=0, deployed_ago=7000, last="", mesos=None, **more):
    """Return the row in the list, the lines of `status`, and the document of `why`. Marathon reports no problem."""
    tasks = [task(f"000{number}", host=host) for number, host in enumerate(hosts)]
    app = {**CART, "instances": len(tasks), "tasksHealthy": len(tasks), **more}
    marathon = {**MARATHON, "/v2/apps": {"apps": [app]}, "/v2/apps/shop/cart": {"app": {**app, "tasks": tasks}}}
    down = [
        {"task": each["id"], "address": "10.0.0.5:31000", "reason": "timeout"} for each in tasks if each["host"] == dead
    ]

    async def ask():
        router = Answers({"/api/unreached": {"/shop/cart": down}})
        console = replace(await shop_console.console(), marathon=Answers(marathon), router=router, mesos=mesos)
        now = time.time()
        await history.change(console.store, "shop/cart", 2, at=now - deployed_ago)
        if last:
            job = Job(id="job", app="shop/cart", do=last, release=2, by="dev1", at=now - 20)
            await stored_changes.end_change(console, job, "live", {})
        for _ in range(errors):
            console.index.add(now - 10, "", stream="access", **{"json.st": "503"})
        (row,) = await reports.applications(console)
        status = screen.one_app("prod", await reports.application(console, "shop/cart"))
        return row, "\n".join(status), await reports.explanation(console, "shop/cart")

    return asyncio.run(ask())


def test_a_dead_agent():
    row, status, why = shown(["agent-1"] * 3 + ["agent-2"], dead="agent-1")
    assert (row["healthy"], row["problem"]) == (1, "3 of 4 not healthy")
    assert "1 of 4 healthy" in status
    assert status.count("the edge cannot reach 10.0.0.5:31000 (timeout)") == 3
    assert why["title"] == "1 of 4 healthy"
    assert [each["text"] for each in why["problems"]] == ["The edge cannot reach 3 instances on agent-1."]


def test_failing_requests_are_not_healthy():
    row, status, why = shown(errors=95)
    assert row["problem"] == "96 of 98 requests failed"
    assert "no: 96 of 98 requests failed" in screen.apps([row])[1]
    assert "healthy" not in status
    assert why["title"] == "2 of 2 running, 96 of 98 requests failed"
    assert why["problems"][0]["text"].startswith("Users get errors")


def test_stray_errors_and_those_before_a_repair_do_not_count():
    repaired = [shown(errors=95, **how) for how in ({"deployed_ago": 5}, {"last": "restart"}, {"last": "scale"})]
    for row, status, why in (shown(errors=2), *repaired):
        assert (row["problem"], why["problems"], why["risks"]) == ("", [], [])
        assert "2 of 2 healthy" in status


def test_one_host_is_a_risk_and_no_problem():
    _, _, why = shown(["agent-2"] * 3)
    assert why["problems"] == []
    assert screen.why("shop/cart", "prod", why)[2].startswith("All 3 instances run on agent-2.")


def test_spreading_is_advised_only_with_a_second_host(monkeypatch):
    monkeypatch.setattr("services.console.explain.evidence.SECONDS", 30)
    for hosts, advice in (("a", "ask an operator for a second host"), ("ab", "utopia restart")):
        agents = [{"id": host, "hostname": host, "active": True} for host in hosts]
        _, _, why = shown(["a"] * 2, mesos=Answers({"/master/slaves": {"slaves": agents}}))
        assert why["risks"][0]["next"][0].startswith(advice)


def test_several_instances_on_one_data_folder():
    volume = {"containerPath": "/data", "hostPath": data_folder("shop/cart"), "mode": "RW"}
    row, status, why = shown(["agent-1"] * 2, container={**CART["container"], "volumes": [volume]})
    for text in (row["problem"], status, why["problems"][0]["text"]):
        assert "2 instances write to one data folder" in text


def test_the_address_of_a_database():
    ports = [{"containerPort": 5432, "hostPort": 0, "protocol": "tcp"}]
    _, status, _ = shown(
        env={"BAMBOO_TCP_PORT": "15432"}, labels={}, container={**CART["container"], "portMappings": ports}
    )
    assert status.splitlines()[0].endswith("cart.shop:15432")


def test_the_reset_after_an_answer_is_no_evidence():
    idle = "Traceback\n    self.raw_requestline = self.rfile.readline(65537)\nConnectionResetError: [Errno 104]"
    own = "Traceback\n    rows = database.recv(4096)\nConnectionResetError: [Errno 104]"
    hits = [{"_id": text, "sort": [1], "_source": {"message": text}} for text in (idle, own)]
    assert [line.text for line in evidence.own_lines({"hits": {"hits": hits}})] == [own]
