"""A plan names the databases that must come first, and never changes their engine or version."""

import asyncio
import re
from dataclasses import replace
from types import SimpleNamespace

import pytest
from stand_ins.planning_console import Planning, file, lines

from services.console.errors import ConsoleError
from services.console.platform import image_programs, registries
from services.console.releases import databases as planning
from services.console.releases import requests
from services.console.rules import published
from services.console.settings import Registry
from utopia.client.databases import building
from utopia_lib.model import definition
from utopia_lib.model.databases.server import Server

OLD = Server(team="shop", name="db", engine="postgres", version="15", memory=300, only={"host": "agent-1"})


@pytest.fixture
def platform():
    return Planning(registry=Registry(push="r.example.com", pull="r.example.com"))


def plan(platform, **database):
    return asyncio.run(platform.plan("deploy", file=file(databases={"DB": {"engine": "postgres", **database}})))


def put(platform, server):
    made = definition.marathon(definition.read(server.file(), "", ""), "image:15", host="agent-1")
    platform.answers[f"/v2/apps/{server.id}"] = {"app": {**made, "version": "1"}}


def test_a_missing_database_is_planned_but_prevents_the_start(platform):
    found = plan(platform, version=17)
    assert "database: cart-postgres (PostgreSQL 17, 256 MiB) is created, and is empty" in lines(found)
    assert "no destination for backups" in str(found["warnings"])
    assert found["databases"][0]["build"] == {"engine": "postgres", "tag": "17"}
    with pytest.raises(ConsoleError, match="must be deployed first"):
        asyncio.run(platform.deploy(databases={"DB": "postgres"}))


@pytest.mark.parametrize("teams", [("base", "shop"), ("shop",)])
def test_an_image_in_the_registry_needs_no_build(platform, monkeypatch, teams):
    async def look_up(_settings, images):
        return {each: registries.Lookup("sha256:1" if each.split("/")[1] in teams else "") for each in images}

    monkeypatch.setattr(registries, "look_up", look_up)
    [due] = plan(platform, version=15)["databases"]
    assert (due["build"], due["request"]["image"]) == (None, f"r.example.com/{teams[0]}/databases/postgres:15")


@pytest.mark.parametrize(("outdated", "expected"), [((), "base"), (("base",), "shop"), (("base", "shop"), "base")])
def test_an_outdated_image_is_the_last_choice_and_a_warning(platform, monkeypatch, outdated, expected):
    async def look_up(_settings, images):
        return dict.fromkeys(images, registries.Lookup("sha256:1"))

    async def own_labels(_settings, image):
        dockerfile = building._CONTEXT.joinpath("Dockerfile").read_text()
        return () if image.split("/")[1] in outdated else re.findall(r"LABEL (\S+)=", dockerfile)

    monkeypatch.setattr(registries, "look_up", look_up)
    monkeypatch.setattr(image_programs, "own_labels", own_labels)
    found = plan(platform, version=15)
    [due] = found["databases"]
    assert (due["build"], due["request"]["image"]) == (None, f"r.example.com/{expected}/databases/postgres:15")
    assert ("database upgrade shop/cart-postgres --to 15" in str(found["warnings"])) == (expected in outdated)


@pytest.mark.parametrize(("engine", "version", "warns"), [("mariadb", "10.11", True), ("postgres", 15, False)])
def test_only_mariadb_needs_an_image_that_ends_statements(platform, monkeypatch, engine, version, warns):
    async def look_up(_settings, images):
        return dict.fromkeys(images, registries.Lookup("sha256:1"))

    async def own_labels(_settings, _image):
        return labels

    def is_outdated():
        [due] = found["databases"]
        spec = SimpleNamespace(application=replace(definition.read(due["request"]["file"], "", ""), image="i@sha256:1"))
        return asyncio.run(planning.needs_build(SimpleNamespace(settings=None), spec))

    monkeypatch.setattr(registries, "look_up", look_up)
    monkeypatch.setattr(image_programs, "own_labels", own_labels)
    labels = ["utopia.database.program"]
    found = plan(platform, engine=engine, version=version)
    assert (f"keeps its locks; `utopia database upgrade shop/cart-{engine}" in str(found["warnings"])) == warns
    assert is_outdated() == warns
    labels = re.findall(r"LABEL (\S+)=", building._CONTEXT.joinpath("Dockerfile").read_text())
    assert "database upgrade" not in str(plan(platform, engine=engine, version=version).get("warnings"))
    assert not is_outdated()


