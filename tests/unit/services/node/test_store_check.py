"""The rules of store-check, with generated files. tests/services/stores has those of the real programs."""

import hashlib
import importlib
import math
import random
import struct
import zlib

import pytest

from bootstrap.base import paths


@pytest.fixture
def load(monkeypatch):
    monkeypatch.syspath_prepend(paths.NODE_PROGRAMS / "store_check")
    monkeypatch.setattr("sys.dont_write_bytecode", True)
    monkeypatch.setattr("store_check._PAUSES", (0,))
    monkeypatch.setattr("os.fsync", lambda _: None)
    return importlib.import_module


@pytest.fixture
def store(load, tmp_path):
    return lambda unit: load("store_check").Store(unit, [tmp_path], tmp_path)


def write(file, content):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)
    return file


def transactions(first, last):
    bodies = (struct.pack(">12xqq", zxid, zxid * 1000) for zxid in range(first, last + 1))
    return b"".join(struct.pack(">QI", zlib.adler32(body), len(body)) + body + b"B" for body in bodies)


@pytest.fixture
def logs(load, tmp_path):
    """Return ZooKeeper's logs, with ten transactions of 41 bytes each."""
    write(tmp_path / "version-2/snapshot.0", load("zookeeper_files")._first_snapshot())
    return [write(tmp_path / f"version-2/log.{n:x}", b"ZKLG" + bytes(12) + transactions(n, n + 9)) for n in (1, 11, 21)]


@pytest.mark.parametrize("seed", range(30))
def test_zookeeper_keeps_exactly_the_transactions_before_a_fault(store, logs, tmp_path, seed):
    chance, own = random.Random(seed), store("zookeeper")
    assert not own.starting(0)
    number, at = chance.randrange(3), chance.randrange(410) if seed % 3 else 0
    content = bytearray(logs[number].read_bytes())
    content[16 + at] ^= chance.randrange(1, 256)
    logs[number].unlink()
    if seed % 3:
        logs[number].write_bytes(content if seed % 3 == 1 else content[: 16 + at])
    before = {file.read_bytes() for file in logs if file.exists()}
    assert own.starting(0) == own.starting(0) == 65
    own.change("mend", [])
    found = own.look(0)
    assert (found["damage"], found["facts"]["zxid"]) == ({}, number * 10 + at // 41)
    assert before == {file.read_bytes() for file in tmp_path.glob("set-aside-*/*/log.*")}


def test_no_torn_write_holds_zookeeper_back(store, logs, tmp_path):
    own, content = store("zookeeper"), logs[-1].read_bytes()
    write(tmp_path / "version-2/snapshot.1e", b"ZKSN")
    write(tmp_path / "version-2/log.1f", b"ZK")
    for size in range(41):
        logs[-1].write_bytes(content + transactions(31, 31)[:size] + bytes(100))
        assert not own.starting(0)


def test_a_store_that_the_operator_has_emptied_starts(store, logs, tmp_path):
    own = store("zookeeper")
    logs[1].unlink()
    assert own.starting(0)
    (tmp_path / "version-2").rename(tmp_path / "set-aside-1")
    assert not own.starting(0)


@pytest.mark.parametrize("record", [b"", b"\xff", b"7"])
def test_a_damaged_or_unwritable_record_changes_no_verdict(store, logs, tmp_path, record):
    write(tmp_path / "zookeeper.json", record)
    (tmp_path / "zookeeper.new").mkdir()
    assert not store("zookeeper").starting(0)
    logs[1].unlink()
    assert store("zookeeper").starting(0)


def test_a_short_reading_neither_forgets_damage_nor_counts_as_complete(store, tmp_path):
    own, name = store("utopia-registry"), hashlib.sha256(b"right").hexdigest()
    blob = write(tmp_path / f"docker/registry/v2/blobs/sha256/{name[:2]}/{name}/data", b"wrong")
    assert not own.look(-1)["read_at"]
    assert own.look(math.inf)["damage"] == own.look(-1)["damage"] == {str(blob): "has a wrong checksum"}
    blob.write_bytes(b"right")
    assert not own.look(math.inf)["damage"]


@pytest.mark.parametrize("seed", range(10))
def test_a_changed_byte_in_the_wal_costs_one_record(load, store, tmp_path, monkeypatch, seed):
    chance, files, pages = random.Random(seed), load("prometheus_files"), load("paged_log")
    records = [(8, chance.randbytes(chance.choice((40, 32754, 32761, 70000)))) for _ in range(8)]
    with monkeypatch.context() as patch:
        patch.setattr(pages, "records", lambda *_: records)
        content = bytearray(b"".join(files._intact_pages(None)))
    file, own = write(tmp_path / "metrics2/wal/00000000", content), store("prometheus")
    assert not own.starting(math.inf)
    lost = records.pop(chance.randrange(8))[1]
    content[max(content.find(lost[:16]), content.find(lost[-16:]))] ^= 1
    file.write_bytes(content)
    assert own.starting(math.inf)
    own.change("mend", [file])
    assert list(pages.records(file, files._fragment)) == records


def test_the_checksum_is_the_same_without_the_library(load, monkeypatch):
    def missing(name):
        raise OSError(name)

    reading = load("store_reading")
    assert reading.crc32c(b"123456789") == 0xE3069283
    monkeypatch.setattr("ctypes.CDLL", missing)
    monkeypatch.setattr(reading, "_crc_function", reading._crc_function.__wrapped__)
    assert reading.crc32c(b"123456789") == 0xE3069283
