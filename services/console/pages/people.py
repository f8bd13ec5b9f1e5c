"""List the accounts and invite people. Only for operators."""

from __future__ import annotations

from aiohttp import web

from services.common.accounts.accounts import INVITATION_DAYS
from services.common.accounts.people import OPERATOR, is_name
from services.console.api import people
from services.console.api.requests import form_fields, permit
from services.console.errors import ConsoleError, unchanged
from services.console.pages.paging import cut
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS


async def _listed(request: web.Request) -> web.Response:
    permit(request, "people")  # all viewers share the section
    found = await request.app[SECTIONS].get("people", lambda: people.listed(request))
    return page(
        request, "people.html", refresh=30, found=found, accounts=cut(request, found.data or []), first=OPERATOR
    )


async def _opened(request: web.Request) -> web.Response:
    """Show the form: empty, or with the rights that a person has now."""
    permit(request, "people")
    name = request.query.get("name", "")
    account = await request.app[people.ACCOUNTS].read(name, newest=True) if is_name(name) else None
    wanted = people.Invited(name, account.teams, account.operator) if account else people.Invited(name)
    return _form(request, wanted, again=account is not None)


async def _sent(request: web.Request) -> web.Response:
    """Show the link. It is a secret, so it is in this answer alone, and in no address."""
    permit(request, "people")
    given = await form_fields(request)
    name, again = given.get("name", "").strip(), "again" in given
    wanted = people.Invited(name, tuple(given.get("teams", "").replace(",", " ").split()), "operator" in given)
    try:
        # A second person of the same name would take over the account.
        if not again and is_name(name) and await request.app[people.ACCOUNTS].exists(name):
            raise unchanged(f"{name} has an account already", 409, "choose another name, or change it under People")
        made = await people.invitation(request, wanted)
    except ConsoleError as error:
        return _form(request, wanted, error, again=again)
    shown = {"invited": made["person"], "link": made["link"], "warning": made.get("warning")}
    return page(request, "invited.html", days=INVITATION_DAYS, **shown)


def _form(
    request: web.Request, wanted: people.Invited, error: ConsoleError | None = None, *, again: bool
) -> web.Response:
    return page(request, "invite.html", status=error.http if error else 200, wanted=wanted, error=error, again=again)


ROUTES = (web.get("/people", _listed), web.get("/people/invite", _opened), web.post("/people/invite", _sent))
