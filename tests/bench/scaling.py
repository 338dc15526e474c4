"""Shared parts of the benchmarks that compare the CPU time of a node of `kr dev` at two sizes.

A benchmark lists its cases and calls `print_table`. Needs Linux and `tests/interop/install`.
"""

import itertools
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

os.environ.setdefault("KR_INTEROP_CACHE", os.path.expanduser("~/.cache/kr-interop"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "interop/suites"))

from cluster import Cluster  # noqa: E402
from compared_broker import Connection, error_codes, schemas  # noqa: E402
from proxy import addresses  # noqa: E402
from waiting import until  # noqa: E402

SCHEMAS = schemas()
# The controller accepts 10,000 records at once.
CREATED_AT_ONCE = 2000
# Names with a dot need the check for collisions, and a config has a record of its own.
NAME = "shop.orders-{}"
CONFIGS = [{"Name": "retention.ms", "Value": "3600000"}]
HOUR_MS = 3_600_000
COORDINATOR_LOAD_IN_PROGRESS = 14


class Node:
    """Connection to a cluster of one node."""

    def __init__(self, cluster: Any) -> None:
        self.pid: int = cluster.status()["pid"]
        self.connection = Connection(addresses(cluster.bootstrap)[0], SCHEMAS, 300)
        self.numbers = itertools.count()

    def cpu_ms(self) -> float:
        # Linux derives the CPU clock of a process from its id.
        return time.clock_gettime((~self.pid << 3) | 2) * 1000

    def cost(self, action: Callable[[], object]) -> float:
        before = self.cpu_ms()
        action()
        return self.cpu_ms() - before

    def ask(self, api: str, version: int, fields: dict[str, Any]) -> Any:
        response = self.connection.ask(api, version, fields)
        assert error_codes(response) <= {0}, response
        return response

    def create(self, count: int = 1, partitions: int = 1) -> list[str]:
        names = [NAME.format(next(self.numbers)) for _ in range(count)]
        topics = [{"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": CONFIGS} for name in names]
        self.ask("CreateTopics", 4, {"Topics": topics, "TimeoutMs": HOUR_MS})
        return names

    def wait_for_coordinator(self, group: str) -> None:
        find = {"KeyType": 0, "CoordinatorKeys": [group]}
        until("the group has a coordinator", lambda: error_codes(self.connection.ask("FindCoordinator", 6, find)) <= {0})

        probe = {"GroupIds": [group]}
        until(
            "the coordinator has loaded",
            lambda: COORDINATOR_LOAD_IN_PROGRESS not in error_codes(self.connection.ask("ConsumerGroupDescribe", 0, probe)),
        )


Workload = Callable[[Node], float]


class Case(NamedTuple):
    """Row of the table. Each workload gets a new cluster, and returns the CPU time in ms."""

    name: str
    small: Workload
    large: Workload
    # Further options of `kr dev up`.
    options: tuple[str, ...] = ()


def measure(workload: Workload, options: Iterable[str] = ()) -> float:
    with Cluster("scaling", "-n", "1", *options) as cluster:
        return workload(Node(cluster))


def print_header() -> None:
    print("| CPU time | small | large | ratio |\n|---|--:|--:|--:|")


def print_row(name: str, pairs: Iterable[tuple[float, float]]) -> None:
    """Prints the medians of the small and the large size, from one pair for each round."""
    small, large = (statistics.median(times) for times in zip(*pairs, strict=True))
    print(f"| {name} | {small:.4g} ms | {large:.4g} ms | {large / small:.1f} |", flush=True)


def print_table(cases: Iterable[Case], rounds: int) -> None:
    print_header()
    for case in cases:
        print_row(case.name, [(measure(case.small, case.options), measure(case.large, case.options)) for _ in range(rounds)])
