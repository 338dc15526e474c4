"""Runs the steps of ../scenario.toml that a client library offers and prints the result of each as a line of JSON.

A client is a class with one method per step, in the order in which they run; `create_topics` is the step
`create-topics`. A method fails by raising.
"""

import asyncio
import inspect
import json
import sys
import time
from collections.abc import Awaitable, Callable, Iterable

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
ACKS = ("all", "1", "0")
VALUE = b"twenty bytes of value" * 10
HEADERS = [("trace", b"\x00\x01"), ("empty", b"")]
PARTITIONS = 3
# The time of the record with headers, in milliseconds. The tombstone is one second later.
STARTED = int(time.time() * 1000) - 60_000


class Lacking(Exception):
    """This release of the library has no such call."""


def run(client: object) -> None:
    """Runs every step of a client; a step that fails does not stop the others."""
    loop = asyncio.new_event_loop()
    for name, method in vars(type(client)).items():
        if name.startswith("_") or not callable(method):
            continue
        began = time.monotonic()
        error = None
        try:
            result = method(client)
            if inspect.isawaitable(result):
                loop.run_until_complete(asyncio.wait_for(result, 60))
        except Lacking:
            continue
        except Exception as failure:
            error = f"{type(failure).__name__}: {failure}"
        seconds = round(time.monotonic() - began, 3)
        step = {"step": name.replace("_", "-"), "seconds": seconds, "error": error}
        print(json.dumps(step), flush=True)


def arguments() -> tuple[str, str]:
    """The bootstrap servers, and the prefix of every topic and group."""
    bootstrap, prefix = sys.argv[1:]
    return bootstrap, prefix


def equal(expected: object, actual: object, what: str = "result") -> None:
    """Fails unless both are the same."""
    if expected != actual:
        raise AssertionError(f"{what} is {actual!r}, expected {expected!r}")


def until(what: str, condition: Callable[[], bool], seconds: float = 20) -> None:
    """Polls a condition that the cluster meets a moment after its answer, such as new metadata on every broker."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s until {what}")
        time.sleep(0.02)


async def until_async(what: str, condition: Callable[[], Awaitable[bool]], seconds: float = 20) -> None:
    """`until` for a condition that is a coroutine."""
    deadline = time.monotonic() + seconds
    while not await condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s until {what}")
        await asyncio.sleep(0.02)


def check_records(records: Iterable[tuple[int | None, bytes | None, bytes | None, object]], codecs: Iterable[str]) -> None:
    """Compares (partition, key, value, headers) of every record in the topic with what the produce steps wrote."""
    found: dict[int | None, list[object]] = {partition: [] for partition in range(PARTITIONS)}
    for partition, key, value, headers in records:
        found[partition].append((key, value, list(headers) if isinstance(headers, (list, tuple)) else []))
    # A producer with acks=0 does not wait, so the next one may overtake it.
    written = [f"{codec}/{acks}".encode() for codec in codecs for acks in ACKS]
    compressed: list[tuple[bytes, bytes, list[object]]] = sorted((key, VALUE, []) for key in written)
    equal(compressed, sorted(found[0], key=repr), "partition 0")
    equal([(str(number).encode(), VALUE, []) for number in range(10)], found[1], "partition 1")
    equal([(b"headers", VALUE, HEADERS), (b"deleted", None, [])], found[2], "partition 2")
