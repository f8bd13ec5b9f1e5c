"""Set up the cluster `local` once, and share it between the end-to-end tests.

Every test leaves the cluster healthy; `restored` waits for that with `bootstrap status`.
After a long test has failed, the next one gets a new cluster.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import parts
import pytest
from clients.marathon_api import MarathonApi
from harness import runtime_folder
from harness.story import FAILED_STEP, Story, open_story
from labs.lab import SPEC, bootstrap, changed_copy, healthy, say, wait_for
from loads.steady_client import PAUSE_SECONDS
from loads.steady_load import Load, marathon_of, steady_load

from bootstrap.topology import config
from bootstrap.topology.model import Cluster

runtime_folder.create()
DAMAGED = pytest.StashKey[bool]()


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the tests that use the cluster `local`. The others have machines of their own and run at the same time."""
    for item in items:
        if "local" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.local)


def _suspect(item: pytest.Item) -> None:
    """Record that a failed test may have left damage. `make test` has no time for a new cluster."""
    if item.get_closest_marker("local") and any(map(item.get_closest_marker, parts.LONG)):
        item.config.stash[DAMAGED] = True
        if "story" not in item.fixturenames:  # its next step needs what the earlier ones have built
            item.stash[DAMAGED] = True


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item):
    report = yield
    if report.failed:
        item.config.stash[FAILED_STEP] = item.nodeid
        if any(map(item.get_closest_marker, parts.LONG)):  # pytest's own report may come an hour later
            say(f"{item.nodeid} has failed:\n{report.longreprtext}")
        _suspect(item)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item):
    """After a failure, end the fixtures of all scopes. The next test sets them up again, starting with `local`."""
    try:
        return (yield)
    except BaseException:  # pytest.fail raises no Exception
        _suspect(item)
        raise
    finally:
        if DAMAGED in item.stash:
            item.session._setupstate.teardown_exact(None)  # pytest has no public way


@pytest.fixture(scope="session", autouse=True)
def own_logins(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Start without saved logins. With one for another environment, `utopia` asks which of them is meant."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CONFIG_HOME", str(tmp_path_factory.mktemp("logins")))
        yield


@pytest.fixture(scope="module")
def story(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    """Yield the story of a file whose tests share machines of their own."""
    with open_story(request, tmp_path_factory) as made:
        yield made


@pytest.fixture(scope="session")
def local(pytestconfig: pytest.Config) -> Cluster:
    """Run `bootstrap cluster`, as a person would, and return the cluster `local`. If that fails, no other test runs."""
    if pytestconfig.stash.get(DAMAGED, False):
        say(f"bootstrap destroy --env {SPEC}, because a test has failed")
        bootstrap("destroy", "--env", SPEC).expect()
        pytestconfig.stash[DAMAGED] = False
    say(f"bootstrap cluster --env {SPEC}")
    run = bootstrap("cluster", "--env", SPEC, "--json")
    if run.status:
        pytest.exit(f"bootstrap cluster: exit {run.status}\n{run.out[-4000:]}\n{run.err[-8000:]}", returncode=1)
    phases = ", ".join(f"{phase['name']} {phase['seconds']:.1f}" for phase in run.document["phases"])
    say(f"{run.document['changes']} changes in {run.seconds:.1f} s ({phases})")
    return config.load(SPEC)


@pytest.fixture(scope="module")
def marathon(local: Cluster) -> MarathonApi:
    """Return a client of the cluster's schedulers. Each module gets its own, because tests rotate the password."""
    return marathon_of(local)


@pytest.fixture
def load(local: Cluster, request: pytest.FixtureRequest) -> Iterator[Load]:
    """Yield steady requests to an application. After the test, check that no confirmed deployment was lost."""
    # Long operations get some 40 requests a second: client, edge and logs take their processor time from the run.
    is_long = request.path.parent.name == "operations" and any(map(request.node.get_closest_marker, parts.LONG))
    pause, slow = (0.1, 4) if is_long else (PAUSE_SECONDS, 0)
    with steady_load(local, pause, slow) as made:
        yield made


@pytest.fixture
def restored(local: Cluster) -> Iterator[Cluster]:
    """Return the cluster. After the test, wait until it has recovered by itself."""
    yield local
    wait_for("the cluster recovered by itself", healthy, within=600)  # after a power cut, it takes minutes


@pytest.fixture
def variant(tmp_path: Path) -> Callable[..., str]:
    """Return `lab.changed_copy` for this test's folder."""
    return partial(changed_copy, tmp_path)
