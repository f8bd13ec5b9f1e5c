"""Answer New Relic's agent on loopback: `new_relic_receiver.py PORT FOLDER`. It needs only the standard library.

FOLDER/key has the accepted licence key. While FOLDER/full exists, only samples are refused.
Accepted samples are added to FOLDER/samples, one on each line.
"""

import gzip
import json
import sys
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ADDRESSES = ("collector_url", "identity_url", "metric_url", "command_channel_url", "logging_endpoint")


def agent_config(url):
    """Return the settings with which the agent calls only this receiver: no vendor, and no cloud."""
    return {**dict.fromkeys(ADDRESSES, url), "disable_cloud_metadata": True, "disable_cloud_instance_id": True}


def samples(folder, kind):
    whole_lines = (folder / "samples").read_text().split("\n")[:-1]
    return [each for each in map(json.loads, whole_lines) if each["eventType"] == kind]


class Receiver(BaseHTTPRequestHandler):
    def __init__(self, *request, directory):
        self._folder = Path(directory)
        super().__init__(*request)

    def log_request(self, *_):
        """Agents send every few seconds, which would bury the output of a failed test."""

    def do_HEAD(self) -> None:
        self.send_response(200)
        self.end_headers()

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = self._answer(gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    do_GET = do_PUT = do_POST  # noqa: N815 - the names that http.server calls

    def _answer(self, body: bytes) -> tuple[int, object]:
        folder = self._folder
        if self.headers["X-License-Key"] != (folder / "key").read_text():
            return 401, {"error": "invalid license key"}
        if self.path.endswith("/connect"):
            return 200, {"identity": {"entityId": 1, "GUID": "host-1"}}
        if self.path.endswith("/commands"):
            return 200, {"return_value": []}
        if self.path.endswith("/events/bulk"):
            if (folder / "full").exists():
                return 503, {"error": "no capacity"}
            with (folder / "samples").open("a") as file:
                file.write("".join(f"{json.dumps(each)}\n" for post in json.loads(body) for each in post["Events"]))
        return 202, {"payload": {}}


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), partial(Receiver, directory=sys.argv[2])).serve_forever()
