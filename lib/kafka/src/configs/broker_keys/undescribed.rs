//! Broker keys that DescribeConfigs does not list by default: Kafka's internal ones (`ConfigDef.defineInternal`), those
//! of its standard authorizer, and those that only `kr dev` has.

use super::row::{inert, key, ruled};
use crate::configs::key::{Key, Kind, Rule, Update};

/// Keys that a node accepts at startup but does not describe.
#[rustfmt::skip]
pub static UNDESCRIBED_BROKER_KEYS: [Key; 33] = [
    key("allow.everyone.if.no.acl.found", Kind::Boolean, Some("false"), Update::ReadOnly, "Allows everyone to use a resource that has no ACLs."),
    ruled(inert("controller.performance.always.log.threshold.ms", Kind::Long, Some("2000"), Update::ReadOnly, "Duration from which an event of the controller is logged."), Rule::AtLeast(0)),
    ruled(inert("controller.performance.sample.period.ms", Kind::Long, Some("60000"), Update::ReadOnly, "Interval between log lines about the performance of the controller."), Rule::AtLeast(100)),
    inert("group.consumer.assignor.offload.enable", Kind::Boolean, Some("true"), Update::ClusterWide, "Computes assignments of consumer groups in the background."),
    ruled(inert("group.consumer.regex.refresh.interval.ms", Kind::Int, Some("600000"), Update::ReadOnly, "Interval between searches for topics that match subscribed patterns."), Rule::AtLeast(10_000)),
    inert("group.share.assignor.offload.enable", Kind::Boolean, Some("true"), Update::ClusterWide, "Computes assignments of share groups in the background."),
    inert("group.share.dlq.manager.class.name", Kind::String, Some("org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager"), Update::ReadOnly, "Class that writes dead letters."),
    ruled(key("group.share.initialize.retry.interval.ms", Kind::Int, Some("30000"), Update::ReadOnly, "Time after which the initialization of a share partition is tried again."), Rule::AtLeast(1)),
    inert("group.share.persister.class.name", Kind::String, Some("org.apache.kafka.server.share.persister.DefaultStatePersister"), Update::ReadOnly, "Class that stores the state of share groups."),
    ruled(inert("group.streams.acceptable.recovery.lag", Kind::Long, Some("10000"), Update::ReadOnly, "Lag up to which a member can take over an active task."), Rule::AtLeast(0)),
    inert("group.streams.assignor.offload.enable", Kind::Boolean, Some("true"), Update::ClusterWide, "Computes assignments of streams groups in the background."),
    ruled(inert("group.streams.max.warmup.replicas", Kind::Int, Some("20"), Update::ReadOnly, "Maximum of the warm-up replicas that a streams group may set."), Rule::AtLeast(0)),
    ruled(inert("group.streams.min.task.offset.interval.ms", Kind::Int, Some("15000"), Update::ReadOnly, "Minimum of the interval for task offsets that a streams group may set."), Rule::AtLeast(1)),
    ruled(inert("group.streams.num.warmup.replicas", Kind::Int, Some("2"), Update::ReadOnly, "Number of warm-up replicas of a streams group."), Rule::AtLeast(0)),
    ruled(inert("group.streams.task.offset.interval.ms", Kind::Int, Some("60000"), Update::ReadOnly, "Interval at which members report the offsets of their tasks."), Rule::AtLeast(1)),
    inert("internal.metadata.delete.delay.millis", Kind::Long, Some("60000"), Update::ReadOnly, "Delay before a file of the metadata log is deleted."),
    inert("internal.metadata.log.segment.bytes", Kind::Int, None, Update::ReadOnly, "Size of a segment of the metadata log, without a lower limit."),
    inert("internal.metadata.max.batch.size.in.bytes", Kind::Int, Some("8388608"), Update::ReadOnly, "Maximum size of a batch in the metadata log."),
    key("kr.quotas.enforce", Kind::Boolean, Some("false"), Update::ReadOnly, "Enforces quotas. True by default with TLS, SASL or an authorizer. Only in kr dev."),
    key("kr.zookeeper.compatible", Kind::Boolean, Some("false"), Update::ReadOnly, "Answers LEADER_NOT_AVAILABLE for a topic that is being created, as in ZooKeeper mode. Only in kr dev."),
    ruled(inert("log.initial.task.delay.ms", Kind::Long, Some("30000"), Update::ReadOnly, "Delay before the first periodic tasks of the logs."), Rule::AtLeast(0)),
    ruled(key("producer.id.expiration.check.interval.ms", Kind::Int, Some("600000"), Update::ReadOnly, "Interval between checks for expired producer ids."), Rule::AtLeast(1)),
    ruled(inert("remote.log.index.file.cache.ttl.ms", Kind::Long, Some("900000"), Update::ReadOnly, "Lifetime of an unused index from tiered storage."), Rule::AtLeast(-1)),
    ruled(inert("remote.log.manager.task.retry.backoff.max.ms", Kind::Long, Some("30000"), Update::ReadOnly, "Maximum pause before a task of tiered storage is tried again."), Rule::AtLeast(1)),
    ruled(inert("remote.log.manager.task.retry.backoff.ms", Kind::Long, Some("500"), Update::ReadOnly, "First pause before a task of tiered storage is tried again."), Rule::AtLeast(1)),
    ruled(inert("remote.log.manager.task.retry.jitter", Kind::Double, Some("0.2"), Update::ReadOnly, "Random part of the pause before a task of tiered storage is tried again."), Rule::Ratio(0.0, 0.5)),
    ruled(inert("server.max.startup.time.ms", Kind::Long, Some("9223372036854775807"), Update::ReadOnly, "Maximum duration of the start of a node."), Rule::AtLeast(0)),
    ruled(key("share.coordinator.cold.partition.snapshot.interval.ms", Kind::Int, Some("300000"), Update::ReadOnly, "Interval between snapshots of idle share partitions."), Rule::AtLeast(1)),
    ruled(key("share.coordinator.state.topic.prune.interval.ms", Kind::Int, Some("300000"), Update::ReadOnly, "Interval between deletions of outdated state of share groups."), Rule::AtLeast(1)),
    key("super.users", Kind::String, None, Update::ReadOnly, "Principals that may do everything, separated by semicolons."),
    ruled(key("unclean.leader.election.interval.ms", Kind::Long, Some("300000"), Update::ReadOnly, "Interval between unclean elections for topics that allow them."), Rule::AtLeast(1)),
    inert("unstable.api.versions.enable", Kind::Boolean, Some("false"), Update::ReadOnly, "Offers versions of APIs that are not released."),
    inert("unstable.feature.versions.enable", Kind::Boolean, Some("false"), Update::ReadOnly, "Offers feature levels that are not released."),
];
