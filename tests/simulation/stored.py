"""Read what the daemons have stored in ZooKeeper. Only this module and the ledger know their paths."""

import re
from typing import NamedTuple
from urllib.parse import unquote

from services.scheduler.storage.documents import unpack

CONSOLE, SCHEDULER = "/utopia", "/marathon/utopia"
LOCKS, DEFINITIONS, RULES = f"{CONSOLE}/deployments", f"{SCHEDULER}/apps", "/marathon-haproxy/state"
SETS = f"{CONSOLE}/sets"
_OWNER = re.compile(r"/(shop|pay)[:_/]([a-z0-9-]+)")


class Definition(NamedTuple):
    """What the scheduler wants of one process."""

    release: int
    image: str
    instances: int
    version: str
    autoscales: bool

    def __repr__(self):
        return f"{self.instances} of release {self.release} ({self.version[-10:-1]})"


def owner(text):
    """Return TEAM/NAME of the application that a path belongs to, or an empty text."""
    found = _OWNER.search(unquote(text))
    return f"{found[1]}/{found[2]}" if found else ""


class Stored:
    def __init__(self, tree):
        self.tree = tree

    def document(self, path):
        node = self.tree.nodes.get(path)
        return unpack(node.data) if node and node.data else None

    def names(self, path):
        return sorted(self.tree.nodes[path].children) if path in self.tree.nodes else []

    def apps(self):
        """Return all applications that have records or definitions."""
        return sorted({owner(f"/{name}") for folder in (f"{CONSOLE}/apps", DEFINITIONS) for name in self.names(folder)})

    def definitions(self, app):
        """Return the processes of an application by name: shop/cart, shop/cart.mail, shop/cart.canary."""
        found = {}
        for name in self.names(DEFINITIONS):
            if owner(f"/{name}") == app and (version := self.document(f"{DEFINITIONS}/{name}")["current"]):
                stored = self.document(f"{DEFINITIONS}/{name}/{version}")
                labels, image = stored["labels"], stored["container"]["image"]
                found[name.replace("_", "/")] = Definition(
                    int(labels["UTOPIA_RELEASE"]),
                    image,
                    stored.get("instances", 1),
                    version,
                    "UTOPIA_AUTOSCALE" in labels,
                )
        return found

    def numbers(self, app, kind="releases"):
        return sorted(map(int, self.names(f"{CONSOLE}/apps/{app.replace('/', ':')}/{kind}")))

    def release(self, app, number):
        return self.document(f"{CONSOLE}/apps/{app.replace('/', ':')}/releases/{number}")

    def journal(self, app, number):
        return self.document(f"{CONSOLE}/apps/{app.replace('/', ':')}/events/{number}")

    def rule(self, app):
        """Return the host names in the router's rule."""
        found = [self.tree.nodes[f"{RULES}/{name}"].data for name in self.names(RULES) if owner(f"/{name}") == app]
        return sorted(set(re.findall(r"[\w.-]+\.example\.com", b" ".join(found).decode())))

    def previews(self):
        return self.document(f"{CONSOLE}/previews/shop") or {}

    def candidates(self, kind):
        """Return the hosts in the election of "console" or "scheduler", the leader first."""
        folder = {"console": f"{CONSOLE}/leader", "scheduler": "/marathon/leader"}[kind]
        names = sorted(self.names(folder), key=lambda name: name[-10:])
        return [self.tree.nodes[f"{folder}/{name}"].data.decode().partition(":")[0] for name in names]

    def unfinished(self):
        """Return the work in progress, each as its application and a text."""
        folders = LOCKS, f"{CONSOLE}/watches", f"{SCHEDULER}/runs", f"{SETS}/open", f"{SETS}/requests"
        found = [(owner(f"/{name}"), folder) for folder in folders for name in self.names(folder)]
        for name in self.names(folder := f"{SCHEDULER}/deployments"):
            found.append((owner(str(self.document(f"{folder}/{name}")["steps"])), folder))
        ending = [each for each in self.previews().values() if each["ended_by"]]
        return found + [(app, "the end of its preview") for each in ending for app in each["apps"] or [""]]
