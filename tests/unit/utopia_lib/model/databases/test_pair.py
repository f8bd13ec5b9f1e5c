"""The value of a database with a standby."""

from __future__ import annotations

from dataclasses import replace

from services.console.records.spec import Spec
from utopia_lib.model import definition
from utopia_lib.model.databases import server, tags

ALONE = server.Server(team="shop", name="db", engine="postgres", version="15", memory=256)


def wanted(line):
    text = f"{{name: cart, team: shop, port: 80, databases: {{URL: {{engine: postgres, {line}}}}}}}"
    [found] = definition.read(text, "", "").databases.values()
    return found


def test_the_file_of_a_member_is_valid():
    member = replace(ALONE, standby=("cart", "mail"))
    assert server.of(definition.read(member.file(), "", "")) == member


def test_no_check_ends_a_member_while_it_copies_the_primary():
    both = (definition.read(each.file(), "", "") for each in (replace(ALONE, standby=("cart",)), ALONE))
    checks = [Spec(application=each).definition()["healthChecks"][0] for each in both]
    assert [each["maxConsecutiveFailures"] for each in checks] == [0, 60]


def test_only_members_have_patroni():
    assert tags.packages("postgres", tags.of(replace(ALONE, standby=("cart",))))[-1] == "patroni/trixie"
    assert "patroni" not in str(tags.packages("postgres", tags.of(ALONE)))


def test_a_shared_database_has_a_standby_while_any_user_asks():
    shared = ALONE.for_user("cart", wanted("standby: true")).for_user("mail", wanted("standby: true"))
    assert shared.for_user("cart", wanted("")).standby == ("mail",)
    assert shared.for_user("cart", wanted("")).for_user("mail", wanted("")) == ALONE
    assert shared.for_user("cart", wanted("standby: false")) == ALONE
