"""The nginx that `init` writes for a site, in a real container."""

import http.client

import pytest
from harness.waiting import eventually
from samples import debian_image, source_folders

from utopia.client.machine import container, images, probes
from utopia.init import source

pytestmark = [pytest.mark.services, pytest.mark.nightly]

PAGE, ANY, NEW = "text/html,*/*;q=0.8", "*/*", "no-cache"
FILES = {"index.html": "page", "app.js": "script", "assets/index-B3x_9aQz.js": "hashed", "about/index.html": "about"}
BOTH = {  # path and Accept -> status, body and Cache-Control
    ("/", PAGE): (200, "page", NEW),
    ("/about/", PAGE): (200, "about", NEW),
    ("/app.js", ANY): (200, "script", NEW),
    ("/assets/index-B3x_9aQz.js", ANY): (200, "hashed", None),
    ("/assets/index-0ldHash1.js", ANY): (404, "", NEW),
    ("/gone.css", "text/css,*/*;q=0.1"): (404, "", NEW),
    ("/gone.js", PAGE): (404, "", NEW),
    ("/logo.png", "image/*,*/*;q=0.8"): (404, "", NEW),
    ("/data.json", ANY): (404, "", NEW),
    ("/Dockerfile", ANY): (404, "", NEW),
}
ROUTES = [("/orders/7", PAGE), ("/orders/7", ANY), ("/people/jo.doe", PAGE)]


def request(port, path, accept):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    connection.request("GET", path, headers={"Accept": accept})
    with connection.getresponse() as answer:
        body = answer.read().decode() if answer.status == 200 else ""
    connection.close()
    return answer.status, body, answer.getheader("Cache-Control")


@pytest.mark.parametrize(("settings", "route"), [("", (404, "", NEW)), ("pushstate: enabled", (200, "page", NEW))])
def test_only_pages_fall_back_and_none_is_cached(settings, route, tmp_path):
    draft = source.drafted(source_folders.write(tmp_path, FILES | {"Staticfile": settings}), "", "")
    (tmp_path / "Dockerfile").write_text(draft.dockerfile.replace("debian:stable-slim", debian_image.base()))
    with container.started(images.build(tmp_path), container.Options(ports={8080: 0}, variables={})) as running:
        eventually(lambda: probes.request(running.port(8080), "/", "localhost").status, 30, running.last_lines)
        expected = BOTH | dict.fromkeys(ROUTES, route)
        assert {each: request(running.port(8080), *each) for each in expected} == expected
