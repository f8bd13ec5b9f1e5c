"""`wg` deletes a socket that refuses it, so it must not meet a wireguard-go that is still starting."""

import importlib
import socket
from types import SimpleNamespace

from bootstrap.base import paths


def test_wg_runs_only_when_the_socket_listens(tmp_path, monkeypatch):
    monkeypatch.setattr("sys.dont_write_bytecode", True)
    monkeypatch.syspath_prepend(paths.NODE_PROGRAMS / "wireguard")
    monkeypatch.chdir(tmp_path)  # the path of a socket must be short
    tunnels, calls = importlib.import_module("wg_tunnels"), []

    def run(program, *_words, **_options):
        if program == "ip":
            raise OSError("Unknown device type")
        calls.append((program, server.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN)))
        return "61820"

    with socket.socket(socket.AF_UNIX) as server:
        server.bind("utopia-wg0.sock")
        monkeypatch.setattr(tunnels, "_SOCKETS", ".")
        monkeypatch.setattr(tunnels, "run", run)
        monkeypatch.setattr(tunnels, "time", SimpleNamespace(monotonic=lambda: 0, sleep=lambda _: server.listen()))
        tunnels._create("utopia-wg0")
    assert calls == [("systemctl", 0), ("wg", 1)]
