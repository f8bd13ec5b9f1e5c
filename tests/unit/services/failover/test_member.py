"""A member that leaves must not stay in the others' count of a majority."""

import asyncio

from services.failover import member
from services.failover.settings import Place, Settings


def test_a_slow_store_is_left_too(tmp_path, monkeypatch):
    async def call(method, body=None):
        await asyncio.sleep(0.05)
        asked.append((method, body))
        return {"members": [{}, {}], "header": {"member_id": "7"}}

    async def story():
        places = {"one": Place("127.0.0.1:1", "127.0.0.1:2")}
        one = member.Member(Settings("one", places, "", "", "", "", "", str(tmp_path)), ("user", "word"), True)
        one.call = call
        assert (await one.health())[0] == member.STUCK
        await one.leave()
        await one.close()

    asked = []
    (tmp_path / "member/wal").mkdir(parents=True)
    (tmp_path / "member/wal/0.wal").touch()
    monkeypatch.setattr(member, "_HEALTH_SECONDS", 0.01)
    asyncio.run(story())
    assert asked[-1] == ("cluster/member/remove", {"ID": "7"})