@pytest.mark.parametrize("more", [{}, {"release": "migrate"}])
def test_a_plan_with_a_release_command_names_the_upgrade_of_an_older_mariadb(platform, monkeypatch, more):
    async def own_labels(_settings, _image):
        return ["utopia.database.program"]

    monkeypatch.setattr(image_programs, "own_labels", own_labels)
    put(platform, replace(OLD, engine="mariadb", version="10.11", memory=512))
    found = asyncio.run(
        platform.plan("deploy", file=file(databases={"DB": {"engine": "mariadb", "name": "db"}}, **more))
    )
    assert ("utopia database upgrade shop/db --to 10.11" in str(found["warnings"])) == bool(more)


def test_only_written_limits_change_a_database(platform):
    put(platform, OLD)
    assert "databases" not in plan(platform, name="db")
    [due] = plan(platform, name="db", cpu=2)["databases"]
    assert (due["request"]["file"], due["request"]["image"]) == (replace(OLD, cpu=2.0).file(), "image:15")


@pytest.mark.parametrize(
    ("wanted", "expected"),
    [
        ({"version": 17}, "not 17"),
        ({"engine": "redis"}, "not redis"),
        ({"memory": 999_999}, "does not fit"),
        ({"extensions": ["vector"]}, "lacks the extension vector"),
    ],
)
def test_refusals(platform, wanted, expected):
    put(platform, OLD)
    with pytest.raises(ConsoleError, match=expected):
        plan(platform, name="db", **wanted)


def test_house_rules_apply_before_the_build(platform, monkeypatch):
    async def read(*given, real=published.read, **more):
        return replace(await real(*given, **more), revision=1, text="memory-bounds: {level: error, most: 300}")

    monkeypatch.setattr(published, "read", read)
    with pytest.raises(ConsoleError, match="cart-mariadb breaks the house rule memory-bounds"):
        asyncio.run(platform.deploy(owner="o", health="/", databases={"DB": "mariadb"}))


def test_applications_and_databases_do_not_replace_each_other(platform):
    with pytest.raises(ConsoleError, match="shop/db is another application"):
        plan(platform, name="db")
    put(platform, replace(OLD, name="cart"))
    with pytest.raises(ConsoleError, match="shop/cart is a database"):
        asyncio.run(platform.deploy())


@pytest.mark.parametrize("setting", [{"memory": 300}, {"cpu": 2}, {"version": 15}])
def test_a_plan_marks_each_setting_that_does_not_reach_the_database(platform, setting):
    put(platform, replace(OLD, cpu=2.0))
    plain = {"engine": "postgres", "name": "db"}
    for each in (plain, plain | setting):
        assert "not applied" not in str(lines(asyncio.run(platform.deploy(databases={"DB": each}))))
    plans = [plan(platform, name="db"), *(asyncio.run(platform.do("rollback", release=each)) for each in (1, 2))]
    for found in plans:
        assert "(not applied)" in str(lines(found))
        assert f"the database of DB keeps its present {next(iter(setting))}" in str(lines(found))


def test_less_memory_is_a_warning(platform):
    put(platform, replace(OLD, engine="redis", version="7", memory=128))
    expected = "more than 32 MiB of data do not fit. To undo this, deploy `memory: 128`"
    assert expected in str(plan(platform, engine="redis", name="db", memory=64)["warnings"])
    assert "shrinks" not in str(plan(platform, engine="redis", name="db", memory=256)["warnings"])


