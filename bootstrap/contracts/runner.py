"""Load pytest and the libraries of the checks, then run it with the arguments that come as JSON on standard input.

Until then it reads nothing of an environment, so it may start while a run still changes that.
"""

import gc
import importlib
import json
import os
import sys

# Not the checks and their plugins: pytest must import those, to explain their assertions.
_LIBRARIES = (
    "testinfra",
    "kazoo.client",
    "prometheus_client.parser",
    "bootstrap.drivers.ssh",
    "bootstrap.health.status",
    "bootstrap.salt.api",
    "bootstrap.state.certificates",
    "bootstrap.topology.plan",
)


def _main() -> int:
    gc.set_threshold(100_000)  # nearly all objects live until the end
    # pytest sets and removes a variable around each check, while other threads start programs and resolve names. Those
    # read the environment of the process without a lock, and a start then fails with "Bad address".
    os.environ = os.environ.copy()  # type: ignore[assignment]  # noqa: B003 - the real one must stay as it is
    import pytest

    for name in _LIBRARIES:
        importlib.import_module(name)
    arguments = sys.stdin.read()  # none if the run has ended before its checks
    status = pytest.main(json.loads(arguments)) if arguments else pytest.ExitCode.INTERRUPTED
    gc.freeze()  # else Python examines them all at its exit
    return status


if __name__ == "__main__":
    sys.exit(_main())
