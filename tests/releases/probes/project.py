"""Store a set of two applications with a shared database and autoscaling, and go on working with it."""

from __future__ import annotations

import asyncio
import contextlib
import time
from dataclasses import asdict
from pathlib import Path
from unittest import mock

from releases.probes import developers
from releases.probes.platform import until

from services.console.autoscaling import loop
from services.console.platform import counters
from services.console.records import scalings
from services.scheduler.secrets import revisions

REGISTRY = "registry.localhost"
SHARED = """team: shop
port: 8080
health: /health
update: {watch: 0}
autoscale: {min: 1, max: 6, requests: 10/s, down_after: 60s}
databases: {DATABASE_URL: {engine: postgres, version: 15, name: db}}
"""
FILES = {
    "utopia.yaml": f"name: cart\nimage: example/cart:1\nuses: [stock]\n{SHARED}",
    "stock.utopia.yaml": f"name: stock\nimage: example/stock:1\n{SHARED}",
}
SCALED = ("/shop/cart", "/shop/stock")
READING = ("database list", *(f"releases -a shop/{name}" for name in ("cart", "stock", "db")))
CHANGING = (
    *("deploy --all", "rollback 1", "database remove db --yes"),  # the last one is refused: it has users
    *("restart -a shop/db", "database upgrade db --to 17 --yes", "scale file -a shop/stock"),
)


def story():
    """Return what is stored, and the names in the output of all commands."""
    return asyncio.run(_story())


def answers(stored):
    """Return what developers see, and what runs after each further step."""
    return asyncio.run(_answers(stored))


@contextlib.asynccontextmanager
async def opened(stored, names):
    """Yield the platform and its console, in a folder with the files of the set. No image is built."""
    async with developers.running_with_checks(stored) as platform:
        platform.core.engine.feeds._patience = 0  # no simulated agent confirms the instances of `uses`
        console = developers.Console(platform, names)
        await console.start(stored.get("logins"), registry={"push": REGISTRY, "pull": REGISTRY})
        for name, text in stored["files"].items():
            Path(name).write_text(text)
        with mock.patch("utopia.cli.database.image.pushed", _image):
            yield platform, console


def _image(_screen, _console, team, engine, tag):
    return f"{REGISTRY}/{team}/databases/{engine}:{tag}"


async def _story():
    names, given = {}, {"key of secrets": "0" * 64, "files": FILES}
    async with opened(given, names) as (platform, console):

        async def utopia(*commands):
            for words in commands:
                status, *documents = await console.utopia(words)
                assert status == 0, (words, documents)

        await developers.add_accounts(console)
        with mock.patch("services.console.releases.databases.token_hex", return_value="only-an-example"):
            await utopia("plan --all", "deploy --all")
        await utopia("scale 2 -a shop/stock")  # a number pauses autoscaling
        await _measure(platform, console, rate=30)
        await _measure(platform, console, rate=15)  # half of `down_after`
        await utopia("status", *READING)
        stored = await platform.stored() | given | {"logins": developers.saved_logins()}
    return stored, {f"project: {group}": found for group, found in names.items() if group.startswith("utopia ")}


async def _answers(stored):
    async with opened(stored, {}) as (platform, console):
        found = {words: await console.utopia(words) for words in READING}
        for app in SCALED:
            state, steps = await scalings.state(console.store, app), await scalings.steps(console.store, app)
            found[f"autoscaling of {app}"] = {
                "state": asdict(state) | {"next": list(state.next)},
                "steps": [asdict(each) for each in steps],
            }
        found["edge"] = {name: sorted(platform.haproxy.serves(f"{name}.localhost", "/")) for name in ("cart", "stock")}
        found["status of the same set"], *_ = await console.utopia("deploy --all")
        found["tasks launched or killed"] = len(platform.mesos.launched) + platform.mesos.call_counts["KILL"]
        found["at the start"] = applications(platform)
        await _measure(platform, console, rate=15, since=found["autoscaling of /shop/cart"]["state"]["at"])
        found["after the rest of down_after"] = applications(platform)
        for name, text in stored["files"].items():
            Path(name).write_text(text.replace(":1\n", ":2\n"))
        for words in CHANGING:
            status, *_ = await console.utopia(words)
            found[words] = {"status": status, **applications(platform)}
        await _measure(platform, console, rate=40)
        found["under more load"] = applications(platform)
    return found


async def _measure(platform, console, *, rate, since=None):
    """Let autoscaling act on 30 s in which the edge has counted `rate` requests a second for each application."""
    since = since or int(time.time()) - 30

    def reading(seconds):
        edge = counters.EdgeCounts(1, seconds, seconds, {app: {"backend": rate * seconds} for app in SCALED})
        return counters.Counters(since + seconds, edges={"edge": edge})

    await until(lambda: all(each.healthy for each in platform.core.registry.all()))
    await platform.route()
    console.context.shared.expire()  # real measurements are further apart than answers are kept
    with mock.patch.object(counters, "read", return_value=reading(30)):
        await loop.once(console.context, reading(0))
    await until(lambda: not platform.core.deployments.all())


def applications(platform):
    """Return what the scheduler runs, with the values of the secrets."""
    core = platform.core
    return {
        name: {
            "image": app.container.image,
            "instances": app.instances,
            "folders": [each.host_path for each in app.container.volumes],
            "secrets": [
                value.decode() for value in core.vault.values(app.secrets.values(), revisions.named(app)).values()
            ],
        }
        for name, app in sorted(core.root.apps().items())
    }
