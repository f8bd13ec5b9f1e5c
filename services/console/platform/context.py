"""What the parts of the console share: settings, state, and the platform's services."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field

from services.console.platform.service import Service
from services.console.platform.shared import Shared
from services.console.settings import Settings
from services.console.state.store import Store
from utopia_lib.service.failover_store import FailoverStore


@dataclass(frozen=True, slots=True)
class Console:
    """`mesos`, `index` and `metrics` are None if the console has no access to them. Then `plan` and `logs` say so."""

    settings: Settings
    store: Store
    marathon: Service
    router: Service
    mesos: Service | None = None
    index: Service | None = None
    metrics: Service | None = None  # Prometheus
    failover: FailoverStore | None = None
    shared: Shared = field(default_factory=Shared)  # answers for all viewers of the same moment
    scaling: asyncio.Lock = field(default_factory=asyncio.Lock, compare=False)  # held while autoscaling sends a step
