"""What the console reports is true: "live", "rolled back" and "nothing was changed"."""

import json

from simulation.cluster.mesos import NEVER_HEALTHY
from simulation.ledger import words
from simulation.promises.convergence import processes
from simulation.stored import DEFINITIONS

LIVE = '"live" is false'
ROLLED_BACK = '"rolled back" is false'
UNCHANGED = '"nothing was changed" is false'
BLAME = "the console blames another tool"  # no story has one
DROPPED = "an accepted change has no end"
OTHER_END = "a user gets the end of another change"
NOTHING = "nothing was changed"
_OUTSIDE = "outside `utopia`"


class Check:
    def __init__(self, world):
        self._world, self._expect = world, world.story.expect
        self._started = []
        world.ledger.on_end.append(self._ended)
        world.mesos.observers.append(self._container)

    def finish(self):
        world = self._world
        applied = b"".join(node.data for path, node in world.stored.tree.nodes.items() if path.startswith(DEFINITIONS))
        for command in world.commands:
            app, told = command.app, f"{command.tag} {words(command.answer)}"
            change = next((each for each in world.ledger.of(app) if each.why == command.tag), None)
            if NOTHING in told:
                self._expect(not change and command.tag.encode() not in applied, UNCHANGED, app, told)
            if command.status == 201 and not command.answer.get("stops"):
                self._expect(change, DROPPED, app, told)
            if command.end and change and change.end:
                self._expect(command.end["status"] == change.end["status"], OTHER_END, app, command.tag)

    def _container(self, container):
        if container.task.state == "TASK_RUNNING" and not container.is_run:
            self._started.append((self._world.loop.now, container))

    def _ended(self, change):
        self._expect(change.end, DROPPED, change.app, change)
        if not change.end:
            return
        told, now = words(change.end), self._world.stored.definitions(change.app)
        detail = f"{change}: {change.before} became {now}"
        self._expect(_OUTSIDE not in told, BLAME, change.app, f"{change}: {told}")
        if NOTHING in told:
            self._expect(self._is_as_before(change, now, "version"), UNCHANGED, change.app, detail)
        elif change.end["status"] == 21:
            self._expect(self._is_as_before(change, now, "instances"), ROLLED_BACK, change.app, detail)
        elif change.end["status"] == 0:
            for flaw in self._flaws(change, now):
                self._expect(False, LIVE, change.app, f"{change}: {flaw}")

    def _is_as_before(self, change, now, field):
        """Compare releases and routes, and `field` unless the autoscaler or a `scale` beside a canary may change it."""
        others = [each for each in self._world.ledger.of(change.app) if each is not change]
        shared = any(each.ended is None or each.began > change.began for each in others)

        def state(found):
            return {
                name: (each.release, shared or each.autoscales or getattr(each, field))
                for name, each in found.items()
                if change.makes_release or not name.endswith(".canary")
            }

        return state(now) == state(change.before) and self._world.stored.rule(change.app) == change.rule_before

    def _flaws(self, change, now):
        world, app = self._world, change.app
        asked = next((each.body for each in world.commands if each.tag == change.why), {})
        if change.do == "remove":
            if now or world.stored.rule(app):
                yield f"{now} {world.stored.rule(app)} is left"
        elif change.do == "scale":
            name = f"{app}.{asked.get('process', 'web')}".removesuffix(".web")
            if name not in now or now[name].instances != asked["instances"]:
                yield f"the scheduler wants {now}"
        elif change.makes_release:
            yield from self._flaws_of_release(change, now, asked)
        else:
            earlier = [each for at, each in self._started if at < change.began]
            if old := [each for each in self._serving(app) if each in earlier]:
                yield f"{old} was not restarted"

    def _flaws_of_release(self, change, now, asked):
        stored, app = self._world.stored, change.app
        record, file = stored.release(app, change.release), asked.get("file", "")
        if not record or {name: each.release for name, each in now.items()} != processes(app, record):
            yield f"the scheduler wants {now}"
            return
        if file.startswith("{") and {each.image for each in now.values()} != {json.loads(file)["image"]}:
            yield "it has another image than the file"
        if stored.rule(app) != sorted(record["routes"]):
            yield f"its routes are {stored.rule(app)}"
        if old := [each for each in self._serving(app) if each.name in now and each.release != change.release]:
            yield f"{old} still runs"
        # A fault may end an instance just after the console's last check. So those count that have worked.
        new = [each for at, each in self._started if at > change.began and each.release == change.release]
        for name, wanted in now.items():
            works = [each for each in new if each.name == name and (name != app or each.manner not in NEVER_HEALTHY)]
            if len(works) < wanted.instances:
                yield f"{name} has only {works}"

    def _serving(self, app):
        """Return the containers, without those that no kill could reach."""
        world = self._world
        cut = {each.subject for each in world.faults.past if each.kind == "split agent"}
        return [each for each in world.mesos.of(app) if each.host not in cut and each.task.state == "TASK_RUNNING"]
