"""A console that plans for shop/cart, and asks the real service of one agent about the files of its instances."""

import asyncio
import json
from itertools import count

import pytest
from clients.browser import ask, login
from real_servers import data_agent
from stand_ins.planning_console import APP, PATH, Planning
from stand_ins.shop_console import TASK, task
from stand_ins.small_console import serving, token_of

from services.console.api import limits
from services.console.data.at_risk import report
from services.console.platform import written_files as asking
from services.console.rules import new_data
from services.console.settings import Agents


class Platform(Planning):
    def __init__(self, keys, file, agent):
        own = str(keys / "console")
        super().__init__(certificate=own, key=own, agents=Agents(str(file), str(keys / "ca")))
        self.agent, self.file, self._people = agent, file, count()
        file.write_text(json.dumps({f"agent-{number}": agent.url for number in (1, 2, 3, 4)}))

    def run(self, *names, **settings):
        """Deploy, and let instances with these short ids run. `NAME.ID` is one of a worker."""
        asyncio.run(self.deploy(**settings))
        for name in names:
            process, _, short = name.rpartition(".")
            app = self.answers[f"{PATH}.{process}" if process else PATH]["app"]
            app.setdefault("tasks", []).append(task(short, version=app["version"]))

    def send(self, method, path, document=None, team="shop", **more):
        async def answer():
            token = await token_of(self.console, f"dev{next(self._people)}", (team,))
            headers = {"Authorization": f"Bearer {token}", **more}
            async with serving(self.console) as client:
                response = await client.request(method, path, headers=headers, json=document)
                assert response.status == 200, await response.text()
                return await response.json()

        return asyncio.run(answer())

    def status(self, team="shop"):
        return self.send("GET", f"/v1/apps/{APP}", team=team)

    def page(self, path, team="shop"):
        return ask(self.console, path, token=login(self.console, f"dev{next(self._people)}", team)).html

    def planned(self, do, team="shop", **request):
        return self.send("POST", f"/v1/apps/{APP}/plan", {"do": do, **request}, team)


@pytest.fixture
def platform(keys, tmp_path, monkeypatch):
    for limit in ((asking, "_SECONDS"), (limits, "SECONDS"), (data_agent.data_server.written_files, "SECONDS")):
        monkeypatch.setattr(*limit, 60.0)
    monkeypatch.setattr(report, "_PLAN_SECONDS", 60.0)
    monkeypatch.setattr(new_data, "PATIENCE", asking.Patience(wait=60, kept=0))
    for name in ("STATUS", "PLAN"):
        monkeypatch.setattr(asking, name, asking.Patience(wait=60, kept=0))
    with data_agent.running(keys / "agent", keys / "ca") as agent:
        yield Platform(keys, tmp_path / "agents.json", agent)


@pytest.fixture
def written(monkeypatch):
    """Return the paths that each instance has written, by its short id."""
    paths = {"5d3e": ["/app/db.sqlite3", "/app/debug.log"]}

    def read(_docker, tasks, _skipped):
        image = {"workdir": "/app", "history": ["WORKDIR /app", "COPY . ."], "command": "serve"}
        flags = {"is_database": False, "only_at_start": False}
        files = {TASK.format(name): [{"path": path, **flags} for path in each] for name, each in paths.items()}
        return {task: {"files": files.get(task, []), "complete": True, "image": image} for task in tasks}

    monkeypatch.setattr(data_agent.data_server.written_files, "read", read)
    return paths
