"""Test the warnings about breaks, and the changelog's ways back, with `utopia`, console and scheduler."""

from __future__ import annotations

import asyncio
import contextlib
from pathlib import Path

import pytest
from releases import files
from releases.probes import developers, ongoing
from releases.replay import replaying

FILE = developers.FILE + "update: {watch: 0}\n"
JOB = "secrets: [TOKEN]\njobs: {bill: {schedule: '0 3 29 2 *', command: ./bill}}\n"
OLD_SECRET = "the job bill still gets revision 1, because revision 2 of the secret TOKEN is stored, but not live"


@contextlib.asynccontextmanager
async def _developer(file, capsys):
    """Yield the scheduler's core, and a function that returns the documents and the warnings of a command."""

    async def utopia(words, typed=""):
        status, *documents = await console.utopia(words, typed=typed)
        assert status == 0, (words, documents)
        return str(documents), capsys.readouterr().err

    async with developers.running_with_checks({"key of secrets": "0" * 64}) as platform:
        console = developers.Console(platform, {})
        await console.start()
        await developers.add_accounts(console)
        Path("utopia.yaml").write_text(file)
        yield platform.core, utopia


@pytest.mark.parametrize("instances", [0, 1])
def test_a_job_has_an_old_secret_until_a_restart(instances, capsys):
    async def story():
        async with _developer(f"{FILE}{JOB}instances: {instances}\n", capsys) as (core, utopia):
            assert "still gets" not in (await utopia("secret set TOKEN", "first"))[1]
            await utopia("deploy")
            assert OLD_SECRET in (await utopia("secret set TOKEN", "second"))[1]
            for words in ("secret list", "job list", "job run bill --detach", "job logs bill"):
                assert OLD_SECRET in (await utopia(words))[1], words
            assert OLD_SECRET in (await utopia("status"))[0]
            assert "jobs get revision 1" in (await utopia("why"))[0]
            assert ongoing._applications(core)[0]["secrets"] == ["first"]
            await utopia("restart")
            assert ongoing._applications(core)[0]["secrets"] == ["second"]
            for words in ("secret list", "job list", "status"):
                assert "still gets" not in "".join(await utopia(words)), words

    asyncio.run(story())


@pytest.mark.parametrize(("closed", "warns"), [({"a": True, "b": False}, True), ({"a": True}, False), ({}, False)])
def test_allow_has_a_warning_while_an_agent_is_open(closed, warns, capsys, monkeypatch):
    async def story():
        async with _developer(FILE + "instances: 1\nedge: {allow: [10.0.0.0/8]}\n", capsys) as (core, utopia):
            monkeypatch.setattr(core.engine.feeds, "modes", lambda: closed)
            for words in ("plan", "deploy", "status", "why"):
                assert ("`edge.allow` does not keep" in (await utopia(words))[0]) == warns, words

    asyncio.run(story())


# The changelog's ways back from 0.5.0: a sequence of 0.4.0, and its first steps with them.
WAYS_BACK = {
    "compose with two ports": [
        "cd shop && utopia init && sed -i '/^private:/d' api.utopia.yaml",
        "utopia deploy --all",
    ],
    "one host": ["bootstrap init prod --host root@10.20.0.10 && sed -i '/ssh_only/d' prod/cluster.yaml"],
    "wrapper that adds -a": [
        "utopia deploy -f pay/utopia.yaml",
        "utopia database connect pay/db",
        "utopia forward pay/db 0:5432",
    ],
    "script at a terminal": ["utopia deploy", "utopia restart", "utopia restart --yes"],
    "env file": [
        "cd cart && utopia init --config .env && sed -i '/^secrets:/d; s/^memory:.*/memory: 64/' utopia.yaml",
        "utopia config import .env --except MAIL_PASSWORD",
        "utopia deploy",
    ],
}


def test_the_ways_back_from_0_5_give_the_results_of_0_4():
    record, sequences = files.read("0.4.0", "sequences"), {}
    for name, lines in WAYS_BACK.items():
        steps = [step | {"run": line} for step, line in zip(record["sequences"][name]["steps"], lines, strict=False)]
        sequences[name] = record["sequences"][name] | {"steps": steps}
    changelog = (replaying.TESTS.parent / "CHANGELOG.md").read_text()
    table = changelog.partition("### Breaks in 0.5.0")[2].partition("\n#")[0]
    breaks = [each for each in replaying.accepted() if each["changelog"] in table]
    assert len(breaks) == table.count("\n| ") - 1
    found = replaying.replay({"0.4.0": record | {"sequences": sequences}})
    assert replaying.unaccepted(found, [each for each in replaying.accepted() if each not in breaks]) == []
