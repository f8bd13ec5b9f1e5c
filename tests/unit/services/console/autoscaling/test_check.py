"""Autoscaling next to plans, rules and reports. Marathon finishes each change at once."""

import asyncio
import time
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from clients.browser import ask, login
from stand_ins.planning_console import APP, PATH, Planning, file, lines
from stand_ins.shop_console import Answers

from services.console.autoscaling import check, loop
from services.console.autoscaling.decision import Load
from services.console.errors import ConsoleError
from services.console.explain import reports
from services.console.platform import marathon
from services.console.platform.counters import Counters
from services.console.platform.service import Answer
from services.console.records import autoscaled, journals, running, scalings
from services.console.releases import handover, requests
from services.console.releases.request import Request
from services.console.rules import published
from utopia.client.screen import reports as screen

RULE = {"min": 2, "max": 10, "cpu": "70%"}
LAX = "owner-named: off\nhealth-check: off\n"


class Marathon(Answers):
    async def request(self, method, path, body=None, **more):
        if method != "PUT":
            return await super().request(method, path, body, **more)
        app = self.documents[path]["app"]
        app.setdefault("versionInfo", {"lastConfigChangeAt": app["version"]})
        app.update(body, version=app["version"] + "+")
        return Answer(200, app)


class Shop(Planning):
    def __init__(self, **settings):
        super().__init__()
        self.console = replace(self.console, marathon=Marathon(self.answers))
        self.answers["/v2/queue"] = {"queue": []}
        self.release(**settings)

    def release(self, **settings):
        return lines(asyncio.run(self.deploy(**{"autoscale": RULE, **settings})))

    def act(self, do, **request):
        asyncio.run(self.do(do, **request))
        asyncio.run(autoscaled.note_pause(self.console.store, self.job))
        return self.live["instances"]

    def load(self, demand, *, suffix="", missing="", ago=0):
        """Check once with a load that has lasted for 5 minutes, and return the number of instances."""
        app = self.answers[PATH + suffix]["app"]
        process = asyncio.run(autoscaled.read(self.console, marathon.parse(app)))
        measured = [Load(demand, "cpu 99% (target 70%)", missing, 300)]
        asyncio.run(check.run(self.console, process, measured, time.time() - ago))
        return app["instances"]

    def status(self):
        return "\n".join(screen.one_app("local", asyncio.run(reports.state(self.console, APP))))

    def rules(self, text):
        asyncio.run(published.write(self.console.store, LAX + text, "ops"))


def test_status_why_and_the_graph_show_each_decision_without_prometheus():
    shop = Shop()
    assert [shop.load(14) for _ in range(3)] == [6, 10, 10]
    page = ask(shop.console, f"/apps/{APP}", token=login(shop.console))
    why = "\n".join(screen.why(APP, "local", asyncio.run(reports.explanation(shop.console, APP))))
    for text in (shop.status(), why, page.text):
        assert "6 -> 10: cpu 99% (target 70%); the load needs 14, but the maximum is 10" in text
        assert "of web is at its maximum: the load needs 14 instances" in text
    assert page.html.partition('id="chart-instances-web"')[2].count("<circle") == 3
    shop.load(1)
    assert "Autoscaling of web now 5 instances" in ask(shop.console, f"/apps/{APP}", token=login(shop.console)).text


def test_missing_metrics_and_missing_checks_become_warnings():
    shop = Shop()
    assert [shop.load(6, ago=300), shop.load(0, missing="agent-1: no connection", ago=200)] == [6, 6]
    assert "the last check was 3 minutes ago" in shop.status()
    assert shop.load(0, missing="agent-1: no connection") == 6
    assert "warning: autoscaling of web lacks metrics, so no instance stops: agent-1: no connection" in shop.status()


def test_it_takes_what_the_quota_leaves():
    shop = Shop(processes={"mail": "send"})
    shop.rules("team-quota: {default: {instances: 5}}")
    assert [shop.load(9), shop.load(9)] == [4, 4]
    assert "is held: the quota needs at most 5 instances for the team" in shop.status()
    assert shop.load(1) == 2


