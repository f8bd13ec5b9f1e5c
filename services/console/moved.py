"""Keep the module paths of 0.2.0 importable. An old path gives the same module as the new one."""

from __future__ import annotations

import importlib
import sys
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from types import ModuleType

_RECORDS = (
    *("changes", "compare", "documents", "facts", "failures"),
    *("history", "journals", "progress", "recent", "running"),
)
MOVED = {
    f"{__package__}.{old}": f"{__package__}.{new}"
    for old, new in (
        *((f"releases.{name}", f"records.{name}") for name in _RECORDS),
        ("api.errors", "failed_requests"),
        ("api.login", "login"),
        ("api.pages", "pages.start"),
        ("api.server", "server"),
        ("context", "platform.context"),
        ("explain.phrases", "phrases"),
    )
}


class OldPaths(MetaPathFinder, Loader):
    """Imports a moved module when its old path is asked for, so nothing is loaded in advance."""

    def find_spec(self, fullname: str, *_: object, **__: object) -> ModuleSpec | None:
        return ModuleSpec(fullname, self) if fullname in MOVED else None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(MOVED[module.__name__])
