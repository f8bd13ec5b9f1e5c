"""Test the image: its tag changes only with its input, and a failed build is reported."""

import threading
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from bootstrap.artifacts import apt_sources, store
from bootstrap.artifacts.store import Artifact
from bootstrap.base import file_lock, paths
from bootstrap.drivers import baking, image, image_base
from bootstrap.topology import catalogue, component_settings, config, debian

FILES = {
    "packaging/image/base.sh": "base",
    "packaging/image/packages": "systemd",
    "packaging/image/task/build.py": "task",
    "packaging/salt/requirements.lock": "salt==1",
    "packaging/salt/install.sh": "install",
    "salt/base/install.sls": "source: salt://base/files/policy-rc.d",
    "salt/base/config.sls": "config",
    "salt/base/defaults.yaml": "a: 1",
    "salt/base/files/policy-rc.d": "exit 101",
    "salt/base/files/other": "other",
    "salt/java/install.sls": "java",
}
ARTIFACTS = {"mesos": Artifact("mesos", "1", "m.deb", "aa", 1, "MIT", None, Path("m.deb"))}


@pytest.fixture
def checkout(tmp_path):
    for name, content in FILES.items():
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
    return tmp_path


def key(checkout, components=("base", "java"), artifacts=ARTIFACTS, base="base:1"):
    return image.key(components, artifacts, base, checkout)


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("packaging/image/base.sh", True),
        ("packaging/image/packages", True),
        ("packaging/image/task/build.py", False),  # its result is an artifact
        ("packaging/salt/requirements.lock", True),
        ("packaging/salt/install.sh", True),
        ("salt/base/install.sls", True),
        ("salt/base/defaults.yaml", True),
        ("salt/base/files/policy-rc.d", True),  # named by the install step
        ("salt/base/files/other", False),
        ("salt/base/config.sls", False),  # converging applies it
        ("salt/java/install.sls", True),
    ],
)
def test_files_that_matter(checkout, name, matters):
    before = key(checkout)
    (checkout / name).write_text("source: salt://base/files/policy-rc.d # changed")
    assert (key(checkout) != before) is matters


def test_components_artifacts_and_base_matter(checkout):
    keys = {
        key(checkout),
        key(checkout, components=("base",)),
        key(checkout, components=("java", "base")),
        key(checkout, artifacts={}),
        key(checkout, artifacts={"mesos": replace(ARTIFACTS["mesos"], sha256="bb")}),
        key(checkout, base="base:2"),
    }
    assert len(keys) == 6
    assert key(checkout) == key(checkout)


def test_where_an_artifact_lies_does_not_matter(checkout):
    moved = {"mesos": replace(ARTIFACTS["mesos"], path=Path("/elsewhere"))}
    assert key(checkout, artifacts=moved) == key(checkout)


def test_old_images_go_and_nothing_that_is_not_ours():
    def facts(number, *, tag=None, label=None):
        name = f"utopia-machine:{number}"
        labels = {"utopia.image": label or name}
        return {"Created": f"2026-01-0{number}", "RepoTags": [tag or name], "Config": {"Labels": labels}}

    images = [facts(number) for number in (4, 2, 5, 1, 3)]
    assert image.superseded(images, "utopia-machine:5") == ["utopia-machine:2", "utopia-machine:1"]
    assert image.superseded(images, "utopia-machine:1") == ["utopia-machine:2"]
    foreign = [facts(1, tag="mine:1"), facts(2, label="utopia-base:x"), {**facts(3), "RepoTags": []}]
    assert image.superseded([*images[:3], *foreign], "utopia-machine:5") == []


@pytest.mark.parametrize(
    ("result", "problems"),
    [
        ({"local": {"a": {"result": True, "comment": ""}}}, []),
        (
            {
                "local": {
                    "a": {"result": False, "__sls__": "java.install", "__id__": "install java", "comment": "no\nway"}
                }
            },
            ["java.install: install java: no | way"],
        ),
        ({"local": {"a": {"result": None, "__id__": "x", "comment": "would"}}}, ["?: x: would"]),
        ({"local": ["Rendering SLS failed"]}, ["Rendering SLS failed"]),
        ({"local": {}}, ['not a result of states: {"local": {}}']),
        ({}, ["not a result of states: {}"]),
        (None, ["not a result of states: null"]),
    ],
)
def test_verdict_of_a_bake(result, problems):
    assert baking.failures(result) == problems


