"""What the scheduler seals, the executor opens."""

from __future__ import annotations

import asyncio
import base64
import json
import random
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from unit.services.scheduler.placement.example import APP, WHEN, Json, task
from unit.services.scheduler.secrets.memory import CART, NEW, OLD, MemorySecrets, put, with_keys

from bootstrap.state.secrets_key import Ring
from services.agent.executor import envelope
from services.agent.executor.docker import run
from services.agent.executor.task import TaskError
from services.scheduler.definitions import parse
from services.scheduler.launching.task_info import TaskSettings
from services.scheduler.secrets.errors import SecretError
from services.scheduler.secrets.vault import Vault

RUN = run.RunSettings("mesos-C", "/sandbox")


def sealed(folder: Path, *, seal_variables: bool = True, db: bytes = b"hush-db", **fields: Any) -> Json:
    vault = Vault(MemorySecrets(), with_keys(folder, OLD))
    asyncio.run(put(vault, DB=db, KEY=b"hush\0key"))
    app = replace(parse.app(CART, version=WHEN), **fields)
    return task(app, TaskSettings(vault=vault, seal_variables=seal_variables))


def line_of(info: Json, folder: Path, node: str = "h-1", ring: Ring = Ring((OLD,))) -> run.RunLine:  # noqa: B008
    (folder / "agent").write_text(ring.for_agent(node))
    return run.compose(info, RUN, envelope.opened(info, folder / "agent"))


@pytest.mark.parametrize("seal_variables", [True, False])
def test_values_reach_the_container_and_no_argument(tmp_path: Path, *, seal_variables: bool) -> None:
    info = sealed(tmp_path, seal_variables=seal_variables)
    sent = json.dumps(info) + base64.b64decode(info["data"]).decode()
    assert ("hush" in sent, "euro-4711" in sent) == (False, not seal_variables)
    line = line_of(info, tmp_path)
    assert {"PASSWORD=hush-db", "CURRENCY=euro-4711", "MARATHON_APP_ID=/shop/cart"} <= set(line.lines)
    assert line.files == {"/run/key": b"hush\0key"}
    assert not [word for word in [*line.options, *line.program, repr(line)] if "hush" in word or "euro" in word]


def test_no_other_agent_task_or_key_opens_it(tmp_path: Path) -> None:
    info = sealed(tmp_path)
    other_task = {**info, "task_id": {"value": "other"}}
    for given, node, key in ((info, "h-2", OLD), (other_task, "h-1", OLD), (info, "h-1", NEW)):
        with pytest.raises(TaskError, match=r"No key in .* opens the task's sealed values"):
            line_of(given, tmp_path, node, Ring((key,)))
    with pytest.raises(TaskError, match="cannot be read"):
        envelope.opened(info, tmp_path / "missing")


def test_a_task_that_is_on_its_way_survives_a_rotation(tmp_path: Path) -> None:
    assert line_of(sealed(tmp_path), tmp_path, ring=Ring((OLD,)).offered().switched().finished()).files


def test_an_executor_that_does_not_open_it_refuses_the_task(tmp_path: Path) -> None:
    with pytest.raises(TaskError, match="by reference are not possible in Docker tasks: UTOPIA_SEALED_NEEDS_AGENT"):
        run.compose(sealed(tmp_path), RUN)


def test_commands_and_containers_without_variables_have_no_envelope(tmp_path: Path) -> None:
    settings = TaskSettings(vault=Vault(MemorySecrets(), with_keys(tmp_path, OLD)), seal_variables=True)
    bare = parse.app({"id": "/a", "container": {"docker": {"image": "a"}}}, version=WHEN)
    for app in (replace(APP, env={"A": "b"}), bare):
        assert task(app, settings)["command"]["environment"]["variables"][-1].keys() == {"name", "value"}


def test_names_that_identify_the_task_or_change_docker(tmp_path: Path) -> None:
    info = sealed(tmp_path, secret_variables={"MESOS_TASK_ID": "db", "LD_PRELOAD": "db"}, env={"DOCKER_HOST": "x"})
    line = line_of(info, tmp_path)
    assert {f"MESOS_TASK_ID={info['task_id']['value']}", "LD_PRELOAD=hush-db", "DOCKER_HOST=x"} <= set(line.lines)
    assert line.environment == {}
    with pytest.raises(TaskError, match="LD_PRELOAD has several lines"):
        line_of(sealed(tmp_path, db=b"a\nb", secret_variables={"LD_PRELOAD": "db"}), tmp_path)


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"id": "/bank/cart"}, "may not use secrets of another team"),
        ({"secrets": {"db": "/shop/cart/NONE", "key": "/shop/cart/KEY"}}, "the secret /shop/cart/NONE is not set"),
        ({"secret_variables": {"A": "key"}}, "/shop/cart/KEY has a NUL byte"),
        ({"db": b"\xff"}, "/shop/cart/DB has a NUL byte or is not UTF-8"),
        ({"db": b"x" * 65536, "secret_variables": dict.fromkeys("ABCDEFGHI", "db")}, "at most 524288"),
    ],
)
def test_what_is_not_launched(tmp_path: Path, fields: Json, words: str) -> None:
    with pytest.raises(SecretError, match=words):
        sealed(tmp_path, **fields)


def test_any_text_arrives_unchanged(tmp_path: Path) -> None:
    rng = random.Random(28)
    for size in [*range(1, 30), 65536]:
        text = "".join(rng.choices(" a=#\"'\\$\n\r\tä\u2028" if size < 99 else "a", k=size))
        line = line_of(sealed(tmp_path, db=text.encode()), tmp_path)
        arrived = dict(each.split("=", 1) for each in "\n".join(line.lines).split("\n")) | line.environment
        assert arrived["PASSWORD"] == text
