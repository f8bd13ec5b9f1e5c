"""/v2/links: feed the agents, and show who calls whom. Not in Marathon."""

from __future__ import annotations

from dataclasses import asdict

from aiohttp import hdrs, web

from services.scheduler.api import answers, queries
from services.scheduler.api.answers import Refusal
from services.scheduler.api.context import Context
from services.scheduler.definitions import calls
from services.scheduler.links import targets
from services.scheduler.links.feeds import NotKnownError
from services.scheduler.secrets import keys
from services.scheduler.secrets.errors import NoKeyError
from utopia_lib.messages import links, secret_keys
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels

_AGENT = web.RequestKey("agent", str)


def is_from_agent(request: web.BaseRequest) -> bool:
    """Return whether `admit` has accepted the request. Its answer may take `WAIT_SECONDS`."""
    return _AGENT in request


def admit(context: Context, request: web.Request) -> bool:
    """Return whether an agent sends its report. It has no login for anything else. Raise Refusal."""
    header = request.headers.get(hdrs.AUTHORIZATION, "")
    if (request.method, request.path) != (hdrs.METH_POST, links.PATH) or not (name := links.claimed_agent(header)):
        return False
    try:
        known = keys.current(context.settings.secrets_key_file)
    except NoKeyError as error:
        raise Refusal(503, str(error)) from error
    if not links.is_proven(header, (secret_keys.agent_key(secret_keys.transport_key(key), name) for key in known)):
        raise Refusal(401, "This is not the key of this agent; `bootstrap cluster` restores it.")
    request[_AGENT] = name
    return True


async def post(context: Context, request: web.Request) -> web.StreamResponse:
    """Take the report of an agent, and return its next feed (200), or nothing new (204)."""
    if not is_from_agent(request):
        raise Refusal(403, "Only agents may report, with their own key.")
    try:
        report = links.parse_report(await queries.body(request))
    except ValueError as error:
        raise Refusal(422, str(error)) from error
    try:
        feed = await context.core.engine.feeds.exchange(request[_AGENT], report)
    except NotKnownError as error:
        raise Refusal(503, str(error)) from error
    if not context.leads:
        raise Refusal(503, "Could not determine the current leader")
    return web.Response(body=links.encode(feed), content_type="application/json") if feed else web.Response(status=204)


async def get(context: Context, _request: web.Request) -> web.StreamResponse:
    """Return the agents by their mode, `uses` and `callers` of all applications, and the refused calls."""
    feeds, apps = context.core.engine.feeds, context.core.root.apps()
    modes = feeds.modes()
    own = {app_id: app for app_id, app in apps.items() if labels.PROCESS not in app.labels}

    def serves(app_id: str) -> bool:
        members = (app_id, pair.partner(app_id)) if labels.STANDBY in apps[app_id].labels else (app_id,)
        return any(x in apps and targets.serving(apps[x], context.core.registry.of(x).values()) for x in members)

    return answers.document(
        {
            "closed": sorted(name for name, is_closed in modes.items() if is_closed),
            "open": sorted(name for name, is_closed in modes.items() if not is_closed),
            "silent": sorted(set(feeds.directory.agents()) - modes.keys()),
            "apps": {
                app_id: {
                    "uses": calls.uses(calls.hosts(app, apps)),
                    "callers": app.labels.get(labels.CALLERS, "").split(),
                    "ports": calls.own_ports(app),
                    "down": bool(calls.own_ports(app) and feeds.directory.calling(app_id)) and not serves(app_id),
                }
                for app_id, app in own.items()
            },
            "refusals": [asdict(each) for each in feeds.refusals.present()],
        }
    )
