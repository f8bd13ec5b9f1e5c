"""`bootstrap scenario` writes valid scenarios, and replaces no file."""

from pathlib import Path

import pytest
import yaml
from samples import checked_site

from bootstrap import cli
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus
from bootstrap.topology import config


@pytest.fixture(autouse=True)
def site(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    checked_site.write(tmp_path / "site")
    monkeypatch.chdir(tmp_path / "site")


def scenario(*words):
    return cli.main(["scenario", "--env", "stage", *words])


def test_each_kind_gets_what_it_needs_in_a_network_of_its_own():
    assert [scenario(name) for name in ("web-cache", "ntp", "site.motd")] == [0] * 3
    role, formula, state = (config.load(f"molecule-{name}") for name in ("web-cache", "ntp", "motd"))
    assert (role.nodes[-1].roles, role.settings["ledger"]) == (("ledger", "web-cache"), {"currency": "CHF"})
    assert [(each.nodes, each.secrets) for each in formula.after_roles] == [({"node-1"}, ("given-ntp",))]
    assert [(each.nodes, each.checks) for each in state.after_roles] == [({"node-1"}, True)]
    assert len({each.network for each in (role, formula, state, config.load("stage"))}) == 4


@pytest.mark.parametrize(("name", "file"), [("billing", "billing/init.sls"), ("shop.billing", "shop/billing.sls")])
@pytest.mark.parametrize("checks", [True, False])
def test_a_state_needs_no_environment(name, file, checks, tmp_path, monkeypatch):
    files = {f"states/{file}": checked_site.STATE}
    if checks:
        files[f"states/{Path(file).parent}/test_billing.py"] = "def test_it(host): ..."
    checked_site.write(tmp_path / "alone", files)
    monkeypatch.chdir(tmp_path / "alone")
    assert cli.main(["scenario", name]) == 0
    made = config.load(f"molecule-{name.replace('.', '-')}")
    assert [(each.name, each.nodes, each.checks) for each in made.after_roles] == [(name, {"node-1"}, checks)]


def test_a_scenario_has_the_steps_and_playbooks_of_ours(capsys):
    assert cli.main(["scenario", "--playbooks"]) == 0
    folder, warnings = capsys.readouterr()
    assert (scenario("ledger"), warnings) == (0, "")
    ours = yaml.safe_load((paths.CHECKOUT / ".config/molecule/config.yml").read_text())
    assert yaml.safe_load(Path("molecule/ledger/molecule.yml").read_text())["scenario"] == ours["scenario"]
    for step in ours["ansible"]["playbooks"]:
        assert f"/{step}.yml" in Path(f"molecule/ledger/{step}.yml").read_text()
        assert Path(folder.strip(), f"{step}.yml").is_file()


@pytest.mark.parametrize("name", ["greeter", "a-name-of-the-greatest-len"])
def test_a_new_role_comes_with_its_scenario(name):
    assert cli.main(["role", name]) == 0
    (folder,) = Path("molecule").iterdir()
    assert config.load(f"molecule-{folder.name}").with_role(name)
    assert "own_plugin" in Path("pytest.ini").read_text()


@pytest.mark.parametrize("other", ["pyproject.toml", "conftest.py", "tests/unit/test_x.py"])
def test_a_site_with_other_tests_keeps_its_pytest(other):
    checked_site.write(Path(), {other: ""})
    assert scenario("ledger") == 0
    assert not Path("pytest.ini").exists()


@pytest.mark.parametrize(
    ("words", "file", "said"),
    [
        (["ledger"], "molecule/ledger/verify.yml", "verify.yml exists"),
        (["ledger"], "molecule", "molecule exists"),
        (["zookeeper"], "other", "ledger, web-cache, site.motd, site.old, formula.ntp"),
        ([], "other", "without a name"),
    ],
)
def test_a_refusal_writes_nothing(words, file, said, capsys):
    checked_site.write(Path(), {file: "mine"})
    before = set(Path().rglob("*"))
    assert scenario(*words) == ExitStatus.USAGE
    assert said in capsys.readouterr().err
    assert (set(Path().rglob("*")), Path(file).read_text()) == (before, "mine")
