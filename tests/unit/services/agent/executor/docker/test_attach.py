"""Start a container at a stand-in for the daemon, which can go away while the container runs."""

import socketserver
import threading

import pytest

from services.agent.executor.docker.attach import Started, needs_client


@pytest.mark.parametrize(
    ("result", "status"),
    [(b'{"StatusCode": 9, "Error": null}', 9), (b'{"StatusCode": 0, "Error": {"Message": "gone"}}', 125), (b"", 125)],
)
def test_only_a_whole_answer_is_the_exit_status(tmp_path, capfd, result, status):
    answers = {
        b"attach": b"101 UPGRADED\r\n\r\n\1\0\0\0\0\0\0\3out\2\0\0\0\0\0\0\3err\1\0",
        b"wait": b"200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
        + (result and b"%x\r\n%s\r\n0\r\n\r\n" % (len(result), result)),
        b"start": b"204 No Content\r\n\r\n",
    }
    asked = []

    class Daemon(socketserver.BaseRequestHandler):
        def handle(self):
            asked.append(self.request.recv(4096).split()[1].split(b"?")[0].rpartition(b"/")[2])
            self.request.sendall(b"HTTP/1.1 " + answers[asked[-1]])

    with socketserver.UnixStreamServer(str(tmp_path / "s"), Daemon) as server:
        threading.Thread(target=lambda: [server.handle_request() for _ in answers], daemon=True).start()
        assert Started(str(tmp_path / "s"), "1").wait() == status
    assert asked == list(answers)
    assert tuple(capfd.readouterr()) == ("out", "err")


def test_parameters_of_the_client_need_it():
    assert needs_client(["run", "--rm=true"])
    assert not needs_client(["run", "--hostname", "a-rm", "--label=tty"])
