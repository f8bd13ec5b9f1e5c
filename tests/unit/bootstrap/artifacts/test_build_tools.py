"""Remove the tools of a build. The real apt decides, on a database of its own; only the removal is recorded."""

import contextlib

import pytest

from bootstrap.artifacts import build_tools
from bootstrap.base import engine
from bootstrap.base.errors import ArtifactError, EngineError

NEEDS = {"maven": "java, library", "g++": "gcc", "nodejs": "library", "owners": "library", "role": "java"}
NEW = ("maven", "java", "library", "g++", "gcc")


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Return a function that adds packages. Tools and the owner's count as manually installed."""
    for name in ("status", "extended_states", "sources.list"):
        (tmp_path / name).touch()
    for name in ("lists/partial", "parts", "cache/archives/partial"):
        (tmp_path / name).mkdir(parents=True)
    places = {"State": "", "State::status": "status", "Cache": "cache", "Etc": ""}
    (tmp_path / "apt.conf").write_text("".join(f'Dir::{key} "{tmp_path}/{name}";\n' for key, name in places.items()))
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path))

    def add(*names):
        with (tmp_path / "status").open("a") as status, (tmp_path / "extended_states").open("a") as marks:
            for name in names:
                needs = f"Depends: {NEEDS[name]}\n" if name in NEEDS else ""
                status.write(
                    f"Package: {name}\nStatus: install ok installed\nVersion: 1\nArchitecture: amd64\n{needs}\n"
                )
                if name not in {*build_tools.TOOLS, "owners"}:
                    marks.write(f"Package: {name}\nArchitecture: amd64\nAuto-Installed: 1\n\n")

    return add


@pytest.fixture
def purged(monkeypatch):
    monkeypatch.setattr(engine, "purge", (found := []).extend)
    return found


def building(*of_roles, warn=pytest.fail):
    return build_tools.removed_afterwards(of_roles, lambda _name, _text: None, warn)


@pytest.mark.parametrize(
    ("before", "meanwhile", "of_roles", "stay"),
    [
        ((), (), (), ()),
        (("unused", "gcc"), (), (), ("gcc",)),
        ((), ("owners",), (), ("library",)),
        ((), (), ("java", "not-in-debian"), ("java",)),
        ((), (), ("g++",), ("g++", "gcc")),
    ],
)
def test_only_new_packages_go_that_nothing_needs(install, purged, before, meanwhile, of_roles, stay):
    install(*before)
    with building(*of_roles):
        install(*(name for name in NEW if name not in before), *meanwhile)
    assert purged == sorted({*NEW} - {*stay})
    assert {*stay} & {*of_roles} <= {*build_tools._output("apt-mark", "showmanual").split()}


def test_a_failed_build_leaves_no_tools(install, purged):
    with contextlib.suppress(ArtifactError), building():
        install("g++", "gcc")
        raise ArtifactError("the build failed")
    assert purged == ["g++", "gcc"]


def test_a_failed_removal_is_a_warning_with_the_command(install, monkeypatch):
    def refuse(_packages):
        raise EngineError("apt-get failed", lines=["E: no lock"])

    monkeypatch.setattr(engine, "purge", refuse)
    with building(warn=(warnings := []).append):
        install("g++", "gcc")
    assert warnings == [
        "the build tools stay: E: no lock. Correct that, and run `sudo apt-get autopurge g++ gcc` there"
    ]
