"""`utopia init` in a folder without a Dockerfile."""

from pathlib import Path

import pytest
from stand_ins.scripted_trial import WEB, script

from utopia import cli
from utopia.client.machine import secrets
from utopia.init import source
from utopia.init.frameworks.result import Needs


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch, settings, engine):
    monkeypatch.chdir(tmp_path)
    engine()
    script(monkeypatch, WEB)
    Path("Procfile").write_text("web: node a.js\nmail: node b.js\n")
    Path("package.json").write_text("{}")


def test_the_procfile_starts_it_and_secrets_stay_out(capsys):
    Path(".env").touch()
    Path(".npmrc").write_text("_authToken=hunter2")
    assert cli.main(["init", "-a", "shop/cart"]) == 0
    assert 'CMD ["node", "a.js"]' in Path("Dockerfile").read_text()
    assert "node b.js" in Path("utopia.yaml").read_text()
    assert ".npmrc" in Path(".dockerignore").read_text().splitlines()
    assert "copies .env" not in capsys.readouterr().err


def test_an_own_dockerignore_stays(capsys):
    Path(".dockerignore").write_text("docs\n")
    Path("node_modules").mkdir()
    assert cli.main(["init", "-a", "shop/cart"]) == 0
    assert Path(".dockerignore").read_text() == "docs\n"
    assert "lets node_modules into the image" in capsys.readouterr().err


def test_wrong_options_write_nothing():
    assert (cli.main(["init", "-a", "Shop/cart"]), Path("Dockerfile").exists()) == (2, False)


def test_another_language_is_named(capsys):
    Path("Gemfile").touch()
    assert cli.main(["init", "--command", "puma"]) == 3
    assert "found Ruby (Gemfile) and Node (package.json)" in capsys.readouterr().err


def test_a_generated_secret_is_random_and_never_replaced():
    needed = Needs(generated=("KEY", "OTHER"))
    source.keep_secrets("shop/cart", needed)
    first = secrets.read("shop/cart")
    source.keep_secrets("shop/cart", needed)
    assert secrets.read("shop/cart") == first
    assert len({first["KEY"], first["OTHER"]}) == 2
    assert len(first["KEY"]) >= 50  # what Django's check asks for
