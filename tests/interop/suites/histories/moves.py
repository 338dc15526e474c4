"""Reassigns partitions, for the actions that need their replicas on certain brokers."""

import json
from collections.abc import Callable

from .session import Session

Plan = dict[tuple[str, int], list[int]]


def topic_plan(session: Session, topic: str, replicas: list[int]) -> Plan:
    return {(topic, index): replicas for index in range(len(session.model.topics[topic].partitions))}


def cluster_plan(session: Session, target: Callable[[list[int]], list[int]]) -> Plan:
    """Returns a plan that maps the replicas of every partition, including those of internal topics."""
    current = {key: placement.replicas for key, placement in session.admin.layout().partitions.items()}
    return {key: target(replicas) for key, replicas in current.items() if target(replicas) != replicas}


def run_plan(session: Session, plan: Plan, *, waits: bool = True) -> None:
    if not plan:
        return

    moves = [{"topic": topic, "partition": index, "replicas": replicas} for (topic, index), replicas in plan.items()]
    document = json.dumps({"version": 1, "partitions": moves})
    session.cluster.admin("reassign", "run", "-", "--interval=100ms" if waits else "--no-wait", "--yes", stdin=document.encode())

    for key, partition in session.model.partitions().items():
        partition.replicas = plan.get(key, partition.replicas)