def test_pillar_of_a_bake():
    assert baking.pillar(["base"], ARTIFACTS) == {
        "settings": {"base": component_settings.defaults("base")},
        "components": ["base"],
        "artifacts": {"files": {"mesos": {"file": "m.deb", "sha256": "aa", "version": "1"}}},
    }


DEB822 = """\
Types: deb
URIs: http://mirror.example/debian
Suites: bookworm bookworm-updates bookworm-backports
Components: main contrib

Enabled: no
Types: deb
URIs: http://off.example/debian
Suites: bookworm
Components: main
"""
ONE_LINE = """\
# deb http://comment.example/debian bookworm main
deb [arch=amd64 signed-by=/etc/k.gpg] http://security.example/debian-security bookworm-security main
deb-src http://source.example/debian bookworm main
deb http://vendor.example/apt stable main
"""


def test_apt_sources_are_this_machines_without_other_vendors(tmp_path):
    (tmp_path / "sources.list.d").mkdir()
    (tmp_path / "sources.list.d/debian.sources").write_text(DEB822)
    (tmp_path / "sources.list").write_text(ONE_LINE)
    text = apt_sources.text("bookworm", tmp_path)
    assert "URIs: http://mirror.example/debian\nSuites: bookworm bookworm-updates\nComponents: main\n" in text
    assert "Suites: bookworm-security\nComponents: main\nSigned-By: /etc/k.gpg\n" in text
    for other in ("off.example", "comment.example", "source.example", "vendor.example", "backports"):
        assert other not in text


NOBLE, BOOKWORM, TRIXIE = (
    f"deb http://mirror.example/{system} {codename} main\n"
    for system, codename in (("ubuntu", "noble"), ("debian", "bookworm"), ("debian", "trixie"))
)


@pytest.mark.parametrize(
    ("sources", "own", "found"),
    [
        (BOOKWORM, "bookworm", "bookworm"),
        (TRIXIE, "trixie", "trixie"),
        (BOOKWORM + TRIXIE, "bookworm", "bookworm"),
        (NOBLE + BOOKWORM + TRIXIE, "noble", "trixie"),
        (NOBLE, "noble", "bookworm"),  # from Debian's own servers
        (TRIXIE.replace("trixie", "trixie-updates"), "trixie", "bookworm"),
    ],
)
def test_machines_get_the_release_that_this_machine_has_sources_for(tmp_path, monkeypatch, sources, own, found):
    monkeypatch.setattr(apt_sources.platform, "freedesktop_os_release", lambda: {"VERSION_CODENAME": own})
    (tmp_path / "sources.list").write_text(sources)
    assert apt_sources.release(tmp_path).codename == found


@pytest.mark.parametrize(
    ("sources", "host"), [(BOOKWORM, "mirror"), (BOOKWORM + TRIXIE.replace("mirror", "other"), "other"), (NOBLE, "")]
)
def test_another_release_comes_from_the_same_place(tmp_path, monkeypatch, sources, host):
    monkeypatch.setattr(apt_sources.platform, "freedesktop_os_release", lambda: {"VERSION_CODENAME": "bookworm"})
    (tmp_path / "sources.list").write_text(sources)
    text = apt_sources.of_release(debian.RELEASES[1], tmp_path)
    assert (f"URIs: http://{host}.example/debian\nSuites: trixie\n" in text) if host else text == ""


@pytest.mark.parametrize("sources", ["", "Types: deb\n"])
def test_a_base_image_keeps_its_own_sources_if_this_machine_has_none_for_it(tmp_path, sources):
    (tmp_path / "sources.list.d").mkdir()
    baking.write_apt(tmp_path, sources)
    assert ("Dir::Etc::sourceparts" in (tmp_path / "apt.conf").read_text()) is bool(sources)


