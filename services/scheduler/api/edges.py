"""/v2/edges: accept the reports of routers. Not in Marathon."""

from __future__ import annotations

from aiohttp import hdrs, web

from services.scheduler.api import answers, auth, queries
from services.scheduler.api.answers import Refusal
from services.scheduler.api.context import Context
from services.scheduler.instances.instance import instance_of_task
from services.scheduler.policy import access
from utopia_lib.messages import edge_report

_WITH_TASKS = ("/v2/apps", "/v2/tasks", "/v2/groups")


def note_reader(context: Context, request: web.Request) -> None:
    """Keep whole drains while someone else reads tasks. It may be a load balancer that polls, and relies on them."""
    if request.method != hdrs.METH_GET or not request.path.startswith(_WITH_TASKS) or not context.leads:
        return
    is_edge = request[auth.LOGIN].name == context.settings.edge_login
    if not is_edge and request.headers.get(hdrs.USER_AGENT) != edge_report.CONSOLE_AGENT:
        context.core.engine.edges.polled()


async def post(context: Context, request: web.Request) -> web.StreamResponse:
    """Record a report (204). It can hold up any deployment, so only routers and operators may send one.

    While instances move to other hosts, an edge that follows moves gets the ids of their applications (200).
    An edge that counts requests also gets the stopping tasks of removed applications.
    """
    if request[auth.LOGIN].name != context.settings.edge_login:
        access.require_change(request.path)
    try:
        report = edge_report.parse(await queries.body(request))
    except ValueError as error:
        raise Refusal(422, str(error)) from error
    core = context.core
    core.engine.edges.take(report)
    for task_id in report.reached:
        if instance := core.registry.get(instance_of_task(task_id)):
            core.deployments.wake(instance.app_id)
    for task_id in report.idle:
        if instance := core.registry.get(instance_of_task(task_id)):
            core.engine.killer.end_drain(instance)
    wanted: dict[str, object] = {}
    if report.follows_moves and (moving := [*core.mover.moving(), *core.balancer.moving()]):
        wanted["moving"] = moving
    if report.busy is not None and (removed := core.engine.killer.removed()):
        wanted["removed"] = {each.task_id: [(each.hostname, port) for port in each.host_ports] for each in removed}
    return answers.document(wanted) if wanted else web.Response(status=204)
