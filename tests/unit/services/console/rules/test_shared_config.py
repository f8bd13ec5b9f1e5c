"""A preview gets the address of an outside database only if its own settings name it."""

import asyncio
import re

import pytest
import yaml
from stand_ins.planning_console import Planning, file

from services.console.errors import ConsoleError
from services.console.records.facts import Facts
from services.console.releases import previews
from services.console.releases.request import Request

URL = "postgresql://app:hunter2@db.example.com:5432/shop"
PARTS = [f"shop/{each}-preview--x" for each in ("cart", "store", "cart-postgres")]
OTHER = {"config": {"URL": "postgres://other.example.com/shop"}}


def preview(*, production=True, **settings):
    """Return the application of the preview. Raise ConsoleError."""

    async def planned():
        platform = Planning(environment="prod", production=production)
        platform.answers |= {f"/v2/secrets/{each}": {"secrets": []} for each in PARTS}
        console = platform.console
        await previews.renew(console, "shop", "x", 3600, "ana")
        request = Request(do="deploy", file=file(**settings), preview="x", expected_apps=tuple(PARTS))
        return (await previews.wanted(console, request, Facts(app=PARTS[0])))[0].application

    return asyncio.run(planned())


def refusal(**settings):
    with pytest.raises(ConsoleError, match="to a live database") as error:
        preview(**settings)
    return error.value


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("URL", URL),
        ("URL", "postgresql+asyncpg://app:${PASSWORD}@10.1.2.3/shop"),
        ("URL", "mysql://app:p@localhost@dbserver/shop"),
        ("URL", "mongodb+srv://cluster.example.com"),
        ("URL", "rediss://:hunter2@[2001:db8::1]:6380/0"),
        ("URL", "jdbc:sqlserver://db.example.com;databaseName=shop"),
        ("URL", "jdbc:oracle:thin:@//db.example.com:1521/shop"),
        ("DSN", "app:hunter2@tcp(db.example.com:3306)/shop"),
        ("DSN", "dbname=shop host=db.example.com password=hunter2"),
        ("DSN", "Server=db.example.com;Database=shop"),
        ("PGHOST", "db.example.com"),
        ("WORDPRESS_DB_HOST", "db.example.com:3306"),
    ],
)
def test_each_form_of_an_address_is_refused_and_never_shown(name, value):
    error = refusal(config={name: value})
    assert error.what.startswith(f"config.{name} ")
    assert not re.search("hunter2|example.com", str(error.more))


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("URL", "https://db.example.com"),
        ("URL", "sqlite:////data/app.db"),
        ("URL", "jdbc:h2:mem:shop"),
        ("URL", "postgres://app:x@localhost:5432/shop"),
        ("URL", "postgres://app:x@${HOST}/shop"),
        ("URL", "postgres:///shop?host=/run/postgresql"),
        ("URL", "postgres://db.example.com/shop_${UTOPIA_PREVIEW}"),
        ("URL", "redis://127.0.0.1"),
        ("URL", "redis://store:6379"),
        ("URL", "redis://store.shop:6379"),
        ("URL", "postgres://app:${DB_PASSWORD}@cart-postgres/app"),
        ("DB_HOST", "my_db"),
        ("DB_HOST", "/run/mysqld"),
        ("SMTP_HOST", "mail.example.com"),
        ("HELP", "write postgres://HOST/NAME"),
    ],
)
def test_its_own_databases_and_other_values_pass(name, value):
    settings = {"uses": ["store"], "aliases": {"my_db": "store"}, "databases": {"DB": "postgres"}}
    assert preview(config={name: value}, **settings).config[name] == value


@pytest.mark.parametrize(
    "settings",
    [
        {"config": {"URL": URL}},
        {"release": {"command": "migrate", "config": {"URL": URL}}},
        {"processes": {"worker": {"command": "work", "config": {"URL": URL}}}},
    ],
)
def test_each_printed_line_is_enough(settings):
    other, without = (re.findall("`(environments.*)`", step)[0] for step in refusal(**settings).next_steps[:2])
    for line, expected in ((other, {"ADDRESS"}), (other.replace("ADDRESS", f"'{URL}'"), {URL}), (without, set())):
        app = preview(**settings, **yaml.safe_load(line))
        assert {part.config["URL"] for part in app.parts.values() if "URL" in part.config} == expected


def test_the_platform_can_give_previews_that_database():
    own = {"config": {"URL": None}, "databases": {"URL": "postgres"}}
    assert list(preview(config={"URL": URL}, environments={"preview": own}).databases) == ["URL"]


def test_another_database_on_the_same_server_passes():
    config = {"DB_HOST": "db.example.com", "DB_NAME": "shop"}
    refusal(config=config, environments={"preview": {"config": {"NAME": "trial"}}})
    assert (
        preview(config=config, environments={"preview": {"config": {"DB_NAME": "trial"}}}).config["DB_NAME"] == "trial"
    )


def test_a_value_passes_only_if_no_live_application_has_it():
    assert preview(config={"URL": URL}, environments={"prod": OTHER}).config["URL"] == URL
    refusal(config={"URL": URL}, environments={"prod": OTHER, "staging": {"memory": 64}})
    refusal(config={"URL": URL}, environments={"prod": OTHER}, production=False)


def test_jobs_do_not_run_in_a_preview():
    assert not preview(jobs={"mail": {"command": "mail", "schedule": "* * * * *", "config": {"URL": URL}}}).jobs
