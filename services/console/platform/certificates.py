"""Ask the router about the edges' certificates. Keys pass through, and are in no answer, error or log line."""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

from services.console.errors import AwayError, ConsoleError, Exit, unchanged
from services.console.platform.service import Answer, Service

Json = dict[str, Any]
_SECONDS = 1.0  # for verdicts, which only add to other answers


async def listed(router: Service) -> list[Json]:
    """Return all certificates. Raise ConsoleError."""
    return list(_document(router, await router.request("GET", "/api/certificates"))["certificates"])


async def add(router: Service, team: str, pem: str, by: str) -> Json:
    """Store a team's certificate. Raise ConsoleError with the causes against it."""
    answer = await router.request("POST", f"/api/certificates/{team}", {"pem": pem, "by": by})
    if answer.status == 422:
        raise unchanged("the certificate is refused", 422, lines=answer.document["causes"])
    return _document(router, answer)


async def remove(router: Service, team: str, name: str) -> None:
    """Remove a team's certificate. Raise ConsoleError."""
    answer = await router.request("DELETE", f"/api/certificates/{team}/{quote(name, safe='')}")
    if not _document(router, answer)["removed"]:
        raise unchanged(f"team {team} has no certificate {name}", 404, "utopia certificate list")


async def renew(router: Service, host: str) -> Json | None:
    """Request a new certificate by ACME. Return the failure that delays its order. Raise ConsoleError."""
    document = _document(router, await router.request("POST", f"/api/renewals/{quote(host, safe='')}"))
    if not document["requested"]:
        raise unchanged(f"the edges order no certificate for {host} by ACME", 409, "utopia certificate list")
    return dict(document["failure"]) if document["failure"] else None


async def verdicts(router: Service, app: str) -> dict[str, Json]:
    """Return what browsers get for each host name of TEAM/NAME. Return nothing if the router does not say."""
    try:
        answer = await router.request("GET", "/api/tls", query={"app": f"/{app}"}, seconds=_SECONDS)
    except AwayError:
        return {}
    return answer.document if answer.status == 200 and isinstance(answer.document, dict) else {}


async def forget(router: Service, app: str, hosts: list[str]) -> bool:
    """Delete what ACME has for former host names of TEAM/NAME. Return False if it is too early. Raise AwayError."""
    answer = await router.request("DELETE", "/api/tls", query=[("app", f"/{app}"), *(("host", each) for each in hosts)])
    return answer.status in (404, 405) or bool(_document(router, answer)["forgotten"])  # Bamboo orders nothing


def _document(router: Service, answer: Answer) -> Json:
    if answer.status in (404, 405):
        cause = "they run Bamboo, or a router of an earlier release"
        raise ConsoleError("the edges do not manage certificates", status=Exit.INVALID, http=409, cause=cause)
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise AwayError(router.name, f"HTTP {answer.status}: {str(answer.document)[:200]}")
    return answer.document
