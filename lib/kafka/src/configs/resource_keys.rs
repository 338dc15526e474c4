//! Config keys of groups and client metrics subscriptions.
//!
//! Keys of protocols that are not supported are accepted but have no effect.

use super::key::{Key, Kind, Rule, Update};

const fn key(name: &'static str, kind: Kind, default: &'static str, rule: Rule, doc: &'static str) -> Key {
    let default = Some(default);
    Key { name, kind, default, update: Update::ClusterWide, synonyms: &[], rule, has_effect: false, doc }
}

/// Returns a key that has an effect on the group coordinators.
const fn served(key: Key) -> Key {
    Key { has_effect: true, ..key }
}

/// Config keys of groups (Kafka: `GroupConfig`).
pub const GROUP_KEYS: &[Key] = &[
    served(key(
        "consumer.session.timeout.ms",
        Kind::Int,
        "45000",
        Rule::AtLeast(1),
        "Session timeout of the members of a group with the consumer protocol.",
    )),
    served(key(
        "streams.heartbeat.interval.ms",
        Kind::Int,
        "5000",
        Rule::AtLeast(1),
        "Interval between heartbeats of a streams member.",
    )),
    served(key(
        "share.auto.offset.reset",
        Kind::String,
        "latest",
        Rule::OffsetReset,
        "Start position of a share group in a new partition.",
    )),
    served(key(
        "share.record.lock.duration.ms",
        Kind::Int,
        "30000",
        Rule::AtLeast(1000),
        "Time for which a record is locked for one member of a share group.",
    )),
    served(key(
        "consumer.heartbeat.interval.ms",
        Kind::Int,
        "5000",
        Rule::AtLeast(1),
        "Interval between heartbeats of a member of the consumer protocol.",
    )),
    served(key(
        "share.session.timeout.ms",
        Kind::Int,
        "45000",
        Rule::AtLeast(1),
        "Session timeout of the members of a share group.",
    )),
    served(key(
        "share.isolation.level",
        Kind::String,
        "read_uncommitted",
        Rule::OneOf(&["read_committed", "read_uncommitted"]),
        "Isolation level of a share group: `read_uncommitted` includes records of open and aborted transactions.",
    )),
    served(key(
        "streams.session.timeout.ms",
        Kind::Int,
        "45000",
        Rule::AtLeast(1),
        "Session timeout of the members of a streams group.",
    )),
    served(key(
        "share.heartbeat.interval.ms",
        Kind::Int,
        "5000",
        Rule::AtLeast(1),
        "Interval between heartbeats of a member of a share group.",
    )),
    served(key(
        "streams.num.standby.replicas",
        Kind::Int,
        "0",
        Rule::AtLeast(0),
        "Number of standby replicas per task of a streams group.",
    )),
    served(key(
        "consumer.assignment.interval.ms",
        Kind::Int,
        "1000",
        Rule::AtLeast(0),
        "Minimum time between two assignments of a consumer group.",
    )),
    served(key(
        "share.assignment.interval.ms",
        Kind::Int,
        "1000",
        Rule::AtLeast(0),
        "Minimum time between two assignments of a share group.",
    )),
    served(key(
        "share.delivery.count.limit",
        Kind::Int,
        "5",
        Rule::AtLeast(2),
        "Maximum number of delivery attempts for a record in a share group.",
    )),
    served(key(
        "share.partition.max.record.locks",
        Kind::Int,
        "2000",
        Rule::AtLeast(100),
        "Maximum number of locked records per partition in a share group.",
    )),
    served(key(
        "share.renew.acknowledge.enable",
        Kind::Boolean,
        "true",
        Rule::Any,
        "Lets members of a share group renew the lock of a record.",
    )),
    served(key(
        "streams.assignment.interval.ms",
        Kind::Int,
        "1000",
        Rule::AtLeast(0),
        "Minimum time between two assignments of a streams group.",
    )),
    key(
        "streams.assignor.name",
        Kind::String,
        "sticky",
        Rule::OneOf(&["sticky"]),
        "Task assignor of a streams group.",
    ),
    served(key(
        "streams.initial.rebalance.delay.ms",
        Kind::Int,
        "3000",
        Rule::AtLeast(0),
        "Delay of the first rebalance of an empty streams group, so that more members can join.",
    )),
    served(key(
        "streams.rack.aware.assignment.tags",
        Kind::List,
        "",
        Rule::Any,
        "Client tags over which standby replicas are spread.",
    )),
    served(key(
        "errors.deadletterqueue.topic.name",
        Kind::String,
        "",
        Rule::Any,
        "Dead-letter topic of a share group, for records that a member rejected or that were delivered too often.",
    )),
    served(key(
        "errors.deadletterqueue.copy.record.enable",
        Kind::Boolean,
        "false",
        Rule::Any,
        "Copies keys and values of records to the dead-letter topic. Otherwise, it receives only headers.",
    )),
];

/// Config keys of client metrics subscriptions (KIP-714, Kafka: `ClientMetricsConfigs`).
pub const CLIENT_METRICS_KEYS: &[Key] = &[
    key("interval.ms", Kind::Int, "300000", Rule::Any, "Interval between metrics reports of a client."),
    key("match", Kind::List, "", Rule::Any, "Clients that report metrics, as NAME=PATTERN pairs."),
    key("metrics", Kind::List, "", Rule::Any, "Name prefixes of the reported metrics; * is all."),
];
