"""Only a service that is clearly the entrance becomes public. No case depends on the name of a store."""

import pytest
import yaml

from utopia.init import redirects

CASES = {
    "stores that the application calls": (
        "vectors: {image: v, ports: [6333]}, cache: {image: c, ports: [6379, 8001]},"
        "shop: {image: a, ports: [8080], depends_on: [vectors, cache]}",
        "shop",
    ),
    "a store on a web port": ("s: {image: s, ports: [8080]}, bot: {image: b, environment: {S: 'http://s'}}", ""),
    "a store that only an image knows": ("s: {image: s, ports: [8080]}, bot: {image: b}", ""),
    "a store that only the code knows": ("s: {image: s, ports: [8080]}, shop: {build: ., ports: [4000]}", "shop"),
    "a store with a Dockerfile": ("s: {build: ., ports: [6333]}, bot: {image: b, depends_on: [s]}", ""),
    "a store alone": ("s: {image: s, ports: [6333]}", ""),
    "a site alone": ("s: {image: s, ports: [8080]}", "s"),
    "a store with a page": ("page: {image: s, ports: [3001]}", ""),
    "a store with a page on a web port": ("s: {image: s, ports: [8080], volumes: [/db]}", ""),
    "a store with an API on a web port": ("json: {image: s, ports: [8000]}", ""),
    "a web server with files": ("page: {image: nginx, ports: [3001], volumes: [/srv]}", "page"),
    "an unknown tool": (
        "db: {image: postgres}, app: {image: a, ports: [81], links: [db]}, t: {image: t, ports: [8080], links: [db]}",
        "app",
    ),
    "two that look alike": (
        "db: {image: postgres}, a: {image: a, ports: [80], links: [db]}, t: {image: t, ports: [80], links: [db]}",
        "",
    ),
    "a known tool alone": ("db: {image: postgres}, t: {image: adminer, ports: [8080], depends_on: [db]}", ""),
    "a monitor": ("shop: {build: ., ports: [8000]}, m: {image: m, ports: [9090], depends_on: [shop]}", "shop"),
    "a worker": ("shop: {image: a, ports: [80]}, work: {image: a, command: w, depends_on: [shop]}", "shop"),
    "a queue's dashboard": ("shop: {build: ., ports: [8000]}, f: {build: ., ports: [5555], links: [shop]}", "shop"),
    "the same build in other words": (
        "shop: {build: {context: ., dockerfile: ./Dockerfile}, ports: [8000]}, f: {build: ., ports: [5555]}",
        "shop",
    ),
    "dashboards on web ports": (
        "shop: {build: ., ports: [8000], command: gunicorn flower},"
        "f: {build: ., ports: [8080], command: celery -A a flower}, r: {build: ., ports: [80], command: rq-dashboard}",
        "shop",
    ),
    "a proxy": ("api: {build: ., ports: [8000]}, p: {image: nginx, ports: ['81:80'], depends_on: [api]}", "p"),
    "an API for browsers": (
        "api: {build: ., ports: ['81:8000']},"
        "p: {image: nginx, ports: ['80:80'], depends_on: [api], environment: {API: 'http://localhost:81'}}",
        "api p",
    ),
    "the host's port 80": ("a: {image: a, ports: ['80:81']}, b: {image: b, ports: [8080], depends_on: [a]}", "a"),
    "the address of a VPN": (
        "app: {build: ., ports: ['100.64.0.1:80:80', '192.168.1.2:81:81', '[fd00::1]:82:82']}",
        "",
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_what_is_public(name, convert):
    services, public = yaml.safe_load(f"{{{CASES[name][0]}}}"), CASES[name][1].split()
    seen = {"page": {"ports": {3001: "page"}}, "json": {"ports": {8000: "http"}}}
    for each in convert({"services": services, "files": {"Dockerfile": "FROM a"}, "seen": seen}):
        assert bool(each.settings["port"] and not each.settings.get("private")) == (each.key in public), each.key
        if "ports" in each.service and not (each.key in public and "build" in each.service):
            assert "ports" in {note.key for note in each.notes}


def test_the_advice_to_open_a_service_names_the_setting_for_redirects(convert):
    services = {"web": {"image": "nginx", "ports": ["80:80"]}, "adminer": {"image": "adminer", "ports": ["8080:8080"]}}
    web, tool = convert({"services": services})
    for draft in (web, tool):
        redirects.of_service(draft)
    assert [("edge" in each.settings, "https_redirects" in str(each.notes)) for each in (web, tool)] == [
        (True, False),
        (False, True),
    ]
