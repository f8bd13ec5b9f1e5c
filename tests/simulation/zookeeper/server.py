"""Serve the tree with sessions and watches. The ensemble is one host, so no member lags behind."""

import itertools

from kazoo.exceptions import ZookeeperError
from kazoo.protocol import serialization as requests
from kazoo.protocol.states import EventType

from simulation.runtime.loop import Process
from simulation.runtime.network import Message, Wire
from simulation.zookeeper.tree import Tree

HOST = "zookeeper"
TICK = 1.0  # seconds between two searches for silent sessions
_WRITES = {requests.Create: "create", requests.SetData: "set", requests.Delete: "delete", requests.Transaction: "multi"}
_WATCHES = {
    EventType.CREATED: ("data",),
    EventType.CHANGED: ("data",),
    EventType.DELETED: ("data", "children"),
    EventType.CHILD: ("children",),
}


class Link:
    """One connection of a session. Its watches end with it, because kazoo does not set them again."""

    def __init__(self, server, client, session):
        self.client, self.session = client, session
        self.up = Wire(server.network, client.process.host, server.process)
        self.down = Wire(server.network, HOST, client.process)
        self.watches = {}
        self.heard = server.network.loop.now
        self.is_open = True
        self._network = server.network

    def close(self):
        self.is_open = False
        self.down.send(self.client.disconnected, self)

    def announce(self, request, *, is_answer):
        """Let faults disturb a write, and return its Message."""
        if verb := _WRITES.get(type(request)):
            paths = " ".join(each.path for each in getattr(request, "operations", [request]))
            wire = self.down if is_answer else self.up
            return self._network.announce(Message(wire, f"{verb} {paths}", self.close, is_answer=is_answer))
        return None


class Server:
    def __init__(self, network):
        self.network, self.process, self.tree = network, Process(HOST), Tree()
        self.tree.observers.append(self._notify)
        self._loop = network.loop
        self._links = {}  # the newest one of each session
        self._sessions = itertools.count(1)
        self._away_until = 0.0
        self._tick()

    def accepts(self, host):
        return self._loop.now >= self._away_until and self.network.connects(host, HOST)

    def connect(self, client, session):
        """Return a link to this session or to a new one. Return None if the session has expired."""
        if session:
            if session not in self._links:
                return None
            self._links[session].close()
        link = Link(self, client, session or next(self._sessions))
        self._links[link.session] = link
        return link

    def elect(self, seconds):
        """Serve no one for a time. The new leader gives each session its whole timeout again."""
        self._away_until = max(self._away_until, self._loop.now + seconds)
        for link in self._links.values():
            link.close()
            link.heard = self._away_until

    def handle(self, link, request):
        if not link.is_open:
            return
        link.heard = self._loop.now
        if isinstance(request, requests.Close):
            self._end(link)
            return
        try:
            result = self._answer(link, request)
        except ZookeeperError as error:
            result = error.with_traceback(None)
        link.down.send(link.client.answered, link, result)
        link.announce(request, is_answer=True)

    def _answer(self, link, request):
        if type(request) in _WRITES:
            return self.tree.write(request, link.session)
        if isinstance(request, requests.Ping):
            return None
        result = self.tree.read(request)
        if watcher := getattr(request, "watcher", None):
            kind = "children" if isinstance(request, requests.GetChildren) else "data"
            link.watches.setdefault((kind, request.path), {})[watcher] = None
        return result

    def _notify(self, event, path):
        for link in self._links.values():
            for kind in _WATCHES[event] if link.is_open else ():
                for watcher in link.watches.pop((kind, path), ()):
                    link.down.send(link.client.notified, link, (kind, path, watcher), event)

    def _tick(self):
        for link in list(self._links.values()):
            if self._loop.now - link.heard > link.client.timeout:
                self._end(link)
        self._loop.call_later(TICK, self._tick, context=self.process.context)

    def _end(self, link):
        link.close()
        del self._links[link.session]
        self.tree.end_session(link.session)
