"""Two registries: each has every image, and either may be away."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import shutil
import signal
import time
from types import SimpleNamespace

import pytest
from harness.limits import stretched
from harness.waiting import eventually
from registry_lab import AGENT, IMAGE, digest, finish, push, upload

from services.console.platform import registries
from services.console.settings import Endpoints, Registry
from services.registry import garbage, stock
from services.registry.ledger import Ledger
from services.registry.settings import load

pytestmark = pytest.mark.services
CART, INDEX = "shop/cart", "application/vnd.oci.image.index.v1+json"
BACKUP = ("backup", "its secret")


def ask(registry, method, path, login=AGENT, **options):
    """Return status, digest and body."""

    async def run():
        headers = {"Accept": f"{IMAGE}, {INDEX}", **options.pop("headers", {})}
        async with registry.client(*login) as client, client.request(method, path, headers=headers, **options) as got:
            return got.status, got.headers.get("Docker-Content-Digest"), await got.read()

    return asyncio.run(run())


def served(registry, reference):
    return ask(registry, "HEAD", f"/v2/{CART}/manifests/{reference}")[1]


def stored(registry, reference):
    """Return the digest of a whole image on the registry's own disk."""
    name = f"{CART}{'@' if ':' in reference else ':'}{reference}"
    return stock.has(str(registry.folder), CART, reference) and Ledger(str(registry.folder)).get(name).digest


def wait_for(registry, reference, wanted):
    eventually(lambda: stored(registry, reference) == wanted, 60, registry.log)


def start_again(registry, login):
    registry.start_front()
    eventually(lambda: ask(registry, "GET", "/v2/", login)[0] == 200, 60, registry.log)  # it needs ZooKeeper


def age(registry, name, days=60):
    Ledger(str(registry.folder)).stamp(name, time.time_ns() - days * garbage.DAY * 10**9)


def collect(registry):
    asyncio.run(garbage.collect(load(registry.folder / "config.json")))


@contextlib.contextmanager
def frozen(registry):
    """Its kernel still accepts connections, and nothing answers."""
    registry.processes["front"].send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        registry.processes["front"].send_signal(signal.SIGCONT)


@contextlib.contextmanager
def unable_to_copy(registry):
    """Keep a registry behind, as its garbage collection does."""
    lock = garbage.Lock(f"{registry.folder}/{garbage.FILE}")
    assert asyncio.run(lock.take(garbage.fcntl.LOCK_EX, 60))
    try:
        yield
    finally:
        lock.release()


@pytest.fixture
def pair(make_registry):
    """Yield two registries that know each other, and a developer's login."""
    first, second = make_registry(quiet_seconds=1), make_registry(quiet_seconds=1)
    for own, other in ((first, second), (second, first)):
        (own.folder / "backup").write_text(":".join(BACKUP))
        own.configure(
            peer=f"https://{other.name}",
            peer_ca_file=str(other.folder / "tls.pem"),
            backup_login_file=str(own.folder / "backup"),
            zookeeper_path=f"/{first.folder.name}",
        )
    ann = ("ann", first.token("ann", "shop"))
    for each in (first, second):
        each.start_storage()
        start_again(each, ann)
    yield first, second, ann
    first.stop()
    second.stop()


def test_a_confirmed_change_is_in_both(pair):
    first, second, ann = pair
    large = push(first, ann, CART, "live", os.urandom(20 << 20))
    assert stored(second, "live") == large
    moved = push(second, ann, CART, "live", b"two")
    assert (stored(first, "live"), stored(first, large)) == (moved, large)

    size = len(ask(first, "GET", f"/v2/{CART}/manifests/{large}")[2])
    parts = [{"mediaType": IMAGE, "digest": large, "size": size}]
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": parts}).encode()
    assert ask(first, "PUT", f"/v2/{CART}/manifests/all", ann, data=index, headers={"Content-Type": INDEX})[0] == 201
    assert stored(second, "all") == digest(index)

    assert ask(second, "DELETE", f"/v2/{CART}/manifests/{moved}", ann)[0] == 202
    assert [served(each, name) for each in (first, second) for name in (moved, "live")] == [None] * 4


