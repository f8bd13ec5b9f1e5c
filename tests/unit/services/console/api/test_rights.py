"""Each route with each kind of token, on a live application, a preview, and one that is only named like a preview."""

import asyncio
from collections import defaultdict

import orjson
import pytest
from stand_ins import stored_changes
from stand_ins.planning_console import Planning, file
from stand_ins.small_console import serving, small_console, token_of

from services.console import login
from services.console.records import previews, running, sets
from services.console.records.actions import KINDS
from services.console.records.documents import Release
from services.registry import rights
from services.registry.errors import RegistryError
from utopia_lib.messages import exec_messages
from utopia_lib.service.accounts import tokens
from utopia_lib.service.accounts.people import ACTIONS, ON_REQUEST

LIVE, PREVIEW, ALIKE = "cart", "cart-preview--pr-1", "mail-preview--pr-1"
ALL = (*ACTIONS, *ON_REQUEST)
TOKENS = {
    "usual": {},
    "full": {"also": [*ON_REQUEST, "preview"]},
    "listed": {"actions": ["preview", "restart"]},
    "foreign": {"team": "pay", "also": ON_REQUEST},
    "previews": {"actions": ["preview"]},
    "previews-exec": {"actions": ["preview"], "also": ["exec"]},
    "previews-full": {"actions": ["preview"], "also": ALL},
}
PEOPLE = {"member": {}, "stranger": {"teams": ("pay",)}, "chief": {"teams": (), "operator": True}}
APP, PAGE = "/v1/apps/{team}/{name}", "/apps/{team}/{name}"
PLACES = [f"{each}/KEY" for each in (LIVE, PREVIEW, ALIKE)]
WAIVER = {"until": "2999-01-01", "why": "because"}
SET, PREVIEW_SET = "/v1/sets/{set}", f"/v1/sets/{'1' * 16}"


def _entry(do, name=LIVE, **more):
    return {"app": f"shop/{name}", "request": {"do": do, "file": file(name=name), **more}}


