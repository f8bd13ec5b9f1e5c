"""Stored values, and those of 0.2.0 and of other tools."""

import asyncio

import pytest
from releases import files
from samples.release_documents import spec_of
from stand_ins import stored_changes
from stand_ins.planning_console import APP, Planning, file, lines
from stand_ins.small_console import serving, token_of

from services.console.errors import ConsoleError
from services.console.records import data_hosts, history, spec
from services.console.records.documents import FAILED, LIVE, Release

run = asyncio.run
RECORD = files.read("0.2.0", "developers")
OLD = RECORD["answers"]["utopia.yaml: check of the port"] | {"id": f"/{APP}"}
SAME = {"image": "image:1", "command": "serve", "port": 7000}


def old_release(platform, number, sent):
    version = platform.put(sent | {"labels": {"UTOPIA_RELEASE": str(number)}})
    known = {"image": "image:1", "routes": ["cart.example.com"], "file_instances": 1, "result": LIVE}
    run(
        stored_changes.add_release(
            platform.console.store, APP, Release(release=number, id="", by="a", version=version, **known)
        )
    )


def test_fields_of_other_versions():
    value = spec_of()
    document = value.document()
    document["later"] = document["application"]["later"] = document["application"]["health"]["later"] = {"a": [1]}
    assert spec.load(document) == value
    del document["application"]["update"]["watch"]
    assert spec.load(document).application.update.watch == 0


def test_new_defaults_come_with_the_next_change():
    platform = Planning()
    old_release(platform, 1, OLD)
    assert not run(platform.deploy(**SAME))["changed"]
    assert run(platform.plan("deploy", file=file(**SAME), overwrite=True))["changed"]
    for update in ({"watch": "30s"}, {"patience": "9m"}, {"extra": 0}):
        assert run(platform.plan("deploy", file=file(**SAME, update=update)))["changed"]
    assert "cpu: a limit -> a share, plus idle processors" in lines(run(platform.deploy(**SAME, memory=64)))
    assert platform.job.watch == 30


def test_an_old_text_replaces_the_entrypoint_until_it_changes():
    def started():
        parameters = {each["key"]: each["value"] for each in platform.live["container"]["docker"]["parameters"]}
        return parameters.get("entrypoint"), platform.live["args"]

    platform = Planning()
    old_release(platform, 1, OLD | {"cmd": "serve now"})
    for memory in (64, 128):
        run(platform.deploy(**SAME | {"command": "serve now", "memory": memory}))
        assert started() == ("serve", ["now"])
    assert any("ENTRYPOINT" in line for line in lines(run(platform.deploy(**SAME | {"command": "serve later"}))))
    assert started() == (None, ["serve", "later"])


def test_an_old_release_runs_again_as_it_ran_or_the_list_says_why_not():
    platform = Planning()
    old_release(platform, 1, OLD)
    platform.drop_versions()
    old_release(platform, 2, OLD | {"backoffSeconds": 9})
    run(platform.deploy())
    platform.drop_versions()
    assert run(platform.obstacles()) == {1: "0.2.0 did not store its settings, and Marathon has dropped them"}
    with pytest.raises(ConsoleError, match="no longer has"):
        run(platform.do("rollback", release=1))
    assert run(platform.plan("rollback", release=1, only="image"))["image"] == "image:1"
    assert "backoffSeconds: 9 (new)" in lines(run(platform.do("rollback")))
    assert platform.job.definition | {"labels": {}} == OLD | {"backoffSeconds": 9}


def test_the_named_host_of_an_old_release_is_remembered_at_its_removal():
    platform = Planning()
    volumes = [{"containerPath": "/data", "hostPath": f"/var/lib/utopia-data/{APP}", "mode": "RW"}]
    pinned = {"container": OLD["container"] | {"volumes": volumes}, "constraints": [["hostname", "IS", "agent-3"]]}
    old_release(platform, 1, OLD | pinned)
    run(platform.do("remove"))
    assert run(data_hosts.read(platform.console.store, APP)) == "agent-3"


def test_changes_of_another_tool_are_a_part_of_the_next_release():
    platform = Planning()
    old_release(platform, 1, OLD)
    platform.put(platform.live | {"cmd": "debug", "backoffSeconds": 9})
    run(platform.deploy(**SAME, memory=64))
    run(platform.do("deploy", file=file(**SAME), overwrite=True))
    assert "command: serve -> debug" in lines(run(platform.do("rollback")))
    assert [platform.live.get(key) for key in ("cmd", "args", "backoffSeconds", "mem")] == ["debug", None, 9, 64]


def test_an_application_of_another_tool():
    platform = Planning()
    odd = {
        "env": {"A": {"secret": "s"}},
        "healthChecks": [{}],
        "constraints": [["rack", "GROUP_BY"]],
        "container": None,
    }
    platform.put({"id": f"/{APP}", "cmd": "sleep 9", **odd})
    assert lines(run(platform.do("scale", instances=0))) == ["instances: 1 -> 0"]
    assert {"command: sleep 9 -> none", "config: A  removed"} <= set(lines(run(platform.deploy())))


def test_a_failed_release_can_be_tried_again():
    platform = Planning()
    run(platform.deploy())
    run(history.change(platform.console.store, APP, 1, result=FAILED))
    assert run(platform.deploy())["changed"]


@pytest.mark.parametrize(("team", "sees"), [("shop", True), ("bank", False)])
def test_only_the_team_sees_stored_values(team, sees):
    async def story():
        platform, path = Planning(), f"/v1/apps/{APP}"
        for value in ("hush-1", "hush-2"):
            text = file(image=None, config={"A": value}, build={"args": {"B": value}})
            await platform.do("deploy", file=text, image="a:1")
        headers = {"Authorization": f"Bearer {await token_of(platform.console, teams=(team,))}"}
        async with serving(platform.console) as client:
            answers = [
                await client.get(path + rest, headers=headers) for rest in ("/releases", "/releases?diff=1,2", "")
            ]
            answers.append(await client.post(f"{path}/plan", json={"do": "rollback"}, headers=headers))
            return [(answer.status, "hush" in await answer.text()) for answer in answers]

    assert run(story()) == [(200, False), *[(200, sees)] * 3]
