"""On Apple silicon, Docker's containerd store describes an image that it has not pulled."""

import json
from pathlib import Path

import pytest

from utopia import cli
from utopia.client.machine import container

FULL = {"Os": "linux", "Architecture": "amd64", "Config": {"Volumes": {"/var/lib/postgresql/data": {}}}}
EMPTY = [{"Config": None}, {"Architecture": "", "Config": {"Hostname": "", "Volumes": None}, "RootFS": {}}]


@pytest.fixture
def answers(engine, settings, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("compose.yaml").write_text("services: {db: {image: 'postgres:17'}}")

    def install(plain, chosen):
        first = f"echo '{json.dumps([chosen])}'" if chosen else "exit 125"
        cases = f"image*--platform=linux/amd64*) {first};; image*) echo '{json.dumps([plain])}';;"
        engine().with_suffix("").write_text(f'#!/bin/sh\ncase "$*" in {cases} esac')

    return install


@pytest.mark.parametrize("plain", [*EMPTY, {"Os": "linux", "Architecture": "arm64", "Config": {"Cmd": ["a"]}}])
def test_a_database_keeps_its_data(answers, plain):
    answers(plain, FULL)
    assert cli.main(["init", "--team=shop", "--no-trial"]) == 0
    assert "data: /var/lib/postgresql/data" in Path("utopia.yaml").read_text()


@pytest.mark.parametrize("plain", EMPTY)
def test_an_empty_answer_is_unknown(answers, plain, capsys):
    answers(plain, None)
    cli.main(["init", "--team=shop", "--no-trial"])
    shown = capsys.readouterr()
    assert "does not report the volumes" in shown.err
    assert "volumes may be missing" in " ".join(shown.out.split())


def test_an_imported_image_has_no_volumes(answers):
    answers({"Config": {}, "RootFS": {"Layers": ["sha256:1"]}}, None)
    assert container.volumes("imported") == []