# Methods, path, right, body. A route that is not here must only read, and everyone may do that.
# The rights `team`, `member` and `operator` are no actions: any login of the team, its people, and operators.
ROUTES = [
    *(("POST", f"{APP}/deployments", do, {"do": do, "file": file()}) for do in KINDS),
    ("POST", f"{APP}/deployments", "preview", {"do": "deploy", "file": file(), "preview": "pr-2"}),
    *(("POST", f"{APP}/plan", do, {"do": do}) for do in ("config", "move", "restore")),
    ("POST", f"{APP}/plan", "team", {"do": "deploy", "file": "?"}),
    *(("POST", APP + "/turns/{ticket}", do, {"do": do}) for do in KINDS),
    ("DELETE", f"{APP}/deployments/current", "rollback", None),
    ("DELETE", APP + "/deployments/{release}", "rollback", None),
    ("POST", f"{APP}/deployments/current/promote", "deploy", {}),
    ("PATCH", f"{APP}/config", "config", {"config": {"A": "1"}}),
    *(("PATCH", f"{APP}/secrets{end}", "secret", {"unset": ["A"]}) for end in ("", "/previews")),
    *(("POST", f"{APP}/secrets/{end}", "secret", {"names": ["A"]}) for end in ("forget", "revert")),
    ("POST", f"{APP}/secrets/generate", "deploy", {"places": PLACES}),
    ("POST", f"{APP}/secrets/generate", "preview", {"places": PLACES, "previews": True}),
    ("GET", f"{APP}/exec", "exec", {"command": ["true"]}),
    ("GET", f"{APP}/forward", "exec", {"port": 80}),
    ("POST", f"{APP}/runs", "job", {"id": "manual-0123abcd", "command": ["true"]}),
    ("DELETE", APP + "/runs/{run}", "job", None),
    *(("GET", APP + end, "team", None) for end in ("/backups", "/logs", "/runs/{run}/output")),
    ("POST", f"{APP}/backups", "backup", None),
    ("POST", f"{APP}/switch", "restart", {}),
    ("POST", f"{APP}/switch", "restore", {"force": "agent-1"}),
    *(("GET", APP + end, "member", None) for end in ("/data/kept", "/data/kept/{host}/{container}")),
    ("POST", f"{APP}/data/accept", "member", {}),
    *(("DELETE", APP + end, "member", None) for end in ("/data/{host}", "/data/{host}/{former}")),
    ("POST", APP + "/exceptions/{rule}/request", "member", WAIVER),
    ("POST DELETE", APP + "/exceptions/{rule}", "operator", {"why": "because"}),
    ("PUT", SET, "deploy", {"members": [_entry("deploy")]}),
    ("PUT", SET, "preview", {"members": [_entry("deploy", PREVIEW, preview="pr-1")]}),
    ("PUT", SET, "deploy", {"members": [_entry("deploy", PREVIEW, preview="pr-1"), _entry("deploy")]}),
    ("PUT", SET, "remove", {"members": [_entry("deploy", ALIKE), _entry("remove")]}),
    ("PUT", SET, "operator", {"members": [_entry("deploy"), _entry("deploy") | {"app": "ads/cart"}]}),
    ("PUT", SET, "restore", {"members": [_entry("restore", of="db")]}),
    ("GET", SET, "team", None),
    ("DELETE", SET, "rollback", None),
    ("DELETE", PREVIEW_SET, "rollback", None),
    ("PUT DELETE", "/v1/previews/{team}/{preview}", "preview", {}),
    ("POST", "/v1/certificates/{team}", "certificate", {"pem": "?"}),
    ("DELETE", "/v1/certificates/{team}/{host}", "certificate", None),
    ("POST", "/v1/renewals/{host}", "operator", None),
    ("GET PUT DELETE", "/v1/webhooks/{team}", "member", {}),
    ("POST", "/v1/webhooks/{team}/test", "member", {}),
    ("POST", "/v1/tokens", "member", {"name": "more", "team": "shop"}),
    ("DELETE", "/v1/tokens/{team}/{name}", "member", None),
    ("GET POST", "/v1/people", "operator", {}),
    ("GET", "/v1/reminders", "operator", None),
    ("PUT DELETE", "/v1/people/{name}", "operator", None),
    ("POST", "/v1/rules", "operator", {"text": "?"}),
    ("GET POST", PAGE + "/{do}", "restart", None),
    ("GET POST", f"{PAGE}/stop", "rollback", None),
    ("GET POST", f"{PAGE}/promote", "deploy", None),
    ("GET POST", f"{PAGE}/config/edit", "config", None),
    ("GET POST", f"{PAGE}/secrets/set", "secret", None),
    ("GET POST", f"{PAGE}/jobs/run", "job", None),
    ("POST", PAGE + "/runs/{run}/stop", "job", None),
    ("GET POST", "/previews/{team}/{preview}/delete", "preview", None),
    ("GET", "/people", "operator", None),
    ("GET POST", "/people/invite", "operator", None),
    *(("GET POST", "/people/{name}/" + end, "operator", None) for end in ("change", "link", "remove")),
    ("GET POST", "/tokens/{team}/{name}/revoke", "member", None),
    ("GET", "/audit", "operator", None),
]
PARTS = {"team": "shop", "ticket": "0" * 16, "run": "manual-0123abcd", "preview": "pr-2", "do": "restart"}
PARTS["set"] = "0" * 16


def is_allowed(kind, right, path, name):
    if right == "read" or kind == "chief":
        return True
    if right == "operator" or kind in ("stranger", "foreign"):
        return False
    if right in ("team", "preview") or kind == "member" or (right == "deploy" and "turns" in path and name == PREVIEW):
        return True
    affects_previews = (PAGE in path and name == PREVIEW) or path.endswith(("/secrets/previews", PREVIEW_SET))
    affects_previews &= not path.endswith("/generate")  # its body can name any application
    actions = (*TOKENS[kind].get("actions", ACTIONS), *TOKENS[kind].get("also", ()))
    return right in actions and (affects_previews or not kind.startswith("previews"))


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


async def token_for(console, client, kind):
    if kind in PEOPLE:
        return await token_of(console, kind, **PEOPLE[kind])
    wanted, creator = {"name": "ci", "team": "shop", **TOKENS[kind]}, await token_of(console, operator=True)
    return (await (await client.post("/v1/tokens", json=wanted, headers=bearer(creator))).json())["token"]


