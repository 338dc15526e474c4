"""Runs the program as `python -m kr_kafka` or `kr-kafka`."""

import os
import sys

from .program import find_program


def main() -> None:
    os.execv(find_program(), ["kr", *sys.argv[1:]])


if __name__ == "__main__":
    main()
