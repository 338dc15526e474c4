"""Traits of the cluster on which a history runs, and their options for `kr dev up`."""

from enum import StrEnum, auto


class Trait(StrEnum):
    SEPARATE_CONTROLLERS = auto()
    DYNAMIC_QUORUM = auto()
    TWO_LOG_DIRS = auto()
    SCHEMA_REGISTRY = auto()
    FAST_CLEANUP = auto()
    FREQUENT_SNAPSHOTS = auto()
    EARLY_EXPIRY = auto()
    RELEASE_3_9 = auto()
    RELEASE_4_0 = auto()
    RELEASE_4_2 = auto()


# Metadata versions, oldest first. A cluster without one of these traits has the newest.
OLD_RELEASES = {Trait.RELEASE_3_9: "3.9", Trait.RELEASE_4_0: "4.0", Trait.RELEASE_4_2: "4.2"}
RELEASES = (*OLD_RELEASES.values(), "4.4")
# With `EARLY_EXPIRY`. Kafka allows no shorter retention.
OFFSET_RETENTION_MINUTES = 1

COMMON_SETTINGS = (
    # With two replicas, a partition can move, and accepts writes while a node is down.
    "default.replication.factor=2",
    "offsets.topic.replication.factor=2",
    "transaction.state.log.replication.factor=2",
    "share.coordinator.state.topic.replication.factor=2",
    "min.insync.replicas=1",
    "transaction.state.log.min.isr=1",
    "share.coordinator.state.topic.min.isr=1",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "share.coordinator.state.topic.num.partitions=1",
    "auto.create.topics.enable=false",
    "log.cleaner.backoff.ms=100",
)
SETTINGS = {
    Trait.FAST_CLEANUP: (
        "log.roll.ms=300",
        "log.cleaner.min.cleanable.ratio=0.01",
        "log.cleaner.delete.retention.ms=100",
        "log.retention.check.interval.ms=500",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
        "share.coordinator.snapshot.update.records.per.snapshot=2",
        "share.coordinator.state.topic.prune.interval.ms=1000",
    ),
    Trait.FREQUENT_SNAPSHOTS: (
        "metadata.log.max.record.bytes.between.snapshots=1500",
        "metadata.log.segment.ms=1000",
        "metadata.max.retention.bytes=1",
    ),
    Trait.EARLY_EXPIRY: (
        f"offsets.retention.minutes={OFFSET_RETENTION_MINUTES}",
        "offsets.retention.check.interval.ms=1000",
        "producer.id.expiration.ms=15000",
        "producer.id.expiration.check.interval.ms=500",
        "transactional.id.expiration.ms=15000",
        "transaction.remove.expired.transaction.cleanup.interval.ms=500",
    ),
}
OPTIONS = {
    Trait.SEPARATE_CONTROLLERS: "--roles=separate",
    Trait.DYNAMIC_QUORUM: "--quorum=dynamic",
    Trait.TWO_LOG_DIRS: "--log-dirs=2",
    Trait.SCHEMA_REGISTRY: "--schema-registry=0",
} | {trait: f"--metadata-version={release}" for trait, release in OLD_RELEASES.items()}


def start_options(traits: list[Trait]) -> list[str]:
    settings = [*COMMON_SETTINGS, *(setting for trait in traits for setting in SETTINGS.get(trait, ()))]
    return [OPTIONS[trait] for trait in traits if trait in OPTIONS] + [f"--set={setting}" for setting in settings]
