"""Test examples/timer with systemd's own checks. tests/e2e/operations/test_updates.py runs it against a cluster."""

import subprocess

import pytest
from labs import upgrade_timer

from bootstrap import cli
from bootstrap.base import engine

pytestmark = pytest.mark.services


def test_systemd_accepts_the_units(tmp_path):
    engine.install({"systemd-analyze": "systemd"}, lambda _node, _text: None, why="it checks the example's units")
    units = [tmp_path / f"utopia-upgrade.{kind}" for kind in ("service", "timer")]
    for unit in units:
        text = (upgrade_timer.FOLDER / unit.name).read_text()
        unit.write_text(text.replace(upgrade_timer.INSTALLED, f"{upgrade_timer.FOLDER}/"))
    done = subprocess.run(["systemd-analyze", "verify", *units], capture_output=True, text=True, check=False)
    assert (done.returncode, "utopia-upgrade" in done.stderr) == (0, False), done.stderr


@pytest.mark.parametrize(("diff", "upgrade", "status"), [(0, 0, 0), (22, 0, 22), (0, 14, 14), (7, 14, 14)])
@pytest.mark.parametrize("options", [{}, {"OPTIONS": "--accept-downtime ingress,shop/db"}])
def test_both_commands_run_and_each_can_fail_the_unit(tmp_path, diff, upgrade, status, options):
    (tmp_path / "bootstrap").write_text(f'#!/bin/sh\necho "$@"\n[ $1 = diff ] && exit {diff}\nexit {upgrade}\n')
    (tmp_path / "bootstrap").chmod(0o755)
    run = upgrade_timer.start(tmp_path, **options)
    first, second = (cli.parsers()[0].parse_args(line.split()) for line in run.communicate()[0].splitlines())
    assert (run.returncode, first.command, second.command, second.env) == (status, "diff", "upgrade", first.env)
    assert (second.scheduled, second.keep_image) == (True, bool(diff))
    assert second.accept_downtime == (["ingress", "shop/db"] if options else [])
