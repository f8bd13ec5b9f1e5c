"""The console resolves tags at the platform's registry, so that a release is exactly one image."""

import asyncio

import pytest
from registry_lab import push
from stand_ins.planning_console import Planning, file, lines

from services.console.errors import ConsoleError
from services.console.platform import registries
from services.console.settings import Endpoints, Registry

pytestmark = pytest.mark.services
run = asyncio.run
NAMES = Registry("registry.example.com", "registry.example.com:5000")


def test_a_tag_that_moves(registry, monkeypatch):
    for limit in ("SECONDS", "CONNECT_SECONDS"):
        monkeypatch.setattr(registries, limit, 60)
    ann = ("ann", registry.token("ann", "shop"))
    own = Endpoints((f"https://{registry.name}",), str(registry.folder / "pull"), str(registry.folder / "tls.pem"))
    platform, main = Planning(registry=NAMES, images=own), {"file": file(image=None), "tag": "main"}

    def pulled():
        return platform.live["container"]["docker"]["image"].removeprefix(f"{NAMES.pull}/shop/cart@")

    async def delete(digest):
        async with registry.client(*ann) as client, client.delete(f"/v2/shop/cart/manifests/{digest}") as answer:
            assert answer.status == 202

    with pytest.raises(ConsoleError, match="does not have the image") as caught:
        run(platform.do("deploy", **main))
    assert (caught.value.document()["missing_image"], platform.live) == (f"{NAMES.pull}/shop/cart:main", None)

    one = push(registry, ann, "shop/cart", "main", b"one")
    assert run(platform.do("deploy", **main))["warnings"] == []
    assert not run(platform.deploy(image=f"{NAMES.push}/shop/cart:main"))["changed"]
    two = push(registry, ann, "shop/cart", "main", b"two")
    run(platform.do("scale", instances=4))
    assert pulled() == one
    assert f"image: main ({one[7:19]}) -> main ({two[7:19]})" in lines(run(platform.do("deploy", **main)))
    assert pulled() == two
    run(platform.do("rollback"))
    assert (pulled(), run(platform.obstacles())) == (one, {})

    run(delete(two))
    gone = f"the registry does not have the image {NAMES.pull}/shop/cart:main ({two[7:19]})"
    assert run(platform.obstacles()) == {2: gone}
    with pytest.raises(ConsoleError, match="does not have the image"):
        run(platform.do("rollback", release=2))

    registry.stop("storage")
    [warning] = run(platform.do("deploy", **main))["warnings"]
    assert (pulled(), "the live image stays" in warning["what"]) == (one, True)
    [warning] = run(platform.do("deploy", **main | {"tag": "other"}))["warnings"]
    assert "has no known digest" in warning["what"]

    registry.start_storage()
    push(registry, ann, "shop/cart", "other", b"faulty")
    run(platform.do("deploy", **main | {"tag": "other"}))
    [warning] = run(platform.do("rollback"))["warnings"]
    assert (pulled(), "recorded only the tag" in warning["what"]) == (f"{NAMES.pull}/shop/cart:other", True)
