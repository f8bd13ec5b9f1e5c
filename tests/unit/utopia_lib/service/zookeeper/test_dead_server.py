"""A dead server must not cost a client its session."""

from kazoo.handlers import utils

from utopia_lib.service.zookeeper import client


def test_a_connection_leaves_time_for_the_other_servers(monkeypatch):
    limits = []

    def connect(_module, *, timeout, **_):
        limits.append(timeout)
        raise TimeoutError

    monkeypatch.setattr(utils, "create_tcp_connection", connect)
    made = client.create("127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", None, timeout=9, connection_retry={"max_tries": 1})
    made.start_async()
    try:
        made._connection._connection_routine.join(10)
    finally:
        made.stop()
        made.close()
    assert limits[:3] == [3, 3, 3]
