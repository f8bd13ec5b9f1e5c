"""Serve HTTP for the stand-ins."""

import asyncio

from aiohttp import web


async def serve(port, routes):
    """Answer at this port of the present process."""
    application = web.Application()
    application.add_routes(routes)
    runner = web.AppRunner(application, access_log=None)
    await runner.setup()
    await web.TCPSite(runner, port=port).start()


class OneAnswer(asyncio.Protocol):
    """A much cheaper server for health checks. `answer` returns status and text for the head of a request."""

    def __init__(self, answer):
        self._answer = answer

    def connection_made(self, transport):
        self._transport = transport

    def data_received(self, data):
        status, text = self._answer(data.decode())
        head = f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\nConnection: close"
        self._transport.write(f"{head}\r\n\r\n{text}".encode())
        self._transport.close()
