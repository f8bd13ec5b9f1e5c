"""The sources of base/debian work inside and outside its builder's network. Real apt reads them."""

import functools
import hashlib
import http.server
import subprocess
import threading

import pytest
from harness.free_ports import free_port

from bootstrap.artifacts import apt_sources, debian_system, image_sources
from bootstrap.artifacts.package_key import PackageKey
from bootstrap.base import engine
from bootstrap.topology import debian

SOURCES = "sources.list.d/0000debian.sources"
SERVERS = {"trixie": "http://public.test/debian", "trixie-security": "http://public.test/security"}


def source(uri, suite="trixie", key=""):
    return apt_sources.stanza(uri, [suite], ["main"], key)


@pytest.fixture(scope="module")
def places(tmp_path_factory):
    """The server lacks the folders `by-hash`, like many a partial mirror."""
    tmp_path = tmp_path_factory.mktemp("mirror")
    index = tmp_path / "web/debian/dists/trixie/main/binary-amd64/Packages"
    index.parent.mkdir(parents=True)
    index.write_text("Package: sample\nVersion: 1\nArchitecture: all\nFilename: sample.deb\nSize: 1\n")
    listed = f"{hashlib.sha256(index.read_bytes()).hexdigest()} {index.stat().st_size} main/binary-amd64/Packages"
    release = f"Suite: trixie\nDate: Thu, 01 Jan 2026 00:00:00 UTC\nAcquire-By-Hash: yes\nSHA256:\n {listed}\n"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
        key = PackageKey("test", print)
    (index.parents[2] / "InRelease").write_bytes(key.clear_sign(release.encode()))
    (tmp_path / "key.asc").write_bytes(key.public())
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path / "web")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        url = f"http://127.0.0.1:{server.server_port}"
        denies = f"http://localhost:{server.server_port}/none"
        closed = f"http://127.0.0.2:{free_port()}"  # apt remembers a failure by the address alone
        yield {"works": f"{url}/debian", "denies": denies, "closed": closed, "key": f"{tmp_path}/key.asc"}
        server.shutdown()


@pytest.mark.parametrize(("mirror", "public"), [("denies", "works"), ("closed", "works"), ("works", "closed")])
def test_one_reachable_server_is_enough(tmp_path, places, mirror, public):
    for name, content in image_sources.files(source(places[mirror]), "trixie", {"trixie": places[public]}).items():
        (path := tmp_path / "etc/apt" / name).parent.mkdir(parents=True, exist_ok=True)
        text = content.decode().replace(":/etc/", f":{tmp_path}/etc/")
        path.write_text(text.replace(apt_sources._KEYRING, places["key"]))
    (tmp_path / "var/lib/apt/lists").mkdir(parents=True)
    (tmp_path / "var/cache/apt").mkdir(parents=True)
    (tmp_path / "config").write_text(f'Dir "{tmp_path}"; APT::Sandbox::User root; Acquire::Retries 0;\n')
    env = {"APT_CONFIG": str(tmp_path / "config"), "PATH": "/usr/bin"}
    subprocess.run(["sh", "-c", "apt-get update --error-on=any && apt-cache show sample"], env=env, check=True)


def test_the_mirror_comes_first_and_other_vendors_and_suites_stay_out():
    own = "\n".join([source("http://vendor.test", key="/vendor.gpg"), source("http://mirror.test/")])
    assert image_sources.files(own, "trixie", SERVERS) == {
        "mirrors/debian.list": b"http://mirror.test\tpriority:1\nhttp://public.test/debian\tpriority:2\n",
        SOURCES: source("mirror+file:/etc/apt/mirrors/debian.list").encode() + b"By-Hash: no\n",
    }


def test_a_builder_with_debians_servers_or_without_sources_needs_no_list():
    plain = "\n".join(source(uri, suite) for suite, uri in SERVERS.items())
    for own in (plain, ""):
        assert image_sources.files(own, "trixie", SERVERS) == {SOURCES: plain.encode()}


def test_sources_of_the_topology_are_the_only_ones():
    own = source("http://mirror.test")
    assert image_sources.files(own, "trixie", {}) == {SOURCES: own.encode()}


def test_a_mirror_with_its_own_key_brings_it(tmp_path):
    (key := tmp_path / "company.asc").write_text("key")
    assert image_sources.files(source("http://mirror.test", key=str(key)), "trixie", SERVERS) == {
        "keyrings/0-company.asc": b"key",
        SOURCES: source("http://mirror.test", key="/etc/apt/keyrings/0-company.asc").encode(),
    }


@pytest.mark.parametrize("codename", [release.codename for release in debian.RELEASES])
def test_mmdebstrap_knows_debians_servers(codename):
    engine.install(debian_system.PROGRAMS, print, why="this test uses it")
    found = image_sources.public(codename)
    assert set(found) == {codename, f"{codename}-updates", f"{codename}-security"}
    assert all(uri.startswith("http") for uri in found.values())
