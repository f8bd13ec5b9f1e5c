"""A retired machine keeps no file with a secret, and none of our units."""

from __future__ import annotations

import subprocess
from pathlib import PurePosixPath
from typing import Any

from bootstrap.operations.node import wiping
from bootstrap.topology import component_settings


def test_every_file_with_a_secret_is_deleted(rendered: dict[str, Any]) -> None:
    settings = {name: component_settings.defaults(name) for name in component_settings.components()}
    secret, left = set(), set()
    for answer in rendered.values():
        components = {chunk["__sls__"].split(".")[0] for chunk in answer["chunks"]}
        doomed = wiping.doomed(settings, components)
        secret |= (own := {path for path, text in answer["files"].items() if "secret-of-" in text})
        secret |= (given := {chunk["name"] for chunk in answer["chunks"] if "contents_pillar" in chunk})
        left |= {path for path in own | given if not any(PurePosixPath(path).is_relative_to(each) for each in doomed)}
    assert len(secret) > 30
    assert not left


def test_every_unit_has_the_line_by_which_it_is_found(rendered: dict[str, Any]) -> None:
    files = {path: text for answer in rendered.values() for path, text in answer["files"].items()}
    units = {path: text for path, text in files.items() if str(PurePosixPath(path).parent) == "/etc/systemd/system"}
    assert units
    assert [path for path, text in units.items() if not text.startswith("# managed by Salt - edit")] == []


def test_all_units_of_the_packet_filter_stay(rendered, tmp_path):
    for answer in rendered.values():
        for path, text in answer["files"].items():
            if PurePosixPath(path).match("/etc/systemd/system/*[!@].service"):
                (tmp_path / PurePosixPath(path).name).write_text(text)
    script = 'cd() { :; }; systemctl() { echo "$@"; }\n' + wiping._STOP_UNITS
    disabled = subprocess.run(["sh", "-ec", script], cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    of_filter = {unit for unit in tmp_path.iterdir() if "edit salt/firewall/" in unit.read_text()}
    assert of_filter
    assert {unit for unit in tmp_path.iterdir() if unit.name not in disabled.split()} == of_filter
