"""An option without an effect causes a warning."""

import pytest

from utopia import cli
from utopia.cli.job import run_input
from utopia.cli.shared import parser
from utopia.client.screen.output import Screen


@pytest.mark.parametrize(
    ("command", "warning"),
    [
        ("deploy --plan p --tag 1", "--tag has no effect with --plan"),
        ("deploy --detach --timeout 1m", "--timeout has no effect with --detach"),
        ("run --build --tag 1", "--tag has no effect with --build"),
        ("logs -a a/b --file c", "--file has no effect with --app"),
        ("status --all -a a/b", "--all has no effect with --app"),
        ("login --token-stdin --user a", "--user has no effect with --token-stdin"),
        ("admin people list -a a/b", "--app has no effect on `utopia admin`"),
        ("deploy -a a/b -f c --tag 1 --build", ""),
        ("config set A=1 --later --wait 1m", "--wait has no effect with --later"),
        ("config unset A --later --no-verdict", "--verdict has no effect with --later"),
        ("data move --plan --yes", "--yes has no effect with --plan"),
        ("webhook remove --team a -a b/c", "--app has no effect with --team"),
        ("admin tokens add ci --team a --team b", "--team is given 2 times; only the last value has an effect"),
        ("config -e a set A=1 -e b", "--env is given 2 times; only the last value has an effect"),
        ("deploy --tag=", "--tag has no effect, because its value is empty"),
        ("plan --out=", "--out has no effect, because its value is empty"),
        ("deploy --plan=", "--plan has no effect, because its value is empty"),
        ("config set A=1 --later", ""),
        ("data move --yes", ""),
        ("logs -f -a a/b", ""),
    ],
)
def test_warning(command, warning, capsys):
    name, *words = command.split()
    parser.parse(cli.parser_of(name), words, Screen())
    assert capsys.readouterr().err == (warning and f"warning: {warning}\n")


def test_validate_warns_of_another_application_and_passes(tmp_path, capsys):
    (tmp_path / "utopia.yaml").write_text("name: cart\nteam: shop\n")
    assert cli.main(["validate", "-a", "shop/mail", "-f", str(tmp_path / "utopia.yaml")]) == 0
    assert "-a shop/mail has no effect" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["deploy --from=", "remove --yes --app=", "data remove --yes -a a/b --former="])
def test_an_empty_value_does_not_choose_something_else_to_replace_or_delete(command, prod, capsys):
    assert cli.main(command.split()) == 2
    assert "is empty; nothing was changed" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("command", "warns"),
    [
        ("deploy", True),
        ("data restore", True),
        ("config import a", True),
        ("config import -", False),
        ("certificate add a --key -", False),
        ("secret set A", False),
    ],
)
def test_input_that_is_not_read(command, warns, capsys, monkeypatch):
    monkeypatch.setattr(run_input, "offered", lambda _seconds: run_input.DATA)
    name, *words = command.split()
    parser.parse(cli.parser_of(name), words, Screen())
    assert ("standard input has no effect" in capsys.readouterr().err) == warns
