"""Give asyncio and aiohttp connections through the network in memory. TLS is left out."""

import asyncio
import errno
import socket
import ssl

import aiohappyeyeballs

from simulation.runtime.loop import PROCESS
from simulation.runtime.network import LATENCY, Message, Wire

_CHANGES = (b"PUT /", b"POST /", b"PATCH /", b"DELETE /")


class Sockets:
    """`addresses`: host -> its address. Every other name is unknown, and every other address refuses."""

    def __init__(self, network, hosts):
        self._network = network
        self.addresses = {host: f"192.0.2.{number}" for number, host in enumerate(hosts, 1)}
        self.hosts = {address: host for host, address in self.addresses.items()}
        self._listeners = {}

    def install(self):
        """Replace the real ones for the rest of this process."""
        loop, tls = self._network.loop, _NoTls(ssl.PROTOCOL_TLS_CLIENT)
        loop.getaddrinfo, loop.create_server, loop.create_connection = self._resolve, self._serve, self._connect
        aiohappyeyeballs.start_connection = lambda addr_infos, **_: self._reach(*addr_infos[0][4])
        socket.gethostname = lambda: PROCESS.get().host
        ssl.create_default_context = lambda *_, **__: tls

    def listen(self, process, port, protocol):
        """Accept connections until the result is closed."""
        listener = self._listeners[process.host, port] = _Listener(process, port, protocol)
        process.sockets[listener] = None
        return listener

    async def _serve(self, protocol, host, port, **_):
        return self.listen(PROCESS.get(), port, protocol)

    async def _resolve(self, host, port, **_):
        address = self.addresses.get(host, host)
        if address not in self.hosts:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", (address, port or 0))]

    async def _reach(self, address, port):
        host, network = self.hosts.get(address, address), self._network
        await asyncio.sleep(network.latency(PROCESS.get().host, host))
        while not network.connects(PROCESS.get().host, host):
            await asyncio.sleep(1)  # the kernel repeats its SYN
        listener = self._listeners.get((host, port))
        if listener is None or not listener.sockets:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "Connection refused")
        return listener

    async def _connect(self, protocol, host=None, port=None, *, sock=None, **_):
        listener = sock or await self._reach(host, port)
        client, server = PROCESS.get(), listener.process
        here, there = (self.addresses[client.host], 50000), (self.addresses[server.host], listener.port)
        near = _End(self._network, client, server, {"sockname": here, "peername": there})
        far = _End(self._network, server, client, {"sockname": there, "peername": here})
        near.peer, far.peer = far, near
        near.wire.send(far.open, listener.protocol)
        near.open(protocol)
        return near, near.protocol


class _NoTls(ssl.SSLContext):
    def load_cert_chain(self, *_):
        """Read no file."""


class _Listener:
    """What aiohttp needs of `asyncio.Server` and of its socket."""

    def __init__(self, process, port, protocol):
        self.process, self.port, self.protocol = process, port, protocol
        self.sockets = [self]

    def getsockname(self):
        return self.process.host, self.port

    def close(self):
        self.sockets = []


class _End(asyncio.Transport):
    """One end of a connection. Its buffers have no limit."""

    def __init__(self, network, process, other, names):
        super().__init__(names)
        self.wire = Wire(network, process.host, other)
        self.peer = self.protocol = self._request = None
        self.unanswered = ""
        self._network, self._process = network, process
        process.sockets[self] = None

    def open(self, protocol):
        self.protocol = protocol()
        self.protocol.connection_made(self)

    def write(self, data):
        if self.is_closing():
            return
        self.wire.send(self.peer.receive, data := bytes(data))
        if request := self.unanswered:
            self.unanswered = ""
            self._network.announce(Message(self.wire, f"{request} {data[9:12].decode()}", self.close, is_answer=True))
        elif data.startswith(_CHANGES):
            request = self.peer.unanswered = data[: data.index(b" HTTP/")].decode().partition("?")[0]
            self._request = Message(self.wire, request, self.close, is_answer=False)
            self._network.announce(self._request)

    def receive(self, data):
        if not self.is_closing():
            if self._request and data[9:10] != b"5":  # a proxy's error leaves the result open
                self._request.answered_at = self._network.loop.now
            if self.peer._request:
                self.peer._request.arrived_at = self._network.loop.now
            self._request = None
            self.protocol.data_received(data)

    def close(self):
        if not self.is_closing():
            del self._process.sockets[self]
            self.wire.send(self.peer.hang_up)
            if self.protocol is not None:
                self._network.loop.call_soon(self.protocol.connection_lost, None, context=self._process.context)

    abort = close

    def hang_up(self):
        """Close a moment after the last data. A server that reads both at once would not start on a late request."""
        self._network.loop.call_later(LATENCY[0], self.close)

    def is_closing(self):
        return self not in self._process.sockets

    def get_write_buffer_size(self):
        return 0

    def pause_reading(self):
        """Keep reading."""

    resume_reading = pause_reading
