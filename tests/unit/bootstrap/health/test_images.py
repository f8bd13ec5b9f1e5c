"""What `status` reports about the images of live releases."""

import pytest
from samples.more_topologies import with_backup

from bootstrap.health import View, images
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


@pytest.fixture(scope="module")
def view(tmp_path_factory):
    return View(config.load(with_backup(tmp_path_factory.mktemp("site"))))
