//! Properties of producers and consumers, and the places in which each may be set.
//!
//! The client file of an application must not make `kr` join its group, fence its producer, or wait for fewer replicas.

use self::Role::{Consumer, Producer};
use self::Scope::{Anywhere, CommandLine, LimitedInFiles};
use super::{Property, Setter, nothing};

/// Kind of client that a property configures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Producers.
    Producer,
    /// Consumers.
    Consumer,
}

/// Places in which a property takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The command line, the environment, a context or a client file.
    Anywhere,
    /// Like `Anywhere`, but a client file may set only these values.
    LimitedInFiles(&'static [&'static str]),
    /// Only the command line.
    CommandLine,
}

impl Property {
    /// Returns the kind of client that the property configures, or `None` if it concerns all.
    pub fn role(&self) -> Option<Role> {
        if let Setter::Records(role, _) = self.set { Some(role) } else { None }
    }

    /// Returns the places in which the property takes effect.
    pub fn scope(&self) -> Scope {
        if let Setter::Records(_, scope) = self.set { scope } else { Anywhere }
    }

    /// Returns true if this value takes effect in a client file.
    pub fn has_effect_in_file(&self, value: &str) -> bool {
        match self.scope() {
            Anywhere => self.has_effect(),
            LimitedInFiles(values) => values.iter().any(|allowed| allowed.eq_ignore_ascii_case(value.trim())),
            CommandLine => false,
        }
    }
}

const fn row(
    name: &'static str,
    aliases: &'static [&'static str],
    role: Role,
    scope: Scope,
    doc: &'static str,
) -> Property {
    Property { aliases, set: Setter::Records(role, scope), ..nothing(name, doc) }
}

#[rustfmt::skip]
pub(super) const TABLE: &[Property] = &[
    row("acks", &["request.required.acks"], Producer, LimitedInFiles(&["all", "-1"]), "replicas that must acknowledge a record: all, 1 or 0"),
    row("compression.type", &["compression.codec"], Producer, Anywhere, "none, gzip, snappy, lz4 or zstd"),
    row("batch.size", &[], Producer, Anywhere, "maximum size of a batch in bytes"),
    row("linger.ms", &["queue.buffering.max.ms"], Producer, Anywhere, "time that a batch waits for more records"),
    row("enable.idempotence", &[], Producer, CommandLine, "false allows duplicates after a retry"),
    row("max.in.flight.requests.per.connection", &[], Producer, CommandLine, "maximum number of unanswered requests"),
    row("buffer.memory", &[], Producer, CommandLine, "maximum size of the unacknowledged records in bytes"),
    row("delivery.timeout.ms", &["message.timeout.ms"], Producer, CommandLine, "maximum time to write a record; 0 for no limit"),
    row("transactional.id", &[], Producer, CommandLine, "write in a transaction with this id"),
    row("transaction.timeout.ms", &[], Producer, CommandLine, "maximum duration of the transaction"),
    row("partitioner", &[], Producer, CommandLine, "murmur2, consistent, fnv1a or random"),

    row("session.timeout.ms", &[], Consumer, Anywhere, "time without a heartbeat after which a member is removed"),
    row("max.poll.interval.ms", &[], Consumer, Anywhere, "maximum time to rejoin in a rebalance"),
    row("group.id", &[], Consumer, CommandLine, "group to join"),
    row("group.instance.id", &[], Consumer, CommandLine, "id of a static member"),
    row("group.protocol", &[], Consumer, CommandLine, "only classic"),
    row("partition.assignment.strategy", &[], Consumer, CommandLine, "only the range assignor"),
    row("enable.auto.commit", &[], Consumer, CommandLine, "true commits the offsets of the group"),
    row("auto.offset.reset", &[], Consumer, CommandLine, "earliest or latest"),
    row("isolation.level", &[], Consumer, CommandLine, "read_committed or read_uncommitted"),

    nothing("key.serializer", "no effect in a client file"),
    nothing("value.serializer", "no effect in a client file"),
    nothing("key.deserializer", "no effect in a client file"),
    nothing("value.deserializer", "no effect in a client file"),
];
