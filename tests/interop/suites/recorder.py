"""A proxy in front of a cluster that keeps the first request of each API and version.

The proxy rewrites the broker addresses in responses, so clients connect only to its ports.
"""

import asyncio
import re
import socket
import struct
import threading

_HOSTS = rb"127\.0\.0\.1|localhost"


class Recorder:
    """Context manager that listens on one port for each broker in `bootstrap`."""

    def __init__(self, bootstrap):
        self._brokers = [(host, int(port)) for host, port in (place.rsplit(":", 1) for place in bootstrap.split(","))]
        self._ports = {}
        self._loop = asyncio.new_event_loop()
        self._hostname = socket.gethostname().encode()
        # By API key and version: the frame without its length.
        self.frames = {}

    def __enter__(self):
        self._servers = [self._loop.run_until_complete(self._listen(*broker)) for broker in self._brokers]
        self.bootstrap = ",".join(f"127.0.0.1:{port}" for port in self._ports.values())
        pattern = b"|".join(re.escape(struct.pack(">i", port)) for port in self._ports)
        self._address = re.compile(b"(" + _HOSTS + b")(" + pattern + b")", re.DOTALL)
        self._thread = threading.Thread(target=self._loop.run_forever)
        self._thread.start()
        return self

    def __exit__(self, *_):
        asyncio.run_coroutine_threadsafe(self._close(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    async def _close(self):
        for server in self._servers:
            server.close()
        connections = asyncio.all_tasks() - {asyncio.current_task()}
        for connection in connections:
            connection.cancel()
        await asyncio.gather(*connections, return_exceptions=True)

    async def _listen(self, host, port):
        async def connected(reader, writer):
            upstream_reader, upstream_writer = await asyncio.open_connection(host, port)
            requests = self._forward(reader, upstream_writer, self._keep)
            responses = self._forward(upstream_reader, writer, self._replace_addresses)
            try:
                await asyncio.gather(requests, responses)
            except asyncio.CancelledError:
                writer.close()

        server = await asyncio.start_server(connected, "127.0.0.1", 0)
        self._ports[port] = server.sockets[0].getsockname()[1]
        return server

    async def _forward(self, reader, writer, change):
        """Passes frames on until one side closes the connection."""
        try:
            while True:
                (length,) = struct.unpack(">i", await reader.readexactly(4))
                frame = change(await reader.readexactly(length))
                writer.write(struct.pack(">i", len(frame)) + frame)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    def _keep(self, frame):
        # Some clients put the name of the machine into their client id.
        anonymous = frame.replace(self._hostname, b"h" * len(self._hostname))
        self.frames.setdefault(struct.unpack(">hh", frame[:4]), anonymous)
        return frame

    def _replace_addresses(self, frame):
        port = lambda found: found[1] + struct.pack(">i", self._ports[struct.unpack(">i", found[2])[0]])
        return self._address.sub(port, frame)
