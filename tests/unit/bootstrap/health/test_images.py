"""What `status` reports about the images of live releases."""

import pytest
from samples.more_topologies import with_backup
from samples.three_hosts import three_hosts

from bootstrap.health import Health, View, images
from bootstrap.topology import config, registry


@pytest.mark.parametrize(
    ("host", "facts", "lacks", "text"),
    [
        ("", {"tasksRunning": 1}, True, "live release of shop/web: bootstrap restore --part images"),
        ("", {"labels": {"UTOPIA_RELEASE": "3"}}, True, "lacks the image"),
        ("", {"tasksRunning": 1}, False, ""),
        ("", {}, True, ""),  # a mistyped image of Marathon's API
        ("registry.former.example:5000", {"tasksRunning": 1}, False, "former name registry.former.example:5000"),
        ("registry.company.example:5000", {"tasksRunning": 1}, True, ""),
        ("images.company.example", {"tasksRunning": 1}, False, ""),
    ],
)
def test_rows(view, host, facts, lacks, text):
    own = registry.of(view.cluster)["pull"]
    image = f"{host or own}/shop/web:1"
    wanted = images.live([{"id": "/shop/web", "container": {"docker": {"image": image}}, **facts}, {"id": "/a"}], own)
    rows = images.judged(view, "admin-1", wanted, [image] * lacks)
    assert [row.wrong and text in f"{row.detail}: {row.next_step}" for row in rows] == [True] * bool(text)


@pytest.mark.parametrize(
    ("first", "second", "wrong"),
    [
        ("has", "has", {}),
        ("dead", "has", {"admin-1": "dead"}),
        ("dead", "lacks", {"admin-1": "dead", "control-1": "lacks the image"}),
        ("lacks", "dead", {"admin-1": "lacks the image", "control-1": "dead"}),
        ("lacks", "has", {"admin-1": "has not yet copied the image of shop/web"}),
        ("lacks", "lacks", {"admin-1": "lacks the image"}),
    ],
)
def test_two_registries(tmp_path, monkeypatch, first, second, wrong):
    view, states = View(config.load(three_hosts(tmp_path))), {"admin-1": first, "control-1": second}
    image = f"{registry.of(view.cluster)['pull']}/shop/web:1"
    app = {"id": "/shop/web", "container": {"docker": {"image": image}}, "tasksRunning": 1}
    rows = [Health("registry", node, "failed" if state == "dead" else "ok", state) for node, state in states.items()]
    monkeypatch.setattr(images.sites, "check_of", lambda _role: lambda _view: rows)
    monkeypatch.setattr(images.marathon, "applications", lambda _view: [app])
    monkeypatch.setattr(images.stores, "now", lambda *_: [])
    monkeypatch.setattr(images, "_lacking", lambda _, node, __: {"has": set(), "lacks": {image}}[states[node.name]])
    found = images.check(view)
    assert sorted(row.node for row in found) == list(states)
    assert {row.node: row.detail[: len(wrong[row.node])] for row in found if row.wrong} == wrong
    assert bool(images.lost(view.cluster)) == ("has" not in states.values())


@pytest.fixture(scope="module")
def view(tmp_path_factory):
    return View(config.load(with_backup(tmp_path_factory.mktemp("site"))))
