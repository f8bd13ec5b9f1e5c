"""Choose faults by chance. Most wait for a write, because the gap between two writes is only milliseconds long."""

from functools import partial

from simulation.cluster.daemons import AGENTS, CONSOLES, EDGE, SCHEDULERS

# Messages, and how many of them may pass first.
_MOMENTS = (
    (r"console-. . zookeeper \w+ /utopia/(apps|deployments|watches|config|previews)", 24),
    (r"console-. . zookeeper \w+ .*/utopia/(deployments|watches)", 4),
    (r"console-. . scheduler-. \w+ /v2/(?!checks)", 5),
    (r"console-. . (edge \w+ /api/services|agent-|scheduler-. \w+ /v2/(?!checks))", 12),
    (r"scheduler-. . zookeeper", 24),
    (r"scheduler-. . mesos", 16),
    (r"outside . console", 2),
)
_SECONDS = (1, 3, 4, 6, 8, 12, 20)  # around the product's limits: 2.5 s for ZooKeeper, 5 s for HTTP, 10 s for a session


def plan(world, chance):
    """Prepare one fault. All choices are made now, so that they do not depend on what the product does."""
    seconds, pick = chance.choice(_SECONDS) * chance.uniform(0.9, 1.1), chance.randrange(2**30)
    pattern, most = chance.choice(_MOMENTS)
    fault = chance.choice((_message, _message, _daemon, _daemon, _surroundings))
    world.faults.at(pattern, partial(fault, world, seconds, pick), chance.randrange(most))


def _message(world, seconds, pick, message):
    if pick % 3:
        world.faults.delay(message, seconds)
    else:
        world.faults.lose(message)


def _daemon(world, seconds, pick, message):
    faults, ends = world.faults, [each for each in (message.client, message.server) if each in world.daemons]
    hosts = [*ends, *ends, *ends, *world.stored.candidates("console")[:1], EDGE]
    pick, index = divmod(pick, len(hosts))
    host = hosts[index]
    choices = (
        partial(faults.crash, host, seconds),
        partial(faults.crash, host, 2),
        partial(faults.restart, host),
        partial(faults.freeze, host, seconds),
        partial(faults.lose_host, host, seconds),
        partial(faults.split, host, ["zookeeper"], seconds),
        partial(faults.split, host, [each for each in (*SCHEDULERS, *CONSOLES, EDGE) if each != host], seconds),
    )
    choices[pick % len(choices)]()


def _surroundings(world, seconds, pick, message):
    faults, containers = world.faults, list(world.mesos.containers.values())
    pick, kind = divmod(pick, 6)
    agent = message.server if message.server in AGENTS else AGENTS[pick % len(AGENTS)]
    choices = (
        partial(faults.elect_zookeeper, seconds),
        partial(faults.elect_mesos, seconds),
        partial(faults.repeat_statuses, seconds),
        partial(faults.lose_agent, agent, 4 * seconds, reboots=True),
        partial(faults.lose_agent, agent, 4 * seconds, reboots=False),
        lambda: containers and faults.kill_container(containers[pick % len(containers)]),
    )
    world.loop.call_soon(choices[kind], context=world.mesos.process.context)
