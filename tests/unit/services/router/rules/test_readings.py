"""The router reads only the applications that have changed, with the same result as if it read all."""

from dataclasses import replace
from unittest import mock

import pytest
from unit.services.router.rules.given import HOST, SETTINGS, app, servers

from services.router.rules import labels, routes
from services.router.rules.claims import Readings
from services.router.rules.codec import Rule
from utopia_lib.model.definition.labels import CANARY, CANARY_HOST

APPS = {each.id: each for each in (app("/a"), app("/b", HOST), app("/wrong", {"HAPROXY_0_PORT": "x"}))}
RULES = {"/a": Rule("/a", {"Acl": "hdr_beg(host) a."})}
GIVEN = {"apps": APPS, "rules": RULES, "settings": SETTINGS, "servers": servers, "refused": {}, "kept": {}}


@pytest.fixture
def readings():
    routes.make(**GIVEN, readings=(made := Readings()))
    return made


def test_a_deployment_reads_only_its_own_application(readings):
    new, rule, more = app("/new"), "hdr(host) new.x", {"settings": SETTINGS, "kept": {}, "readings": readings}
    with mock.patch.object(labels, "read", wraps=labels.read) as read:
        assert routes.trial(new, rule, APPS, RULES, **more) == []
        routes.check(rule, new.id, APPS, RULES, **more)
        routes.make(**GIVEN | {"apps": APPS | {new.id: new}}, readings=readings)
    assert {call.args[0].id for call in read.call_args_list} == {new.id}


@pytest.mark.parametrize(
    "change",
    [
        {"apps": APPS | {"/b": app("/b", {"HAPROXY_0_VHOST": "other.x"})}},
        {"apps": APPS | {"/b": app("/b", HOST, tasks=2)}},
        {"apps": {"/a": APPS["/a"]}},
        {"rules": {}},
        {"refused": {RULES["/a"].acl: "no"}},
        {"settings": replace(SETTINGS, domains={"shop.x": "/other"})},
    ],
)
def test_each_change_is_seen(readings, change):
    assert routes.make(**GIVEN | change, readings=readings) == routes.make(**GIVEN | change) != routes.make(**GIVEN)
    assert routes.make(**GIVEN, readings=readings) == routes.make(**GIVEN)


def test_testers_keep_their_host_name_when_an_equal_parent_is_parsed_again():
    """Each health check changes a time in the parent's document, which the router does not use."""
    canary, readings = app("/shop/cart.canary", {CANARY: "10", CANARY_HOST: "test.x"}), Readings()
    for _ in range(2):
        apps = {each.id: each for each in (app("/shop/cart", HOST), canary)}
        assert "test.x" in routes.make(**GIVEN | {"apps": apps}, readings=readings).wanted.maps.hosts
