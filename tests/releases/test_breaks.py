"""Test the warnings about breaks, with `utopia`, console and scheduler."""

from __future__ import annotations

import asyncio
import contextlib
from pathlib import Path

import pytest
from releases.probes import developers, ongoing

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
