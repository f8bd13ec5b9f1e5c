"""Test a defect in the conductor: this console stops leading, but keeps its session, so people can still read."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest
from stand_ins.small_console import small_console

from services.console import audit, program
from services.console.__main__ import main


class Election:
    """This console is elected at once."""

    terms = 0

    def __init__(self, *_: Any) -> None:
        self.elected = asyncio.Event()
        self.lost = asyncio.get_running_loop().create_future()

    async def start(self) -> None:
        Election.terms += 1
        self.elected.set()

    async def confirm(self) -> bool:
        return not self.lost.done()

    async def abdicate(self) -> None:
        self.lost.set_result("abdicated")


class Connection:
    connected = True


def test_a_defect_in_the_conductor(monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
    conducted = asyncio.Event()

    async def run(*_: Any) -> None:
        if Election.terms < 3:
            raise KeyError("a defect")
        conducted.set()
        await asyncio.Event().wait()

    monkeypatch.setattr(program, "Election", Election)
    monkeypatch.setattr(program, "PAUSE", 0)
    monkeypatch.setattr(program.conductor, "run", run)

    async def story() -> None:
        task = asyncio.create_task(program.lead(small_console(), Connection(), "one"))  # type: ignore[arg-type]
        async with asyncio.timeout(5):
            await conducted.wait()
        assert not task.done()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    asyncio.run(story())
    assert caplog.text.count("the conductor failed") == 2


def test_invalid_settings(tmp_path: Any, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
    monkeypatch.setattr(audit, "start", lambda: None)  # it changes the logging of the whole process
    (tmp_path / "config.json").write_text('{"bind": "nonsense", "domian": ""}')
    assert main(["--config", str(tmp_path / "config.json")]) == 2
    assert "bind: expected address:port, found nonsense" in caplog.text
    assert "domian: no such setting, did you mean domain?" in caplog.text
