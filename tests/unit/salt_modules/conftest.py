from __future__ import annotations

from collections.abc import Callable
from types import ModuleType

import pytest
from harness import salt_module


@pytest.fixture
def load() -> Callable[..., ModuleType]:
    """Return a function such as `load("_states/restart", salt={...}, pillar={...}, test=False)`."""
    return salt_module.load
