"""An environment is never called closed while a part of it cannot be."""

import pytest
from lab import changed_copy

from bootstrap.topology import config


@pytest.mark.parametrize(
    ("providers", "settings", "words"),
    [
        ({"marathon": "marathon"}, {"closed": True}, "marathon cannot enforce"),
        ({"ingress": "bamboo"}, {"closed": True}, "bamboo cannot enforce"),
        ({}, {"except": ["agent-01"]}, "would reach every application"),
        ({}, {"closed": False, "except": ["agnet-01"]}, "agnet-01"),
    ],
)
def test_settings_that_cannot_hold_are_errors(tmp_path, providers, settings, words):
    more = {"providers": providers, "settings": {"utopia-links": settings}}
    findings = config.check(changed_copy(tmp_path, "prod", lambda topology: topology.update(more))).findings
    assert any(words in str(each) for each in findings if each.severity == "error")
