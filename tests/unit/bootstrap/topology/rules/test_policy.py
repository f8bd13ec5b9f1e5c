"""Test the rules about logins and about what applications may do: accepted and rejected settings."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from bootstrap.base import paths
from bootstrap.topology import config, plan
from bootstrap.topology.config import Checked


@pytest.fixture
def check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a function that checks production with other settings."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))

    def run(settings: dict[str, Any]) -> Checked:
        document = yaml.safe_load((paths.PILLAR / "env/prod/cluster.yaml").read_text())
        path = tmp_path / "prod" / "cluster.yaml"
        path.parent.mkdir(exist_ok=True)
        path.write_text(yaml.safe_dump({**document, "settings": settings}))
        return config.check(str(path))

    return run


def errors(checked: Checked) -> dict[str, str]:
    return {finding.path: finding.message for finding in checked.findings if finding.severity == "error"}


def _policy(**groups: Any) -> dict[str, Any]:
    return {"utopia-scheduler": {"config": {"policy": {f"/{name}": given for name, given in groups.items()}}}}


def _logins(**logins: Any) -> dict[str, Any]:
    return {"utopia-services": {"logins": logins}}


LOGIN = "settings.utopia-services.logins."
POLICY = "settings.utopia-scheduler.config.policy."
REJECTED: dict[str, tuple[dict[str, Any], dict[str, str]]] = {
    "login of the platform": (
        _logins(operator={"groups": ["/"]}),
        {f"{LOGIN}operator": "the platform itself has the login operator"},
    ),
    "name": (_logins(Shop={"groups": []}), {f"{LOGIN}Shop": "must have small letters, digits and hyphens only"}),
    "no groups": (_logins(shop={"may": "write"}), {f"{LOGIN}shop": "must have a list of groups"}),
    "group without /": (
        _logins(shop={"groups": ["shop"]}),
        {f"{LOGIN}shop.groups.0": "must be a group of applications"},
    ),
    "right": (_logins(shop={"groups": [], "may": "all"}), {f"{LOGIN}shop.may": "there is no such right"}),
    "key": (_logins(shop={"groups": [], "can": "x"}), {f"{LOGIN}shop.can": "a login has only groups and may"}),
    "permission": (
        _policy(shop={"host_path": ["/a"]}),
        {f"{POLICY}/shop.host_path": "no such setting, did you mean host_paths?"},
    ),
    "permission for all": (_policy(**{"": {"root": True}}), {f"{POLICY}/.root": "no such setting"}),
    "type": (_policy(shop={"users": "root"}), {f"{POLICY}/shop.users": 'expected a list, each a text, found "root"'}),
    "type for all": (
        _policy(**{"": {"users": "root"}}),
        {f"{POLICY}/.users": 'expected a list, each a text, found "root"'},
    ),
    "nothing": (_policy(shop=None), {f"{POLICY}/shop": "expected an object, found null"}),
    "path": (_policy(shop={"host_paths": ["a"]}), {f"{POLICY}/shop.host_paths": "expected absolute paths, found a"}),
    "group": (_policy(Shop={}), {f"{POLICY}/Shop": "must be a group of applications"}),
}


@pytest.mark.parametrize("case", REJECTED.values(), ids=REJECTED)
def test_rejected(check: Any, case: tuple[dict[str, Any], dict[str, str]]) -> None:
    settings, expected = case
    assert errors(check(settings)) == expected


def test_a_login_reaches_both_services(check: Any) -> None:
    checked = check(
        _logins(shop={"groups": ["/shop"], "may": "write"}) | _policy(shop={"host_network": True, "processes": 100})
    )
    assert checked.cluster, errors(checked)
    made = plan.make(checked.cluster)
    for service in ("marathon", "ingress"):
        assert made.pillar[service]["logins"]["shop"] == {"groups": ["/shop"], "may": "write"}
    for node in checked.cluster.nodes:
        has_api = {"marathon", "ingress"} & set(node.roles)
        assert ("login-shop" in made.secrets[node.name]) is bool(has_api), node.name
