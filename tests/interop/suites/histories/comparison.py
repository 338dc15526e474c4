"""Rules by which a cluster is compared with the model. Each function describes the ways in which the cluster is wrong. No I/O."""

from collections.abc import Iterator

from .model import Commit, Content, Layout, Model, Record
from .traits import OFFSET_RETENTION_MINUTES

# Uncertainty of the moment at which an offset expires.
EXPIRY_MARGIN_SECONDS = 10


def layout_differences(model: Model, actual: Layout) -> Iterator[str]:
    nodes = model.nodes
    if actual.brokers != nodes.brokers - {nodes.stopped}:
        yield f"the brokers are {actual.brokers} instead of {nodes.brokers - {nodes.stopped}}"

    expected_replicas = {key: set(partition.replicas) for key, partition in model.partitions().items()}
    replicas = {key: set(placement.replicas) for key, placement in actual.partitions.items() if not key[0].startswith("_")}
    if replicas != expected_replicas:
        yield f"the replicas are {replicas} instead of {expected_replicas}"

    for (topic, index), placement in actual.partitions.items():
        expected_isr = nodes.healthy & set(placement.replicas)
        # A degraded broker stays in sync with the partitions in its first directory.
        is_in_sync = placement.isr - {nodes.degraded} == expected_isr and placement.leader in placement.isr
        if expected_isr and not is_in_sync:
            yield f"{topic}-{index} has {placement} instead of a leader and the ISR {expected_isr}"


def content_differences(model: Model, actual: Content, now: float) -> Iterator[str]:
    yield from _offset_differences(model, actual, now)
    if actual.settings != model.settings:
        yield f"the cluster has {actual.settings} instead of {model.settings}"

    for name, topic in model.topics.items():
        if actual.topic_configs[name] != topic.configs:
            yield f"{name} has the configs {actual.topic_configs[name]} instead of {topic.configs}"

    for (name, index), partition in model.online_partitions().items():
        log = actual.logs[name, index]
        if log.start_offset != partition.start_offset:
            yield f"{name}-{index} starts at offset {log.start_offset} instead of {partition.start_offset}"
        for difference in record_differences(model.stable_records(name, index), log.records, partition.compacted_end):
            yield f"{name}-{index} {difference}"


def record_differences(expected: list[Record], actual: list[Record], compacted_end: int) -> Iterator[str]:
    """Before `compacted_end`, the cleaner may remove the older records of a key. It may remove a tombstone only after them."""
    newest_by_key = {record.key: record for record in expected if record.offset < compacted_end}
    required = {record for record in newest_by_key.values() if record.value is not None}
    required |= {record for record in expected if record.offset >= compacted_end}
    if lost := required - set(actual):
        yield f"has lost {len(lost)} of {len(required)} records, first {min(lost)}"
    if unexpected := set(actual) - set(expected):
        yield f"has {len(unexpected)} unexpected records, first {min(unexpected)}"
    if [record.offset for record in actual] != sorted({record.offset for record in actual}):
        yield "returns records twice or out of order"

    actual_values = {record.key: record.value for record in actual if record.offset < compacted_end}
    for key, newest in newest_by_key.items():
        if newest.value is None and actual_values.get(key) is not None:
            yield f"has the value {actual_values[key]} for the deleted key {key}"


def may_have_expired(model: Model, commit: Commit, now: float) -> bool:
    return model.has_early_expiry and now - commit.seconds > OFFSET_RETENTION_MINUTES * 60 - EXPIRY_MARGIN_SECONDS


def _must_have_expired(model: Model, commit: Commit, now: float) -> bool:
    # An open transaction keeps the offsets that it may replace.
    is_paused = model.is_restored or bool(model.transactions)
    return not is_paused and may_have_expired(model, commit, now - 2 * EXPIRY_MARGIN_SECONDS)


def _offset_differences(model: Model, actual: Content, now: float) -> Iterator[str]:
    for key in sorted(actual.committed_offsets.keys() | model.commits.keys()):
        commit = model.commits.get(key)
        allowed: set[int | None] = set()
        if commit is None or may_have_expired(model, commit, now):
            allowed.add(None)
        if commit is not None and not _must_have_expired(model, commit, now):
            allowed.add(commit.offset)

        if actual.committed_offsets.get(key) not in allowed:
            yield f"{key} has the offset {actual.committed_offsets.get(key)} instead of one of {allowed}"
