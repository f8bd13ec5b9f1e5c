"""Make the pictures of the dashboard in docs/. dashboard.png comes from pictures_of_local.py.

    .venv/bin/python tests/screenshots/pictures.py [FOLDER]

Console, scheduler and Prometheus are real, and run on loopback. Mesos and the log index are simulated, and the last
week's metrics are made up. With FOLDER, it gets each whole page instead: light, dark, and at the width of a phone.
"""

from __future__ import annotations

import math
import random
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from clients.real_browser import chromium, scripts
from harness.waiting import eventually
from labs.console_lab import ConsoleLab, never_healthy, utopia_yaml
from real_servers.small_prometheus import EVERY, Samples, backend, containers, prometheus
from stand_ins.served_service import served
from stand_ins.simulated_log_index import SimulatedLogIndex

from services.console.pages.session import COOKIE
from services.console.records import history
from services.console.state.store import Store
from utopia_lib.service.zookeeper.connection import Connection

DOCS = Path(__file__).resolve().parents[2] / "docs"
NOW = int(time.time())
APP = "shop/checkout"
RELEASES = {"first version": 5 * 86400, "new totals": 9 * 3600, "fix rounding": 8 * 3600, "faster checkout": 1500}
REQUESTS = {APP: 4.0, "shop/catalog": 9.0, "shop/search": 2.0, "pay/gateway": 0.6, "pay/reports": 0.0}  # per second
PICTURES = {  # in docs/: the page, its colours, and the height
    "dashboard-metrics": (f"/apps/{APP}?period=24h", "light", 800),
    "dashboard-dark": (f"/apps/{APP}?period=7d", "dark", 800),
    "dashboard-application": ("/apps/shop/mail", "light", 920),
    "dashboard-deployment": (f"/apps/{APP}/deployments/4", "light", 560),
    "dashboard-deployments": ("/deployments", "light", 560),
    "dashboard-logs": (f"/logs?app={APP}", "light", 480),
    "dashboard-hosts": ("/hosts", "light", 440),
    "dashboard-audit": ("/audit", "light", 480),
}
MORE = {"overview": "/", "hour": f"/apps/{APP}", "teams": "/teams", "start": "/", "login": "/login"}


def week(app: str, usual: float) -> dict[str, Samples]:
    """Return days and nights of an application. Release 2 of APP fails often, and release 4 is faster."""
    times = range(NOW - (7 * 86400 if app == APP else 7200), NOW + 600, EVERY)
    chance, (_, bad, fixed, fast) = random.Random(app), (NOW - ago for ago in RELEASES.values())
    phase = chance.random() * 6

    def load(at: int) -> float:
        waves = 0.08 * math.sin(at / 500 + phase) + 0.05 * math.sin(at / 170 + phase) + chance.gauss(0, 0.03)
        return (1 + 0.55 * math.sin((at - NOW) / 86400 * math.tau + 1)) * (1 + waves)

    def failed(at: int) -> float:
        return usual * load(at) * (0.04 if bad < at < fixed else 0.002 if app == APP and chance.random() < 0.1 else 0)

    def seconds(at: int) -> float:
        return (0.13 if bad < at < fixed else 0.03 if at > fast else 0.055) * (0.7 + 0.3 * load(at))

    def memory(at: int) -> float:
        started = max(NOW - ago for ago in (*RELEASES.values(), 8 * 86400) if NOW - ago <= at)
        return 0.62 - 0.25 * math.exp((started - at) / 20_000) + 0.02 * load(at)

    name = f"::{app.replace('/', '::')}-cluster"
    edge = backend("edge-1", name, times, lambda at: usual * load(at), failed, seconds) if usual else {}
    return edge | containers("agent-01", app, times, memory, lambda at: 0.4 * load(at))


