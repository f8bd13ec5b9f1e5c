"""Autoscaling with real ZooKeeper, scheduler, consoles and agent's server. Mesos and Docker are simulated."""

import json
import signal
import time
from collections import Counter

import pytest
from harness.waiting import eventually
from labs.console_lab import HEALTHY, AnswerError, ConsoleLab, never_healthy, utopia_yaml
from real_servers import data_agent

from bootstrap.state.certificates import Authority

pytestmark = pytest.mark.nightly
APP = "shop/cart"


def file(version=1, down_after="50s"):
    rule, health = (
        f"{{min: 2, max: 8, cpu: 10%, down_after: {down_after}}}",
        "{command: [check], start: 1s, failures: 99}",
    )
    mail = f"{{mail: {{command: [send], health: {health}, autoscale: {rule}}}}}"
    return utopia_yaml(APP, version, cpu=1, autoscale=rule, health=health, processes=mail)


class Shop:
    """The healthy instances of each process share its `demand`, in instances at their target."""

    def __init__(self, lab):
        self.lab, self.client, self.demand = lab, lab.client(), 1.0
        self._used, self._at = Counter(), time.monotonic()

    def cpu(self):
        before, self._at = self._at, time.monotonic()
        for process in ("cart.instance", "cart.mail.instance"):
            tasks = [each.id for each in list(self.lab.mesos.tasks.values()) if process in each.id and each.healthy]
            self._used.update({task: (self._at - before) * 0.1 * self.demand / len(tasks) for task in tasks})
        return dict(self._used)

    def status(self):
        def read():
            time.sleep(1)  # the console keeps an answer for that long
            try:
                return self.client.ask("GET", f"/v1/apps/{APP}")
            except AnswerError as error:
                if error.status not in (503, 504):  # on a busy machine
                    raise
                return None

        return eventually(read, 120, self.lab.logs)

    def reach(self, number, key="healthy"):
        eventually(lambda: {each[key] for each in self.status()["processes"]} == {number}, 120, self.report)

    def report(self):
        return f"{self.status()['autoscaling']}\n{self.lab.logs()}"

    def done(self, plan):
        texts, end = self.client.follow(APP, plan["release"])
        assert end["status"] == 0, (texts, end)
        return end


@pytest.fixture
def shop(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    authority, ca, own, urls = Authority("test"), tmp_path / "ca", str(tmp_path / "console"), tmp_path / "agents"
    for name, address in (("console", data_agent.CONSOLE), ("agent", "127.0.0.1")):
        (tmp_path / name).write_bytes(b"".join(authority.issue(name, [name], [address])))
    ca.write_bytes(authority.ca_pem)
    with data_agent.running(tmp_path / "agent", ca) as agent:
        urls.write_text(json.dumps({f"agent-0{number}": agent.url for number in (1, 2, 3)}))
        lab = ConsoleLab(tmp_path, certificate=own, key=own)
        lab._settings["agents"] = {"file": str(urls), "ca": str(ca)}  # the lab's own `agents` is their number
        with lab:
            made = Shop(lab)
            agent.cpu = made.cpu
            yield made


def test_up_and_down_across_a_change_of_leader(shop):
    leader = shop.lab.leader()
    shop.client = shop.lab.client(1 - shop.lab.consoles.index(leader))
    shop.done(shop.client.deploy(APP, file()))
    shop.demand = 50
    shop.reach(8)
    shop.demand = 1

    def left():
        words = shop.status()["autoscaling"][0]["text"].partition("fewer instances in ")[2].split()
        return int(words[0]) if words else None

    eventually(lambda: (left() or 50) <= 35, 120, shop.report)
    leader.end(signal.SIGKILL)
    seen = []
    eventually(lambda: seen.extend(filter(None, [left()])) or min(seen, default=50) <= 15, 120, shop.report)
    assert seen == sorted(seen, reverse=True), "the next leader continues the wait"
    eventually(lambda: all(each["healthy"] < 8 for each in shop.status()["processes"]), 120, shop.report)
    for process in shop.status()["autoscaling"]:
        down, up = process["decisions"][:2]
        peak = int(down["why"].partition("at most ")[2].split()[0])  # one measurement may span both demands
        assert (up["after"], down["after"]) == (8, max(4, peak))
    assert len(shop.client.ask("GET", f"/v1/apps/{APP}/releases")["releases"]) == 1


def test_people_do_not_wait_for_a_step(shop):
    client = shop.client
    shop.done(client.deploy(APP, file(1, "1h")))
    shop.lab.mesos.behaviour, shop.demand = never_healthy, 50
    shop.reach(8, "instances")
    assert len(shop.lab.marathon("/v2/deployments")) == 2
    assert "is paused" in shop.done(client.act(APP, "scale", instances=8))["text"]
    shop.lab.mesos.behaviour = HEALTHY
    shop.done(client.deploy(APP, file(2, "1h")))
    shop.reach(8)
    shop.done(client.act(APP, "scale", process="mail", instances=3))
    eventually(lambda: {each["state"] for each in shop.status()["autoscaling"]} == {"paused"}, 60, shop.report)
    shop.done(client.act(APP, "scale", process="mail"))
    shop.reach(8)
    shop.done(client.act(APP, "remove"))
