"""Download fluent-package with the real apt, from a signed repository on loopback. Nodes use the same code."""

from __future__ import annotations

import functools
import http.server
import shutil
import threading
from urllib.parse import urlsplit

import pytest
from harness import salt_module
from harness.free_ports import free_port
from samples import debian_packages
from stand_ins.fluent_repository import DEFAULTS, publish

from bootstrap.artifacts import fluent_package
from bootstrap.artifacts.package_key import PackageKey
from bootstrap.base.errors import ArtifactError


class Key:
    """A key that runs gpg once for each answer."""

    def __init__(self, name):
        key = PackageKey(name, lambda _node, _text: None)
        self.public, self.fingerprint = functools.cache(key.public), functools.cache(key.fingerprint)
        self.clear_sign = functools.cache(key.clear_sign)


class Files(http.server.SimpleHTTPRequestHandler):
    """Serves a folder. As a proxy, it serves the same folder for every host."""

    def translate_path(self, path):
        return super().translate_path(urlsplit(path).path)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    """Return the publisher's two keys, and a stranger's."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path_factory.mktemp("keys")))
        return [Key(name) for name in ("new", "old", "stranger")]


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    return debian_packages.build(tmp_path_factory.mktemp("package"), "fluent-package", DEFAULTS["version"])


@pytest.fixture(autouse=True)
def apt_conf(tmp_path, monkeypatch):
    """Return apt's only configuration. It is that of a careless machine."""
    file = tmp_path / "apt.conf"
    file.write_text(
        'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null"; Acquire::Retries "0";\n'
        'Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true";\n'
    )
    monkeypatch.setenv("APT_CONFIG", str(file))
    monkeypatch.setenv("no_proxy", "")
    monkeypatch.delenv("http_proxy", raising=False)
    return file


@pytest.fixture
def root(tmp_path):
    return tmp_path / "root"


@pytest.fixture
def published(root, package, keys):
    """Yield a function that publishes the package with the signature of a key, and returns the settings."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Files, directory=root)) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        yield lambda signer=keys[0]: publish(root, package, keys[:2], signer) | {"repository": url}
        server.shutdown()


@pytest.fixture
def refusal(tmp_path):
    def run(settings):
        with pytest.raises(ArtifactError) as caught:
            fluent_package.download(settings, "bookworm", tmp_path / "to")
        assert list((tmp_path / "to").iterdir()) == []
        return caught.value.lines[0]

    return run


@pytest.mark.parametrize(("codename", "signer", "other"), [("bookworm", 0, "trixie"), ("trixie", 1, "bookworm")])
def test_either_key_may_sign_the_package_of_each_release(published, keys, package, root, codename, signer, other):
    settings = published(keys[signer])
    shutil.rmtree(root / "lts/6/debian" / other)
    assert fluent_package.download(settings, codename, root / "to").read_bytes() == package.read_bytes()


def test_keys_and_package_come_through_the_proxy_of_apt(published, apt_conf, package, root):
    settings = published()
    apt_conf.write_text(f'{apt_conf.read_text()}Acquire::http::Proxy "{settings["repository"]}";\n')
    settings["repository"] = f"http://127.0.0.1:{free_port()}/"
    assert fluent_package.download(settings, "bookworm", root / "to").read_bytes() == package.read_bytes()


def test_the_defaults_trust_no_key_of_a_copy(published, keys, refusal):
    line = refusal(published() | {"key_fingerprints": DEFAULTS["key_fingerprints"]})
    assert f"/GPG-KEY-fluent-package has the key {keys[0].fingerprint()}, which is not trusted" in line


def test_an_extra_key_is_refused(published, keys, root, refusal, tmp_path):
    settings, file = published(keys[2]), root / "GPG-KEY-td-agent"
    (tmp_path / "extra").write_bytes(keys[2].public())
    bare = salt_module.load("_modules/openpgp").dearmoured
    file.write_bytes(bare(file) + bare(tmp_path / "extra"))
    assert f"has the key {keys[2].fingerprint()}, which is not trusted" in refusal(settings)


def test_a_key_in_a_second_block_of_armour_is_not_used(published, keys, root, refusal):
    settings = published(keys[2])
    (root / "GPG-KEY-td-agent").write_bytes(keys[1].public() + keys[2].public())
    assert "is not signed by a trusted key" in refusal(settings)


def test_another_signature_is_refused(published, keys, refusal):
    assert "/bookworm/ is not signed by a trusted key" in refusal(published(keys[2]))


def test_a_repository_without_a_signature_is_refused(published, refusal):
    assert "/bookworm/ is not signed by a trusted key" in refusal(published(None))


def test_a_changed_package_is_refused(published, root, refusal):
    settings = published()
    for file in root.rglob("*.deb"):
        file.write_bytes(file.read_bytes()[:-1] + b"?")
    assert "did not deliver fluent-package=6.0.4-1 as it was signed" in refusal(settings)


def test_another_version_is_not_taken_instead(published, refusal):
    assert "Check settings.fluent-package.version" in refusal(published() | {"version": "6.0.5-1"})


def test_what_cannot_be_reached_is_named(published, root, refusal):
    settings, closed = published(), f"http://127.0.0.1:{free_port()}"
    line = refusal(settings | {"repository": closed})
    assert line.startswith(f"the key {closed}/GPG-KEY-fluent-package cannot be fetched. Check the route and")
    shutil.rmtree(root / "lts")
    assert "/bookworm/ cannot be read" in refusal(settings)
    (root / "GPG-KEY-td-agent").write_text("<html>Please log in</html>")
    assert "/GPG-KEY-td-agent is not an OpenPGP key" in refusal(settings)
