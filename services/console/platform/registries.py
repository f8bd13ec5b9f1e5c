"""Query registries for the digests of images, with the API of the OCI distribution specification.

The platform's registry gets the login of the hosts. Another one gets only the login that operators have set for it,
and so does the token service that it names.
Developers choose those addresses, so requests need verified TLS, follow no redirect, and show no text of an answer.
Only content whose digest is known may come from a redirect, and no login goes there.
"""

from __future__ import annotations

import asyncio
import hashlib
import ipaddress
import re
import socket
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

import aiohttp
import orjson
from aiohttp import hdrs
from yarl import URL

from services.console.platform import credential_helpers
from services.console.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.http import trust
from utopia_lib.messages.manifests import ACCEPTED
from utopia_lib.model.image_name import ImageName
from utopia_lib.service import logins
from utopia_lib.service.settings import parse, read
from utopia_lib.service.slowness import stretched

SECONDS = stretched(4.0)  # for all images together
CONNECT_SECONDS = stretched(1.5)  # with the name lookup; a closed network costs this much
_AT_ONCE = 8
_ON_HOSTS = "utopia/task"  # `bootstrap` installs it. A public repository of this name would be a stranger's
_DEFAULT = "docker.io"  # Docker's registry for names without one
_NAMES_OF_DEFAULT = ("", _DEFAULT, f"index.{_DEFAULT}")
_IDENTITY_TOKEN = "<token>"  # noqa: S105 - as a helper's user, it means that the password is a refresh token of OAuth
_PATH = re.compile(r"[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*")
_TAG = re.compile(r"\w[\w.-]{0,127}", re.ASCII)
_DIGEST = re.compile(r"sha256:[0-9a-f]{64}")
_MOST_BYTES = 64 * 1024  # of the answer with a token
_MOST_DOCUMENT = 1024 * 1024  # bytes of a manifest or an image's configuration
_MOST_REQUESTS = 4  # for one of them: a challenge and redirects


class Lookup(NamedTuple):
    """The digest of an image, or that it is `missing`, or why both are `unknown`. Empty if no registry was queried."""

    digest: str = ""
    missing: bool = False
    unknown: str = ""


@dataclass(frozen=True, slots=True)
class Access:
    """What operators have set for another registry. `ca`: PEM, trusted besides the system's authorities."""

    user: str = ""
    password: str = field(default="", repr=False)
    ca: str = ""
    helper: str = ""  # supplies user and password
    variables: str = field(default="", repr=False)  # of the helper

    @property
    def headers(self) -> dict[str, str]:
        """Return the header with the login, if there is one."""
        return http.login(self.user, self.password) if self.user else {}


def pull_name(settings: Settings, image: str) -> str:
    """Return the name under which hosts pull an image. They do not know the name that developers push to."""
    name, own = ImageName.of(image), settings.registry
    if own and name.registry.lower().removesuffix(":443") in (own.push, own.pull.rpartition(":")[0] or own.pull):
        return str(name._replace(repository=f"{own.pull}/{name.path}"))
    return image


def is_own(settings: Settings, image: str) -> bool:
    """Return whether hosts pull the image from the platform's registry."""
    return settings.registry is not None and ImageName.of(image).registry == settings.registry.pull


def is_queried(settings: Settings, image: str) -> bool:
    """Return whether the console may query the image's registry."""
    return bool(settings.images if is_own(settings, image) else settings.other_registries)


@asynccontextmanager
async def documents(settings: Settings, name: ImageName) -> AsyncIterator[Callable[[str, str], Awaitable[Any]]]:
    """Yield a reader of the repository's JSON: "manifests" or "blobs", and digest. Raise ValueError, RequestError."""
    path = location(name)[1]
    if name.repository == _ON_HOSTS or not _PATH.fullmatch(path):
        raise ValueError("no registry has this repository")
    base, headers, tls, access = await _way(settings, name)

    async def get(kind: str, digest: str) -> Any:
        url = first = URL(f"{base}/{kind}/{digest}")
        for _ in range(_MOST_REQUESTS if _DIGEST.fullmatch(digest) else 0):
            sent = headers if url.origin() == first.origin() else {}
            answer = await client.request("GET", url, headers=sent, tls=tls, most=_MOST_DOCUMENT)
            if digest == f"sha256:{hashlib.sha256(answer.body).hexdigest()}":
                return orjson.loads(answer.body)
            challenge, onward = (answer.headers.get(each, "") for each in (hdrs.WWW_AUTHENTICATE, hdrs.LOCATION))
            if answer.status == 401 and url == first and hdrs.AUTHORIZATION not in headers:
                headers.update(await _login(client, challenge, path, tls, access))
            elif not onward or (url := url.join(URL(onward))).scheme != "https":
                break
        raise ValueError("the registry does not return this content")

    async with _client(is_trusted=is_own(settings, str(name))) as client:
        yield get


