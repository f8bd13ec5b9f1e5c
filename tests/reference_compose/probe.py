"""The program of each generated service. It reports what it sees, in the same way in Compose and on the platform.

With `ask`, it prints the report of the running probe. With `check`, it is the health check. With ONCE set, it logs
its report and exits. After a stop signal it logs until it is killed. QUESTIONS has the names and paths to try.
"""

import contextlib
import hashlib
import json
import os
import resource
import signal
import socket
import sys
import threading
import time
from pathlib import Path

QUESTIONS = "/questions.json"
MARK = "probe says "
_SOCKET = "\0probe"  # needs no writable folder
_SIGNALS = ("SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2", "SIGWINCH")


def process():
    """Return how this process was started."""
    variables = Path("/proc/self/environ").read_bytes().decode().split("\0")[:-1]
    return {
        "arguments": sys.argv[1:],
        "user": [os.getuid(), os.getgid(), sorted({os.getgid(), *os.getgroups()})],
        "folder": str(Path.cwd()),
        **{f"variable {name}": value for name, _, value in (each.partition("=") for each in variables)},
    }


def container():
    status = dict(line.split(":", 1) for line in Path("/proc/self/status").read_text().splitlines())
    shared = os.statvfs("/dev/shm")
    return {
        "hostname": socket.gethostname(),
        "init": "init" in Path("/proc/1/comm").read_text(),
        "new rights": status["NoNewPrivs"].strip() == "0",
        "capabilities": status["CapBnd"].strip(),
        "umask": status["Umask"].strip(),
        "terminal": os.isatty(1),
        "shared memory": shared.f_blocks * shared.f_frsize,
        "few open files": resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 1000,
        "read-only root": bool(os.statvfs("/").f_flag & os.ST_RDONLY),
    }


def tree(top):
    """Return the content of a file or folder, and what this user may do with it."""
    found = {}
    for path in (Path(top), *Path(top).rglob("*")):
        if path.is_file():
            is_readable = os.access(path, os.R_OK)
            found[f"content {path}"] = hashlib.sha256(path.read_bytes()).hexdigest()[:8] if is_readable else "closed"
            found[f"executable {path}"] = os.access(path, os.X_OK)
        elif path.is_dir():
            found[f"content {path}"] = "folder"
        if path.exists():
            found[f"writable {path}"] = os.access(path, os.W_OK)
    return found


def name(host, ports):
    """Return who answers on each port, or None if the name is unknown. No name server outside Docker is asked."""
    has_dockers = "127.0.0.11" in Path("/etc/resolv.conf").read_text()
    if not (has_dockers or host in Path("/etc/hosts").read_text().lower().split()):
        return None
    try:
        address = socket.gethostbyname(host)
    except socket.gaierror:
        return None
    answers = {}
    for port in ports:
        with contextlib.suppress(OSError), socket.create_connection((address, port), timeout=2) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            if who := connection.makefile().read().partition("\n\n")[2]:
                answers[str(port)] = who
    return answers


def report(calls=None):
    """`calls`: those of the health check. A command that runs once has none, and the other services may not run yet."""
    questions = json.loads(Path(QUESTIONS).read_text())
    found = process() | container() | {"checked": bool(calls)}
    for path in questions["paths"]:
        found |= tree(path)
    if calls is not None:
        found |= {f"name {host}": name(host, questions["ports"]) for host in questions["names"]}
    if calls:
        found |= {f"check {key}": value for key, value in calls[-1][1].items()}
        pauses = [later[0] - earlier[0] for earlier, later in zip(calls, calls[1:])]  # noqa: B905, RUF007
        found["check interval"] = min(pauses, default=None)  # load only makes one longer
    return found


def say(document):
    os.write(1, f"{MARK}{json.dumps(document)}\n".encode())


def serve(listener, answer):
    def one(connection):
        with contextlib.suppress(OSError), connection:
            connection.sendall(answer(connection.makefile("rb")))

    def accept():
        while True:
            threading.Thread(target=one, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()


def page(request):
    while request.readline().strip():
        pass
    return f"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n{os.environ['WHO']}".encode()


def run():
    calls, token = [], os.urandom(8).hex()

    def inside(request):
        if call := json.loads(request.readline()):
            calls.append((time.monotonic(), call))
            return b""
        return json.dumps({"token": token, "report": report(calls)}).encode()

    numbers = [signal.Signals[each] for each in _SIGNALS]
    signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
    serve(socket.create_server(_SOCKET, family=socket.AF_UNIX), inside)
    for port in os.environ.get("LISTEN", "").split():
        serve(socket.create_server(("", int(port))), page)
    got, start = signal.sigwait(numbers), time.monotonic()
    while True:
        say({"token": token, "report": {"stop signal": got.name, "stop time": time.monotonic() - start}})
        time.sleep(0.5)


def call(document):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(_SOCKET)
        connection.sendall(json.dumps(document).encode() + b"\n")
        return connection.makefile().read()


if __name__ == "__main__":
    if sys.argv[1:] == ["ask"]:
        sys.stdout.write(call(None))
    elif sys.argv[1:2] == ["check"]:
        call(process())
    elif "ONCE" in os.environ:
        say({"token": os.environ["ONCE"], "report": report()})
    else:
        run()