async def with_preview(console):
    made = previews.Preview(by="dev1", at=0, until=4e9, apps=[f"shop/{PREVIEW}"])
    await previews.change(console.store, "shop", "pr-1", lambda *_: made)
    await stored_changes.add_release(console.store, f"shop/{ALIKE}", Release(release=1, id="", by="dev1"))
    members = [sets.Member(app=f"shop/{PREVIEW}", do="deploy", id="a", preview="pr-1")]
    for digit, more in (("1", []), ("0", [sets.Member(app=f"shop/{LIVE}", do="deploy", id="b")])):
        ended = sets.Set(id=digit * 16, by="dev1", at=0, members=members + more, end={"status": 0})
        await sets.close(console.store, ended)
    return console


async def is_refused(client, token, method, path, body):
    if path.endswith(("/exec", "/forward")):
        async with client.ws_connect(path, headers=bearer(token)) as session:
            await session.send_bytes(exec_messages.REQUEST + orjson.dumps(body))
            return b"no permission" in await session.receive_bytes()
    async with client.request(method, path, json=body, headers=bearer(token), allow_redirects=False) as answer:
        assert answer.status not in (401, 500), (method, path)
        assert answer.ok or "does not know" not in await answer.text(), path
        return answer.status == 403


def requests(client):
    rows = [(method, *rest) for methods, *rest in ROUTES for method in methods.split()]
    served = {(each.method, each.resource.canonical) for each in client.app.router.routes() if each.method != "HEAD"}
    others = {each for each in served if each[1] not in (*login.OPEN, "/logout", "/v1/logout")}
    others -= {row[:2] for row in rows}
    assert [each for each in others if each[0] != "GET"] == [], "add the new route to ROUTES"
    return [*((*each, "read", None) for each in sorted(others)), *rows]


@pytest.mark.parametrize("kind", [*TOKENS, *PEOPLE])
def test_every_route(kind):
    async def wrong():
        console, found = await with_preview(small_console()), []
        async with serving(console) as client:
            token = await token_for(console, client, kind)
            for method, route, right, body in requests(client):
                for name in (LIVE, PREVIEW, ALIKE) if "{name}" in route else (LIVE,):
                    path = route.format_map(defaultdict(lambda: "1", PARTS, name=name))
                    if await is_refused(client, token, method, path, body) == is_allowed(kind, right, route, name):
                        found.append(f"{method} {path}: {right}")
        return found

    assert asyncio.run(wrong()) == []


@pytest.mark.parametrize("kind", [kind for kind in TOKENS if kind != "listed"])
def test_a_token_without_a_stored_scope(kind):
    async def owner():
        async with serving(console := small_console()) as client:
            token = await token_for(console, client, kind)
        stored = await console.store.get(path := f"robots/{TOKENS[kind].get('team', 'shop')}:ci")
        del stored.document["scope"]
        await console.store.replace(path, stored.document, stored.revision)
        return await tokens.owner(console.store, token)

    person = asyncio.run(owner())
    # A record with `deploy` may be that of an ordinary token from the API, which must keep working.
    assert person.scope == ("previews" if kind in ("previews", "previews-exec") else "team")
    if person.scope == "previews":
        rights.check(person, "PUT", "/v2/shop/utopia-previews/cart/manifests/1")
        with pytest.raises(RegistryError):
            rights.check(person, "PUT", "/v2/shop/cart/manifests/1")


def test_neither_the_body_nor_the_advice_leads_out_of_previews():
    async def story():
        async with serving(console := await with_preview(Planning().console)) as client:
            headers = bearer(await token_for(console, client, "previews"))
            for name in (LIVE, ALIKE):
                wanted = {"do": "deploy", "file": file(name=name), "preview": "pr-1"}
                assert not (await client.post(f"/v1/apps/shop/{name}/deployments", json=wanted, headers=headers)).ok
                members = [{"app": f"shop/{name}", "request": wanted}]
                answer = await client.put(f"/v1/sets/{'2' * 16}", json={"members": members}, headers=headers)
                assert '"error"' in await answer.text()
            assert await sets.unfinished(console.store) == []
            assert await running.apps(console.store) == []
            answer = await client.post(f"/v1/apps/shop/{PREVIEW}/backups", headers=headers)
            assert "--team shop --only-previews --also backup" in await answer.text()

    asyncio.run(story())
