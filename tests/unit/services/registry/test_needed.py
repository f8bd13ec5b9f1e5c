"""Which images the garbage collection removes."""

import pytest

from services.registry.needed import Image, split, superfluous

CART = Image("shop/cart", "sha256:1", pushed=10)


@pytest.mark.parametrize(
    ("image", "deployed", "removed"),
    [
        (CART, ["registry.example.com/shop/cart@sha256:1"], False),
        (CART, ["registry.example.com/shop/cart@sha256:2"], True),
        (CART._replace(pushed=100), ["registry.example.com/shop/cart@sha256:2"], False),  # perhaps deployed tomorrow
        (CART, [], False),  # perhaps deployed without `utopia`
        (CART._replace(repository="shop/utopia-previews/cart"), [], True),
        (CART._replace(repository="shop/utopia-previews/cart"), ["host:1/shop/utopia-previews/cart@sha256:1"], False),
        (CART, ["localhost:5000/shop/web@sha256:2"], False),
        (CART._replace(tags=frozenset({"1.0"})), ["host:5000/shop/cart:1.0"], False),
        (CART._replace(tags=frozenset({"1.0"})), ["host:5000/shop/cart:1.1"], True),
        (CART._replace(tags=frozenset({"latest"})), ["host:5000/shop/cart"], False),
    ],
)
def test_one_image(image, deployed, removed):
    assert superfluous([image], deployed, before=50) == [image] * removed


def test_the_parts_of_a_needed_image_stay():
    whole = CART._replace(parts=("sha256:2", "sha256:3"))
    parts = [CART._replace(digest=f"sha256:{number}") for number in (2, 3, 4)]
    assert superfluous([whole, *parts], ["host:1/shop/cart@sha256:1"], before=50) == parts[2:]


@pytest.mark.parametrize(
    ("name", "parts"),
    [
        ("registry.example.com/shop/cart:1.5.0@sha256:0a", ("shop/cart", "sha256:0a")),
        ("localhost/shop/cart", ("shop/cart", "latest")),
        ("host:5000/shop/cart:1", ("shop/cart", "1")),
        ("shop/cart:1", ("shop/cart", "1")),
    ],
)
def test_split(name, parts):
    assert split(name) == parts
