"""The released name of services/agent. utopia/base/older/module_paths.tsv has the place of each module."""

import importlib
import sys
from pathlib import Path

_FOLDER = Path(__file__).resolve().parent.parent
if not (_FOLDER / "services").is_dir():  # on a node, it is beside this package
    sys.path.append(str(_FOLDER.parents[2]))
importlib.import_module("utopia.base.older.module_paths")
