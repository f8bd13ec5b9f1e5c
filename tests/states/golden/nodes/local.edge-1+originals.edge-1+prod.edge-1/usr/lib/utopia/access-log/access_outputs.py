# managed by Salt - edit services/node/access_log/access_outputs.py
"""Deliver documents: to the log index, or to Fluentd if that sends to aggregators."""

import base64
import http.client
import json
import socket
import ssl
from collections import deque
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from access_documents import Document

_CONNECT_SECONDS = 10
_ANSWER_SECONDS = 120  # on a busy host, the index gets little processor time
_BULK = "/_bulk?filter_path=items.*.status,items.*.error.type"


class Failure(NamedTuple):
    """Why a document was not stored. `final`: it never will be."""

    reason: str
    final: bool


class Index:
    """Elasticsearch. After a failure, the next member gets the requests."""

    def __init__(self, config: Mapping[str, Any]) -> None:
        self._config, self._members = config, deque(config["members"])
        login = base64.b64encode(f"{config['user']}:{config['password']}".encode()).decode()
        self._headers = {"Authorization": f"Basic {login}", "Content-Type": "application/x-ndjson"}
        self._connection: http.client.HTTPConnection | None = None

    def send(self, documents: list[Document]) -> dict[str, Failure]:
        """Return the failures by id. Raise OSError."""
        start = f'{{"create":{{"_index":"{self._config["prefix"]}-'
        body = "".join(f'{start}{day}","_id":"{name}"}}}}\n{text}\n' for name, day, text in documents)
        try:
            results = list(zip(documents, (item["create"] for item in self._post(body)["items"]), strict=True))
        except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
            if self._connection:
                self._connection.close()
            self._connection = None
            self._members.rotate(-1)
            raise OSError(f"{self._members[-1]}: {error}") from error
        failures = {}
        for document, result in results:
            if result["status"] not in (201, 409):  # 409: an earlier attempt has stored it
                kind = result.get("error", {}).get("type", "")
                failures[document.id] = Failure(f"status {result['status']} {kind}", kind.endswith("parsing_exception"))
        return failures

    def _post(self, body: str) -> Any:
        if not (self._connection and self._connection.sock):
            trust = ssl.create_default_context(cafile=self._config["ca"])  # each time, because the CA can be replaced
            self._connection = http.client.HTTPSConnection(
                self._members[0], self._config["port"], timeout=_CONNECT_SECONDS, context=trust
            )
            self._connection.connect()
            self._connection.sock.settimeout(_ANSWER_SECONDS)
        self._connection.request("POST", _BULK, body.encode(), self._headers)
        answer = self._connection.getresponse()
        if answer.status != http.client.OK:
            raise OSError(f"status {answer.status}")
        return json.loads(answer.read())


class Fluentd:
    """Our plugin in_utopia_access.rb. It connects, reads one list, and confirms that its buffer has the lines."""

    def __init__(self, path: Path) -> None:
        path.unlink(missing_ok=True)
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(path))
        path.chmod(0o666)  # its folder is closed, except to the shipper's capability
        self._listener.listen()
        self._listener.settimeout(_ANSWER_SECONDS)

    def send(self, documents: list[Document]) -> dict[str, Failure]:
        """Return no failures, because Fluentd counts its own. Raise OSError."""
        with self._listener.accept()[0] as connection:
            connection.sendall(f"[{','.join(each.text for each in documents)}]\n".encode())
            if not connection.recv(1):
                raise OSError("Fluentd has not confirmed the lines")
        return {}
