"""Messages of Mesos and Docker, and what people read."""

from __future__ import annotations

import pytest

from services.console.platform.marathon import Failure
from services.console.records.failures import explain, of_output
from services.console.releases import ends

COMMAND = "docker -H unix:///var/run/docker.sock pull r.example.com/shop/cart:2"
PULL = f"Failed to run '{COMMAND}': exited with status 1; stderr='{{}}'"
MISSING = "the registry does not have this image"
DENIED = "the registry denies access to this image"
UNCLEAR = "the registry does not have this image, or denies access to it"
DAEMON = "Error response from daemon: "

PULLS = [
    ("manifest for r.example.com/shop/cart:2 not found: manifest unknown: manifest unknown", MISSING, True),
    ("name unknown: repository name not known to registry", MISSING, True),
    ("pull access denied for shop/cart, repository does not exist or may require 'docker login'", UNCLEAR, True),
    ("unauthorized: authentication required", DENIED, True),
    ('Get "https://r.example.com/v2/": no basic auth credentials', DENIED, True),
    ("no matching manifest for linux/arm64 in the manifest list entries", None, True),
    ('Get "https://r.example.com/v2/": dial tcp: connect: connection refused', "a-1 cannot pull the image", False),
    (
        'Get "https://r.example.com/v2/": dial tcp: lookup r.example.com: no such host',
        "a-1 cannot pull the image",
        False,
    ),
    ("toomanyrequests: too many requests", "the hosts have reached the registry's limit of pulls", False),
    (
        "pull access denied for cart, repository does not exist: denied: Your authorization token has expired.",
        "the platform's login for this registry has expired",
        True,
    ),
    ("x509: certificate has expired or is not yet valid", "a-1 cannot pull the image", False),
    (
        "the credential helper for r.example.com gives no login: no answer within 20 s; no basic auth credentials",
        "the host's credential helper gives no login for the registry",
        False,
    ),
]


@pytest.mark.parametrize(("error", "cause", "certain"), PULLS)
def test_an_image_that_cannot_be_pulled(error: str, cause: str | None, certain: bool) -> None:
    message = "Failed to launch container: " + PULL.format(f"{DAEMON}{error}\n")
    found = explain(Failure("t", "a-1", "", "TASK_FAILED", message))
    assert (found.text, found.lines) == ("a-1 cannot pull the image:", (error,))
    assert found.certain is certain
    assert cause in (None, found.cause)


EXITS = [
    ("Container exited with status 1", "exited with status 1", "the application exited with status 1"),
    ("Command terminated with signal Killed", "ended with signal Killed", "the application ended with signal Killed"),
    (
        "Container exited with status 137",
        "was killed (SIGKILL, status 137)",
        "the application was killed (SIGKILL, status 137)",
    ),
    (
        "health check failed: ROOM is full",
        "was stopped because it is not healthy: ROOM is full",
        "the health check failed",
    ),
    (
        "Container exited with status 137: it ran out of memory",
        "ran out of memory",
        "the application used more memory than its limit",
    ),
    ("Memory limit exceeded: Requested: 32MB", "ran out of memory", "the application used more memory than its limit"),
    (
        "Disk limit exceeded: the task may use 10 MB, and its files use 12 MB",
        "used too much disk space",
        "the application used more disk space than its limit",
    ),
    (
        "Process limit exceeded: the task may have 4096 processes and threads, and wanted more",
        "started too many processes",
        "the application started more processes and threads than its limit",
    ),
    ("", "ended", "the instance ended"),
]


@pytest.mark.parametrize(("message", "event", "cause"), EXITS)
def test_an_instance_that_ended(message: str, event: str, cause: str) -> None:
    task = "shop_cart.instance-b81c0000-0000-4000-8000-000000000000._app.1"
    found = explain(Failure(task, "a-1", "", "TASK_FAILED", message))
    assert (found.text, found.cause, found.certain) == (f"b81c on a-1 {event}", cause, False)


@pytest.mark.parametrize(("status", "missing"), [(126, True), (127, True), (1, False)])
def test_a_health_command_that_cannot_start(status: int, missing: bool) -> None:
    message = f"health check failed: the command exited with status {status}"
    found = explain(Failure("t", "agent-1", "", "TASK_KILLED", message))
    assert ("lacks `sh`" in found.cause, "`health.tcp`" in found.advice) == (missing, missing)


@pytest.mark.parametrize("line", ["exec /app: exec format error", "exec /app failed: Exec format error"])
def test_the_last_lines_show_an_image_for_another_processor(line: str) -> None:
    end = {"error": {"cause": "the application exited with status 1", "next": ["utopia logs"]}}
    error = ends.with_log(end, [line], "a")["error"]
    assert "not built for the processors" in error["cause"]
    assert "linux/amd64" in error["next"][0]
    assert ends.with_log(end, [line, *["it goes on"] * 5], "a")["error"] == end["error"]


@pytest.mark.parametrize(("error", "cause"), [("No such file or directory", "CRLF"), ("Permission denied", "execute")])
def test_a_program_that_the_init_process_cannot_start(error, cause):
    line = f"[FATAL tini (7)] exec ./start.sh failed: {error}"
    assert cause in of_output([line])[0]
    assert of_output([line, "listening"]) is None
