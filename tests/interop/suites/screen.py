"""Runs `kr tui` in a pseudoterminal."""

import contextlib
import os
import pty
import re
import select
import subprocess
import termios

from apache_cluster import KR
from waiting import POLL, until


class Screen(contextlib.ExitStack):
    """Starts the screen with these options. Leaving the context kills it."""

    def __init__(self, options, env):
        super().__init__()
        self._terminal, theirs = pty.openpty()
        self.callback(os.close, self._terminal)
        self.callback(os.close, theirs)
        termios.tcsetwinsize(theirs, (50, 200))
        process = subprocess.Popen([KR, "tui", "--no-record", *options], stdin=theirs, stdout=theirs, env=env | {"TERM": "xterm"})
        self.callback(process.wait)
        self.callback(process.kill)
        self._shown = bytearray()

    def press(self, keys):
        """Sends the bytes of keys."""
        os.write(self._terminal, keys)

    def wait_for(self, text):
        """Waits until a text has been drawn."""

        def is_drawn():
            if select.select([self._terminal], [], [], POLL)[0]:
                self._shown.extend(os.read(self._terminal, 65536))
            # The screen moves the cursor instead of printing spaces.
            return text.replace(" ", "").encode() in re.sub(rb"\x1b\[[0-9;?]*[A-Za-z]| ", b"", self._shown)

        until(f"the screen shows {text}", is_drawn, 20, state=lambda: bytes(self._shown[-2000:]))
