"""Runs the program as `python -m kr_kafka` or `kr-kafka`."""

import os
import signal
import subprocess
import sys

from .program import find_program


def main() -> None:
    if os.name == "nt":
        # Windows cannot replace a process. Its console sends Ctrl-C to the child too.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call([find_program(), *sys.argv[1:]]))
    os.execv(find_program(), ["kr", *sys.argv[1:]])


if __name__ == "__main__":
    main()
