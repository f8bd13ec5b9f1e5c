"""No thread of one test may take the connections of a later one."""

import socket
import threading

import pytest
from harness import listeners


@pytest.mark.parametrize("clients", [0, 2])
def test_the_thread_ends_with_its_server(clients):
    before = set(threading.enumerate())
    with listeners.serving(lambda connection: connection.sendall(b"!")) as port:
        started = [each for each in set(threading.enumerate()) - before if each.name.endswith("(serve)")]
        for _ in range(clients):
            with socket.create_connection(("127.0.0.1", port)) as client:
                assert client.recv(1) == b"!"
    assert [each.is_alive() for each in started] == [False]


def test_a_thread_on_a_closed_socket_is_found_once():
    entered, leave = threading.Event(), threading.Event()

    class Listener(socket.socket):
        def _accept(self):  # the real call would endanger later tests
            entered.set()
            leave.wait()
            return socket.socket().detach(), None

    def serve():
        listener.accept()[0].close()

    with Listener() as listener:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        assert entered.wait(60)
        assert listeners.stranded(0) == []
    assert listeners.stranded(0) == [thread]
    assert listeners.stranded(0) == []
    leave.set()
    thread.join()
