"""Performs the steps of a history on a real cluster, one after the other."""

import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field

from cluster import Cluster
from confluent_kafka import KafkaException

from .actions import directories, groups, nodes, process, records, replicas, settings, topics, transactions
from .session import NotApplicable, Session
from .steps import Action, History, Step
from .traits import start_options

FUNCTIONS: dict[Action, Callable[[Session, Step], None]] = {
    action: getattr(module, action)
    for module in (directories, groups, nodes, process, records, replicas, settings, topics, transactions)
    for action in Action
    if hasattr(module, action)
}


@dataclass(frozen=True)
class Failure:
    # The history up to the step that failed.
    history: History
    error: Exception
    cluster_report: str


@dataclass
class Outcome:
    skipped: list[Step] = field(default_factory=list)
    failure: Failure | None = None


def run_history(history: History, settle_seconds: int) -> Outcome:
    """Runs a history on a new cluster, which has `settle_seconds` to agree with the model at each check."""
    outcome = Outcome()
    with Cluster("histories", *start_options(history.traits)) as cluster:
        # The cluster must remember its options.
        cluster.options = ()
        session = Session(cluster, history.traits, settle_seconds)

        for count, step in enumerate(history.steps, start=1):
            try:
                FUNCTIONS[step.action](session, step)
            except NotApplicable:
                outcome.skipped.append(step)
            except (AssertionError, KafkaException, OSError, subprocess.TimeoutExpired) as error:
                outcome.failure = Failure(History(history.traits, history.steps[:count]), error, cluster.report())
                break
    return outcome
