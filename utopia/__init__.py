"""Deploy, watch and roll back applications: the developers' command line."""

import importlib
from typing import TYPE_CHECKING

from utopia.base.older.module_paths import MOVED

__version__ = "0.7.0"

if not TYPE_CHECKING:  # mypy would accept any name

    def __getattr__(name: str) -> object:
        """Keep `utopia.errors` after a mere `import utopia.cli`, which once loaded it under that name."""
        if f"utopia.{name}" not in MOVED:
            raise AttributeError(f"module 'utopia' has no attribute {name!r}")
        return importlib.import_module(f"utopia.{name}")
