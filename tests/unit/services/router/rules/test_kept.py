"""Test which rules an edge keeps after a loss or a restore of ZooKeeper."""

import time

from services.router.rules.codec import Rule
from services.router.rules.kept import Kept, Memory, Tree

FIRST, EMPTY = Tree("first"), Tree("second", unused=True)
LOADING, RESTORED = Tree("third", restored=True, loading=True), Tree("third", restored=True)


def rules(**texts):
    return {f"/{app}": Rule(f"/{app}", {"Acl": text}) for app, text in texts.items()}


def serving(**texts):
    kept = Kept({}, Memory())
    kept.follow(FIRST, rules(**texts))
    return kept


def later():
    return time.monotonic() + 1


def test_the_removal_of_the_last_rule_is_no_loss():
    kept = serving(a="1")
    kept.follow(FIRST, {})
    assert kept.rules == {}


def test_an_empty_tree_takes_no_rule_also_after_restarts():
    kept = serving(a="1")
    for _ in range(2):
        kept = Kept(kept.rules, kept.memory)
        kept.follow(EMPTY, {})
        assert kept.rules == rules(a="1")


def test_the_state_file_of_an_older_release_tells_a_loss_from_a_removal():
    lost, removed = Kept(rules(a="1"), Memory()), Kept(rules(a="1"), Memory())
    lost.follow(EMPTY, {})
    removed.follow(FIRST, {})
    assert (lost.rules, removed.rules) == (rules(a="1"), {})


def test_without_a_restore_a_rule_stays_until_it_is_written_or_its_application_is_gone():
    kept = serving(a="1", b="1", c="1")
    kept.follow(EMPTY, {})
    kept.follow(EMPTY, rules(a="2"))
    kept.review(later(), apps={"/a", "/b"}, newer=())
    assert kept.rules == rules(a="2", b="1")
    kept.follow(EMPTY, {})
    assert kept.rules == rules(b="1")


def test_a_half_loaded_tree_changes_nothing():
    kept = serving(a="2", b="2")
    kept.follow(LOADING, rules(a="1", gone="1"))
    kept.review(later(), apps=(), newer=())
    assert kept.rules == rules(a="2", b="2")


def test_after_a_restore_only_applications_with_newer_tasks_keep_their_rules():
    kept, before = serving(a="2", b="2", new="2"), time.monotonic()
    kept.follow(RESTORED, rules(a="1", b="1"))
    kept.review(before, apps={"/a", "/b"}, newer=())  # an answer from before the restore
    assert kept.rules == rules(a="2", b="2", new="2")
    kept.review(later(), apps={"/a", "/b", "/new"}, newer={"/b", "/new"})
    assert kept.rules == rules(a="1", b="2", new="2")
    kept.follow(RESTORED, rules(a="1", b="3"))  # through another edge
    kept.review(later(), apps={"/a", "/b"}, newer={"/b"})
    assert (kept.rules, kept.memory.apps) == (rules(a="1", b="3"), [])
