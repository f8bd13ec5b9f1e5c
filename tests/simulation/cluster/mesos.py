"""Give the tasks of the simulated Mesos containers. The first word of an image's tag chooses what they do.

    missing  cannot be pulled          sick    fails its health check
    crash    exits after its start     erring  passes its health check, but fails the requests of users
    late     one instance exits soon after it became healthy
Every other image works.
"""

import asyncio
import random
import re
from functools import partial

from labs.console_lab import MISSING_IMAGE
from stand_ins.mesos_simulator import TERMINAL, MesosSimulator
from stand_ins.simulated_agent import SimulatedAgent

from simulation.cluster.daemons import AGENTS
from simulation.cluster.web import OneAnswer
from simulation.runtime.loop import Process

EXITED = "Container exited with status 1"
NO_REGISTRY = "Failed to launch container: Failed to run 'docker pull': exited with status 1; stderr='no route to host'"
NEVER_HEALTHY = ("missing", "crash", "sick")


def manner(image):
    return re.search(r":([a-z]*)", image)[1]


class Container:
    """`name`: of its process, such as shop/cart.mail. `app`: shop/cart. `folder`: its data, if it has any."""

    def __init__(self, task):
        self.task, self.host, self.process = task, task.agent.hostname, Process(task.agent.hostname)
        name, kind, self._id = re.match(r"(.+)\.(instance|run)-(.{4})", task.id).groups()
        self.name = name.replace("_", "/")
        self.app, self.is_run = self.name.partition(".")[0], kind == "run"
        self.image = task.info["container"]["docker"]["image"]
        labels = {each["key"]: each["value"] for each in task.info["labels"]["labels"]}
        self.release, self.manner = int(labels.get("UTOPIA_RELEASE", 0)), manner(self.image)
        self.has_data = bool(task.info["container"].get("volumes"))
        self.folder, self.is_healthy = None, False

    def __repr__(self):
        return f"{self.name} {'run ' * self.is_run}{self._id} of release {self.release} on {self.host}"


class Mesos(MesosSimulator):
    """`containers`: those that run, by task. `observers` get a container when it has started, and when it has ended."""

    def __init__(self, story, sockets, disks):
        agents = [SimulatedAgent(host, id=host) for host in AGENTS]
        super().__init__(agents, behaviour=Mesos._pull, allocation_interval=1, kill_seconds=0.5)
        self.containers, self.observers, self.process = {}, [], Process("mesos")
        self.repeats_until = 0.0
        self.on_lost_agent = []
        self.cannot_pull = lambda _container: False  # as if the registry were away, and its host lacked the image
        self.checks_fail = lambda _container: False  # although it serves other requests
        self._story, self._sockets, self._disks = story, sockets, disks
        self._crashed = set()

    def of(self, app):
        """Return the instances of all processes of an application."""
        return [each for each in self.containers.values() if each.app == app and not each.is_run]

    def update(self, task, state, **more):
        super().update(task, state, **more)
        if state in TERMINAL and (container := self.containers.pop(task.id, None)):
            container.process.kill()
            if container.folder:
                container.folder.users.remove(container)
            self._announce(container)

    def lose_agent(self, agent_id):
        super().lose_agent(agent_id)
        for observer in self.on_lost_agent:
            observer()

    def _send(self, event):
        super()._send(event)
        if event["type"] == "UPDATE" and asyncio.get_running_loop().time() < self.repeats_until:
            super()._send(event)

    def _pull(self, task):
        self.later(random.uniform(0.1, 0.8), partial(self._start, Container(task)))

    def _start(self, container):
        task, disk = container.task, self._disks[container.host]
        if task.state != "TASK_STAGING":
            return
        if container.manner == "missing":
            self.update(task, "TASK_FAILED", message=MISSING_IMAGE)
        elif self.cannot_pull(container):
            self.update(task, "TASK_FAILED", message=NO_REGISTRY)
        elif container.has_data and disk.holder(container.app):
            self.update(task, "TASK_FAILED", message="The data folder is being moved to another host")
        elif container.has_data and container.app in disk.left:
            self.update(task, "TASK_FAILED", message="The data has moved to another host")
        else:
            container.folder = disk.mount(container) if container.has_data else None
            self.containers[task.id] = container
            self.update(task, "TASK_RUNNING")
            self._announce(container)
            self.later(1.5 if container.is_run else 0.2, partial(self._work, container))

    def _work(self, container):
        task = container.task
        if container.manner == "crash":
            self.update(task, "TASK_FAILED", message=EXITED)
        elif container.is_run:
            self.update(task, "TASK_FINISHED", message="Container exited with status 0")
        elif task.id in self.containers:
            container.is_healthy = container.manner != "sick"
            server = partial(OneAnswer, partial(self._answer, container))
            for port in task.ports:
                self._sockets.listen(container.process, port, server)
            if "health_check" in task.info:
                self.set_healthy(task.id, healthy=container.is_healthy)
            if container.manner == "late" and container.image not in self._crashed:
                self._crashed.add(container.image)
                self.later(8, partial(self.update, task, "TASK_FAILED", message=EXITED))

    def _answer(self, container, _head):
        return 200 if container.is_healthy and not self.checks_fail(container) else 500, ""

    def _announce(self, container):
        self._story.note("mesos", f"{container}: {container.task.state}")
        for observer in self.observers:
            observer(container)
