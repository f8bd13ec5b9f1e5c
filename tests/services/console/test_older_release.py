"""During an upgrade, the console and `utopia` of the latest release work together with today's."""

import asyncio
import json
from pathlib import Path

import pytest
from labs.older_release import OlderRelease
from labs.released import COMMITS
from releases import files
from releases.probes import developers

pytestmark = pytest.mark.nightly
LATEST = list(COMMITS)[-1]
OPEN = (
    "import json, sys; from releases.probes import developers as d; print(json.dumps(d.answers(json.load(sys.stdin))))"
)


def test_the_old_console_lists_and_rolls_back_new_releases():
    old, stored = OlderRelease(LATEST), developers.story()[0] | {"files": {}}
    done = old.run("python", "-c", OPEN, env={"PYTHONPATH": str(old.folder / "tests")}, typed=json.dumps(stored))
    assert done.status == 0, done
    found = json.loads(done.out)
    assert [each["release"] for each in found["releases"][1]["releases"]] == [2, 1]
    assert "EUR" not in json.dumps(found["releases"])
    assert (found["status of a rollback"], found["image after the rollback"]) == (0, "example/cart:1")


def test_the_old_command_line_deploys_and_rolls_back():
    old, stored = OlderRelease(LATEST), files.read(LATEST, "developers")["stored"]

    async def story():
        async with developers.running_with_checks(stored) as platform:
            await developers.Console(platform, {}).start(stored["logins"])
            for words, tag in (("deploy --tag 3", 3), ("releases", 3), ("rollback", 2), ("rollback 3", 3)):
                done = await asyncio.to_thread(old.run, "utopia", *words.split(), cwd=Path.cwd())
                assert done.status == 0, done
                assert platform.core.root.app("/shop/cart").container.image == f"example/cart:{tag}"

    asyncio.run(story())
