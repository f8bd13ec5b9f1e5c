"""Parts of the reload that need no HAProxy."""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket

import pytest
from harness.free_ports import free_port

from services.router import settings
from services.router.haproxy import layout, reload, runtime
from services.router.haproxy.model import Backend, Listener, Server, Shape, Wanted

CONFIG = """# managed
global
frontend web
    # app /a
    acl x path /a
    # app /b
    acl y nonsense
    # app -
    use_backend z
# app /c
backend c
    server s1 x
"""


@pytest.mark.parametrize(
    ("complaint", "app"),
    [
        ("[ALERT] (12) : config : parsing [/tmp/x.cfg:7] : error detected", "/b"),
        ("[ALERT] (12) : config : parsing [/tmp/x.cfg:12] : 'server s1'", "/c"),
        ("[ALERT] (12) : config : parsing [/tmp/x.cfg:9] : no", None),
        ("[ALERT] (12) : config : parsing [/tmp/x.cfg:2] : no", None),
        ("[ALERT] (12) : config : parsing [/tmp/x.cfg:2] : a\n[ALERT] : parsing [/tmp/x.cfg:5] : b", "/a"),
        ("something else", None),
    ],
)
def test_whose_part_of_the_configuration_is_wrong(complaint, app):
    assert reload.culprit(CONFIG, complaint) == app


def test_ports_that_something_else_holds():
    with socket.create_server(("127.0.0.1", 0)) as holder:
        ports = holder.getsockname()[1], free_port()
        wanted = [Listener(port, "tcp", "b", "/a") for port in ports]
        assert set(reload.taken_ports(wanted, set())) == {ports[0]}
        assert reload.taken_ports(wanted, {f"tcp-{ports[0]}", "web"}) == {}


@pytest.mark.parametrize(("servers", "app"), [((900, 10), "/a"), ((10, 900), "/b"), ((450, 450), None)])
def test_the_application_that_needs_most_descriptors_is_left_out(servers, app):
    backends = {
        name: Backend(name, name, Shape(), tuple(Server(f"{name}.{number}", "10.0.0.1", 1) for number in range(count)))
        for name, count in zip(("/a", "/b"), servers, strict=True)
    }
    many = layout.fresh(Wanted(backends), None, spare_backends=1, spare_slots=8)
    chosen = settings.parse({"marathon_endpoints": ["http://m"], "maxconn": 10**12})
    with pytest.raises(reload.ReloadError) as refused:
        reload.check_descriptors(many, chosen, os.getpid())
    assert refused.value.app == app


def test_more_descriptors_than_there_are():
    many = layout.fresh(
        Wanted({"b": Backend("b", "/a", Shape(), (Server("t", "10.0.0.1", 1),))}),
        None,
        spare_backends=1,
        spare_slots=8,
    )
    chosen = {"marathon_endpoints": ["http://m"]}
    reload.check_descriptors(many, settings.parse({**chosen, "maxconn": 10}), os.getpid())
    with pytest.raises(reload.ReloadError, match="file descriptors"):
        reload.check_descriptors(many, settings.parse({**chosen, "maxconn": 10**12}), os.getpid())


@pytest.mark.parametrize(
    ("script", "complaint"),
    [("exit 0", ""), ("echo '[ALERT] bad'; exit 1", "[ALERT] bad"), ("echo '[NOTICE] (1) : x'; exit 1", "not valid")],
)
def test_validation_is_what_the_program_says(tmp_path, script, complaint):
    program = tmp_path / "haproxy"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    assert asyncio.run(reload.validate(str(program), "x")) == complaint


def test_validation_without_the_program():
    with pytest.raises(reload.ReloadError):
        asyncio.run(reload.validate("/nowhere/haproxy", "x"))


@pytest.mark.parametrize(("loaded", "fails"), [(["old", "new"], False), (["old"] * 3, True)])
def test_a_reload_that_collides_with_that_of_a_run_is_repeated(tmp_path, monkeypatch, loaded, fails):
    workers = [runtime.Info(1, "old", False, 0)]

    async def once(_path, line, **_more):
        if line == "reload":
            workers.append(runtime.Info(len(workers) + 1, loaded.pop(0), False, 0))
        return ""

    async def info(_worker):
        return workers[-1]

    monkeypatch.setattr(runtime, "once", once)
    monkeypatch.setattr(runtime, "info", info)
    (file := tmp_path / "edge.cfg").write_text("old")
    places = {"haproxy_config": str(file), "maps_dir": str(tmp_path), "haproxy_binary": "/bin/true"}
    loader = reload.Loader(settings.parse({"marathon_endpoints": ["http://m"], **places}), runtime.Runtime("none"))
    with pytest.raises(reload.ReloadError, match="another configuration") if fails else contextlib.nullcontext():
        assert asyncio.run(loader.load("new", {}, "new")).pid == 3
    assert (file.read_text(), loaded) == ("old" if fails else "new", [])


def test_commands_after_a_reload_reach_the_new_worker_while_the_old_one_still_accepts(tmp_path, monkeypatch):
    accepting = [(1, "old"), (1, "old"), (2, "new"), (1, "old")]

    async def once(_path, _line, **_more):
        return ""

    async def answer(reader, writer):
        pid, fingerprint = accepting.pop(0)
        with contextlib.closing(writer):
            while await reader.readline():
                writer.write(f"Pid: {pid}\ndescription: {fingerprint}\nStopping: 0\nUptime_sec: 0\n\n> ".encode())

    async def reloaded():
        async with await asyncio.start_unix_server(answer, "admin.sock"):
            worker = runtime.Runtime("admin.sock")
            loader = reload.Loader(settings.parse({"marathon_endpoints": ["http://m"], **places}), worker)
            found = await loader.load("new", {}, "new"), await runtime.info(worker)
            await worker.reopen()
            return [each.pid for each in found]

    monkeypatch.setattr(runtime, "once", once)
    monkeypatch.chdir(tmp_path)  # a socket's path must be short
    places = {"haproxy_config": str(tmp_path / "edge.cfg"), "maps_dir": str(tmp_path), "haproxy_binary": "/bin/true"}
    assert asyncio.run(reloaded()) == [2, 2]
