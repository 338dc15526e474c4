"""Actions that move replicas, and that elect a replica which is not in sync."""

import copy
import itertools
from enum import Enum, auto

from waiting import until

from .. import outages, raw_requests
from ..client import TIMEOUT_SECONDS
from ..moves import cluster_plan, run_plan, topic_plan
from ..outages import Ending, Interruption
from ..session import Session, require
from ..steps import Step
from ..traits import Trait
from .records import can_trim, trim_partition, wait_for_cleaner

MAX_REPLICAS = 3


class Removal(Enum):
    """Ways in which a leader removes records while it is the only replica in sync."""

    NONE = auto()
    TRIM = auto()
    COMPACTION = auto()


def reassign(session: Session, step: Step) -> None:
    """Moves a topic to all brokers but one."""
    session.topic(step)
    nodes = session.model.nodes
    excluded = nodes.faulty or step.pick(sorted(nodes.brokers))
    run_plan(session, topic_plan(session, step.topic, sorted(nodes.brokers - {excluded})))


def move(session: Session, step: Step) -> None:
    """Starts to move a topic to any brokers, which can change its replication factor."""
    session.topic(step)
    replicas, interruption = step.pick(itertools.product(_replica_lists(session), Interruption))
    run_plan(session, topic_plan(session, step.topic, replicas), waits=False)
    outages.interrupt(session, interruption)


def cancel_move(session: Session, step: Step) -> None:
    """Writes during a move that waits for a stopped broker, and cancels it."""
    outages.heal(session)
    topic = session.topic(step)
    spare_brokers = session.model.nodes.brokers - set(topic.partitions[0].replicas)
    require(spare_brokers)
    stopped = max(spare_brokers)
    require(all(partition.replicas != [stopped] for partition in topic.partitions))
    outages.end_node(session, stopped, Ending.STOP)

    replicas = [*step.pick(_replica_lists(session)), stopped]
    error = raw_requests.start_reassignment(session.cluster.bootstrap.split(",")[0], step.topic, replicas)
    assert error == 0, f"cannot move {step.topic}-0 to {replicas}: error {error}"
    session.write(step.topic)

    session.change("reassign", "cancel", "--all")
    session.check()


def elect_unclean(session: Session, step: Step) -> None:
    """Writes to one replica alone, and elects the other. The first must discard these records when it returns."""
    require(not session.model.transactions)
    outages.heal(session)
    ahead = session.topic(step).partitions[0].replicas[0]
    behind = max(session.model.nodes.brokers - {ahead})
    # After the election, the new leader has fewer or more records than the old one.
    later_writes, ending, removal, interruption = step.pick(itertools.product((1, 3), Ending, Removal, Interruption))
    _isolate(session, step.topic, [ahead, behind])

    outages.end_node(session, behind, ending)
    surviving = copy.deepcopy(session.model.topics[step.topic])
    _write_doomed_records(session, step.topic, removal)

    session.dev(ending, ahead)
    session.dev("start", behind)
    session.model.nodes.stopped = ahead
    session.model.topics[step.topic] = surviving
    _elect(session, step.topic, behind)

    for _ in range(later_writes):
        session.write(step.topic)
    if removal is Removal.TRIM and can_trim(session, step.topic):
        # As in Kafka, the old leader does not fetch the records before its own start offset again.
        trim_partition(session, step.topic, 0, surviving.partitions[0].end_offset - 1)

    if interruption is not Interruption.NONE:
        outages.interrupt(session, interruption)
    # The old leader takes over, and must have the same records.
    outages.end_node(session, behind, Ending.STOP)


def _replica_lists(session: Session) -> list[list[int]]:
    brokers = sorted(session.model.nodes.healthy)
    return [list(replicas) for count in range(1, MAX_REPLICAS + 1) for replicas in itertools.permutations(brokers, count)]


def _isolate(session: Session, topic: str, pair: list[int]) -> None:
    """Moves a topic to two brokers, and gives a third replica to every other partition that has only these."""
    third = min(session.model.nodes.brokers - set(pair))
    plan = cluster_plan(session, lambda replicas: [*replicas, third] if set(replicas) == set(pair) else replicas)
    run_plan(session, plan | topic_plan(session, topic, pair))


def _write_doomed_records(session: Session, name: str, removal: Removal) -> None:
    # With the usual keys, compaction would remove values that must survive, as it does in Kafka.
    session.write(name, session.new_records(name, key_prefix="doomed-"))

    topic = session.model.topics[name]
    if removal is Removal.TRIM and can_trim(session, name):
        trim_partition(session, name, 0, topic.partitions[0].end_offset - 1)
    if removal is Removal.COMPACTION and topic.has_policy("compact") and Trait.FAST_CLEANUP in session.traits:
        wait_for_cleaner(session, name, "doomed-filler")


def _elect(session: Session, topic: str, leader: int) -> None:
    def is_elected() -> bool:
        session.cluster.admin("partition", "leaders", "elect", "--unclean", "-t", topic, "--yes", check=False)
        return all(placement.leader == leader for (name, _), placement in session.admin.layout().partitions.items() if name == topic)

    session.connect()
    # An election needs a quorum again, and a controller that has fenced the old leader and unfenced the new one.
    until(f"broker {leader} leads {topic}", is_elected, TIMEOUT_SECONDS, poll=0.2)
    session.check()