def test_settings_add_to_a_database_and_change_its_image_only_if_needed(platform):
    put(platform, old := replace(OLD, further=("blog",)))
    assert "databases" not in plan(platform, name="db", scheme="postgres")
    [due] = plan(platform, name="db", further={"Q": "queue"})["databases"]
    assert (due["request"]["file"], due["build"]) == (replace(old, further=("blog", "queue")).file(), None)
    [due] = plan(platform, name="db", extensions=["postgis"])["databases"]
    assert due["build"] == {"engine": "postgres", "tag": "15-with-postgis"}
    assert "only after `utopia database export`" in str(lines(plan(platform, name="db", sort="de")))


def test_an_older_client_cannot_drop_settings(platform):
    put(platform, replace(OLD, name="cart", extensions=("postgis",), sort="de"))
    with pytest.raises(ConsoleError, match="would lose its settings for postgis, `sort`"):
        asyncio.run(platform.plan("deploy", file=replace(OLD, name="cart").file(), image="image:15"))


def evicts(due):
    return definition.read(due["request"]["file"], "", "").config.get("EVICT") != "never"


@pytest.mark.parametrize(("setting", "expected"), [({}, False), ({"evict": False}, False), ({"evict": True}, True)])
def test_a_new_redis_evicts_only_on_request(platform, setting, expected):
    [due] = plan(platform, engine="redis", **setting)["databases"]
    assert evicts(due) == expected


@pytest.mark.parametrize("evict", [True, False])
def test_a_redis_keeps_its_eviction_until_a_file_names_another(platform, evict):
    put(platform, replace(OLD, engine="redis", version="7", evict=evict))
    assert "databases" not in plan(platform, engine="redis", name="db")
    [due] = plan(platform, engine="redis", name="db", memory=400)["databases"]
    assert (evicts(due), due["request"]["image"]) == (evict, "image:15")
    [due] = plan(platform, engine="redis", name="db", evict=not evict)["databases"]
    assert evicts(due) != evict


@pytest.mark.parametrize(
    ("labels", "image"),
    [
        (["utopia.database.program"], "base/databases/redis:7@sha256:1"),
        ([], "shop/databases/redis:7-with-settings"),
        (None, "shop/databases/redis:7-with-settings"),
    ],
    ids=["current", "0.4.0", "unknown"],
)
def test_a_new_redis_gets_no_image_that_may_evict(platform, monkeypatch, labels, image):
    async def look_up(_settings, images):
        return {each: registries.Lookup("sha256:1" if each.endswith(":7") else "") for each in images}

    async def own_labels(_settings, _image):
        return labels

    monkeypatch.setattr(registries, "look_up", look_up)
    monkeypatch.setattr(image_programs, "own_labels", own_labels)
    [due] = plan(platform, engine="redis", version=7)["databases"]
    assert (due["request"]["image"], bool(due["build"])) == (f"r.example.com/{image}", not labels)


@pytest.mark.parametrize(("users", "wanted"), [((), {}), (("cart",), {"standby": True}), (("other",), {})])
def test_a_pair_switches_over_and_is_not_lost_with_its_host(platform, monkeypatch, users, wanted):
    monkeypatch.setattr(planning.standby, "findings", lambda *_: asyncio.sleep(0, []))
    put(platform, replace(OLD, standby=users))
    found = plan(platform, name="db", memory=400, **wanted)
    assert ("other limits, and switches over" in str(lines(found))) == bool(users)
    assert ("a standby is no backup" if users else "lost with its host") in str(found["warnings"])


def test_the_removal_of_a_database_does_not_say_that_its_data_stays(platform, monkeypatch):
    put(platform, replace(OLD, name="cart"))
    assert "stays on" in str(lines(asyncio.run(platform.plan("remove"))))
    made = []

    async def with_notes(*given, real=requests._with_notes):
        made.append(await real(*given))
        return made[-1]

    monkeypatch.setattr(requests, "_with_notes", with_notes)
    asyncio.run(platform.do("remove"))
    assert [job.notes for job in made] == [[]]