async def look_up(settings: Settings, images: Iterable[str]) -> dict[str, Lookup]:
    """Return what the registries know about each image, within SECONDS."""
    found = dict.fromkeys(images, Lookup())
    wanted = [each for each in found if is_queried(settings, each)]
    deadline, turns = asyncio.get_running_loop().time() + SECONDS, asyncio.Semaphore(_AT_ONCE)

    async def one(client: http.Client, image: str) -> None:
        try:
            async with asyncio.timeout_at(deadline), turns:
                found[image] = await _look_up(client, settings, ImageName.of(image))
        except (http.RequestError, TimeoutError) as error:
            is_tls = isinstance(error, http.RequestError) and error.fault in (http.Fault.CERTIFICATE, http.Fault.TLS)
            what = "verify the registry's certificate" if is_tls else "reach the registry"
            found[image] = Lookup(unknown=f"the console cannot {what}")
        except credential_helpers.HelperError as error:
            found[image] = Lookup(unknown=str(error))
        except ValueError:
            found[image] = Lookup(unknown="the registry's address or token is invalid")

    async with _client(is_trusted=True) as own, _client(is_trusted=False) as other:
        await asyncio.gather(*(one(own if is_own(settings, image) else other, image) for image in wanted))
    return found


async def is_lost(settings: Settings, image: str) -> bool:
    """Return whether each of the platform's registries reports that it lacks the image or a layer."""
    if not (is_own(settings, image) and settings.images):
        return False
    base, headers, tls, _ = await _way(settings, ImageName.of(image))

    async def lacks(url: str) -> bool:
        try:
            place = URL(url).with_path("/lacking")
            answer = await http.request("POST", place, SECONDS, json=[image], headers=headers, tls=tls)
            return answer.status == 200 and answer.json() == [image]
        except http.RequestError:
            return False  # `bootstrap status` reports a registry that does not answer

    others = [url for url in settings.images.urls if not base.startswith(f"{url}/")]
    return await lacks(base) and all([await lacks(url) for url in others])


def _client(*, is_trusted: bool) -> http.Client:
    return http.Client(limits=http.Limits(connect=CONNECT_SECONDS), socket_factory=None if is_trusted else _socket)


def _socket(target: aiohttp.AddrInfoType) -> socket.socket:
    """Return a socket for another registry or its token service, after the name lookup. Raise OSError."""
    family, kind, protocol, _, address = target
    if _is_local(address[0]):
        raise PermissionError(f"{address[0]} is a local address")
    return socket.socket(family, kind, protocol)


def _is_local(host: str) -> bool:
    """Return whether only this machine or its link has the address. Hosts would reach something else there."""
    address = ipaddress.ip_address(host)
    address = getattr(address, "ipv4_mapped", None) or address
    return address.is_loopback or address.is_link_local or address.is_unspecified


def location(name: ImageName) -> tuple[str, str]:
    """Return the URL of an image's registry, and the repository there."""
    if name.registry in _NAMES_OF_DEFAULT:
        return f"https://registry-1.{_DEFAULT}", name.path if "/" in name.path else f"library/{name.path}"
    return f"https://{name.registry}", name.path


async def _look_up(client: http.Client, settings: Settings, name: ImageName, *, may_renew: bool = True) -> Lookup:
    if name.repository == _ON_HOSTS:
        return Lookup(unknown="it is installed on the hosts, and is in no registry")
    path, tag = location(name)[1], name.tag or "latest"
    if not _PATH.fullmatch(path) or not _TAG.fullmatch(tag):  # no registry has it, and it must not become a URL
        return Lookup(missing=True)
    base, headers, tls, access = await _way(settings, name)
    url = f"{base}/manifests/{name.digest or tag}"
    answer = await client.request("HEAD", url, headers=headers, tls=tls)
    challenge = answer.headers.get(hdrs.WWW_AUTHENTICATE, "")
    if answer.status == 401 and (login := await _login(client, challenge, path, tls, access)):
        answer = await client.request("HEAD", url, headers={**headers, **login}, tls=tls)
    if answer.status in (401, 403) and access.helper and may_renew:  # the login may just have expired
        credential_helpers.forget(settings.registries_file, _host(name))
        return await _look_up(client, settings, name, may_renew=False)
    return _read(answer.status, answer.headers, access)


