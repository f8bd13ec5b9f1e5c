"""Validation of the setting `login` of the console."""

import pytest
import yaml

from bootstrap.base import paths
from bootstrap.topology import config


@pytest.fixture
def errors(tmp_path):
    """Return a function from the text of `settings` to the errors of production with it."""
    document = yaml.safe_load((paths.PILLAR / "env/prod/cluster.yaml").read_text())
    document.pop("settings", None)
    path = tmp_path / "prod" / "cluster.yaml"
    path.parent.mkdir()

    def run(settings, severity="error"):
        path.write_text(settings + yaml.safe_dump(document))
        return [finding for finding in config.check(str(path)).findings if finding.severity == severity]

    return run


def test_all_errors_of_the_company_login(errors):
    found = errors(
        """\
settings:
  utopia-console:
    private_teams: "yes"
    login:
      issuer: http://login.example.com
      client_id: ""
      client_secret: hidden
      hours: 0
      teams: {Developers: Shop}
      ca: /etc/ca.crt
      operator: platform
"""
    )
    assert sorted(finding.line for finding in found) == [3, 5, 6, 7, 8, 9, 10, 11]
    assert "secrets/given-login-client-secret" in str(found)
    assert "hidden" not in str(found)


@pytest.mark.parametrize("groups", ["", "members: {b: [ops1@example.com]}", "groups_claim: email"])
def test_google_needs_another_source_of_groups(errors, groups):
    login = f"issuer: 'https://accounts.google.com', client_id: a, operators: b, {groups}"
    warnings = errors(f"settings: {{utopia-console: {{login: {{{login}}}}}}}\n", "warning")
    assert ("Google sends no groups" in str(warnings)) == (not groups)


@pytest.mark.parametrize(
    ("login", "message"),
    [
        ("{issuer: 'https://login.example.com', client_id: a}", "no one could log in"),
        ("{client_id: a, operators: b}", "is missing"),
        ("true", "must be a mapping"),
    ],
)
def test_an_incomplete_company_login(errors, login, message):
    (found,) = errors(f"settings: {{utopia-console: {{login: {login}}}}}\n")
    assert message in found.message
