"""actionlint accepts our workflows, and the pipelines of the guide."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from real_servers.backup_servers import from_conda_forge

from bootstrap.artifacts.store import file_sha256
from bootstrap.base import paths

PACKAGE = "actionlint=1.7.12=h8bc977c_0"
SHA256 = "0aab8d3b74827d79766c1516a1d1d21b590565ee2a4f74ef902c7caec4daaeba"  # of the program in this package
FILES = sorted([*paths.CHECKOUT.glob(".github/workflows/*"), *paths.CHECKOUT.glob("examples/pipelines/*.yml")])

pytestmark = [pytest.mark.services, pytest.mark.nightly]  # needs conda-forge


def problems(*files: Path) -> tuple[int, str]:
    program = from_conda_forge(PACKAGE, "actionlint")
    assert file_sha256(program) == SHA256, f"{program} is not the locked program"
    # Without its optional helpers, the result is the same on every machine.
    command = [program, "-shellcheck=", "-pyflakes=", "-no-color", *files]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def test_all_workflows_are_valid() -> None:
    assert {"tests.yml", "operators.yml"} < {file.name for file in FILES}
    assert problems(*FILES) == (0, "")


def test_a_mistake_is_found(tmp_path: Path) -> None:
    wrong = tmp_path / "wrong.yml"
    wrong.write_text((paths.CHECKOUT / ".github/workflows/nightly.yml").read_text().replace("matrix.part", "matrix.no"))
    status, output = problems(wrong)
    assert (status, 'property "no" is not defined' in output) == (1, True), output
