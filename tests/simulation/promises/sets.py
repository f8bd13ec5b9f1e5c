"""A set starts each member once, after those that it needs, and not after a failure. Its report is true.

`convergence` checks that it ends.
"""

import json

from services.console.sets import order
from simulation.ledger import words
from simulation.promises.truth import NOTHING
from simulation.stored import SETS

ORDER = "a set starts a member out of turn"
REPORT = "the report of a set is false"
LOST = "an accepted set has no report"
GOOD = ("deployed", "removed", "unchanged")


class Check:
    def __init__(self, world):
        self._world, self._expect, self._sets = world, world.story.expect, {}
        self._used = {}  # set -> application -> what its live release used when the set was accepted
        world.stored.tree.observers.append(self._written)
        world.ledger.on_begin.append(self._began)

    def finish(self):
        world = self._world
        for command in (each for each in world.commands if each.set):
            report, told = world.stored.document(f"{SETS}/ended/{command.set}"), words(command.answer)
            self._expect(report or "members" not in command.answer, LOST, command.app, command.tag)
            self._expect(not (report and NOTHING in told), REPORT, command.app, told)
            if report:
                self._expect(any(each["app"] == command.app for each in report["members"]), LOST, command.app, report)
                starts = [each for each in world.ledger.of(command.app) if each.why == command.tag]
                self._expect(len(starts) <= 1, ORDER, command.app, command.tag)
        for name in world.stored.names(f"{SETS}/ended"):
            report = world.stored.document(f"{SETS}/ended/{name}")
            is_whole = all(each["result"] in GOOD for each in report["members"])
            self._expect(is_whole == (report["end"]["status"] == 0), REPORT, "", report)
            statuses = {each["end"]["status"] for each in report["members"] if each["end"]}
            self._expect(report["end"]["status"] in (statuses or {0}), REPORT, "", report)
            for member in report["members"]:
                self._expect(self._is_true(report, member), REPORT, member["app"], f"{member} {report['end']}")
                world.story.reached.add(f"member of a set {member['result']}")

    def _is_true(self, report, member):
        change, result = self._world.ledger.changes.get(member["id"]), member["result"]
        if not member["started"]:
            return change is None and result in ("not started", "unchanged", "failed")
        if not (change and change.end and change.release == member["release"]):
            return False
        if result == "continues":
            return any("pause" in each for each in change.journal["events"])
        status = change.end["status"]
        if not status and report["verdict"] and change.end.get("watch"):
            record = self._world.stored.release(change.app, change.release)
            if record is None or report["stopped_by"]:  # its preview has ended, or the set did not wait
                return result in ("deployed", "failed")
            status = record["verdict"]["status"]
        if status:
            return (result, (member["end"] or {}).get("status")) == ("failed", status)
        return result == {"deploy": "deployed", "restore": "deployed", "remove": "removed"}[change.do]

    def _written(self, event, path):
        if event != "CHILD" and path.startswith(f"{SETS}/open/") and (found := self._world.stored.document(path)):
            if found["id"] not in self._sets:
                commands = (each for each in self._world.commands if each.set == found["id"])
                self._used[found["id"]] = {each.app: self._uses(each) for each in commands}
            self._sets[found["id"]] = found
            results = {each["app"]: each["result"] for each in found["members"]}
            self._world.story.note(
                "set", f"{found['id']} {json.dumps(results)} {found['waiting']} {found['end'] or ''}"
            )

    def _uses(self, command):
        """Return no names if a change has overlapped the request: the console may have seen either release."""
        world, app = self._world, command.app
        if any(each.ended is None or each.ended >= command.at for each in world.ledger.of(app)):
            return []
        live = world.stored.definitions(app).get(app)
        record = world.stored.release(app, live.release) if live else None
        return record["spec"]["application"].get("uses", []) if record else []

    def _began(self, change):
        changes = self._world.ledger.changes
        for found in self._sets.values():
            own = [changes.get(each["id"]) for each in found["members"]]
            for index in (index for index, each in enumerate(own) if each is change):
                earlier = [at for at in range(index) if self._needs(found, index, at)]
                is_next = all(found["members"][at]["result"] in GOOD for at in earlier)
                is_alone = all(own[at].ended is not None for at in earlier if own[at])
                is_bounded = sum(each.ended is None for each in own if each) <= order.AT_ONCE
                is_open = not (found["end"] or found["failure"])
                self._expect(is_next and is_alone and is_bounded and is_open, ORDER, change.app, change)

    def _needs(self, found, index, earlier):
        """Return whether a member must wait for an earlier one. The user's request decides, not the stored order."""
        member, other = found["members"][index], found["members"][earlier]
        app = member["user"] or member["app"]
        command = next(each for each in self._world.commands if each.set == found["id"] and each.app == app)
        if command.do == "remove":  # callers go first
            return app.partition("/")[2] in self._used[found["id"]][other["app"]]
        file = json.loads(command.body.get("file", "{}"))
        names = [
            *file.get("uses", ()),
            *(each["name"] for each in file.get("databases", {}).values() if "name" in each),
        ]
        is_named = other["app"].partition("/")[2] in names
        return not file or is_named or app == other["user"]