def test_a_silent_one_delays_little_and_catches_up(pair):
    first, second, ann = pair
    push(first, ann, CART, "live", b"one")
    with frozen(second):
        began = time.monotonic()
        new = push(first, ann, CART, "live", b"two")
        assert served(first, "live") == new
        assert time.monotonic() - began < stretched(15)
        began = time.monotonic()
        assert served(first, "other") is None
        newest = push(first, ann, CART, "live", b"three")
        assert time.monotonic() - began < stretched(5)
    assert served(second, "live") == newest
    wait_for(second, "live", newest)
    wait_for(second, new, new)


def test_the_console_does_not_wait_for_a_silent_one(pair, tmp_path, monkeypatch):
    first, second, ann = pair
    for limit in ("SECONDS", "CONNECT_SECONDS"):
        monkeypatch.setattr(registries, limit, stretched(getattr(registries, limit)))
    (tmp_path / "ca").write_text("".join((each.folder / "tls.pem").read_text() for each in (first, second)))
    urls, names = (f"https://{first.name}", f"https://{second.name}"), Registry("registry.lab", "registry.lab:5000")
    settings = SimpleNamespace(registry=names, images=Endpoints(urls, str(first.folder / "pull"), str(tmp_path / "ca")))
    image, live, absent = push(first, ann, CART, "1", b"one"), f"{names.pull}/{CART}:1", f"{names.pull}/{CART}:2"
    assert [asyncio.run(registries.is_lost(settings, each)) for each in (live, absent)] == [False, True]
    for each in (first, second):
        with frozen(each):
            found = asyncio.run(registries.look_up(settings, [live, absent]))
        assert found == {live: registries.Lookup(image), absent: registries.Lookup(missing=True)}


def test_each_missed_something_and_the_later_change_holds(pair):
    first, second, ann = pair
    gone, older = push(first, ann, CART, "gone", b"gone"), push(first, ann, CART, "dropped", b"older")
    second.stop("front")
    only_first = push(first, ann, CART, "live", b"one")
    for image in (gone, push(first, ann, CART, "dropped", b"newer")):
        assert ask(first, "DELETE", f"/v2/{CART}/manifests/{image}", ann)[0] == 202
    kept = push(first, ann, CART, "restored", b"after the backup")
    first.stop("front")
    start_again(second, ann)
    latest = push(second, ann, CART, "live", b"two")
    push(second, BACKUP, CART, "restored", b"in the backup")
    first.start_front()
    for each in (first, second):
        for reference, wanted in {"live": latest, only_first: only_first, "restored": kept, older: older}.items():
            wait_for(each, reference, wanted)
        for reference in (gone, "gone", "dropped"):
            wait_for(each, reference, False)
    assert push(second, ann, CART, "gone", b"gone") == stored(first, "gone") == gone


def test_one_that_is_behind_serves_what_the_other_has(pair):
    first, second, ann = pair
    push(first, ann, CART, "live", b"one")
    second.stop("front")
    new, other = push(first, ann, CART, "live", b"two"), push(first, ann, "shop/other", "1", b"other")
    with unable_to_copy(second):
        start_again(second, ann)
        assert (served(second, "live"), served(second, new), stored(second, new)) == (new, new, False)
        assert ask(second, "GET", f"/v2/{CART}/blobs/{digest(b'two')}", ann)[::2] == (200, b"two")
        assert json.loads(ask(second, "GET", "/v2/shop/other/tags/list")[2])["tags"] == ["1"]
        assert ask(second, "GET", f"/v2/{CART}/manifests/{other}")[0] == 404  # and goes in no circle
        stranger = ("bob", first.token("bob", "pay"))
        assert ask(second, "GET", f"/v2/{CART}/manifests/live", stranger)[0] == 403
    wait_for(second, "live", new)


def test_a_push_may_end_at_the_other_registry(pair):
    first, second, ann = pair

    async def run():
        async with first.client(*ann) as begun, second.client(*ann) as ended:
            return await finish(ended, CART, "1", await upload(begun, CART, b"layer"))

    assert asyncio.run(run()) == stored(first, "1") == stored(second, "1")


