"""Variables for browsers reach the build, and name routes."""

import pytest

LOCAL, ROUTE = "http://localhost:8001/v1", "https://api.example.com/v1"
BUILDS = "FROM node AS pages\nRUN npm ci && \\\n  npm run build\nFROM nginx\nRUN mkdir /build\n"
BUILD = {"context": "web", "dockerfile": "web.dockerfile"}
GIVEN = {"environment": {"VITE_API": LOCAL}}


@pytest.fixture
def web(convert):
    def converted(service, read="VITE_API", dockerfile=BUILDS, domain="example.com", port="8001:8000", prefix=""):
        services = {"web": {"build": BUILD, "ports": ["3000:80"]} | service, "api": {"build": "api", "ports": [port]}}
        files = {"web/web.dockerfile": dockerfile, "web/src/a.js": f"process.env.{read}", "api/Dockerfile": "FROM a"}
        draft = convert({"services": services, "files": files}, prefix, domain=domain)[0]
        assert not draft.is_refused
        return draft

    return converted


@pytest.mark.parametrize("name", ["VITE_API", "NEXT_PUBLIC_API", "REACT_APP_API", "VUE_APP_API", "GATSBY_API"])
@pytest.mark.parametrize("source", ["environment", "args", "code"])
def test_the_build_gets_the_route(name, source, web):
    given = {"environment": {"environment": {name: LOCAL}}, "args": {"build": BUILD | {"args": {name: LOCAL}}}}
    draft = web(given.get(source, {}), f"{name} || '{LOCAL}'" if source == "code" else name)
    assert (draft.settings["build"]["args"], draft.settings["config"]) == ({name: ROUTE}, {})
    assert [(each.file, each.line, *each.lines) for each in draft.changes] == [("web/web.dockerfile", 2, f"ARG {name}")]
    assert "localhost" not in str(draft.notes)


@pytest.mark.parametrize(("at", "is_enough"), [(0, False), (1, True), (4, False)])
def test_only_an_arg_in_the_stage_of_the_build_counts(at, is_enough, web):
    lines = BUILDS.splitlines()
    lines.insert(at, "ARG VITE_API")
    assert bool(web(GIVEN, dockerfile="\n".join(lines)).changes) != is_enough


@pytest.mark.parametrize(
    ("how", "advice"),
    [
        ({"domain": ""}, "write https://api.DOMAIN/v1"),
        ({"domain": "", "prefix": "cart"}, "write https://cart-api.DOMAIN/v1"),
        ({"port": "127.0.0.1:8001:8000"}, "remove `private` from api"),
        ({"port": "9000:8000"}, "the public address"),
    ],
)
def test_an_unknown_route_gets_advice(how, advice, web):
    draft = web(GIVEN, **how)
    assert draft.settings["build"]["args"] == {"VITE_API": LOCAL}
    assert any(each.key == "build.args.VITE_API" and advice in each.reason for each in draft.notes)


@pytest.mark.parametrize("service", [{"command": "npm run dev"}, {"build": BUILD | {"target": "dev"}}])
def test_a_development_server_reads_config(service, web):
    draft = web(GIVEN | service, dockerfile=f"FROM node AS dev\n{BUILDS}")
    assert (draft.settings["config"], draft.changes) == ({"VITE_API": ROUTE}, [])


@pytest.mark.parametrize(("name", "value"), [("VITE_SECRET", "hunter2-abc"), ("VITE_API", "http://api:8000")])
def test_secrets_and_inner_addresses_stay_out_of_pages(name, value, web):
    draft = web({"environment": {name: value}}, name)
    assert "args" not in draft.settings["build"]
    assert "`build.args`" in str(draft.notes)


def test_an_inline_dockerfile_gets_its_line(web):
    assert "ARG VITE_API" in str(web(GIVEN | {"build": {"context": "web", "dockerfile_inline": BUILDS}}).notes)
