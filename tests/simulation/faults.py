"""Disturb the world, now or at a certain message. Every fault heals by itself."""

import asyncio
import contextvars
import re
from typing import NamedTuple

from services.scheduler.policy import refusals
from simulation.cluster.mesos import EXITED

ELECTION_SECONDS = 20  # ZooKeeper elects a leader, and then ends the session of the leading master


class Fault(NamedTuple):
    kind: str
    subject: str
    at: float
    until: float


class Faults:
    """`past`: every fault so far."""

    def __init__(self, world):
        self.past, self._world, self._traps = [], world, []
        world.network.taps.append(self._spring)

    def at(self, pattern, action, skip=0):
        """Call `action` with the next message whose text matches, after `skip` such messages."""
        self._traps.append([re.compile(pattern), action, skip])

    def at_step(self, step, action):
        """Call `action` with the next change that has stored this step, before its console knows that."""
        context, observers = contextvars.copy_context(), self._world.ledger.on_step

        def entered(change):
            if change.step == step:
                observers.remove(entered)
                self._world.loop.call_soon(action, change, context=context)

        observers.append(entered)

    async def heal(self):
        self._world.ledger.on_step.clear()
        self._traps.clear()
        await asyncio.sleep(max((each.until for each in self.past), default=0) - self._world.loop.now)

    def delay(self, message, seconds):
        self._note("late message", message.text, seconds)
        message.delay(seconds)

    def lose(self, message):
        self._note("lost message", message.text)
        message.lose()

    def refuse_definitions(self, seconds):
        """Let the schedulers' policy forbid each new definition, as if an operator had changed it since the plan."""
        self._note("refusal", "schedulers", seconds)
        self._world.loop.call_later(seconds, setattr, refusals, "_check", refusals._check)
        refusals._check = lambda _app, _may, _user, problems: problems.add("/container", "the policy forbids it")

    def repeat_statuses(self, seconds):
        self._note("repeated statuses", "mesos", seconds)
        self._world.mesos.repeats_until = self._world.loop.now + seconds

    def crash(self, host, seconds):
        self._note("crash", host, seconds)
        self._world.daemons[host].crash(seconds)

    def restart(self, host):
        self._note("restart", host, 5)
        self._world.daemons[host].terminate()

    def freeze(self, host, seconds):
        self._note("freeze", host, seconds)
        self._world.daemons[host].freeze(seconds)

    def split(self, host, others, seconds):
        self._note("split", f"{host} from {' '.join(others)}", seconds)
        self._world.network.split(host, others, seconds)

    def lose_host(self, host, seconds):
        """Switch a daemon's host off. Its peers only notice the silence."""
        self._note("lost host", host, seconds)
        self._world.network.split(host, self._world.sockets.addresses, seconds)
        self._world.daemons[host].crash(seconds)

    def elect_zookeeper(self, seconds):
        self._note("ZooKeeper election", "zookeeper", seconds)
        self._world.zookeeper.elect(seconds)

    def elect_mesos(self, seconds):
        self._note("Mesos election", "mesos", seconds)
        self._world.mesos.disconnect()
        self._world.network.split("mesos", self._world.daemons, seconds)

    def kill_container(self, container):
        self._note("killed container", str(container))
        self._world.mesos.end_task(container.task.id, message=EXITED)

    def lose_agent(self, host, seconds, *, reboots):
        """Cut an agent off. Its containers keep running, unless it reboots."""
        world, mesos = self._world, self._world.mesos
        if not mesos.agents[host].reachable:
            return
        self._note("lost agent" if reboots else "split agent", host, seconds)
        world.network.split(host, world.sockets.addresses, seconds)
        mesos.lose_agent(host)
        for task in [each for each in mesos.tasks.values() if reboots and each.agent.id == host]:
            mesos.update(task, "TASK_GONE", reason="REASON_SLAVE_RESTARTED")
        world.loop.call_later(seconds, mesos.return_agent, host, context=mesos.process.context)

    def lose_leading_host(self, agent, seconds):
        """Cut off an agent, and end all leaders with it. The next Mesos master waits for the agent to register."""
        world, mesos = self._world, self._world.mesos
        self._note("split agent", agent, seconds)
        world.network.split(agent, world.sockets.addresses, seconds)
        mesos.fail_over(agent)
        self.elect_mesos(ELECTION_SECONDS)
        for kind in ("scheduler", "console"):
            self.lose_host(world.stored.candidates(kind)[0], seconds)
        world.loop.call_later(seconds, mesos.register, agent, context=mesos.process.context)

    def _note(self, kind, subject, seconds=0.0):
        story, now = self._world.story, self._world.loop.now
        self.past.append(Fault(kind, subject, now, now + seconds))
        story.note("FAULT", f"{kind}{f' for {seconds:.1f} s' if seconds else ''}: {subject}")
        story.reached.add(f"fault {kind}")

    def _spring(self, message):
        for trap in [each for each in self._traps if each[0].search(message.text)]:
            trap[2] -= 1
            if trap[2] < 0:
                self._traps.remove(trap)
                trap[1](message)
