"""Stops and starts nodes and the process of a cluster, for the actions that need an outage."""

from enum import StrEnum, auto

from .session import Session
from .traits import Trait

DELETE_RETENTION = "log.cleaner.delete.retention.ms"


class Ending(StrEnum):
    """The commands of `kr dev` that end a node."""

    STOP = auto()
    KILL = auto()


class Interruption(StrEnum):
    """Events that can hit the process of the cluster while an operation is under way."""

    NONE = auto()
    RESTART = auto()
    CRASH = auto()


def prepare_outage(session: Session) -> None:
    """Heals the previous fault, and keeps tombstones and transaction markers until the next one is healed.

    As in Kafka, a replica misses them if it is away for longer than `delete.retention.ms`.
    """
    heal(session)
    if Trait.FAST_CLEANUP in session.traits:
        session.change("broker", "config", "set", f"{DELETE_RETENTION}=86400000", "--default")


def end_node(session: Session, node: int, ending: Ending) -> None:
    prepare_outage(session)
    session.dev(ending, node)
    session.model.nodes.stopped = node
    session.check()


def heal(session: Session) -> None:
    if session.model.nodes.faulty is not None:
        session.dev("heal", "--wait", "60s")
        check_recovery(session)


def interrupt(session: Session, interruption: Interruption) -> None:
    """Replaces the process, if the interruption says so. In any case, checks the cluster."""
    if interruption is Interruption.NONE:
        session.check()
        return

    replace_process(session, interruption)
    check_recovery(session)


def replace_process(session: Session, interruption: Interruption) -> None:
    if interruption is Interruption.CRASH:
        session.cluster.crash()
    else:
        session.cluster.down()
    session.cluster.up()


def check_recovery(session: Session) -> None:
    """Checks the cluster after a step that has started all nodes and undone all faults."""
    nodes = session.model.nodes
    had_outage = nodes.faulty is not None
    nodes.stopped = nodes.degraded = None
    session.check()

    if had_outage and Trait.FAST_CLEANUP in session.traits:
        session.change("broker", "config", "unset", DELETE_RETENTION, "--default")
