"""Say what keeps a browser from using an address, and what to do about it. Pure."""

from __future__ import annotations

import ssl
from typing import Any, NamedTuple

from yarl import URL

from services.console.explain.certificates import ADD
from services.console.explain.symptoms import causes
from services.console.explain.visit.browser import Answer
from services.console.explain.visit.places import Place, shown

STATUS, REDIRECT, FILE, CERTIFICATE = "status", "redirect", "file", "certificate"
_WHY = "utopia why    see the cause in its log"
_OWN_ADDRESS = "let it use relative addresses or the header Host, or put its public address into its config"
_SERVE = "build these files into the image and let the server deliver them; with a path in `routes`, prefix their links"
_KEEP_HTTPS = "set `edge: {https_redirects: true}` in utopia.yaml, or let it trust the header X-Forwarded-Proto"
_WRONG_PLACES = {
    Place.INTERNAL: ("which visitors cannot reach", _OWN_ADDRESS),
    Place.OTHER_PORT: ("where the edges do not serve it", _OWN_ADDRESS),
    Place.WITHOUT_TLS: ("without HTTPS", causes.TRUST_THE_EDGE),
}
# OpenSSL's codes for what every browser rejects. An unknown CA may be one that the company's browsers have.
_REJECTED = {10: "has expired", 18: "is self-signed", 62: "is for another name"}


class Fault(NamedTuple):
    """`url`: the address that has it."""

    kind: str
    url: str
    text: str
    step: str

    def document(self) -> dict[str, Any]:
        """Return it for the API."""
        return {"kind": self.kind, "url": self.url, "text": self.text, "next": [self.step]}


def of_page(url: URL, answer: Answer) -> Fault | None:
    """Judge the last answer for a page. An API or a site with a login may well reject a stranger's `GET /`."""
    if answer.is_maintenance:
        return None
    text = f"{shown(url)} returns {answer.status}"
    if 400 <= answer.status < 500 and causes.HOST.pattern.search(answer.body[:20_000].decode(errors="replace")):
        return Fault(STATUS, shown(url), f"{text}: it does not accept this host name", causes.allow(url.raw_host))
    if answer.status in (400, 421) and not answer.kind.endswith(("json", "xml")):  # in production, none says why
        return Fault(STATUS, shown(url), text, f"if it checks the host name, {causes.allow(url.raw_host)}")
    return Fault(STATUS, shown(url), text, _WHY) if answer.status >= 500 else None


def of_file(page: URL, url: URL, answer: Answer) -> Fault | None:
    """Judge the last answer for a script or a style sheet."""
    text = f"{shown(page)} needs {shown(url, page)}, which returns"
    if answer.status >= 400 and answer.status != 429:  # a visit is faster than some limits allow
        return Fault(STATUS, shown(url), f"{text} {answer.status}", _WHY if answer.status >= 500 else _SERVE)
    is_page = answer.status == 200 and answer.kind == "text/html" and answer.body.lstrip().startswith(b"<")
    return Fault(FILE, shown(url), f"{text} an HTML page", _SERVE) if is_page else None


def of_link(source: URL, target: URL, place: Place, *, is_redirect: bool) -> Fault | None:
    """Judge an address that is not requested."""
    if place not in _WRONG_PLACES:
        return None
    remark, step = _WRONG_PLACES[place]
    if is_redirect and place is Place.WITHOUT_TLS:  # the edge corrects no links in a page
        step = _KEEP_HTTPS
    text = f"{shown(source)} {'redirects to' if is_redirect else 'needs'} {shown(target)}, {remark}"
    return Fault(REDIRECT if is_redirect else FILE, shown(source), text, step)


def endless(url: URL) -> Fault:
    """Return the fault of a loop of redirects."""
    step = causes.TRUST_THE_EDGE if url.scheme == "https" else "utopia logs    show what it logs"
    return Fault(REDIRECT, shown(url), f"{shown(url)} redirects without an end", step)


def broken(url: URL) -> Fault:
    """Return the fault of an answer that is cut, or is not HTTP."""
    return Fault(STATUS, shown(url), f"{shown(url)} gives no valid answer", _WHY)


def of_certificate(url: URL, error: ssl.SSLCertVerificationError) -> Fault | None:
    """Judge a certificate that the console rejects."""
    if error.verify_code not in _REJECTED:
        return None
    text = f"the certificate of {url.raw_host} {_REJECTED[error.verify_code]}"
    return Fault(CERTIFICATE, shown(url), text, f"{ADD}    unless the edges are ordering one")
