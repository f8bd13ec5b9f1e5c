"""`utopia init` where it starts no container."""

from pathlib import Path

import pytest

from utopia import cli, definition
from utopia.definition import storing


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch, settings):
    monkeypatch.chdir(tmp_path)


def test_a_copy_has_the_stored_settings_and_the_new_name(console, prod):
    app = definition.read("name: cart\nteam: shop\nimage: a:1\ncommand: a | b\nuses: db", "u", "")
    console.script = [{"GET /v1/apps/shop/cart": {"application": storing.plain(app)}}]
    assert cli.main(["init", "--from", "shop/cart", "-a", "pay/copy"]) == 0
    assert Path("utopia.yaml").read_text() == "name: copy\nteam: pay\nimage: a:1\ncommand: a | b\nuses: [shop/db]\n"


def test_a_procfile_becomes_a_proposal(capsys):
    Path("Procfile").write_text("release: migrate\nweb: gunicorn shop.wsgi\n")
    assert cli.main(["init"]) == 3
    assert 'CMD ["gunicorn", "shop.wsgi"]' in capsys.readouterr().err


def test_wrong_options_are_reported_together_before_the_build(engine, capsys):
    calls = engine()
    Path("Dockerfile").touch()
    assert cli.main(["init", "-a", "Shop/cart", "--config", "A-B=1"]) == 2
    shown = capsys.readouterr().err
    assert ("team needs" in shown, "config.A-B needs" in shown, calls.exists()) == (True, True, False)
