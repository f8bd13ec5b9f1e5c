"""Decide whether a database may send a request to etcd. Only the calls and fields that Patroni uses are allowed."""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping
from typing import Any

MOST_LEASE_SECONDS = 3600
_SINGLE = re.compile(r"[0-9]{1,19}|True|False|CREATE|MOD|VALUE")  # no negative number: some of them crash etcd
_RANGE = {"key": "bytes", "range_end": "bytes"}
# Message -> field -> its kind: `bytes`, `single`, or another message. `[KIND]` is a list with at most one item.
_MESSAGES: Mapping[str, Mapping[str, str]] = {
    "kv/range": {**_RANGE, "serializable": "single"},
    "kv/put": {"key": "bytes", "value": "bytes", "lease": "single"},
    "kv/deleterange": _RANGE,
    "kv/txn": {"compare": "[compare]", "success": "[step]", "failure": "[step]"},
    "lease/grant": {"TTL": "single"},
    "lease/keepalive": {"ID": "single"},
    "watch": {"create_request": "watched"},
    "watched": {**_RANGE, "start_revision": "single", "filters": "[single]"},
    "compare": {
        "key": "bytes",
        "value": "bytes",
        **dict.fromkeys(("target", "create_revision", "mod_revision"), "single"),
    },
    "step": {"request_put": "kv/put", "request_delete_range": "kv/deleterange", "request_txn": "kv/txn"},
}
CALLS = ("kv/range", "kv/put", "kv/deleterange", "kv/txn", "lease/grant", "lease/keepalive", "watch")


def allows(call: str, body: Any, prefix: str) -> bool:
    """Return whether the request stays below `prefix`, which ends with a slash."""
    try:
        fits = call in CALLS and _fits(call, body, prefix.encode())
        return fits and (call != "lease/grant" or int(body.get("TTL", 0)) <= MOST_LEASE_SECONDS)
    except (ValueError, RecursionError):  # not Base64, not a number, or nested too deeply
        return False


def _fits(kind: str, value: Any, prefix: bytes) -> bool:
    if kind == "single":
        return isinstance(value, str | int) and bool(_SINGLE.fullmatch(str(value)))
    if kind == "bytes":
        return isinstance(value, str) and base64.b64encode(base64.b64decode(value)).decode() == value
    if kind.startswith("["):
        return isinstance(value, list) and len(value) <= 1 and all(_fits(kind[1:-1], each, prefix) for each in value)
    fields = _MESSAGES[kind]
    if not (value and isinstance(value, dict)) or not all(
        name in fields and _fits(fields[name], each, prefix) for name, each in value.items()
    ):
        return False
    if "key" not in fields:
        return True
    key = base64.b64decode(value.get("key", ""))
    end = base64.b64decode(value["range_end"]) if "range_end" in value else key
    return key.startswith(prefix) and key <= end <= prefix[:-1] + b"0"
