"""Copy an image between the registries of two environments, byte for byte.

`docker pull` and `docker push` may compress layers again and drop other platforms, which changes the digest.
"""

from __future__ import annotations

import base64
import http.client
import json
import ssl
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from urllib.parse import quote

from utopia._transfer import registry
from utopia.console import _edges
from utopia.console.environments import Environment
from utopia.errors import Exit, UtopiaError
from utopia.sizes import byte_size

_CONNECT_SECONDS = 10.0
_SILENCE_SECONDS = 300.0  # a registry checks a whole layer before it answers
_STATUSES = {400: Exit.INVALID, 401: Exit.NO_PERMISSION, 403: Exit.NO_PERMISSION, 404: Exit.INVALID}


@dataclass(frozen=True, slots=True)
class Repository:
    """`name` in the registry at `address`, with the login of its environment."""

    environment: Environment
    address: str
    name: str

    def path(self, kind: str, reference: str) -> str:
        """Return the path of a manifest or a blob."""
        return quote(f"/v2/{self.name}/{kind}/{reference}", safe="/:")

    @contextmanager
    def answer(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str] | None = None,
        body: bytes | Iterator[bytes] | None = None,
    ) -> Iterator[http.client.HTTPResponse]:
        """Yield a successful answer, or the 404 for a HEAD. Raise UtopiaError."""
        login = base64.b64encode(f"token:{self.environment.token}".encode()).decode()
        try:
            with closing(_edges.connect(self.environment, f"https://{self.address}", _CONNECT_SECONDS)) as opened:
                opened.sock.settimeout(_SILENCE_SECONDS)
                opened.request(method, path, body, {"Authorization": f"Basic {login}", **(headers or {})})
                response = opened.getresponse()
                if response.status >= http.client.MULTIPLE_CHOICES and (method, response.status) != ("HEAD", 404):
                    raise self.failure(_refusal(response), _STATUSES.get(response.status, Exit.UNREACHABLE))
                yield response
        except ssl.SSLCertVerificationError as error:
            raise self.failure(f"its certificate is not trusted: {error.verify_message}") from error
        except (OSError, http.client.HTTPException) as error:
            raise self.failure(str(error) or type(error).__name__) from error

    def failure(self, cause: str, status: int = Exit.UNREACHABLE) -> UtopiaError:
        """Return the error that names this registry."""
        step = "when that is repaired, the same command continues the copy"
        return UtopiaError(
            "the image cannot be copied; nothing was changed",
            status,
            cause=f"{self.address}/{self.name}: {cause}",
            next_steps=["check the name and the tag of the image, or push it" if cause == "manifest unknown" else step],
        )


def copy(source: Repository, target: Repository, digest: str, show: Callable[[str], None]) -> None:
    """Copy the image, with all its platforms. Layers that the target has are skipped. Raise UtopiaError."""
    image = registry.manifest(source, digest)
    manifest, own = image.document, digest.removeprefix("sha256:")[:12]
    for part in manifest.get("manifests", ()):
        copy(source, target, part["digest"], show)
    blobs = [manifest["config"], *manifest["layers"]] if "config" in manifest else []
    for number, blob in enumerate(blobs, 1):
        if not registry.has(target, "blobs", blob["digest"]):
            show(f"part {number} of {len(blobs)}, {byte_size(blob['size'])}")
            registry.upload(target, blob, registry.download(source, blob))
    registry.publish(target, own, image)  # the registry removes images without a tag. No tag of the user moves
    show(f"{target.address} has {own}")


def _refusal(response: http.client.HTTPResponse) -> str:
    try:
        return str(json.loads(response.read(registry.PIECE))["errors"][0]["message"])
    except (ValueError, LookupError, TypeError):  # a page of the edge, or the answer to a HEAD
        return f"status {response.status} {response.reason}"
