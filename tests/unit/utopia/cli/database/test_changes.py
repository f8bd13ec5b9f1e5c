"""A removal says what stays."""

from argparse import Namespace
from unittest import mock

import pytest

from utopia.cli.database import changes
from utopia_lib.model.databases import pair


@pytest.mark.parametrize("secrets", [[], [pair.STORE_PASSWORD]])
def test_it_names_the_folder_that_a_standby_leaves_behind(secrets):
    answers = {
        "/v1/apps/shop/db/data": {"folders": [], "former": [], "unanswered": []},
        "/v1/apps/shop/db/secrets": {"secrets": [{"name": name} for name in secrets]},
        "/v1/apps/shop/db-twin/data": {"folders": [{"host": "agent-2"}]},
    }
    screen, console = mock.MagicMock(), mock.Mock(get=answers.get)
    row = {"app": "shop/db", "users": [], "host": "agent-1", "state": "removed"}
    assert changes.remove(Namespace(yes=True), screen, console, row) == 0
    said = str(screen.warn.call_args_list)
    assert ("utopia data remove -a shop/db-twin --host agent-2" in said) == bool(secrets)
