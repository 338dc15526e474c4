"""Shared parts of the benchmarks that compare the CPU time of a node of `kr dev` at two sizes.

A benchmark lists its cases and calls `print_table`. Needs Linux and `tests/interop/install`.
"""

import itertools
import os
import pathlib
import ssl
import statistics
import sys
import time
from collections.abc import Callable, Iterable
from functools import partial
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
TIMEOUT_SECONDS = 300
COORDINATOR_LOAD_IN_PROGRESS = 14


class AuthenticatedConnection(Connection):  # type: ignore[misc]
    """Connection to a cluster that was started with `--secure plain`."""

    def __init__(self, address: tuple[str, int], security_dir: pathlib.Path, user: str) -> None:
        super().__init__(address, SCHEMAS, TIMEOUT_SECONDS)
        self._stream.close()  # type: ignore[has-type]
        context = ssl.create_default_context(cafile=security_dir / "ca.pem")
        self.socket: ssl.SSLSocket = context.wrap_socket(self.socket, server_hostname=address[0])
        self._stream = self.socket.makefile("rb")

        password = (security_dir / "users" / user / "password").read_text().strip()
        self.ask("SaslHandshake", 1, {"Mechanism": "PLAIN"})
        response = self.ask("SaslAuthenticate", 2, {"AuthBytes": f"\0{user}\0{password}".encode()})
        assert response["ErrorCode"] == 0, response


class Node:
    """Connection to the first node of a cluster. All nodes share one process. Only secured clusters know users."""

    def __init__(self, cluster: Any, user: str = "admin") -> None:
        status = cluster.status()
        self.cluster = cluster
        self.pid: int = status["pid"]
        self.user = user
        self.security_dir = pathlib.Path(status["data_dir"]) / "security" if status["secure"] else None
        self.numbers = itertools.count()
        self.connect(addresses(cluster.bootstrap)[0])

    def connect(self, address: tuple[str, int]) -> None:
        """Replaces the connection."""
        if self.security_dir:
            self.connection = AuthenticatedConnection(address, self.security_dir, self.user)
        else:
            self.connection = Connection(address, SCHEMAS, TIMEOUT_SECONDS)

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
    brokers: int = 1


def measure(workload: Workload, options: Iterable[str] = (), brokers: int = 1) -> float:
    with Cluster("scaling", "-n", str(brokers), *options) as cluster:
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
        run = partial(measure, options=case.options, brokers=case.brokers)
        print_row(case.name, [(run(case.small), run(case.large)) for _ in range(rounds)])
