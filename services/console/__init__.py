"""Serve developers: deploy, explain and roll back applications for `utopia`, and keep their releases in ZooKeeper."""

from services.common.old_paths import OldPaths
from services.console.moved import MOVED

OldPaths(MOVED).install()
