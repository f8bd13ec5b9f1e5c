"""Keep ZooKeeper's nodes, and apply kazoo's requests to them. Access lists are stored, but not enforced."""

import time
from typing import NamedTuple

from kazoo import exceptions
from kazoo.protocol import serialization as requests
from kazoo.protocol.states import EventType, ZnodeStat
from kazoo.security import OPEN_ACL_UNSAFE

EPHEMERAL, SEQUENTIAL = 1, 2


class Node(NamedTuple):
    data: bytes
    acl: list
    stat: ZnodeStat
    children: tuple = ()
    created: int = 0  # children so far, which is the number of the next sequential one


class Tree:
    """`observers` get the kind and the path of each change, after its whole transaction."""

    def __init__(self):
        self.nodes = {"/": Node(b"", OPEN_ACL_UNSAFE, ZnodeStat(*[0] * 11))}
        self.observers = []
        self._zxid = 0
        self._events = []

    def read(self, request):
        """Return the answer to a request that changes nothing. Raise kazoo's errors."""
        match request:
            case requests.GetData(path):
                node = self._node(path)
                return node.data, node.stat
            case requests.GetChildren(path):
                return list(self._node(path).children)
            case requests.Exists(path):
                return self.nodes[path].stat if path in self.nodes else None
            case requests.GetACL(path):
                return self._node(path).acl, self._node(path).stat
            case requests.Sync(path):
                return path
        raise NotImplementedError(request)

    def write(self, request, session):
        """Return the answer to a change. Raise kazoo's errors."""
        self._zxid += 1
        result = self._apply(request, session)
        events, self._events = self._events, []
        for kind, path in events:
            for observer in self.observers:
                observer(kind, path)
        return result

    def end_session(self, session):
        owned = [requests.Delete(path, -1) for path, node in self.nodes.items() if node.stat.ephemeralOwner == session]
        self.write(requests.Transaction(owned), session)

    def _apply(self, request, session):
        match request:
            case requests.Create():
                return self._create(*request, session)
            case requests.SetData():
                return self._set(*request)
            case requests.Delete():
                return self._delete(*request)
            case requests.CheckVersion():
                return bool(self._node(*request))
            case requests.Transaction(operations):
                return self._transact(operations, session)
        raise NotImplementedError(request)

    def _transact(self, operations, session):
        before, results = dict(self.nodes), []
        try:
            for each in operations:
                results.append(self._apply(each, session))
        except exceptions.ZookeeperError as error:
            self.nodes, self._events = before, []
            untried = [exceptions.RuntimeInconsistency() for _ in operations[len(results) + 1 :]]
            return [*(exceptions.RolledBackError() for _ in results), error, *untried]
        return results

    def _node(self, path, version=-1):
        if path not in self.nodes:
            raise exceptions.NoNodeError
        if version not in (-1, self.nodes[path].stat.version):
            raise exceptions.BadVersionError
        return self.nodes[path]

    def _create(self, path, data, acl, flags, session):
        parent = self._node(_folder(path))
        if flags & SEQUENTIAL:
            path += f"{parent.created:010}"
        if path in self.nodes:
            raise exceptions.NodeExistsError
        if parent.stat.ephemeralOwner:
            raise exceptions.NoChildrenForEphemeralsError
        zxid, now, owner = self._zxid, int(time.time() * 1000), session if flags & EPHEMERAL else 0
        self.nodes[path] = Node(data, acl, ZnodeStat(zxid, zxid, now, now, 0, 0, 0, owner, len(data), 0, zxid))
        self._events.append((EventType.CREATED, path))
        # The newest comes first, because the real server promises no order.
        self._list(_folder(path), (path.rpartition("/")[2], *parent.children), created=parent.created + 1)
        return path

    def _set(self, path, data, version):
        node, now = self._node(path, version), int(time.time() * 1000)
        stat = node.stat._replace(mzxid=self._zxid, mtime=now, version=node.stat.version + 1, dataLength=len(data))
        self.nodes[path] = node._replace(data=data, stat=stat)
        self._events.append((EventType.CHANGED, path))
        return stat

    def _delete(self, path, version):
        if self._node(path, version).children:
            raise exceptions.NotEmptyError
        del self.nodes[path]
        self._events.append((EventType.DELETED, path))
        folder, name = _folder(path), path.rpartition("/")[2]
        self._list(folder, tuple(each for each in self.nodes[folder].children if each != name))
        return True

    def _list(self, path, children, **more):
        node = self.nodes[path]
        stat = node.stat._replace(cversion=node.stat.cversion + 1, numChildren=len(children), pzxid=self._zxid)
        self.nodes[path] = node._replace(children=children, stat=stat, **more)
        self._events.append((EventType.CHILD, path))


def _folder(path):
    return path.rpartition("/")[0] or "/"
