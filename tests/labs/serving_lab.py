"""The console's platform on loopback with a real HAProxy. Each simulated task answers as `canary_app` does."""

import json
import subprocess
import threading
from types import MappingProxyType

from harness.free_ports import listens
from harness.waiting import eventually
from loads import canary_app

from bootstrap.base import engine
from labs.console_lab import HEALTHY, ROOT, SECONDS, ConsoleLab


class ServingLab(ConsoleLab):
    """`port`: of the edge. `edge`: further settings of its router. `server` makes what a task runs."""

    edge = MappingProxyType({})
    server = staticmethod(canary_app.server)

    def __init__(self, folder, **settings):
        super().__init__(folder, agents=1, **settings)
        for agent in self.mesos.agents.values():
            agent.hostname = "127.0.47.1"  # other tests may use the same ports on 127.0.0.1
        self.mesos.behaviour = self._serve
        self._servers = {}

    def __exit__(self, *_):
        super().__exit__()
        self._stop_haproxy()
        for address in list(self._servers):
            self._close(address)

    def restart_edge(self):
        self.router.end()
        self._stop_haproxy()
        self._start_haproxy()
        self.router.start()

    def _scheduler(self, port):
        program, file = super()._scheduler(port), self._folder / "scheduler.json"
        file.write_text(json.dumps(json.loads(file.read_text()) | {"edge_login": "console", "kill_drain_seconds": 2}))
        return program

    def _router(self, port):
        engine.install({"haproxy": "haproxy"}, lambda _node, _text: None, why="canaries are tested with real requests")
        program, file = super()._router(port), self._folder / "router.json"
        self._edge = json.loads(file.read_text()) | {"maxconn": 2000, "service_ports": False, **self.edge}
        self.port = self._edge["http_port"]
        file.write_text(json.dumps(self._edge))
        subprocess.run([*program._command, "--render-initial"], cwd=ROOT, check=True)
        self._start_haproxy()
        return program

    def _start_haproxy(self):
        command = ["haproxy", "-W", "-q", "-S", self._edge["master_socket"], "-f", self._edge["haproxy_config"]]
        self._haproxy = subprocess.Popen(command)
        eventually(lambda: listens(self.port), SECONDS, "HAProxy does not listen")

    def _stop_haproxy(self):
        self._haproxy.terminate()
        self._haproxy.wait(SECONDS)

    def _serve(self, mesos, task):
        config = {each["name"]: each.get("value") for each in task.info["command"]["environment"]["variables"]}
        for address in ((task.agent.hostname, port) for port in task.ports):
            self._close(address)
            self._servers[address] = made = self.server(address, config, lambda: task.state == "TASK_RUNNING")
            threading.Thread(target=made.serve_forever, daemon=True).start()
        HEALTHY(mesos, task)

    def _close(self, address):
        if server := self._servers.pop(address, None):
            server.shutdown()
            server.server_close()
