"""Placements and throttles, their generators, and the rule that tells if a move is throttled (KIP-73)."""

from collections.abc import Iterator, Sequence
from random import Random
from typing import NamedTuple

BROKERS = (1, 2, 3)
PARTITIONS = 3
SIDES = ("leader", "follower")
# Resource types of the config APIs.
TOPIC = 2
BROKER = 4
# Rates in bytes per second. Standing rates are higher than both, so they never pass for the throttle of a run.
SLOW = 32 << 10
FAST = 10 << 20
STANDING_RATES = (50_000_000, 70_000_000)


class Partition(NamedTuple):
    topic: str
    number: int


class Resource(NamedTuple):
    kind: int
    name: str


class Move(NamedTuple):
    sources: frozenset[int]
    adding: frozenset[int]


Placement = dict[Partition, list[int]]
Throttles = dict[tuple[Resource, str], str]


def rate_config(broker: int, side: str) -> tuple[Resource, str]:
    return Resource(BROKER, str(broker)), f"{side}.replication.throttled.rate"


def list_config(topic: str, side: str) -> tuple[Resource, str]:
    return Resource(TOPIC, topic), f"{side}.replication.throttled.replicas"


def missing_throttles(partition: Partition, move: Move, limit: int, throttles: Throttles) -> Iterator[str]:
    """Describes each config that lets a move exceed the limit. Every source counts, because it can become the leader."""
    if not move.adding:
        return

    for side, brokers in (("leader", move.sources), ("follower", move.adding)):
        listed = throttles.get(list_config(partition.topic, side), "")
        for broker in sorted(brokers):
            if listed != "*" and f"{partition.number}:{broker}" not in listed.split(","):
                yield f"{partition}: the {side} list {listed!r} lacks broker {broker}"

            rate = throttles.get(rate_config(broker, side))
            if rate is None or int(rate) > limit:
                yield f"{partition}: broker {broker} has the {side} rate {rate} instead of {limit}"


def random_placement(random: Random, topics: Sequence[str]) -> Placement:
    placement: Placement = {}
    for topic in topics:
        factor = random.choice((1, 2))
        placement |= {Partition(topic, number): random.sample(BROKERS, factor) for number in range(PARTITIONS)}
    return placement


def random_target(random: Random, replicas: list[int]) -> list[int]:
    """Replaces one replica, and shuffles the order."""
    new = random.choice([broker for broker in BROKERS if broker not in replicas])
    kept = random.sample(replicas, len(replicas) - 1)
    return random.sample([new, *kept], len(replicas))


def random_throttles(random: Random, topics: Sequence[str]) -> Throttles:
    """Returns the standing throttles of a cluster: none, a few or many."""
    share = random.choice((0, 0.3, 0.7))
    entries = [f"{number}:{broker}" for number in range(PARTITIONS) for broker in BROKERS]

    throttles = {}
    for side in SIDES:
        for broker in BROKERS:
            throttles[rate_config(broker, side)] = str(random.choice(STANDING_RATES))
        for topic in topics:
            throttles[list_config(topic, side)] = random.choice(("*", ",".join(random.sample(entries, 3))))
    return {config: value for config, value in throttles.items() if random.random() < share}
