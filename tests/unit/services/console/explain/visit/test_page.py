import random
from functools import partial

import pytest
from harness.work import relative_cost
from yarl import URL

from services.console.explain.visit import page
from services.console.explain.visit.places import Place, Site, shown

HOME = URL("https://cart.example.com/shop/")


@pytest.mark.parametrize(
    ("html", "expected"),
    [
        ('<SCRIPT type=module SRC=" a.js#x "></script><script src="a.js"></script>', ["/shop/a.js"]),
        ('<base href="/v2/"><link rel="Preload StyleSheet" href=a.css><link rel=icon href=i.png>', ["/v2/a.css"]),
        ("<!-- <script src=a.js></script> --><template><script src=b.js></script></template>", []),
        ('<script type="text/template" src=a></script><script nomodule src=b></script><script src=""></script>', []),
        ('<script src="data:text/javascript,1"></script><script src="http://[x"></script>', []),
        ("<script src=a.js></script><![x]>", ["/shop/a.js"]),
    ],
)
def test_the_files_of_a_page(html, expected):
    assert [each.path for each in page.files(HOME, html.encode())] == expected


def test_any_page_gives_short_plain_addresses_and_only_its_own_host_is_requested():
    chance, site = random.Random(1), Site(HOME, 443, "shop")
    parts = [
        "//",
        "https:",
        "http://",
        "@",
        ":",
        "[",
        "]",
        "\\",
        "%",
        "\x1b",
        "\n",
        "é",
        "xn--",
        ".",
        "9" * 7,
        "a" * 99,
    ]
    parts += ["cart.example.com", "&#", "?", "/"]
    for _ in range(3000):
        link = "".join(chance.choices(parts, k=chance.randint(1, 6)))
        for url in page.files(HOME, f'<script src="{link}">'.encode()):
            text = shown(url, HOME)
            assert text.isprintable(), link
            assert len(text) < 110, link
            assert site.place(HOME, url) is not Place.HERE or url.raw_host.rstrip(".") == HOME.host, link


@pytest.mark.parametrize("part", ["<a ", "<!--", "</", "<a b='", "&#", "<script src=a></script>", "<![", "<?", "&a"])
def test_a_hostile_page_takes_little_time(part):
    hostile, plain = part.encode() * (1_000_000 // len(part)), b"<p>word</p>" * 2000
    assert relative_cost(partial(page.files, HOME, hostile), partial(page.files, HOME, plain)) < 100
