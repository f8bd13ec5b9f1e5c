"""A healthy roll leaves no route empty. This is checked after each command to HAProxy and each end of a container."""

EMPTY = "a route is empty"
STRANGER = "a route leads to another application"


class Check:
    """A host name is guarded from the end of a successful change, until a user or a lost instance excuses it."""

    def __init__(self, world):
        self._world, self._guarded = world, {}
        world.ledger.on_begin.append(self._began)
        world.ledger.on_end.append(self._ended)
        world.mesos.observers.append(self._container)
        world.mesos.on_lost_agent.append(self._look)
        world.edge.observers.append(self._look)

    def finish(self):
        self._look()

    def _began(self, change):
        world, app = self._world, change.app
        asked = next((each.body for each in world.commands if each.tag == change.why), {})
        if change.do == "remove" or (asked.get("instances") == 0 and asked.get("process", "web") == "web"):
            self._guarded.pop(app, None)
        elif change.makes_release and app in self._guarded:
            self._guarded[app] = [host for host in self._guarded[app] if host in self._hosts(change)]

    def _ended(self, change):
        wanted = self._world.stored.definitions(change.app).get(change.app)
        if change.end and change.end["status"] == 0 and wanted and wanted.instances:
            self._guarded[change.app] = [host for host in self._hosts(change) if self._world.edge.reached(host)]

    def _hosts(self, change):
        """Return none for an application with data, whose instance stops first."""
        record = self._world.stored.release(change.app, change.release)
        return record["routes"] if record and not record["spec"]["application"].get("data") else []

    def _container(self, container):
        if container.is_healthy and container.task.state != "TASK_KILLED" and container.name == container.app:
            self._guarded.pop(container.app, None)
        self._look()

    def _look(self):
        world = self._world
        ending = [app for each in world.stored.previews().values() if each["ended_by"] for app in each["apps"]]
        for app, hosts in list(self._guarded.items()):
            if app in ending or not all(each.task.agent.reachable for each in world.mesos.of(app)):
                del self._guarded[app]
                continue
            for host in hosts:
                reached = world.edge.reached(host) or []
                world.story.expect(reached, EMPTY, app, host)
                world.story.expect(all(each.app == app for each in reached), STRANGER, app, host)
