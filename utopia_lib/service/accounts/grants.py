"""End the CI tokens and invitations of a person who has lost the right to create them.

A CI token can create neither, so there are no chains.
"""

from __future__ import annotations

import time
from dataclasses import replace
from typing import NamedTuple

from utopia_lib.service.accounts.accounts import Account, Accounts
from utopia_lib.service.accounts.people import OPERATOR, Person, belongs
from utopia_lib.service.accounts.robots import Robot, Robots
from utopia_lib.service.zookeeper.documents import Documents


class Ended(NamedTuple):
    """`revoked`, `handed_over`: CI tokens as TEAM/NAME. `invitations`: the people whose links have ended."""

    revoked: list[str]
    handed_over: list[str]
    invitations: list[str]


async def tokens_beyond(documents: Documents, person: Person) -> list[Robot]:
    """Return the valid CI tokens of a person that these rights do not cover."""
    tokens = _valid(await Robots(documents).list())
    return [each for each in tokens if each.by == person.name and not belongs(person, each.team)]


async def orphans(documents: Documents, tokens: list[Robot]) -> list[Robot]:
    """Return the valid ones of these CI tokens whose owner has left their team. 0.6.0 kept those for CI to use."""
    people = {each.name: each.person for each in await Accounts(documents).list()}
    people[OPERATOR] = Person(OPERATOR, operator=True)
    return [each for each in _valid(tokens) if not belongs(people.get(each.by, Person("")), each.team)]


async def end(documents: Documents, before: Person, after: Person, heir: str = "", *, older: bool = False) -> Ended:
    """End what the rights `after` do not cover. `heir` takes the CI tokens over. It is safe to repeat.

    `older`: also the tokens that `before` did not cover either. Those must not end unless an operator sees that.
    """
    robots, accounts, now = Robots(documents), Accounts(documents), time.time()
    tokens = [
        each.title
        for each in await tokens_beyond(documents, after)
        if (older or belongs(before, each.team)) and await robots.take(each, heir)
    ]

    makers = (after.name, "") if before.operator else (after.name,)  # any operator may have a link of 0.6.0

    def withdrawn(account: Account) -> Account | None:
        is_open = account.invited_by in makers and account.invited_until > now
        return replace(account, invitation="", invited_until=now) if is_open else None

    invited = [] if after.operator else await accounts.list()
    links = [each.name for each in invited if withdrawn(each) and await accounts.change(each.name, withdrawn)]
    return Ended([] if heir else tokens, tokens if heir else [], links)


def _valid(tokens: list[Robot]) -> list[Robot]:
    return [each for each in tokens if each.expires > time.time()]
