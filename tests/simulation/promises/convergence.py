"""Every change ends, and all processes end on one release."""

from collections import Counter

from simulation.cluster.mesos import NEVER_HEALTHY, manner

UNENDED = "a change does not end"
NO_RESULT = "a release has no result"
SPLIT = "the processes are not those of one release"
NOT_LIVE = "the release that runs is not recorded as live"
INSTANCES = "the containers differ from the definitions"
ROUTES = "the routes differ from the release"
LEADERS = "an election lacks a candidate or has a stale one"


def is_settled(world):
    """Return whether nothing is wrong that time could repair."""
    return next(_pending(world), None) is None


def processes(app, record):
    """Return the release of each process, as a record wants it."""
    workers = record["spec"]["application"].get("processes") or ()
    return dict.fromkeys([app, *(f"{app}.{name}" for name in workers)], record["release"])


def _pending(world):
    stored = world.stored
    for app, what in stored.unfinished():
        yield UNENDED, app, what
    for kind in ("console", "scheduler"):
        if sorted(found := stored.candidates(kind)) != [host for host in world.daemons if host.startswith(kind)]:
            yield LEADERS, "", found
    for app in sorted({*stored.apps(), *(each.app for each in world.mesos.containers.values())}):
        wanted, running = stored.definitions(app), world.mesos.of(app)
        if any(manner(each.image) in NEVER_HEALTHY and each.instances for each in wanted.values()):
            continue  # a user can deploy such an image while the application is stopped
        counts = Counter({(name, each.release): each.instances for name, each in wanted.items()})
        if counts != Counter((each.name, each.release) for each in running):
            yield INSTANCES, app, f"{wanted}, but {running}"
        for host in stored.rule(app):
            if (reached := world.edge.reached(host) or []) != [each for each in running if each.name == app]:
                yield ROUTES, app, f"{host} leads to {reached}"


class Check:
    def __init__(self, world):
        self._world = world

    def finish(self):
        stored, expect = self._world.stored, self._world.story.expect
        for violation in _pending(self._world):
            expect(False, *violation)
        for app in stored.apps():
            for number in stored.numbers(app):
                expect(stored.release(app, number)["result"], NO_RESULT, app, number)
            found = {name: each.release for name, each in stored.definitions(app).items()}
            record = stored.release(app, found.get(app))
            expect(found == (processes(app, record) if record else {}), SPLIT, app, found)
            expect(stored.rule(app) == sorted(record["routes"] if record else []), ROUTES, app, stored.rule(app))
            if record:  # "failed" admits that it was not rolled back
                expect(record["result"] in ("live", "failed"), NOT_LIVE, app, f"{found[app]} is {record['result']!r}")