def test_a_new_one_copies_what_is_needed_and_no_garbage_returns(pair):
    first, second, ann = pair
    old, live, recent = (push(first, ann, CART, tag, tag.encode()) for tag in ("old", "live", "recent"))
    first.release("shop:cart", 1, f"registry.example.com:5000/{CART}@{live}")
    second.stop()
    shutil.rmtree(second.folder / "docker")
    for name in (f"{CART}@{old}", f"{CART}@{live}", f"{CART}:old", f"{CART}:live"):
        age(first, name)
    second.start()
    eventually(lambda: "caught up" in second.log(), 60, second.log)
    assert [stored(second, each) for each in ("live", "recent", old)] == [live, recent, False]

    first.release("shop:cart", 2, f"registry.example.com:5000/{CART}@{old}")  # now it is needed after all
    assert served(second, old) == old
    wait_for(second, "old", old)

    first.delete("apps/shop:cart/releases/2")
    collect(first)
    first.stop("front")
    marker = push(second, ann, CART, "marker", b"marker")
    first.start_front()
    eventually(lambda: "caught up" in first.log(), 60, first.log)
    assert [stored(first, each) for each in ("marker", "live", old)] == [marker, live, False]
    assert stored(second, old) == old
    collect(second)  # a copy has the age of its original
    assert [stored(second, each) for each in ("recent", "live", old)] == [recent, live, False]


def test_a_lost_layer_is_served_and_copied_again(pair):
    first, second, ann = pair
    image, layer = push(first, ann, CART, "1", b"layer"), digest(b"layer").removeprefix("sha256:")
    (first.folder / "docker/registry/v2/blobs/sha256" / layer[:2] / layer / "data").unlink()
    assert ask(first, "GET", f"/v2/{CART}/blobs/sha256:{layer}")[::2] == (200, b"layer")
    wait_for(first, "1", image)
    assert stored(second, "1") == image


def test_a_broken_storage_fails_no_push_to_the_other(pair):
    first, second, ann = pair
    second.stop("storage")
    image = push(first, ann, CART, "1", b"one")
    assert "must catch up" in first.log()
    second.start_storage()
    wait_for(second, "1", image)


def test_a_new_image_is_rejected_while_the_other_cannot_store_it(pair):
    first, second, ann = pair
    old = push(first, ann, CART, "live", b"one")
    uploads = second.folder / "docker/registry/v2/repositories" / CART / "_uploads"
    shutil.rmtree(uploads)
    uploads.touch()  # no layer can be stored, as on a full disk
    for _ in range(2):
        with pytest.raises(
            AssertionError, match=f"other registry, https://{second.name}.*cannot copy.*bootstrap status"
        ):
            push(first, ann, CART, "live", b"two")
        assert Ledger(str(first.folder)).all().keys() == {f"{CART}:live", f"{CART}@{old}"}
        assert served(first, "live") == old
    restored = push(first, BACKUP, CART, "restored", b"of a backup")
    assert push(first, ann, CART, "again", b"of a backup") == restored
    assert ask(first, "DELETE", f"/v2/{CART}/manifests/{old}", ann)[0] == 202
    uploads.unlink()
    assert push(first, ann, CART, "live", b"two") == stored(second, "live")
    wait_for(second, "restored", restored)


def test_a_rotation_of_the_login_interrupts_nothing(pair):
    first, second, ann = pair
    first.stop("front")
    (first.folder / "pull").write_text(f"agent:a password that the other lacks\n{':'.join(AGENT)}\n")
    start_again(first, ann)
    assert push(first, ann, CART, "1", b"one") == stored(second, "1")
    assert push(second, ann, CART, "2", b"two") == stored(first, "2")


def test_wrong_requests(pair):
    first, _, ann = pair
    routes = [("GET", "/peer/state"), ("GET", "/peer/entry"), ("GET", "/peer/entries"), ("POST", "/peer/take")]
    assert {ask(first, *route, login)[0] for route in routes for login in (ann, ("", ""))} == {401}
    for name in ("", CART, "../cart:1", f"{CART}@1", f"{CART}:{digest(b'')}", 1):
        assert ask(first, "GET", "/peer/entry", params={"name": name})[0] == 400
        assert ask(first, "POST", "/peer/take", json=[name])[0] == 400
    assert ask(first, "POST", "/peer/take", json=[f"{CART}:unknown"])[0] == 503
    absent = {"mediaType": IMAGE, "digest": digest(b"absent"), "size": 6}
    lacking = json.dumps({"schemaVersion": 2, "mediaType": IMAGE, "config": absent, "layers": []}).encode()
    for body in (b"", b"[]", b'{"layers": [1]}', lacking, b" " * (5 << 20)):
        assert ask(first, "PUT", f"/v2/{CART}/manifests/1", ann, data=body, headers={"Content-Type": IMAGE})[0] == 400
    assert ask(first, "DELETE", f"/v2/{CART}/manifests/{digest(b'')}", ann)[0] == 404
    assert "Traceback" not in first.log()
