"""Which files form a set, and what `--all` finds without a deployment."""

import json
from pathlib import Path

import pytest

from utopia import cli
from utopia.cli.sets import reading
from utopia.cli.shared import context


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch, settings):
    monkeypatch.chdir(tmp_path)


def write(path, name="a", **more):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(json.dumps({"name": name, "team": "t", **more}))


def test_the_files_of_a_set():
    own = ["utopia.yaml", "db.utopia.yaml", "apps/web/utopia.yaml"]
    others = [f"{each}/utopia.yaml" for each in (".old", "node_modules/a", "a/b/c", "clone", "clone/.git")]
    for path in (*own, *others, "._db.utopia.yaml", "utopia.prod.yaml"):
        write(path)
    Path("link").symlink_to("apps")
    assert [path.as_posix() for path in reading.paths(Path())] == own


def test_the_errors_of_all_files_come_at_once(capsys):
    write("a.utopia.yaml", port="x")
    write("b/utopia.yaml", "b", memory="y")
    assert cli.main(["validate", "--all"]) == 3
    shown = capsys.readouterr().err
    assert ("a.utopia.yaml:1" in shown, "b/utopia.yaml:1" in shown) == (True, True)


@pytest.mark.parametrize(
    ("name", "both", "text"),
    [
        ("a", {}, "describe t/a"),
        ("b", {"tcp": 15432}, "have `tcp: 15432`"),
        ("b", {"environments": {"prod": {"routes": ["example.com"]}}}, "have the route example.com"),
    ],
)
def test_two_files_cannot_claim_the_same(name, both, text, capsys):
    write("utopia.yaml", port=80, **both)
    write("b.utopia.yaml", name, port=80, **both)
    assert cli.main(["validate", "--all", "--json"]) == 3
    error = json.loads(capsys.readouterr().out.splitlines()[-1])["error"]
    assert error["lines"] == [f"utopia.yaml and b.utopia.yaml both {text}"]


@pytest.mark.parametrize("words", ["remove --yes --a t/a", "remove --yes -f x", "deploy --detach", "plan --out p"])
def test_an_option_for_one_application_does_not_change_all(words, capsys):
    write("utopia.yaml")
    assert cli.main([*words.split(), "--all"]) == 2
    assert "--all cannot be combined" in capsys.readouterr().err


def test_a_set_is_removed_only_on_request(capsys):
    write("a.utopia.yaml")
    assert cli.main(["remove", "--yes"]) == 2
    assert "utopia remove --all" in capsys.readouterr().err


def test_status_names_what_is_not_deployed(console, prod, capsys):
    write("a.utopia.yaml")
    Path("b.utopia.yaml").write_text("{")
    console.script = [{"GET /v1/me": {"teams": ["t"]}}, {"GET /v1/apps?files=t%2Fa": {"apps": []}}]
    assert cli.main(["status", "--all"]) == 0
    shown = capsys.readouterr()
    assert ("t/a   a.utopia.yaml   not deployed" in shown.out, "b.utopia.yaml names no" in shown.err) == (True, True)


def test_a_set_names_the_team():
    write("a.utopia.yaml")
    write("b.utopia.yaml", "b")
    assert context.team(cli.parser_of("webhook").parse_args(["show"])) == "t"
