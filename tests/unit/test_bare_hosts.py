"""The image of bare hosts."""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from labs import bare_hosts


def test_parts_that_need_the_image_together_build_it_once(monkeypatch, tmp_path):
    images, builds = set(), []
    has_base, second_look = threading.Barrier(2, timeout=30), threading.Barrier(2, timeout=0.5)

    def base_reference(_progress, _release):
        has_base.wait()
        return "base:1"

    def inspect(_kind, references):
        found = images & set(references)
        with contextlib.suppress(threading.BrokenBarrierError):  # with a lock, the other part cannot look now
            second_look.wait()
        return found

    def docker(verb, *words, **_options):
        if verb == "run":
            builds.append(words)
        if verb == "commit":
            images.add(words[-1])

    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path))
    monkeypatch.setattr(bare_hosts.image_base, "base_reference", base_reference)
    monkeypatch.setattr(bare_hosts, "inspect", inspect)
    monkeypatch.setattr(bare_hosts, "docker", docker)
    monkeypatch.setattr(bare_hosts, "attempt", docker)
    with ThreadPoolExecutor(2) as pool:
        found = set(pool.map(lambda _: bare_hosts.ensure_image(), range(2)))
    assert found == images
    assert len(builds) == 1
