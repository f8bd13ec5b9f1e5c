"""A damaged record on the admin node counts as missing. A whole one of another environment still counts."""

from __future__ import annotations

import hashlib
import random
import re
import subprocess

import pytest
from samples.company_ca import ROOT

from bootstrap.phases import key_record
from bootstrap.salt import master
from bootstrap.salt.files import ARTIFACTS
from bootstrap.topology.model import CA_FILE

SERVED = f"{ARTIFACTS}/sha256/{hashlib.sha256(b'a program').hexdigest()}"
WHOLE = {CA_FILE: ROOT.leaf.encode(), key_record.FILE: b"0123456789ab\n", SERVED: b"a program"}
DAMAGE = {
    "empty": lambda _: b"",
    "cut": lambda old: old[:5],
    "garbage": lambda old: random.Random(1).randbytes(len(old)),
}


@pytest.mark.parametrize("damage", DAMAGE.values(), ids=DAMAGE)
def test_inspect_leaves_out_what_is_damaged(tmp_path, damage):
    def inspect(files):
        for path, content in files.items():
            (file := tmp_path / path[1:]).parent.mkdir(parents=True, exist_ok=True)
            file.with_name("new").write_bytes(content)
            file.with_name("new").replace(file)
        script = re.sub(r"(?<=[ >])(?=/(etc|srv|var|run)/)", str(tmp_path), master.INSPECT)
        asked = f"{tmp_path}{CA_FILE}\n{tmp_path}{key_record.FILE}"
        done = subprocess.run(["sh", "-c", script], input=asked, capture_output=True, text=True, check=True)
        found = master.parse(done.stdout.replace(str(tmp_path), ""))
        return set(found.sums), found.artifacts[SERVED]

    (tmp_path / "run").mkdir()
    assert inspect(WHOLE) == inspect({}) == ({CA_FILE, key_record.FILE}, "9")
    assert inspect({path: damage(content) for path, content in WHOLE.items()}) == (set(), "damaged")
