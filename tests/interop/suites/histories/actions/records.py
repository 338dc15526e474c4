"""Actions that write records, and that remove them by a trim, by retention or by compaction."""

from waiting import until

from ..client import TIMEOUT_SECONDS, NewRecord
from ..session import KEYS, Session, require
from ..steps import Step
from ..traits import Trait

# Longer than a segment stays active, so that each filler closes one.
FILLER_INTERVAL_SECONDS = 0.35


def write(session: Session, step: Step) -> None:
    session.topic(step)
    session.write(step.topic)


def write_tombstones(session: Session, step: Step) -> None:
    partitions = range(len(session.topic(step).partitions))
    keys = [str((step.choice + number) % KEYS) for number in range(KEYS // 2)]
    session.write(step.topic, [NewRecord(index, key, None) for index in partitions for key in keys])


def trim(session: Session, step: Step) -> None:
    index, partition = step.pick(enumerate(session.topic(step).partitions))
    require(partition.records and can_trim(session, step.topic))
    trim_partition(session, step.topic, index, step.pick(reversed(partition.records)).offset + 1)


def purge(session: Session, step: Step) -> None:
    """Empties a topic by a short retention, and takes that back."""
    topic = session.topic(step)
    require(Trait.FAST_CLEANUP in session.traits and not session.model.is_restored)
    require(can_trim(session, step.topic) and session.model.nodes.faulty is None)

    keys = [(step.topic, index) for index in range(len(topic.partitions))]
    previous = topic.configs.get("retention.ms")
    session.configure_topic(step.topic, "retention.ms", "1")
    until(f"{step.topic} is empty", lambda: all(start == end for start, end in session.client.read_watermarks(keys)), TIMEOUT_SECONDS)
    session.configure_topic(step.topic, "retention.ms", previous)

    for partition, (start, _) in zip(topic.partitions, session.client.read_watermarks(keys)):
        assert start >= partition.end_offset, f"{step.topic} starts at offset {start} after a purge up to {partition.end_offset}"
        partition.trim(start)


def compact(session: Session, step: Step) -> None:
    """Waits for two passes of the cleaner. The first removes old values, and the second can remove tombstones."""
    topic = session.topic(step)
    # The cleaner stops at an open transaction.
    require(Trait.FAST_CLEANUP in session.traits and not session.model.is_in_transaction(step.topic))
    if not topic.has_policy("compact"):
        session.configure_topic(step.topic, "cleanup.policy", "compact,delete")

    for _ in range(2):
        wait_for_cleaner(session, step.topic, "filler")
    session.check_content()


def can_trim(session: Session, topic: str) -> bool:
    model = session.model
    # As in Kafka, a trim would wait for the replica in a failed directory.
    return model.topics[topic].has_policy("delete") and not model.is_in_transaction(topic) and model.nodes.degraded is None


def trim_partition(session: Session, topic: str, index: int, offset: int) -> None:
    session.change("topic", "trim", topic, "-p", index, "--to", offset)
    session.model.topics[topic].partitions[index].trim(offset)


def wait_for_cleaner(session: Session, topic: str, key: str) -> None:
    """Writes to partition 0 with one key, until the cleaner has removed the first of these records."""

    def write_filler() -> int:
        return session.write(topic, [NewRecord(0, key, f"filler-{next(session.numbers)}")])[0][0].offset

    def is_removed(offset: int) -> bool:
        write_filler()
        return all(record.offset != offset for record in session.client.read_logs([(topic, 0)])[topic, 0].records)

    first = write_filler()
    until(f"{topic}-0 is compacted up to offset {first}", lambda: is_removed(first), TIMEOUT_SECONDS, poll=FILLER_INTERVAL_SECONDS)
