"""Serve developers: deploy, explain and roll back applications for `utopia`, and keep their releases in ZooKeeper."""

import sys

from services.console.moved import OldPaths

sys.meta_path.append(OldPaths())