def deploy(lab: ConsoleLab, index: SimulatedLogIndex) -> None:
    """Deploy the applications. shop/mail becomes ill."""
    client = lab.client(name="ops1", operator=True)
    others = [(app, 1, "first version") for app in (*REQUESTS, "shop/mail") if app != APP]
    for app, number, why in (*others, *((APP, number, why) for number, why in enumerate(RELEASES, 1))):
        image = f"example/{app.partition('/')[2]}:1.{number}@sha256:{random.Random(why).randbytes(32).hex()}"
        client.deploy(app, utopia_yaml(app, image=image, memory=768, cpu=0.5), why=why)
        client.follow(app, number)
        index.audit(time.time(), audit="deploy", who="ops1", app=app, release=number, result="live")
    lab.call(_date_back(lab))
    lab.mesos.behaviour = never_healthy
    for task in lab.marathon("/v2/apps/shop/mail")["app"]["tasks"]:
        lab.do(lambda task=task: lab.mesos.set_healthy(task["id"], healthy=False))  # type: ignore[misc]
        line = "ERROR the queue does not answer"
        index.add(time.time(), line, app="/shop/mail", task=task["id"], version=task["version"])
    for task in lab.marathon(f"/v2/apps/{APP}")["app"]["tasks"]:
        for line in ("listening on 8080", "connected to the database", "order 1042 is paid"):
            index.add(time.time(), line, app=f"/{APP}", task=task["id"], version=task["version"])
    for app, usual in REQUESTS.items():
        for _ in range(int(usual * 300 * 1.4)):
            index.add(time.time(), "", app=f"/{app}", stream="access", **{"json.st": "200"})
    eventually(lambda: client.ask("GET", "/v1/apps/shop/mail/why")["problems"], 60, lab.logs)


async def _date_back(lab: ConsoleLab) -> None:
    connection = Connection(lab.zookeeper.address, login=("console", "secret"))
    await connection.start()
    try:
        for number, ago in enumerate(RELEASES.values(), 1):
            await history.change(Store(lambda: connection, "/utopia"), APP, number, at=NOW - ago)
    finally:
        await connection.stop()


def take(lab: ConsoleLab, folder: Path | None) -> None:
    """Write the pictures."""
    client, htmx = lab.client(name="ops1", operator=True), scripts()[0]
    url = f"https://127.0.0.1:{lab.consoles[0].port}"
    with chromium() as browser:
        context = logged_in(browser, url, client._token)
        context.route("**/static/htmx.min.js", lambda route: route.fulfill(body=htmx, content_type="text/javascript"))
        page = context.new_page()
        if folder is None:
            for name, (path, colours, height) in PICTURES.items():
                picture(page, DOCS / f"{name}.png", url + path, colours, (1200, height))
            return
        link = client.ask("POST", "/v1/people", {"name": "dev2", "teams": ["shop"]})["link"].removeprefix(url)
        for name, path in {**{name: each[0] for name, each in PICTURES.items()}, **MORE, "invitation": link}.items():
            if name == "start":  # this page and the following ones are for people without a login
                context.clear_cookies()
            for colours, width in (("light", 1200), ("dark", 1200), ("light", 375)):
                picture(page, folder / f"{name}-{colours}-{width}.png", url + path, colours, (width, 0))


def logged_in(browser: Any, url: str, token: str) -> Any:
    """Return a context of the browser with a session at a console on this machine."""
    context = browser.new_context(ignore_https_errors=True)
    flags = {"secure": True, "httpOnly": True, "sameSite": "Lax"}
    context.add_cookies([{"name": COOKIE, "value": token, "url": url, **flags}])
    return context


def picture(page: Any, file: Path, url: str, colours: str, size: tuple[int, int]) -> None:
    """Write one picture. With the height 0, it has the whole page."""
    width, height = size
    page.set_viewport_size({"width": width, "height": height or 640})
    page.emulate_media(color_scheme=colours)
    eventually(lambda: _complete(page, url), 60, lambda: page.inner_text("main"))
    page.screenshot(path=file, full_page=not height)
    print(file)  # noqa: T201


def _complete(page: Any, url: str) -> bool:
    """Load a page. Return whether all its sources have answered in time, which a busy machine can prevent."""
    page.goto("about:blank")
    page.goto(url)
    return "No answer within" not in page.inner_text("main")


def main() -> None:
    """Start the platform, take the pictures, and stop."""
    index = SimulatedLogIndex()
    past = {series: samples for each in REQUESTS.items() for series, samples in week(*each).items()}
    past |= week("shop/mail", 0)
    with (
        tempfile.TemporaryDirectory() as folder,
        prometheus(Path(folder), past) as metrics,
        served(index) as lines,
        ConsoleLab(Path(folder), consoles=1, index={"urls": [lines]}, metrics={"urls": [metrics]}) as lab,
    ):
        deploy(lab, index)
        take(lab, Path(sys.argv[1]) if sys.argv[1:] else None)


if __name__ == "__main__":
    main()
