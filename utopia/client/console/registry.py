"""Read and write the manifests and blobs of one repository. Everything that is read is checked against its digest."""

from __future__ import annotations

import hashlib
import json
import ssl
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http import HTTPStatus
from typing import IO, Any, NamedTuple
from urllib.parse import quote, urlencode, urlsplit

from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.base.sizes import byte_size
from utopia_lib.console import edges
from utopia_lib.console.environments import Environment
from utopia_lib.http.blocking import Body, Login, Response
from utopia_lib.messages.manifests import ACCEPTED, KINDS

Json = dict[str, Any]

PIECE = 1 << 20
OCI = "application/vnd.oci.image"
_LARGEST_MANIFEST = 4 << 20  # docker-registry's own limit
_ACCEPT = {"Accept": ACCEPTED}
_PROGRESS_SECONDS = 2.0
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
        self, method: str, path: str, headers: Mapping[str, str] | None = None, body: Body = None
    ) -> Iterator[Response]:
        """Yield a successful answer, or the 404 for a HEAD. Raise UtopiaError."""
        headers = {"Authorization": Login("token", self.environment.token).header, **(headers or {})}
        try:
            with edges.connect(self.environment, f"https://{self.address}", _CONNECT_SECONDS) as opened:
                opened.limit(_SILENCE_SECONDS)
                response = opened.ask(method, path, body, headers)
                if response.status >= HTTPStatus.MULTIPLE_CHOICES and (method, response.status) != ("HEAD", 404):
                    refused = self.failure(_refusal(response), _STATUSES.get(response.status, Exit.UNREACHABLE))
                    refused.http = response.status
                    raise refused
                yield response
        except ssl.SSLCertVerificationError as error:
            raise self.failure(f"its certificate is not trusted: {error.verify_message}") from error
        except OSError as error:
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


class Manifest(NamedTuple):
    """`kind` is its media type."""

    content: bytes
    kind: str

    @property
    def document(self) -> Json:
        """Return the parsed content."""
        return dict(json.loads(self.content))


def digest_of(content: bytes) -> str:
    """Return the digest as registries write it."""
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def has(place: Repository, kind: str, reference: str) -> bool:
    """Return whether the repository has one of its "blobs" or "manifests"."""
    with place.answer("HEAD", place.path(kind, reference), _ACCEPT) as answer:
        return answer.status == HTTPStatus.OK


def manifest(source: Repository, reference: str) -> Manifest:
    """Return the manifest of a tag or a digest."""
    with source.answer("GET", source.path("manifests", reference), _ACCEPT) as answer:
        found = Manifest(
            answer.read(_LARGEST_MANIFEST), answer.headers.get("Content-Type", "").partition(";")[0].strip()
        )
        expected = reference if ":" in reference else answer.headers.get("Docker-Content-Digest")
    if expected != digest_of(found.content) or found.kind not in KINDS:
        raise source.failure(f"its answer is not the image {reference}", Exit.INVALID)
    return found


def publish(target: Repository, tag: str, image: Manifest) -> None:
    """Store a manifest whose blobs the repository has."""
    with target.answer("PUT", target.path("manifests", tag), {"Content-Type": image.kind}, image.content):
        pass


def mount(target: Repository, digest: str, origin: str) -> bool:
    """Take a blob from another repository of the same registry. Return whether that one had it."""
    query = urlencode({"mount": digest, "from": origin})
    with target.answer("POST", f"{target.path('blobs', 'uploads/')}?{query}") as answer:
        return answer.status == HTTPStatus.CREATED


def upload(target: Repository, blob: Json, pieces: Iterator[bytes]) -> None:
    """Store a blob. The registry refuses content that does not match the digest."""
    with target.answer("POST", target.path("blobs", "uploads/")) as answer:
        place = urlsplit(answer.headers.get("Location", ""))
    headers = {"Content-Type": "application/octet-stream", "Content-Length": str(blob["size"])}
    with target.answer("PUT", f"{place.path}?{place.query}&digest={quote(blob['digest'])}", headers, pieces):
        pass


def download(source: Repository, blob: Json) -> Iterator[bytes]:
    """Yield a blob. If it is damaged, raise UtopiaError instead of its last piece."""
    digest, left, seen = blob["digest"], blob["size"], hashlib.sha256()
    with source.answer("GET", source.path("blobs", digest)) as answer:
        while left:
            if not (piece := answer.read(min(left, PIECE))):
                raise source.failure(f"the layer {digest} ends too early")
            left -= len(piece)
            seen.update(piece)
            if not left and digest != f"sha256:{seen.hexdigest()}":
                raise source.failure(f"the layer {digest} does not match its digest", Exit.INVALID)
            yield piece


def pieces(file: IO[bytes]) -> Iterator[bytes]:
    """Yield a file from its start."""
    file.seek(0)
    while piece := file.read(PIECE):
        yield piece


def counted(pieces: Iterable[bytes], size: int, title: str, show: Callable[[str], None]) -> Iterator[bytes]:
    """Yield the pieces, and show the progress."""
    show(f"{title}, {byte_size(size)}")
    done, shown = 0, time.monotonic()
    for piece in pieces:
        yield piece
        done += len(piece)
        if time.monotonic() - shown >= _PROGRESS_SECONDS:
            show(f"{title}, {byte_size(done)} of {byte_size(size)}")
            shown = time.monotonic()


def _refusal(response: Response) -> str:
    try:
        return str(json.loads(response.read(PIECE))["errors"][0]["message"])
    except (ValueError, LookupError, TypeError):  # a page of the edge, or the answer to a HEAD
        return f"status {response.status} {response.reason}"
