"""Turn a seed into commands of three users. Each seed has one theme, so that its few commands meet each other."""

import asyncio
import random
from functools import partial

from simulation import aimed, seeded_faults
from simulation.cluster.daemons import AGENTS
from simulation.users import deployment
from simulation.world import CART, OTHER_CART, WORKER

FILES, DATABASE, API = "shop/files", "shop/db", "shop/api"
COMMANDS = 5
_MANNERS = (*["good"] * 9, "crash", "crash", "missing", "sick", "late", "late")
_SECRET = {"secrets": ["KEY"]}


async def play(world, seed):
    random.seed(seed)
    world.network.seed(seed)
    chance, mishaps = random.Random(f"commands {seed}"), random.Random(f"faults {seed}")
    theme = THEMES[seed % len(THEMES)](world, chance)
    share = mishaps.choice((0, 0.4, 0.7, 0.7, 1, 1))
    world.story.note("story", f"seed {seed}: {type(theme).__name__}, with a fault for {share:.0%} of the commands")
    await theme.prepare(world.ana)
    rounds, rest = divmod(seed, len(THEMES))
    aimed.plan(world, theme, rounds * THEMES.count(type(theme)) + THEMES[:rest].count(type(theme)))
    world.ben.follows, sent = False, []
    for number in range(COMMANDS):
        if mishaps.random() < share:
            seeded_faults.plan(world, mishaps)
        command = theme.command(number)
        sent += [asyncio.create_task(command()) for _ in range(chance.choice((*[1] * 9, 2)))]  # a repeated request
        if chance.random() < 0.3:  # the next user does not wait
            await asyncio.sleep(chance.choice((0.02, 1, 4)) * chance.random())
        else:
            await _idle(world, sent[-1])
    _, waiting = await asyncio.wait(sent, timeout=30)
    for each in sent:
        each.cancel() if each in waiting else each.result()


async def _idle(world, command):
    """Wait until the next command can be accepted, for 30 s at most."""
    for _ in range(60):
        await asyncio.sleep(0.5)
        is_free = all(each.ended or each.step == "canary waiting" for each in world.ledger.changes.values())
        if is_free and command.done() and world.mesos.subscribed:
            return


class Rolls:
    """Deployments with workers, routes and release commands. The other themes add to this one."""

    app = CART

    def __init__(self, world, chance):
        self.world, self.pick, self._images = world, chance.choice, 0

    async def prepare(self, user):
        """Create what the theme needs, before the first fault."""

    def command(self, number):
        eve, user = self.world.eve, self.pick((self.world.ana, self.world.ben))
        if not number:
            return self.own(user)[0]
        strangers = [partial(eve.deploy, OTHER_CART, self.tag()), partial(eve.change, self.app, "remove")]
        return self.pick(self.pick((*[self.own(user)] * 8, *[self.usual(user)] * 6, strangers)))

    def own(self, user):
        """Return the commands of this theme. Each story starts with the first one."""
        return [self.deploy(user)]

    def usual(self, user):
        change = partial(user.change, self.app)
        return [
            *[partial(change, "rollback")] * 2,
            partial(change, "scale", instances=self.pick((0, 1, 3))),
            partial(change, "scale", instances=self.pick((0, 2)), process=self.pick(("web", "mail"))),
            partial(change, "restart"),
            partial(change, "remove"),
            partial(user.configure, self.app),
            partial(user.stop, self.app),
        ]

    def tag(self, manners=_MANNERS):
        self._images += 1
        return f"{self.pick(manners)}-{self._images}"

    def deploy(self, user, manners=_MANNERS, update=None, **more):
        tag = self.tag(manners)
        settings = {
            "instances": self.pick((1, 2)),
            "update": {"watch": "10s" if "late" in tag else self.pick((0, 0, "5s")), **(update or {})},
            **self.pick(({}, WORKER)),
            **self.pick(({}, {}, {"routes": ["sale.example.com"]})),
            **self.pick(({}, {}, {}, {"release": "migrate"})),
            **more,
        }
        return partial(user.deploy, self.app, tag, **{key: value for key, value in settings.items() if value})


