"""The repair of two registries. tests/services/registry shows that a started one copies what it lacks."""

from types import SimpleNamespace

import pytest

from bootstrap.backups import service
from bootstrap.base.errors import RefusedError
from bootstrap.operations.stores import registry
from bootstrap.operations.stores.repair import Copy, Survey

BASE = "base/debian:latest"


class Two:
    """`lacks`: node -> its damaged images. A file returns only after the damaged one was set aside."""

    def __init__(self, first, second, away):
        self.lacks, self.away = {"first": set(first), "second": set(second)}, away
        self.nodes, self.taken, self.mended, self.loads = tuple(self.lacks), [], set(), 0

    def survey(self):
        copies = {
            node: Copy(dict.fromkeys(names, "is damaged"), {"images": {name: name for name in names}})
            for node, names in self.lacks.items()
            if node != self.away
        }
        return Survey(copies, frozenset(copies))

    def change(self, node, verb, only):
        self.mended.add(node)
        if verb == "aside":
            self.lacks[node] -= set(only)

    def systemctl(self, _verb, node):
        (other,) = set(self.nodes) - {node}
        if node in self.mended:
            self.lacks[node] -= {BASE} | (set() if other == self.away else self.lacks[node] - self.lacks[other])

    def load(self, *_, **__):
        """The admin node loads into its own registry, which is listed last here."""
        self.loads += 1
        self.lacks["second"] -= {"saved"} if "second" in self.mended else set()

    def wait(self, missing, _what):
        assert not missing(), "this would wait for ten minutes"

    def newest_backup(self, _part):
        return SimpleNamespace(name="last")

    def start(self, _node):
        assert self.mended

    progress = print


@pytest.mark.parametrize(
    ("first", "second", "away", "loads", "lost"),
    [
        (["new"], [], "", 0, []),
        (["new", BASE], ["other", BASE], "", 0, []),
        (["saved"], ["saved"], "", 1, []),
        (["new", "other"], ["new"], "", 1, ["new"]),
        ([], ["saved"], "first", 1, []),
    ],
)
def test_only_an_image_without_any_source_is_given_up(monkeypatch, first, second, away, loads, lost):
    two, losses = Two(first, second, away), []
    monkeypatch.setattr(service, "call", two.load)
    while way := registry.choose(two, two.survey()):
        assert way.action not in two.taken
        way.phases[0].function(two, way.phases[0])
        two.taken.append(way.action)
        losses += [line.removeprefix("Lost: ") for line in way.losses[:-1]]
    assert (losses, two.loads, two.lacks) == (lost, loads, {"first": set(), "second": set()})


def test_no_image_is_given_up_while_the_other_registry_is_unread():
    two = Two(["new"], [], "second")
    found = Survey(two.survey().copies, frozenset(["first"]), {"second": "no SSH"})
    two.taken.append(registry.choose(two, found).action)
    with pytest.raises(RefusedError, match="the files on second are unknown"):
        registry.choose(two, found)
