"""Run a console whose Marathon, log index and Prometheus have fixed answers: shop/cart has an unhealthy instance."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from services.console.errors import AwayError
from services.console.logs.lines import moment
from services.console.platform.context import Console
from services.console.platform.service import Answer, Service
from services.console.records.documents import LIVE, Release
from stand_ins import stored_changes
from stand_ins.simulated_log_index import SimulatedLogIndex
from stand_ins.small_console import Tree, small_console

NOW = time.time()
V1, V2 = moment(NOW - 9000), moment(NOW - 7300)
CHECK = {"protocol": "MESOS_HTTP", "path": "/health"}
TASK = "shop_cart.instance-{}0000-0000-0000-0000-000000000000._app.1"


def definition(release: int, image: str, version: str) -> dict[str, Any]:
    labels = {"UTOPIA_RELEASE": str(release), "UTOPIA_BY": "dev2", "UTOPIA_WHY": "fix rounding"}
    return {
        "id": "/shop/cart",
        "instances": 2,
        "cpus": 0.5,
        "mem": 256,
        "container": {"type": "DOCKER", "docker": {"image": f"r/shop/cart:{image}"}},
        "healthChecks": [CHECK],
        "labels": labels,
        "version": version,
        "versionInfo": {"lastConfigChangeAt": version},
    }


def task(name: str, **more: Any) -> dict[str, Any]:
    known = {"id": TASK.format(name), "host": "agent-1", "version": V2, "state": "TASK_RUNNING", "startedAt": V2}
    return {**known, "healthCheckResults": [{"alive": True}], **more}


CART = definition(2, "1.5.0", V2)
SICK = [{"alive": False, "lastFailureCause": "GET /health returned 500"}]
LABELS = {"UTOPIA_RELEASE": "9" * 5000}  # of someone who uses Marathon directly
MAIL = {"id": "/shop/mail", "instances": 1, "version": V1, "tasksRunning": 1, "labels": LABELS}
MARATHON: dict[str, Any] = {
    "/v2/apps": {
        "apps": [
            {**CART, "tasksHealthy": 1, "tasksRunning": 2},
            MAIL,
            {**MAIL, "id": "/ops/backup", "deployments": [{"id": "d"}], "tasksRunning": 0},
            {**MAIL, "id": "/without-a-team"},
        ]
    },
    "/v2/apps/shop/cart": {"app": {**CART, "tasks": [task("5d3e"), task("b2f0", healthCheckResults=SICK)]}},
    f"/v2/apps/shop/cart/versions/{V1}": definition(1, "1.4.2", V1),
    f"/v2/apps/shop/cart/versions/{V2}": CART,
    "/v2/queue": {"queue": []},
}
PROMETHEUS = {"data": {"result": [{"metric": {}, "value": [NOW, "0.54"]}]}}


def past(*apps: str, points: int = 3) -> dict[str, Any]:
    """Return Prometheus' answer about the last minutes of each TEAM/NAME. The highest value is 0.71."""
    values = [[int(NOW) - 60 * ago, "0.71" if ago == 1 else "0.5"] for ago in reversed(range(points))]
    return {"data": {"result": [{"metric": {"app": f"/{app}"}, "values": values} for app in apps]}}


DAY = past("shop/cart")


class Answers(Service):
    """A service with fixed answers. `asked` counts the requests per path."""

    def __init__(self, documents: Mapping[str, Any]) -> None:
        super().__init__("Marathon", ())
        self.documents, self.asked, self.away = documents, Counter[str](), False

    async def request(self, _method: str, path: str, _body: Any = None, **_: Any) -> Answer:
        self.asked[path] += 1
        if self.away:
            raise AwayError(self.name, "no endpoint answers")
        return Answer(200, self.documents[path]) if path in self.documents else Answer(404, {"message": "none"})


async def console(tree: Tree | None = None) -> Console:
    index, now = SimulatedLogIndex(), time.time()  # not NOW: people ask for the last minute, and tests take longer
    for status in (200, 200, 500):
        index.add(now - 10, "", stream="access", **{"json.st": str(status)})
    index.add(now - 5, "listening", task=TASK.format("5d3e"), version=V2)
    made = small_console(tree or Tree(), app_domains=("local.utopia",))
    for number, image, version in ((1, "1.4.2", V1), (2, "1.5.0", V2)):
        record = Release(release=number, id="", by="dev2", at=NOW - 7300, version=version, image=image, result=LIVE)
        await stored_changes.add_release(made.store, "shop/cart", replace(record, routes=["cart.local.utopia"]))
    answers = Answers({"/api/v1/query": PROMETHEUS, "/api/v1/query_range": DAY})
    return replace(made, marathon=Answers(MARATHON), index=index, metrics=answers)


def with_variables(made: Console, first: str, second: str) -> Console:
    """Give shop/cart the variable KEY, with a value for each of its releases."""
    answers = dict(MARATHON)
    for version, value in ((V1, first), (V2, second)):
        path = f"/v2/apps/shop/cart/versions/{version}"
        answers[path] = {**answers[path], "env": {"KEY": value}}
    live = answers["/v2/apps/shop/cart"]["app"]
    answers["/v2/apps/shop/cart"] = {"app": {**live, "env": {"KEY": second}}}
    return replace(made, marathon=Answers(answers))
