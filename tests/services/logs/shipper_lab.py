"""A shipper of logs on loopback: rsyslog with its rendered files, and an index that can go away."""

from __future__ import annotations

import contextlib
import gzip
import http.server
import json
import os
import re
import signal
import ssl
import subprocess
import threading
from collections import Counter
from collections.abc import Iterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from harness import golden_files
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import paths

HOST = "127.0.0.1"
RENDERED = golden_files.of_node(golden_files.GOLDEN / "nodes", "local/agent-1")
REPORT = paths.SALT / "rsyslog/files/report"
ROTATE = paths.SALT / "rsyslog/files/rotate"
FIRST = datetime(2026, 1, 1)
CONTAINER = "0123456789ab" + "c" * 52


class Index:
    """Accepts bulk requests as Elasticsearch does, and stores documents by id."""

    def __init__(self) -> None:
        self.port = free_port()
        self.lines: dict[str, Any] = {}
        self.given: Counter[str] = Counter()
        self.requests = 0
        self.status = 0  # of every line, where it is not taken
        self.error = ""  # its type
        self._server: http.server.ThreadingHTTPServer | None = None
        self._sockets: list[Any] = []

    @property
    def url(self) -> str:
        return f"http://{HOST}:{self.port}"

    def start(self, tls: ssl.SSLContext | None = None) -> None:
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True
            wbufsize = -1

            def setup(self) -> None:
                owner._sockets.append(self.request)
                super().setup()

            def do_GET(self) -> None:
                self._answer({"status": "green"})

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                self._answer(owner.take(gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body))

            def _answer(self, answer: object) -> None:
                text = json.dumps(answer).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *_: object) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer((HOST, self.port), Handler)
        if tls:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        if self._server:
            self._server.shutdown()
            self._server.server_close()
            for each in self._sockets:
                each.close()
        self._server, self._sockets = None, []

    def take(self, body: bytes) -> dict[str, Any]:
        self.requests += 1
        rows = body.splitlines()
        items = [
            self._line(json.loads(action)["create"], row) for action, row in zip(rows[::2], rows[1::2], strict=True)
        ]
        return {"took": 1, "errors": any(item["create"]["status"] != 201 for item in items), "items": items}

    def _line(self, name: dict[str, str], row: bytes) -> dict[str, Any]:
        identity = name["_id"]
        self.given[identity] += 1
        status = self.status or (409 if identity in self.lines else 201)
        if status == 201:
            self.lines[identity] = json.loads(row)
        return {"create": {**name, "status": status, **({"error": {"type": self.error}} if self.error else {})}}


