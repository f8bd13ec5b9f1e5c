"""An old error in OpenSSL's queue does not fail another connection of the same thread."""

import _ssl
import ctypes
import socket
import ssl
from concurrent.futures import ThreadPoolExecutor

import pytest

from bootstrap.salt import launcher


def wrapped(end, *, server):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if server else ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.maximum_version = False, ssl.TLSVersion.TLSv1_2
    context.set_ciphers("AECDH:@SECLEVEL=0")  # a pair of sockets needs no certificate
    return context.wrap_socket(end, server_side=server)


def test_a_read_waits_for_its_request(monkeypatch, tmp_path):
    for name in ("read", "send"):  # restored after the test
        monkeypatch.setattr(ssl.SSLSocket, name, getattr(ssl.SSLSocket, name))
    launcher.clear_errors_before_io()
    one, other = socket.socketpair()
    with ThreadPoolExecutor() as pool:
        connecting = pool.submit(wrapped, one, server=False)
        with wrapped(other, server=True) as server, connecting.result() as client:
            openssl = ctypes.CDLL(getattr(_ssl, "__file__", None))
            openssl.BIO_new_file(bytes(tmp_path / "missing"), b"r")
            assert openssl.ERR_peek_error()
            server.settimeout(0)
            with pytest.raises(ssl.SSLWantReadError):
                server.recv(3)
            client.sendall(b"GET")
            assert server.recv(3) == b"GET"
