"""A command changes only its target. This is checked at each write to ZooKeeper."""

from simulation.stored import CONSOLE, DEFINITIONS, RULES, owner

OTHER = "a command changes another application"
UNASKED = "an application changes while no change of it is in progress"


class Check:
    def __init__(self, world):
        self._world, self._expect, self._known = world, world.story.expect, {}
        world.stored.tree.observers.append(self._written)
        world.ledger.on_begin.append(self._began)

    def finish(self):
        for each in self._world.commands:
            if each.app and not each.app.startswith(f"{each.team}/"):
                self._expect(not 200 <= each.status < 300, OTHER, each.app, f"{each.tag} of another team is accepted")

    def _began(self, change):
        for each in self._world.commands:
            if each.tag == change.why:
                self._expect(each.app == change.app and each.app.startswith(f"{each.team}/"), OTHER, change.app, change)

    def _written(self, event, path):
        world = self._world
        if event == "CHILD" or not (app := owner(path)):
            return
        if path.rpartition("/")[0] in (DEFINITIONS, RULES):
            self._changed(app)
        elif path.startswith((f"{CONSOLE}/", "/marathon/secrets/")):
            asked = any(each.app == app for each in world.commands[world.first_command :])
            self._expect(asked, OTHER, app, path)

    def _changed(self, app):
        world = self._world
        found = world.stored.definitions(app)
        now = {name: each.release if each.autoscales else each for name, each in found.items()}, world.stored.rule(app)
        before, self._known[app] = self._known.get(app, ({}, [])), now
        is_ending = any(each["ended_by"] and app in each["apps"] for each in world.stored.previews().values())
        if not (world.ledger.active(app) or is_ending):
            self._expect(now == before, UNASKED, app, f"{before} became {now}")
            if any(each.autoscales for each in found.values()):
                world.story.reached.add("autoscaled")
