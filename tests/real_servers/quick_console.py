"""The console with shorter pauses between the checks of a deployment. Simulated tasks start within 0.2 s."""

import sys

from services.console.__main__ import main
from services.console.autoscaling import loop
from services.console.data import preview_end
from services.console.releases import stream
from services.console.rollout import conductor

PAUSES = (
    (conductor, "LIST_SECONDS", 0.2),
    (conductor, "LOOK_SECONDS", 0.3),
    (stream, "SECONDS", 0.15),
    (preview_end, "LOOK_SECONDS", 0.5),
    (loop, "SECONDS", 1.0),
)

if __name__ == "__main__":
    for module, name, seconds in PAUSES:
        assert getattr(module, name) > seconds, name
        setattr(module, name, seconds)
    sys.exit(main())
