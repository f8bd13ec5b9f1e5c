"""What is created in a copy of the state folder is discarded."""

from __future__ import annotations

import pytest

from bootstrap.base import paths
from bootstrap.state import scratch
from bootstrap.state.secrets import MissingSecretError, Secrets


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    Secrets("prod").create(["old"])


def test_the_copy_has_the_secrets_and_new_ones_are_discarded():
    old = Secrets("prod").value("old")
    with scratch.copy_of("prod"):
        copy = paths.state_path("prod")
        Secrets("prod").create(["new"])
        assert Secrets("prod").value("old") == old
    assert (Secrets("prod").names(), copy.exists()) == (("old",), False)


def test_an_error_names_the_real_folder():
    with pytest.raises(MissingSecretError) as error, scratch.copy_of("prod"):
        Secrets("prod").value("lost")
    assert error.value.where == str(Secrets("prod").path("lost"))
