"""Accept connections in a thread that ends with its socket, and find the threads that do not.

Closing a socket does not wake a thread in `accept`. After a signal, such as that of an ended child, the kernel repeats
the call with the same file number. If the server of a later test has that number by then, it loses a client.
"""

import socket
import ssl
import threading
from contextlib import contextmanager, suppress

_waiting = {}  # thread -> its listener


@contextmanager
def serving(handle, address="127.0.0.1"):
    """Yield a port, and call `handle` with one of its connections after another."""

    def serve():
        with suppress(OSError):  # the shutdown
            while True:
                with listener.accept()[0] as connection, suppress(OSError):  # a client may leave at any time
                    handle(connection)

    with socket.create_server((address, 0)) as listener:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        try:
            yield listener.getsockname()[1]
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


def showing(certificate, key=None, address="127.0.0.1"):
    """Serve only the handshake of TLS."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return serving(lambda connection: context.wrap_socket(connection, server_side=True).close(), address)


def watch():
    """Record from now on who waits in `accept`."""
    accept = socket.socket.accept

    def recorded(listener):
        if listener.gettimeout() is None:  # otherwise Python waits in `poll`, and notices a closed socket
            _waiting[threading.current_thread()] = listener
        try:
            return accept(listener)
        finally:
            _waiting.pop(threading.current_thread(), None)

    socket.socket.accept = recorded


def stranded(seconds=60):
    """Return the threads that wait on a closed socket, each only once. A woken one gets `seconds` to leave."""
    found = [thread for thread, listener in _waiting.copy().items() if listener.fileno() < 0]
    for thread in found:
        thread.join(seconds)
    return [thread for thread in found if _waiting.pop(thread, None)]
