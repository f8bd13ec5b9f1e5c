"""Send status updates to the agent: in order, again after a reconnect, and until they are acknowledged."""

from __future__ import annotations

import base64
import threading
import time
import uuid
from collections.abc import Callable

from services.agent.executor import agent_api
from services.agent.executor.agent_api import AgentApi, RefusedError
from services.agent.values import Json, log

RETRY_SECONDS = 0.5
BAD_REQUEST = 400


class Updates:
    """A thread-safe queue. A subscription contains all unacknowledged updates; the sender sends later ones."""

    def __init__(self, api: AgentApi) -> None:
        self._api = api
        self._changed = threading.Condition()
        self._unacknowledged: dict[str, Json] = {}
        self._undelivered: list[str] = []
        self._connected = False
        self._task_known = False

    def start(self) -> None:
        """Start the sender."""
        threading.Thread(target=self._send_forever, name="updates", daemon=True).start()

    def put(self, executor_id: str, task_id: Json, state: str, details: Json) -> None:
        """Queue an update."""
        identity = base64.b64encode(uuid.uuid4().bytes).decode()
        status: Json = {
            "task_id": task_id,
            "state": state,
            "source": "SOURCE_EXECUTOR",
            "timestamp": time.time(),
            "executor_id": {"value": executor_id},
            "uuid": identity,
            **details,
        }
        with self._changed:
            self._unacknowledged[identity] = status
            self._undelivered.append(identity)
            self._changed.notify_all()

    def subscription(self, task: Json | None) -> Json:
        """Return the updates for a SUBSCRIBE call."""
        with self._changed:
            tasks = [task] if task is not None and not self._task_known else []
            updates = [{"status": status} for status in self._unacknowledged.values()]
        return {"unacknowledged_tasks": tasks, "unacknowledged_updates": updates}

    def subscribed(self, carried: Json) -> None:
        """Record that the agent received the updates that `subscription` returned."""
        delivered = {update["status"]["uuid"] for update in carried["unacknowledged_updates"]}
        with self._changed:
            self._undelivered = [identity for identity in self._undelivered if identity not in delivered]
            self._connected = True
            self._changed.notify_all()

    def disconnected(self) -> None:
        """Hold updates back until the next subscription."""
        with self._changed:
            self._connected = False

    def acknowledged(self, identity: str) -> None:
        """Forget an update that the agent has stored."""
        with self._changed:
            self._task_known = True
            self._forget(identity)

    def wait_until_all_acknowledged(self, timeout: float | None) -> None:
        """Wait at most `timeout` seconds. Without a timeout, the executor's own limits apply."""
        with self._changed:
            self._changed.wait_for(lambda: not self._unacknowledged, timeout)

    def _forget(self, identity: str) -> None:
        self._unacknowledged.pop(identity, None)
        if identity in self._undelivered:
            self._undelivered.remove(identity)
        self._changed.notify_all()

    def _send_forever(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._connected and self._undelivered)
                status = self._unacknowledged[self._undelivered[0]]
            self._send(status, self._delivered)

    def _delivered(self, identity: str) -> None:
        with self._changed:
            if identity in self._undelivered:
                self._undelivered.remove(identity)

    def _send(self, status: Json, delivered: Callable[[str], None]) -> None:
        try:
            self._api.call("UPDATE", {"status": status})
        except RefusedError as error:
            log(str(error))
            if error.status == BAD_REQUEST:  # the agent would always reject it
                with self._changed:
                    self._forget(status["uuid"])
                return
        except agent_api.LOST as error:
            log(f"update {status['state']} could not be sent: {error}")
        else:
            delivered(status["uuid"])
            return
        with self._changed:  # until an acknowledgement, a reconnect or a timeout
            self._changed.wait(RETRY_SECONDS)