async def _way(settings: Settings, name: ImageName) -> tuple[str, dict[str, str], ssl.SSLContext, Access]:
    """Return the URL of the image's repository, and headers, trust and login for it."""
    base, path = location(name)
    own, headers = settings.images if is_own(settings, str(name)) else None, {"Accept": ACCEPTED}
    if own and own.login_file:
        headers |= http.login(*logins.load_first(own.login_file, "images.login_file"))
    access = Access() if own else await _access(settings, name)
    tls = trust.system_and(access.ca) if access.ca else trust.context(own.ca if own else "")
    if own and own.urls:
        base = await _serving(own.urls, tls)
    return f"{base}/v2/{path}", headers, tls, access


async def _serving(urls: Sequence[str], tls: ssl.SSLContext) -> str:
    """Return the one of the platform's registries that answers first. Each also serves the other's images."""

    async def asked(url: str) -> str:
        await http.request("GET", f"{url}/health", SECONDS, tls=tls, check=True)
        return url

    tasks = [asyncio.create_task(asked(url)) for url in urls] if urls[1:] else []
    try:
        for answer in asyncio.as_completed(tasks):
            with suppress(http.RequestError):
                return await answer
        return urls[0]  # its own answer shows the reason
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _access(settings: Settings, name: ImageName) -> Access:
    """Return the entry with exactly the image's host and port, as Docker on the hosts finds it. Raise SettingsError."""
    entries = read(settings.registries_file) if settings.registries_file else {}
    access = parse(Access, entries.get(_host(name), {}), settings.registries_file)
    if not access.helper:
        return access
    user, password = await credential_helpers.login(settings.registries_file, _host(name))
    return replace(access, user=user, password=password)


def _host(name: ImageName) -> str:
    return _DEFAULT if name.registry in _NAMES_OF_DEFAULT else name.registry


def _read(status: int, headers: Mapping[str, str], access: Access) -> Lookup:
    if status == 200:
        digest = headers.get("Docker-Content-Digest", "")
        return Lookup(digest) if _DIGEST.fullmatch(digest) else Lookup(unknown="the registry reports no digest")
    if status == 404:
        return Lookup(missing=True)
    if status in (401, 403) and access.user:
        return Lookup(unknown="the registry refuses the platform's login, or the repository does not exist")
    if status in (401, 403):
        return Lookup(unknown="the repository needs a login, or does not exist")
    return Lookup(unknown=f"the registry answered with status {status}")


async def _login(client: http.Client, challenge: str, path: str, tls: ssl.SSLContext, access: Access) -> dict[str, str]:
    """Return the header that answers a registry's challenge, if there is one. Raise ValueError."""
    if challenge.lower().startswith("basic"):
        return access.headers
    token = await _token(client, challenge, path, tls, access)
    return {"Authorization": f"Bearer {token}"} if token else {}


async def _token(client: http.Client, challenge: str, path: str, tls: ssl.SSLContext, access: Access) -> str:
    """Return a token for a repository, or an empty text. Raise ValueError."""
    given = dict(re.findall(r'\b(realm|service)="([^"]*)"', challenge))
    realm = URL(given.pop("realm", ""))
    if not challenge.lower().startswith("bearer ") or realm.scheme != "https":
        return ""
    query = {**given, "scope": f"repository:{path}:pull"}
    if access.user == _IDENTITY_TOKEN:
        form = {**query, "grant_type": "refresh_token", "refresh_token": access.password, "client_id": "utopia"}
        request = client.stream("POST", realm, data=form, tls=tls)
    else:
        request = client.stream("GET", realm, params=query, headers=access.headers, tls=tls)
    async with request as answer:
        if answer.status != 200:
            return ""
        document = orjson.loads(await http.start_of(answer, _MOST_BYTES))
    return str(document.get("token") or document.get("access_token") or "") if isinstance(document, dict) else ""
