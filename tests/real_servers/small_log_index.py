"""A real Elasticsearch on loopback: one node, without logins, with the template of our indices."""

from __future__ import annotations

import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import jinja2
import yaml
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.artifacts import store
from bootstrap.base import engine, paths

USER = 65534  # `nobody`: the server does not run as root
COMPONENT = paths.SALT / "elasticsearch"
JAVA = "/usr/lib/jvm/default-java"


def template(component: Path = COMPONENT, **settings: Any) -> str:
    """Return the rendered template of the indices."""
    defaults = yaml.safe_load((component / "defaults.yaml").read_text())["index"]
    return jinja2.Template((component / "files/template.json").read_text()).render(index=defaults | settings)


class SmallLogIndex:
    """Runs between `start` and `stop`. `url`: where it answers."""

    def __init__(self) -> None:
        self._port = free_port()
        self._folder = Path(tempfile.mkdtemp(prefix="utopia-index-test-", dir="/var/tmp"))
        self._process: subprocess.Popen[bytes] | None = None
        self.url = f"http://127.0.0.1:{self._port}"

    def start(self) -> None:
        """Return when it answers and has the template."""
        self.unpack()
        self.launch()
        eventually(self._answers, 300, lambda: self.log()[-3000:])
        self.install_template()

    def unpack(self) -> None:
        packages = {f"{JAVA}/bin/java": "default-jre-headless", "unzip": "unzip"}  # `java` on PATH may be another
        engine.install(packages, lambda _node, _text: None, why="the log index is tested with the real program")
        archive = store.ensure(["elasticsearch-small"], lambda _node, _text: None)["elasticsearch-small"]
        subprocess.run(["unzip", "-q", archive.path, "-d", self._folder], check=True)
        self._configure(self.home)
        (self._folder / "tmp").mkdir()
        for path in (self._folder, *self._folder.rglob("*")):
            os.chown(path, USER, USER)

    def install_template(self, component: Path = COMPONENT, **settings: Any) -> None:
        """Install the template of a release's component, with its defaults and these settings."""
        self.ask("PUT", "/_index_template/applogs", template(component, **settings))

    @property
    def home(self) -> Path:
        return next(self._folder.glob("elasticsearch-*"))

    def log(self) -> str:
        """Return the output since the last launch."""
        return (self._folder / "log").read_text(errors="replace")

    def launch(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Start the process with the files that it has, and wait for nothing."""
        home, temporary = self.home, self._folder / "tmp"
        options = "-Xms512m -Xmx512m -XX:TieredStopAtLevel=1"  # starts with half of the CPU time
        java = {"ES_JAVA_HOME": JAVA, "ES_TMPDIR": str(temporary), "ES_JAVA_OPTS": options}
        java["CLI_JAVA_OPTS"] = f"-Djava.io.tmpdir={temporary}"  # of the launcher
        with (self._folder / "log").open("wb") as log:
            self._process = subprocess.Popen(
                [home / "bin/elasticsearch", *arguments],
                env={"PATH": os.environ["PATH"], **java},
                cwd=home,
                stdout=log,
                stderr=log,
                user=USER,
                group=USER,
                process_group=0,
            )
        return self._process

    def end(self) -> None:
        """End the server, and keep its files."""
        if self._process and self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGTERM)  # a killed server leaves a socket in /tmp
            self._process.wait(60)
            eventually(self._is_gone, 60, "the server still runs")

    def stop(self) -> None:
        """End the server and remove its files."""
        self.end()
        shutil.rmtree(self._folder)

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        """Return the JSON answer of a request that must succeed."""
        connection, headers = self._connection()
        text = body if isinstance(body, str | None) else json.dumps(body)
        connection.request(method, path, text, {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        answer = json.loads(response.read())
        assert response.status < 300, f"{method} {path}: {response.status} {answer}"
        return answer

    def add(self, documents: list[dict[str, Any]]) -> None:
        """Add lines, as the shipper does, and make them visible."""
        rows = []
        for document in documents:
            rows += [{"create": {"_index": f"applogs-{document['@timestamp'][:10]}"}}, document]
        answer = self.ask("POST", "/_bulk?refresh=true", "".join(json.dumps(row) + "\n" for row in rows))
        assert not answer["errors"], answer

    def _connection(self) -> tuple[http.client.HTTPConnection, dict[str, str]]:
        return http.client.HTTPConnection("127.0.0.1", self._port, timeout=30), {}

    def _is_gone(self) -> bool:
        assert self._process
        try:
            os.killpg(self._process.pid, 0)
        except ProcessLookupError:
            return True
        return False

    def _answers(self) -> bool:
        assert self._process
        assert self._process.poll() is None, (self._folder / "log").read_text()[-3000:]
        try:
            return bool(self.ask("GET", "/_cluster/health"))
        except (OSError, AssertionError):
            return False

    def _configure(self, home: Path) -> None:
        settings = {
            "network.host": "127.0.0.1",
            "http.port": self._port,
            "transport.port": free_port(),
            "discovery.type": "single-node",
            "node.store.allow_mmap": False,
            "xpack.security.enabled": False,
        }
        (home / "config/elasticsearch.yml").write_text(yaml.safe_dump(settings))
