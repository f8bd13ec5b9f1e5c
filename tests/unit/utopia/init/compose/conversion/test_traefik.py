"""A middleware that admits everyone gives a route. One that may be a guard keeps the service private, and is named."""

import pytest

from utopia.init.compose.conversion.draft import Danger

ROUTER, DEFINED = "traefik.http.routers.web", "traefik.http.middlewares"
SITE = {f"{ROUTER}.rule": "Host(`a.example`)", "traefik.http.services.web.loadbalancer.server.port": "8000"}
USED = {f"{ROUTER}.middlewares": "mine"}
TWIN = {f"{ROUTER}-tls.rule": "Host(`a.example`)", f"{ROUTER}-tls.tls.certresolver": "le"}
KINDS = {  # the guard, if it is one
    "redirectscheme.scheme": "",
    "redirectRegex.regex": "",
    "compress": "",
    "headers.stsSeconds": "",
    "stripprefix.prefixes": "",
    "basicAuth.users": "a password",
    "digestauth.users": "a password",
    "forwardauth.address": "a login at another service",
    "ipallowlist.sourcerange": "a list of addresses",
    "ipWhiteList.sourceRange": "a list of addresses",
    "plugin.sso.key": "the unknown kind plugin, so perhaps a guard",
}


def places(kind):
    """Return each way to put a middleware before a service: its labels, and what Traefik's service has."""
    mine = {f"{DEFINED}.mine.{kind}": "hunter2"}
    chain = {f"{ROUTER}.middlewares": "all", f"{DEFINED}.all.chain.middlewares": "all, mine"}
    return {
        "its own label": (USED | mine, {}),
        "another service": ({f"{ROUTER}.middlewares": "mine@docker"}, {"labels": mine}),
        "a chain with a cycle": (chain | mine, {}),
        "one path": ({f"{ROUTER}-a.rule": "PathPrefix(`/a`)", f"{ROUTER}-a.middlewares": "mine"} | mine, {}),
        "an entry point": (mine, {"command": ["--entryPoints.web.http.middlewares=mine@docker"]}),
        "a variable": (mine, {"environment": {"TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES": "mine"}}),
    }


@pytest.fixture
def web(convert):
    def converted(labels, proxy=None, **more):
        services = {"web": {"build": ".", "labels": SITE | labels, **more}, "proxy": {"image": "p", **(proxy or {})}}
        draft = convert({"services": services, "files": {"Dockerfile": "FROM server\n"}})[0]
        assert not any(word in str(draft.notes) for word in ("127.0.0.1", "hunter2", "To open it"))
        return draft, [each.reason for each in draft.notes if isinstance(each, Danger)]

    return converted


@pytest.mark.parametrize("place", places(""))
@pytest.mark.parametrize("kind", KINDS)
def test_only_a_guard_keeps_a_service_private(web, kind, place):
    draft, dangers = web(*places(kind)[place])
    assert (draft.settings["port"], draft.is_public) == (8000, not KINDS[kind])
    assert [f"the middleware mine ({KINDS[kind]})" in each for each in dangers] == [True] * bool(KINDS[kind])
    assert ("middleware mine" in str(draft.notes)) == (kind != "redirectscheme.scheme")


@pytest.mark.parametrize(
    ("labels", "named"),
    [
        ({f"{ROUTER}.middlewares": "https-redirect"} | TWIN, ""),
        ({f"{ROUTER}.middlewares": "redirect-to-https@file"} | TWIN, ""),
        ({f"{DEFINED}.unused.basicauth.users": "a"}, ""),
        ({f"{ROUTER}.middlewares": "https-redirect"}, "https-redirect (not defined in these files"),
        ({f"{ROUTER}.middlewares": "auth-redirect"} | TWIN, "auth-redirect (not defined in these files"),
        ({f"{ROUTER}-tls.middlewares": "secure@file"} | TWIN, "secure@file (not defined in these files"),
        ({f"{ROUTER}.rule": "Host(`a`) && ClientIP(`10.0.0.0/8`)"}, "the rule of web (a list of addresses)"),
    ],
)
def test_a_middleware_of_another_file_is_a_guard_unless_it_leads_to_https(web, labels, named):
    draft, dangers = web(labels)
    assert (draft.is_public, [named in each for each in dangers]) == (not named, [True] * bool(named))


@pytest.mark.parametrize("port", ["80:8000", "9000:9000", "22:22"])
def test_a_published_port_does_not_open_a_guarded_service(web, port):
    draft, dangers = web(USED | {f"{DEFINED}.mine.ipallowlist.sourcerange": "10.0.0.0/8"}, ports=[port])
    assert (draft.is_public, "tcp" in draft.settings, "`edge.allow`" in dangers[0]) == (False, False, True)


def test_labels_that_are_switched_off_have_no_effect(web):
    draft, dangers = web(USED | {"traefik.enable": "False"})
    assert (draft.is_public, dangers) == (False, [])
