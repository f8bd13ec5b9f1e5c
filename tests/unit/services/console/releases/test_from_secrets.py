"""Which value a new task gets after each command: the console's plans, with the scheduler's real vault."""

import asyncio
import random

import pytest
from stand_ins.planning_console import APP, PATH, Planning, lines
from unit.services.scheduler.secrets.memory import NEW, OLD, MemorySecrets, with_keys

from services.console.config import secret_reports
from services.console.explain import changed_secrets
from services.console.records import history, secret_state
from services.console.records.documents import LIVE, ROLLED_BACK
from services.scheduler.definitions.app import App
from services.scheduler.secrets import revisions
from services.scheduler.secrets.change import MOST_VALUE, Change
from services.scheduler.secrets.errors import InUseError
from services.scheduler.secrets.vault import Vault

OWNER, SOURCE = f"/{APP}", f"/{APP}/S"
TIMES = dict.fromkeys(("version", "last_scaling_at", "last_config_change_at"), "1")


class Shop:
    """shop/cart with a worker, deployed with the value `good`. `old`: as by 0.3.0, without revisions."""

    def __init__(self, folder, *, old):
        self.platform, self.store = Planning(), MemorySecrets()
        self.vault = Vault(self.store, with_keys(folder, OLD))
        self.set(b"good")
        if old:
            del self.platform.answers[f"/v2/secrets/{APP}"]["kept"]
        self.deploy()
        self.change()

    def apps(self):
        found = (self.platform.answers.get(path, {}).get("app") for path in (PATH, f"{PATH}.mail"))
        return [App(id=each["id"], labels=each["labels"], secrets={"S": SOURCE}, **TIMES) for each in found if each]

    def change(self, **fields):
        asyncio.run(self.vault.change(OWNER, Change("dev1", **fields), self.apps))
        kept = [{"revision": each.revision, "at": each.at} for each in self.vault.kept(OWNER, "S")]
        self.platform.answers[f"/v2/secrets/{APP}"] = {
            "secrets": [{"name": "S", "by": "dev1", **kept[-1]}],
            "kept": {"S": kept},
        }

    def set(self, value):
        releases = asyncio.run(history.latest(self.platform.console.store, APP))
        self.change(values={"S": value}, keep=secret_state.wanted(releases, ["S"]))

    def deploy(self, result=LIVE, **settings):
        return asyncio.run(self.platform.deploy(result, secrets=["S"], processes={"mail": "send"}, **settings))

    def do(self, *words, **request):
        return asyncio.run(self.platform.do(*words, **request))

    def value(self):
        (value,) = {self.vault.values([SOURCE], revisions.named(app))[SOURCE] for app in self.apps()}
        return value

    def state(self):
        return asyncio.run(secret_reports.listed(self.platform.console, APP))["secrets"][0]["state"]


@pytest.fixture(params=[False, True], ids=["new", "of 0.3.0"])
def shop(request, tmp_path):
    return Shop(tmp_path, old=request.param)


def test_without_a_new_value_there_is_no_release(shop):
    assert (shop.deploy()["changed"], shop.do("restart")["release"], shop.state()) == (False, 1, "live")


def test_a_failed_value_reaches_no_task_and_stops_no_deployment(shop):
    shop.set(b"bad")
    assert "is stored, but not live" in lines(shop.do("scale", instances=2))[-1]
    assert lines(shop.do("restart", ROLLED_BACK))[0] == "secrets: S  revision 1 -> 2"
    assert shop.platform.job.watch
    assert "release 2 failed with it" in asyncio.run(changed_secrets.reminders(shop.platform.console, APP))[0]
    assert "revision 1 stays" in lines(shop.deploy(memory=99))[-1]
    assert (shop.value(), shop.state()) == (b"good", "failed")
    assert "tries it again" in lines(shop.do("restart"))[-1]
    assert (shop.value(), shop.state()) == (b"bad", "live")


def test_a_value_stays_with_the_deployment_that_needs_it(shop):
    shop.set(b"new")
    shop.deploy(ROLLED_BACK, memory=8)
    shop.deploy(memory=99)
    assert shop.value() == b"new"


def test_a_rollback_returns_the_value_and_a_restart_keeps_it(shop, tmp_path):
    shop.set(b"new")
    shop.do("restart", process="mail")
    with_keys(tmp_path, NEW, OLD)
    asyncio.run(shop.vault.reencrypt())
    with_keys(tmp_path, NEW)
    assert shop.value() == b"new"
    assert "secrets: S  revision 2 -> 1 (a former value)" in lines(shop.do("rollback"))
    shop.do("restart")
    assert (shop.value(), shop.state()) == (b"good", "rolled back")
    shop.change(revert={"S": 1})
    assert (shop.value(), shop.state()) == (b"good", "live")
    shop.set(b"other")
    assert shop.vault.of(OWNER)["S"].revision == 3


def test_a_forgotten_value_never_returns(shop):
    shop.set(b"new")
    with pytest.raises(InUseError, match="revision 1 of S"):
        shop.change(forget=("S",))
    shop.deploy(memory=99)
    shop.change(forget=("S",))
    assert "revision 1 of the secret S is deleted" in lines(shop.do("rollback"))[-1]
    assert (shop.value(), list(shop.store.nodes[OWNER])) == (b"new", ["S"])


def test_users_of_the_schedulers_api_get_and_set_the_newest_value(shop):
    other = App(id="/shop/other", secrets={"x": SOURCE}, **TIMES)
    shop.set(b"new")
    assert shop.vault.values([SOURCE], revisions.named(other)) == {SOURCE: b"new"}
    assert revisions.followers(OWNER, [other, *shop.apps()]) == {"S": ["/shop/other"]}
    shop.change(values={"S": b"direct"})
    assert (shop.value(), shop.state()) == (b"direct", "live")


def test_a_value_with_a_lost_key_is_replaced_at_once(shop, tmp_path):
    with_keys(tmp_path, NEW)
    shop.set(b"again")
    assert (shop.value(), shop.vault.survey()[1]) == (b"again", [])


@pytest.mark.parametrize("size", [8, MOST_VALUE])
def test_the_limits_spare_the_live_value_and_the_way_back(shop, size):
    chance, good = random.Random(size), [b"good"]
    for result in (LIVE, *chance.choices([LIVE, ROLLED_BACK, None], k=6), *chance.choices([ROLLED_BACK, None], k=12)):
        shop.set(value := chance.randbytes(size))
        if result:
            shop.do("restart", result)
        good += [value] * (result == LIVE)
        assert shop.value() == good[-1]
        assert len(shop.store.nodes[OWNER]) <= revisions.MOST_FORMER + 1
        assert revisions.size(shop.store.nodes[OWNER]) <= revisions.MOST_STORED
    shop.do("rollback")
    assert shop.value() == good[-2]