class Canaries(Rolls):
    def own(self, user):
        compared = {"canary": "20%", "compare": "10s", "promote": self.pick(("auto", "manual"))}
        update, routes = self.pick(({"canary": "0%"}, compared)), ["cart-shop.example.com"]
        deploy = self.deploy(user, (*_MANNERS, "erring", "erring"), update, routes=routes)
        kept = self.deploy(user, ("crash",), update, routes=routes, release=None, options={"rollback": False})
        return [self.pick((*[deploy] * 7, kept)), partial(user.promote, CART)]


class Sets(Rolls):
    def own(self, user):
        options = {"wait": self.pick((0, 0, 20)), "verdict": self.pick((False, True))}
        entries = [
            deployment(API, self.tag(), instances=1, update={"watch": self.pick((0, 0, "5s"))}),
            deployment(CART, self.tag(), instances=1, uses=["api"], update=self.pick(({}, {}, {}, {"canary": "0%"}))),
        ]
        deploy = partial(user.together, entries, **options)
        removal = partial(user.together, [(app, {"do": "remove"}) for app in (CART, API)], **options)
        return [deploy, deploy, removal, user.stop_set]


class Secrets(Rolls):
    async def prepare(self, user):
        await user.set_secret(CART)

    def own(self, user):
        return [
            self.deploy(user, **_SECRET),
            *[partial(user.set_secret, CART)] * 2,
            partial(user.change, CART, "restart"),
        ]


class Previews(Rolls):
    async def prepare(self, user):
        await user.set_secret(CART)
        await user.set_secret(CART, previews=True)

    def command(self, number):
        user, name = self.pick((self.world.ana, self.world.ben)), self.pick(("pr-1", "pr-1", "pr-1", "pr-2"))
        settings = self.pick((_SECRET, WORKER, {"data": "/data"}, _database(128)))
        preview, end = partial(user.preview, CART, name, self.tag(), **settings), partial(user.end_preview, name)
        return self.pick((preview, preview, end, end, super().command(number))) if number else preview


class Autoscaling(Rolls):
    def own(self, user):
        rule = {"min": 1, "max": 4, "cpu": "50%", "down_after": "30s"}
        load = partial(self._load, self.pick((0, 0.5, 2)))
        return [self.deploy(user, ("good", "good", "good", "crash"), instances=None, cpu=0.5, autoscale=rule), load]

    async def prepare(self, user):
        self.world.load[CART] = 2

    async def _load(self, cores):
        self.world.story.note("story", f"{CART} needs {cores} cores")
        self.world.load[CART] = cores
        await asyncio.sleep(30)


class Data(Rolls):
    app = holder = FILES

    async def prepare(self, user):
        await user.deploy(FILES, "good", data="/data")
        await user.back_up(FILES)

    def own(self, user):
        move = partial(user.change, self.holder, "move")
        restore = partial(user.change, self.holder, "restore", to=self.pick(("", "", *AGENTS)))
        removal = partial(user.remove_data, self.holder, self.pick(AGENTS))
        regret = partial(self._regret, self.pick((move, restore)), self.pick(range(1, 36)) / 10)
        return [self.pick((move, restore)), move, restore, removal, regret, regret, self.update(user)]

    async def _regret(self, command, seconds):
        started = asyncio.create_task(command())
        await asyncio.sleep(seconds)
        await self.world.ben.stop(self.holder)
        await started

    def update(self, user):
        return partial(user.deploy, FILES, self.tag(), data="/data")


class Databases(Data):
    app, holder = CART, DATABASE

    async def prepare(self, user):
        """Leave the creation to the story."""

    def own(self, user):
        return [self.update(user), partial(user.back_up, DATABASE), *super().own(user)]

    def update(self, user):
        return self.deploy(user, **_database(self.pick((128, 256))))


def _database(memory):
    return {"databases": {"CACHE_URL": {"engine": "redis", "name": "db", "memory": memory}}}


THEMES = (Rolls, Canaries, Data, Previews, Secrets, Sets, Canaries, Data, Autoscaling, Databases)
