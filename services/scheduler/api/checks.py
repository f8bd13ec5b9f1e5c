"""/v2/checks: answer whether definitions would be accepted, and change nothing. Marathon has no such path."""

from __future__ import annotations

from aiohttp import web

from services.scheduler.api import answers, queries
from services.scheduler.api.apps import change_of
from services.scheduler.api.changes import aside
from services.scheduler.api.context import Context
from services.scheduler.definitions import output
from services.scheduler.policy import access
from services.scheduler.storage.zookeeper import whole

PATH = "/v2/checks"


async def post(context: Context, request: web.Request) -> web.StreamResponse:
    """Reject a list of whole definitions as `PUT /v2/apps?partialUpdate=false` would, or return the changed ids."""
    change = await change_of(context, await queries.objects(request), partial=False, may_create=True)
    before = context.core.root.group
    after = await aside(change)(before, context.core.deployments.next_version())
    access.require_difference(before, after)
    known = before.all_apps()
    changed = [app for app in after.all_apps().values() if app is not known.get(app.id)]
    for app in changed:
        whole(app.id, output.stored(app), context.settings.zk_max_node_size)
    return answers.document({"changed": sorted(app.id for app in changed)})
