"""The company's certificates in the topology, and their secrets."""

from __future__ import annotations

import backup_lab
import pytest
from company_ca import CA, issue

from bootstrap.artifacts import mirror
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config, plan
from utopia import atomic

SECRET = "given-certificate-company"


@pytest.fixture
def checked(tmp_path):
    def check(**settings):
        made = backup_lab.write(
            tmp_path, "slim", 81, change=lambda d: d["settings"].update({"utopia-router": settings})
        )
        return config.check(made.spec)

    return check


def test_only_edges_get_the_secret(checked):
    secrets = plan.make(checked(certificates=["company"]).cluster).secrets
    assert [node for node, names in secrets.items() if SECRET in names] == ["agent-1"]


def test_wrong_names_are_reported_without_their_text(checked):
    found = checked(certificates=["a", {"key": "PRIVATE"}, "../b.pem", "a"])
    assert [finding.keys[-1] for finding in found.findings] == [1, 2, 3]
    assert "PRIVATE" not in str([str(finding) for finding in found.findings])


def test_the_content_is_checked():
    secrets, issued = Secrets("slim"), issue(CA, "*.example")
    atomic.write(secrets.path(SECRET), issued.leaf + CA.key)
    (finding,) = secrets.not_given([SECRET])
    assert "the key does not belong" in finding.message
    assert "the chain is incomplete" in finding.message
    atomic.write(secrets.path(SECRET), issued.pem)
    assert secrets.value(SECRET) == issued.pem.strip()


def test_acme_needs_only_a_server_and_costs_others_nothing(checked):
    made = plan.make(checked(acme={"server": "https://ca.example/directory"}).cluster)
    assert made.pillar["ingress"]["acme"]["email"] == "hostmaster@slim.utopia"
    assert "lego" in mirror.packages(made, "bookworm")
    assert "lego" not in mirror.packages(plan.make(checked().cluster), "bookworm")
    bound = plan.make(checked(acme={"server": "https://ca.example/directory", "key_id": "k"}).cluster)
    assert "given-acme-hmac" in bound.secrets["agent-1"]


def test_all_errors_of_acme(checked):
    found = checked(acme={"server": "http://ca.example", "email": "../x", "ca": "text", "hmac": "secret"})
    assert sorted(finding.keys[-1] for finding in found.findings) == ["ca", "email", "hmac", "server"]
