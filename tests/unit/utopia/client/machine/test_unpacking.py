"""An archive from a container writes nothing outside its folder, and loses no file."""

import io
import tarfile

import pytest

from utopia.client.machine import unpacking


def archive(*members):
    """Each member is a file's name, or (name, type, target). A file's content is its number."""
    with tarfile.open(fileobj=(stream := io.BytesIO()), mode="w") as made:
        for number, each in enumerate(members):
            member = tarfile.TarInfo(each if isinstance(each, str) else each[0])
            member.size, member.mode, member.mtime = int(isinstance(each, str)), 0o4777, 1000
            if not member.size:
                member.type, member.linkname = each[1:]
            made.addfile(member, io.BytesIO(b"%d" % number))
    return stream.getvalue()


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "own").write_text("mine")
    (tmp_path / "new").mkdir()
    yield tmp_path / "new"
    assert ({each.name for each in tmp_path.iterdir()}, (tmp_path / "own").read_text()) == ({"own", "new"}, "mine")


def files(folder):
    assert not [each for each in folder.rglob("*") if each.is_symlink()]
    return {str(each.relative_to(folder)): each.read_text() for each in folder.rglob("*") if each.is_file()}


@pytest.mark.parametrize("name", ["../own", "a/../../other", "{top}/own", "first", "first/below", "x" * 300, "ä\0b"])
def test_a_file_with_an_unusable_name_gets_another(folder, name):
    name = name.format(top=folder.parent)
    renamed = unpacking.unpack(io.BytesIO(archive("first", name)), folder, 2)
    assert (files(folder), renamed) == ({"first": "0", "renamed-1": "1"}, {"renamed-1": ascii(name)})


@pytest.mark.parametrize("kind", [tarfile.SYMTYPE, tarfile.LNKTYPE, tarfile.FIFOTYPE, tarfile.CHRTYPE])
def test_only_files_and_folders_are_created(folder, kind):
    content = archive(("a", kind, str(folder.parent)), "a/own", ("b", kind, "../own"), "b", "c/.GIT/config")
    assert unpacking.unpack(io.BytesIO(content), folder, 3) == {}
    assert files(folder) == {"a/own": "1", "b": "3", "c/_git/config": "4"}
    assert ((folder / "b").stat().st_mode & 0o7111, (folder / "b").stat().st_mtime) == (0, 1000)


@pytest.mark.parametrize("length", [0, 100, 512, 1024, 1100, 1536])
def test_a_cut_stream_is_an_error(folder, length):
    with pytest.raises(unpacking.BrokenError):
        unpacking.unpack(io.BytesIO(archive("a", "b")[:length]), folder, 2)
