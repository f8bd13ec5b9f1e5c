"""The company's certificates in the topology, and their secrets."""

from __future__ import annotations

import backup_lab
import pytest
from company_ca import CA, issue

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
