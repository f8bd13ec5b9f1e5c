"""A run spares a node if its states do not name a changed setting. So no such setting may change what it renders."""

from __future__ import annotations

from copy import deepcopy
from itertools import chain

import pytest
from samples.more_topologies import with_aggregators, with_backup, with_originals

from bootstrap.base import paths
from bootstrap.phases import touched
from bootstrap.salt import files


@pytest.mark.parametrize("topology", [lambda _folder: "local", with_originals, with_aggregators, with_backup])
def test_no_other_setting_changes_what_a_node_renders(topology, render, minions, tmp_path):
    served = files.states(paths.SALT)
    kinds = {" ".join(minion["pillar"]["components"]): minion for minion in minions(topology(tmp_path)).values()}
    for minion in kinds.values():
        changed = deepcopy(minion)
        settings = changed["pillar"]["settings"]
        names = [f"{component}.{key}" for component, own in settings.items() for key in own]
        unread = set(names) - set(touched.read_by(minion["pillar"]["components"], names, served))
        assert unread
        for component, key in (name.split(".", 1) for name in unread):
            settings[component][key] = "" if settings[component][key] else "other"
        before, after = (render(paths.SALT, {"node": each})["node"] for each in (minion, changed))
        for chunk in chain(*(part for each in (before, after) for part in (each["chunks"], *each["extra"].values()))):
            del chunk["order"]  # it grows with each rendering
        assert not before["errors"]
        assert after == before, minion["pillar"]["node"]["name"]
