"""Each setting is either pinned or known to be free."""

from dataclasses import fields
from pathlib import Path

import yaml

from bootstrap.topology import component_settings, config, reading
from bootstrap.topology.pinned import changes
from bootstrap.topology.pinned.table import PINS
from bootstrap.topology.rules.settings import DERIVED
from services.router.settings import Settings as Router
from services.scheduler.settings import Settings as Scheduler

PINNED = {pin.key for pin in PINS}
FIELDS = {
    "pinned/changes.py compares them": ("nodes", "address", "roles", "everywhere", "settings", "versions"),
    "validation compares it with its record": ("zookeeper_id",),
    "a run moves everything": ("providers", "attributes", "resources", "compact"),
    "nothing stored depends on them": ("driver", "production", "waivers", "states"),
}


def test_each_setting_is_classified():
    listed = yaml.safe_load(Path(__file__).with_name("free.yaml").read_text())
    free = {f"{component}.{key}" for component, keys in listed.items() for key in keys.split()}
    every = {
        *dict(changes.flat({name: component_settings.defaults(name) for name in component_settings.components()})),
        *(f"utopia-router.config.{each.name}" for each in fields(Router)),
        *(f"utopia-scheduler.config.{each.name}" for each in fields(Scheduler)),
    }
    assert every - PINNED - DERIVED.keys() == free, "list each in free.yaml, or in bootstrap/topology/pinned/table.py"


def test_each_field_of_the_topology_is_classified():
    assert {*reading._TOP, *reading._NODE} - PINNED == {name for names in FIELDS.values() for name in names}


def test_each_folder_that_a_role_needs_space_in_is_pinned():
    roles = config.load("prod").roles.values()
    folders = {name for role in roles for name in (*role.requires.disk, *role.requires.data) if name[0] != "/"}
    assert folders <= {pin.key for pin in PINS if pin.unit}
