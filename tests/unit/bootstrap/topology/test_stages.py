"""Every change of roles is divided into safe stages."""

import random
from dataclasses import replace

from bootstrap.topology import config, release_record
from bootstrap.topology.stages import Action, Route

LOCAL = config.load("local", anew=release_record.Record())
NAMES = [node.name for node in LOCAL.nodes]


def route(old, new, **more):
    return Route(new, {node.name: node for node in old.nodes}, **more)


def placed(**holders):
    same = route(LOCAL, LOCAL)
    return same.cluster({**same.end, **holders})


def shuffled(chance):
    used = (row for row in LOCAL.roles.values() if LOCAL.with_role(row.name) and row.name != "base")
    return placed(**{row.name: chance.sample(NAMES, chance.choice(row.counts or (1, 2, 3))) for row in used})


def test_safe_additions_need_no_stage():
    assert placed() == LOCAL
    assert route(LOCAL, placed(ingress=NAMES, elasticsearch=NAMES[:5], zookeeper=NAMES[:4])).stages() == ()
    assert route(LOCAL, placed(registry=NAMES[:2], alerts=NAMES[:2])).stages() == ()


def test_deleted_nodes_and_abandoned_data_need_no_stage():
    assert route(LOCAL, replace(LOCAL, nodes=LOCAL.nodes[:3])).stages() == ()
    assert route(LOCAL, placed(registry=["edge-1"]), unmoved=["registry"]).stages() == ()


def test_a_stopped_member_leaves_before_anything_starts_it_again():
    found = route(placed(zookeeper=NAMES[:4]), LOCAL, stopped=["admin-1"]).stages()
    assert [stage.name for stage in found] == ["leave-admin-1"]


def test_a_leaving_agent_keeps_its_identity():
    new = replace(
        LOCAL, nodes=tuple(replace(n, roles=(), resources={}) if n.name == NAMES[4] else n for n in LOCAL.nodes)
    )
    found = route(LOCAL, new)
    assert found.cluster(found.start).nodes[4].resources == LOCAL.nodes[4].resources


def test_any_change_is_safe_at_each_stage_and_can_continue_there():
    chance = random.Random(44)
    for _ in range(60):
        whole = route(shuffled(chance), new := shuffled(chance))
        stages = whole.stages()
        assert len({stage.name for stage in stages}) == len(stages)
        for number, stage in enumerate(stages, start=1):
            assert len(stage.before["zookeeper"] ^ stage.after["zookeeper"]) <= 1
            for role in filter(stage.lost, stage.after):
                is_copied = stage.action in (Action.CARRY, Action.ADMIN)
                assert is_copied or whole.end[role] <= stage.before[role], "it leaves before its successors run"
            rest = route(whole.cluster(stage.after), new).stages()
            assert {each.name for each in rest} ^ {each.name for each in stages[number:]} <= {"start", "spread"}
        assert rest == ()