def test_it_avoids_drained_hosts_and_leaves_room_for_a_deployment():
    shop = Shop(memory=40_000)
    assert shop.load(9) == 3
    assert "stays for deployments" in shop.status()
    assert Shop(memory=30_000, update={"canary": "50%"}).load(9) == 4
    shop = Shop(place={"apart": "host"})
    shop.answers["/v2/drains"] = {"drains": [{"host": "agent-4"}]}
    assert shop.load(9) == 3
    assert "there is no capacity for 4 instances" in shop.status()
    del shop.answers["/master/slaves"]
    assert shop.load(9) == 3


def test_instances_whose_place_was_taken_are_withdrawn():
    shop = Shop(memory=20_000)
    assert shop.load(6) == 6
    del shop.answers["/master/slaves"]["slaves"][1:]
    shop.live.update(deployments=[{"id": "step"}], version=datetime.fromtimestamp(time.time() - 200, UTC).isoformat())
    assert shop.load(6) == 2


def test_releases_keep_the_numbers():
    mail = {"mail": {"command": "send", "autoscale": RULE}}
    shop = Shop(processes=mail)
    assert (shop.load(5), shop.load(4, suffix=".mail")) == (5, 4)
    assert shop.release(processes=mail) == ["instances: 5 (autoscaled)", "processes: mail.instances  4 (autoscaled)"]
    assert shop.job.release == 1
    shop.release(processes=mail, memory=64)
    assert [shop.act("config", config={"A": "b"}), shop.act("rollback")] == [5, 5]
    assert shop.answers[f"{PATH}.mail"]["app"]["instances"] == 4
    assert "instances: 5 -> 3" in shop.release(autoscale=RULE | {"max": 3})
    assert "instances: 3 -> 2" in shop.release(autoscale=None, instances=2)
    asyncio.run(loop.once(shop.console, Counters()))
    assert asyncio.run(scalings.known(shop.console.store)) == set()


def test_a_number_pauses_it_until_scale_file_or_another_range():
    shop = Shop()
    assert [shop.act("scale", instances=2), shop.load(9)] == [2, 2]
    assert "is paused: dev1 set the number" in shop.status()
    token, resume = login(shop.console), f"/apps/{APP}/scale?instances=file"
    assert resume in ask(shop.console, f"/apps/{APP}", token=token).html
    assert "2 to 10 instances" in ask(shop.console, resume, token=token).text
    shop.act("scale", instances=12)
    shop.release(memory=64)
    assert [shop.act("rollback"), shop.load(1), shop.act("scale"), shop.load(1)] == [12, 12, 10, 5]
    shop.act("scale", instances=12)
    shop.release(autoscale=RULE | {"max": 20})
    assert [shop.load(1), shop.act("scale", instances=0)] == [6, 0]
    shop.release()
    assert [shop.load(9), shop.act("scale"), shop.load(4)] == [0, 2, 4]


def test_a_step_neither_outdates_a_plan_nor_blocks_it_and_then_waits():
    shop, text = Shop(), file(autoscale=RULE, memory=64)
    console, base = shop.console, asyncio.run(shop.plan("deploy", file=text))["base"]
    shop.load(4)
    shop.live["deployments"] = [{"id": "step"}]
    assert "deploying" not in shop.status()
    asyncio.run(requests.start(console, APP, Request(do="deploy", file=text, base=base), "dev1"))
    assert shop.load(9) == 4
    asyncio.run(marathon.scale(console.marathon, f"/{APP}", 7))  # a step that was on its way
    assert asyncio.run(handover.take(console, asyncio.run(running.read(console.store, APP))))
    job = asyncio.run(running.job_of(console.store, APP))
    assert (job.base, job.definition["instances"], job.autoscaled) == (shop.live["version"], 7, False)


def test_next_to_a_canary_it_only_adds_instances():
    shop = Shop()
    store, text = shop.console.store, file(autoscale=RULE, memory=64, update={"canary": "50%"})
    asyncio.run(requests.start(shop.console, APP, Request(do="deploy", file=text), "dev1"))
    assert shop.load(5) == 2
    job = asyncio.run(running.job_of(store, APP))
    journal, revision = asyncio.run(journals.read(store, job))
    asyncio.run(journals.save(store, job, replace(journal, canary={"stage": "waiting"}), revision))
    assert [shop.load(2.5), shop.load(0.5)] == [5, 5]


def test_bamboo_counts_no_requests():
    shop = Shop()
    del shop.answers["/api/problems"]
    with pytest.raises(ConsoleError, match="requests` cannot work"):
        shop.release(autoscale={"max": 3, "requests": 5})