class Shipper:
    """rsyslog in a folder. Without a canary, which would return the excess, applications have no limit."""

    def __init__(
        self, folder: Path, index: Index, megabytes: int, *, files: dict[str, str] = RENDERED, has_canary: bool = False
    ) -> None:
        self._folder, self._files = folder, files
        self.buffer = folder / "buffer"
        self.log = folder / f"containers/{CONTAINER}/{CONTAINER}-json.log"
        for path in (self.buffer, folder / "run", self.log.parent):
            path.mkdir(parents=True)
        conf = re.sub(r'module\(load="imjournal"[^)]*\)', "", self._rendered("etc/log-shipper/rsyslog.conf"))
        conf = re.sub(r'server=\[[^]]*\] serverport="\d+"', f'server="{index.url}"', conf)
        conf = re.sub(r'usehttps="on" tls.cacert="[^"]*"', 'usehttps="off"', conf)
        conf = conf if has_canary else re.sub(r"\$\.used <= \d+", "$.used > 0", conf)
        (folder / "rsyslog.conf").write_text(conf)
        self.limit(megabytes)
        (folder / "report").write_text(self._moved(REPORT.read_text()))
        (folder / "rotate").write_text(self._moved(ROTATE.read_text()))
        (folder / "rotate").chmod(0o755)
        self._process: subprocess.Popen[bytes] | None = None
        self._written = 0

    def _rendered(self, path: str) -> str:
        return self._moved(self._files[f"/{path}"])

    def _moved(self, text: str) -> str:
        places = {
            "/var/lib/docker/containers": f"{self._folder}/containers",
            "/var/lib/log-shipper": f"{self.buffer}",
            "/var/lib/log-canary": f"{self._folder}",
            "/usr/lib/utopia/log-shipper-rotate": f"{self._folder}/rotate",
            "/run/log-shipper": f"{self._folder}/run",
            'interval="10"': 'interval="1"',
        }
        for before, now in places.items():
            text = text.replace(before, now)
        return text

    def limit(self, megabytes: int) -> None:
        """Set how much may wait, from the next start."""
        prepare = self._rendered("usr/lib/utopia/log-shipper-prepare")
        (self._folder / "prepare").write_text(re.sub(r"\(\(512 \* 1024\)\)", f"(({megabytes} * 1024))", prepare))

    def start(self) -> None:
        subprocess.run(["sh", str(self._folder / "prepare")], cwd=self.buffer, check=True, timeout=60)
        bounds = dict(line.split("=") for line in (self._folder / "run/bounds").read_text().split())
        command = ["rsyslogd", "-n", "-i", str(self._folder / "pid"), "-f", str(self._folder / "rsyslog.conf")]
        env = {**os.environ, "PATH": f"{os.environ['PATH']}:/usr/sbin", **bounds}
        with (self._folder / "rsyslog.log").open("ab") as log:
            self._process = subprocess.Popen(command, env=env, cwd=self.buffer, stdout=log, stderr=log)

    def bound(self) -> int:
        return int(re.findall(r"CONTAINERS_BYTES=(\d+)", (self._folder / "run/bounds").read_text())[0])

    def signal(self, number: signal.Signals) -> None:
        """Send a signal. After SIGSTOP, wait until each thread has stopped."""
        assert self._process
        self._process.send_signal(number)
        if number == signal.SIGSTOP:
            eventually(self._is_stopped, 60, "it does not stop")

    def _is_stopped(self) -> bool:
        assert self._process
        threads = Path(f"/proc/{self._process.pid}/task").iterdir()
        return all(") T " in (thread / "stat").read_text() for thread in threads)

    def stop(self) -> None:
        """Kill it, as its unit does."""
        if self._process:
            self._process.kill()
            self._process.wait(60)
        self._process = None

    def write(self, count: int, *, size: int = 200) -> None:
        """Write numbered lines in Docker's format. Numbers continue from the last call."""
        rows = []
        for number in range(self._written, self._written + count):
            moment = (FIRST + timedelta(milliseconds=number)).isoformat(timespec="microseconds") + "Z"
            rows.append(f'{{"log":"{number} {"x" * size}\\n","stream":"stdout","time":"{moment}"}}\n')
        with self.log.open("a") as log:
            log.write("".join(rows))
        self._written += count

    def rotate(self) -> None:
        """Rotate the log as Docker does with `max-file: 3`."""
        first, second = Path(f"{self.log}.1"), Path(f"{self.log}.2")
        if first.exists():
            first.replace(second)
        self.log.replace(first)
        self.log.touch()

    def has_open(self) -> bool:
        """Return whether rsyslog has every file of the container open, under any name."""
        assert self._process
        held = set()
        for descriptor in Path(f"/proc/{self._process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                held.add(descriptor.stat().st_ino)
        return {path.stat().st_ino for path in self.log.parent.iterdir()} <= held

    def most_memory(self) -> int:
        """Return the most bytes that rsyslog has had in memory."""
        assert self._process
        return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{self._process.pid}/status").read_text())[0]) * 1024

    @property
    def written(self) -> int:
        return self._written

    def statistics(self) -> dict[str, float]:
        done = subprocess.run(
            ["sh", str(self._folder / "report")], capture_output=True, text=True, check=True, timeout=60
        )
        return dict(json.loads(done.stdout))

    def taken(self) -> int:
        """Return the size of the buffer for containers, in bytes."""
        return sum(size for size in self._sizes())

    def _sizes(self) -> Iterator[int]:
        for path in self.buffer.glob("containers.0*"):
            try:
                yield path.stat().st_size
            except FileNotFoundError:
                continue

    def log_text(self) -> str:
        return "\n".join(f"{path.name}: {path.read_text()[-2000:]}" for path in sorted(self._folder.glob("*.log")))


def numbers(index: Index) -> list[int]:
    """Return the numbers of the lines in the index."""
    return sorted(int(line["message"].split()[0]) for line in list(index.lines.values()))


def drained(shipper: Shipper, index: Index, within: float = 180) -> None:
    """Wait until the index has the newest line, and the shipper has no waiting lines."""
    newest = shipper.written - 1

    def done() -> bool:
        return newest in numbers(index) and shipper.statistics()["waiting"] == 0

    eventually(done, within, f"the newest line is found: {shipper.statistics()}\n{shipper.log_text()}")
