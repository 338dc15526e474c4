"""A proxy in front of a cluster, whose subclasses watch, delay or change requests and responses.

The proxy rewrites the broker addresses in responses, so clients connect only to its ports.
"""

import asyncio
import re
import struct
import threading
from collections.abc import Awaitable, Callable
from typing import Self

_HOSTS = rb"127\.0\.0\.1|localhost"


def addresses(bootstrap: str) -> list[tuple[str, int]]:
    """Returns the host and the port of each broker."""
    return [(host, int(port)) for host, port in (address.rsplit(":", 1) for address in bootstrap.split(","))]


class Proxy:
    """Context manager that listens on one port for each broker in `bootstrap`. Frames do not include their length."""

    def __init__(self, bootstrap: str) -> None:
        self._brokers = addresses(bootstrap)
        self._ports: dict[int, int] = {}
        self._loop = asyncio.new_event_loop()

    async def on_request(self, request: bytes) -> None:
        """Runs before the broker gets a request."""

    def rewrite_request(self, request: bytes) -> bytes:
        """Returns the request that the broker gets."""
        return request

    async def on_response(self, broker_port: int, request: bytes, response: bytes) -> bytes:
        """Returns the response that the client gets."""
        return response

    def __enter__(self) -> Self:
        self._servers = [self._loop.run_until_complete(self._listen(*broker)) for broker in self._brokers]
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in self._ports.values())
        pattern = b"|".join(re.escape(struct.pack(">i", port)) for port in self._ports)
        self._address = re.compile(b"(" + _HOSTS + b")(" + pattern + b")", re.DOTALL)
        self._thread = threading.Thread(target=self._loop.run_forever)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        asyncio.run_coroutine_threadsafe(self._close(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    async def _close(self) -> None:
        for server in self._servers:
            server.close()
        connections = asyncio.all_tasks() - {asyncio.current_task()}
        for connection in connections:
            connection.cancel()
        await asyncio.gather(*connections, return_exceptions=True)

    async def _listen(self, host: str, port: int) -> asyncio.Server:
        server = await asyncio.start_server(lambda reader, writer: self._serve(host, port, reader, writer), "127.0.0.1", 0)
        self._ports[port] = server.sockets[0].getsockname()[1]
        return server

    async def _serve(self, host: str, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        requests_by_correlation_id: dict[bytes, bytes] = {}

        async def pass_request(request: bytes) -> bytes:
            requests_by_correlation_id[request[4:8]] = request
            await self.on_request(request)
            return self.rewrite_request(request)

        async def pass_response(response: bytes) -> bytes:
            request = requests_by_correlation_id.pop(response[:4], b"")
            return self._address.sub(self._own_address, await self.on_response(port, request, response))

        try:
            broker_reader, broker_writer = await asyncio.open_connection(host, port)
            await asyncio.gather(_forward(reader, broker_writer, pass_request), _forward(broker_reader, writer, pass_response))
        except (asyncio.CancelledError, ConnectionError):
            writer.close()

    def _own_address(self, broker: re.Match[bytes]) -> bytes:
        return broker[1] + struct.pack(">i", self._ports[int.from_bytes(broker[2])])


async def _forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, change: Callable[[bytes], Awaitable[bytes]]) -> None:
    """Passes frames on until one side closes the connection."""
    try:
        while True:
            (length,) = struct.unpack(">i", await reader.readexactly(4))
            frame = await change(await reader.readexactly(length))
            writer.write(struct.pack(">i", len(frame)) + frame)
            await writer.drain()
    except (asyncio.IncompleteReadError, ConnectionError):
        pass
    finally:
        writer.close()
