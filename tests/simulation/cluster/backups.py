"""Answer the console as the backup service does."""

import time

from aiohttp import web

from simulation.cluster.agent_service import checksum, packed

_PATH = "/v1/apps/{app:[^/]+/[^/]+}/backups"


class Backups:
    """`rows`: the content of each backup, by its name."""

    def __init__(self, mesos):
        self.rows, self._entries, self._mesos = {}, {}, mesos
        self.routes = [
            web.get(_PATH, self._list),
            web.post(_PATH, self._take),
            web.get(_PATH + "/{name}/files", self._files),
        ]

    async def _list(self, request):
        return web.json_response({"backups": self._entries.get(request.match_info["app"], [])})

    async def _take(self, request):
        app, name = request.match_info["app"], f"20270115-{len(self.rows):06}"
        folder = next((each.folder for each in self._mesos.of(app) if each.folder), None)
        if folder is None:
            return web.json_response({"error": "no instance has data"}, status=409)
        self.rows[name] = list(folder.rows)
        entry = {"name": name, "at": time.time(), "bytes": 4096, "sha256": checksum(folder.rows)}
        self._entries.setdefault(app, []).insert(0, entry)
        return web.json_response({"result": entry})

    async def _files(self, request):
        return web.Response(body=packed(self.rows[request.match_info["name"]]))
