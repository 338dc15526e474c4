"""A proxy in front of a cluster that keeps the first request of each API and version."""

import socket
import struct

from proxy import Proxy


class Recorder(Proxy):
    def __init__(self, bootstrap):
        super().__init__(bootstrap)
        self._hostname = socket.gethostname().encode()
        # By API key and version: the frame without its length.
        self.frames = {}

    async def on_request(self, request):
        # Some clients put the name of the machine into their client id.
        anonymous = request.replace(self._hostname, b"h" * len(self._hostname))
        self.frames.setdefault(struct.unpack(">hh", request[:4]), anonymous)
