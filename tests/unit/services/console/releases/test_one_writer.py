"""No request leads to several instances on one `data` folder."""

import asyncio
from dataclasses import replace

import pytest
from samples.release_documents import FILE, V1, V2, released, sent
from stand_ins import stored_changes
from stand_ins.shop_console import Answers
from stand_ins.small_console import small_console

from services.console.errors import ConsoleError, Exit
from services.console.releases import plan
from services.console.releases.request import Request

PLAIN = FILE.replace("instances: 3", "instances: 1")
DATA = PLAIN + "data: /var/lib/cart\n"


async def planned(file, instances, asked):
    """Plan a request. Release 1 had `data`; release 2 is live with `file`."""
    live = sent(file, instances=instances, labels={"UTOPIA_RELEASE": "2"})
    answers = {
        "/v2/apps": {"apps": []},
        "/v2/apps/shop/cart": {"app": {**live, "version": V2, "versionInfo": {"lastConfigChangeAt": V2}}},
        f"/v2/apps/shop/cart/versions/{V1}": sent(DATA),
    }
    console = replace(small_console(), marathon=Answers(answers), router=Answers({"/api/services": {}}))
    for number, text, version in ((1, DATA, V1), (2, file, V2)):
        await stored_changes.add_release(
            console.store, "shop/cart", released(number, text, host="agent-1", version=version, file_instances=1)
        )
    return await plan.make(console, "shop/cart", asked)


@pytest.mark.parametrize(
    ("file", "instances", "asked"),
    [
        (DATA, 1, Request(do="scale", instances=2)),
        (DATA, 3, Request(do="scale", instances=2)),
        (DATA, 2, Request(do="restart")),
        (PLAIN, 2, Request(do="deploy", file=DATA)),
        (PLAIN, 2, Request(do="rollback")),
    ],
)
def test_several_instances_are_refused(file, instances, asked):
    with pytest.raises(ConsoleError, match="cannot run 2 instances with `data`") as caught:
        asyncio.run(planned(file, instances, asked))
    assert caught.value.status == Exit.INVALID


@pytest.mark.parametrize(
    ("file", "instances", "asked", "result"),
    [
        (DATA, 3, Request(do="scale", instances=1), 1),
        (DATA, 3, Request(do="remove"), 0),
        (DATA, 0, Request(do="scale", instances=1), 1),
        (DATA, 1, Request(do="deploy", file=FILE), 3),
        (PLAIN, 1, Request(do="deploy", file=DATA), 1),
        (PLAIN, 2, Request(do="rollback", only="image"), 2),
    ],
)
def test_other_changes_are_planned(file, instances, asked, result):
    assert asyncio.run(planned(file, instances, asked)).draft.instances == result
