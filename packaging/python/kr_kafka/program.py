"""Finds the program `kr` that was installed with this package."""

import functools
import os
from importlib import metadata
from pathlib import Path

NAME = "kr.exe" if os.name == "nt" else "kr"


class KrError(Exception):
    """`kr` has failed. The message is its own."""


def find_program() -> str:
    """Returns the path in the variable `KR_BIN`, or that of the installed program."""
    return os.environ.get("KR_BIN") or installed_program()


@functools.cache
def installed_program() -> str:
    recorded = [Path(file.locate()) for file in metadata.files("kr-kafka") or [] if file.name == NAME]
    # `pip install --target` records a path from before it has moved the file.
    for path in [Path(__file__).parents[1] / "bin" / NAME, *recorded]:
        if path.is_file():
            return str(path.resolve())
    raise KrError("the program kr is missing; install kr-kafka again, or set KR_BIN to its path")