def test_a_small_environment_can_share_the_image_of_a_large_one():
    small, local = config.load("small"), config.load("local")
    (node,) = small.with_role("admin")
    admin = replace(small, nodes=(replace(node, roles=("admin",)),))
    assert image.component_order(image.image_roles(admin)) == (
        "base",
        "firewall",
        "node-proof",
        "store-check",
        "artifact-server",
    )
    shared = replace(admin, driver_settings={"image_of": "local"})
    assert image.image_roles(shared) == [role for role in local.roles.values() if local.with_role(role.name)]


def test_what_is_left_of_builds(monkeypatch, tmp_path):
    """A build that runs holds its lock"""
    monkeypatch.setattr(paths, "cache_dir", lambda: tmp_path)
    removed = []
    monkeypatch.setattr(baking, "_remove", removed.append)
    folders = {key: tmp_path / "image" / f"utopia-bake-{key}" for key in ("runs", "ended")}
    for folder in folders.values():
        folder.mkdir(parents=True)
    with file_lock.exclusive(baking.lock_of("runs")):
        baking._remove_interrupted()
    assert removed == ["utopia-bake-ended"]
    assert [key for key, folder in folders.items() if folder.exists()] == ["runs"]


def test_the_packages_of_all_components_are_installed_at_once():
    assert baking.packages(["java", "docker", "mesos-agent"], "bookworm") == [
        "apparmor",
        "default-jre-headless",
        "docker.io",
        "iptables",
    ]
    assert "docker-cli" in baking.packages(["docker"], "trixie")


@pytest.fixture
def builds(monkeypatch, tmp_path):
    """Replace all that builds. Artifacts arrive only after a container is prepared. Return what happens."""
    happened, images, stored, is_prepared = [], set(), set(), threading.Event()

    def ensure(names, _progress, _versions):
        assert is_prepared.wait(60), "the container has waited for the artifacts"
        stored.update(names)
        return {name: replace(ARTIFACTS["mesos"], name=name) for name in names}

    @contextmanager
    def prepared(_key, *, base, **_more):
        happened.append(f"prepare {base}")
        is_prepared.set()
        yield "container"

    def finish(_name, reference, *, artifacts, **_more):
        happened.append(f"finish with mesos: {'mesos' in artifacts}, services: {'services' in artifacts}")
        images.add(reference)

    monkeypatch.setattr(paths, "cache_dir", lambda: tmp_path)
    monkeypatch.setattr(store, "ensure", ensure)
    monkeypatch.setattr(store, "complete", lambda names, _versions: set(names) <= stored)
    monkeypatch.setattr(baking, "prepared", prepared)
    monkeypatch.setattr(baking, "finish", finish)
    monkeypatch.setattr(image_base, "ensure", lambda _progress: "debian")
    monkeypatch.setattr(image.wheelhouse, "ensure", lambda _progress: tmp_path)
    monkeypatch.setattr(image.engine, "install", lambda *_args, **_options: None)
    monkeypatch.setattr(image, "inspect", lambda _kind, names: [name for name in names if name in images])
    monkeypatch.setattr(image, "_prune", lambda _reference: None)
    return happened, stored


def test_debians_packages_do_not_wait_for_artifacts_and_an_image_is_saved_once(builds):
    (happened, stored), local = builds, config.load("local")
    reference = image.ensure(local, print)
    assert image.ensure(local, print) == reference
    assert happened == ["prepare debian", "finish with mesos: True, services: False"]
    assert "services" in stored
    stored.clear()  # the cache is lost, and the same files come again
    assert image.ensure(local, print) == reference
    assert happened[2:] == ["prepare debian"]


def test_machines_never_start_from_a_base_image_that_the_operator_supplies(monkeypatch):
    assert image_base.reference() != f"utopia-base:{image_base.base_key()}"
    entries = catalogue.load()
    own = replace(entries["base-image"], sha256="aa", sources=(catalogue.Source("url", "file:///own.tar"),))
    monkeypatch.setattr(image_base, "base_reference", lambda _progress: "plain")
    with catalogue.read_by(lambda: {**entries, "base-image": own}):
        assert (image_base.reference(), image_base.ensure(print)) == (f"utopia-base:{image_base.base_key()}", "plain")
