//! Findings about producers: `acks=0`, no idempotence, and a producer per record.
//!
//! A broker cannot see producer objects. It sees connections that carry a single record and are then closed, and the ids
//! of idempotent producers. These count for each topic, because a suite of tests has a producer for each of its topics.

use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use kr_node::ServedRequest;
use kr_text::count::counted;
use kr_text::duration::show_duration;
use kr_wire::batch::BatchHeader;
use kr_wire::ids::ProducerId;
use kr_wire::produce::ProduceRequest;
use kr_wire::time::{Mono, Now};
use kr_wire::topic_ref::TopicRef;

use super::report::{ClientFinding, FindingKind};
use super::windows::{Burst, Threshold};

/// Producers with a single record for the same topic that make a finding. Tests and shell commands create a few of them.
pub(super) const SINGLE_USE_PRODUCERS: Threshold = Threshold { count: 10, within: Duration::from_secs(60) };
/// Maximum lifetime of the connection of such a producer without an id. Clients close idle connections after 20 s or more.
const SINGLE_USE_LIFETIME: Duration = Duration::from_secs(10);
/// Number of producer ids to remember, so that a producer with connections to several brokers counts once.
const KNOWN_PRODUCERS: usize = 32;
/// Number of topics for which producers with a single record are counted.
const KNOWN_TOPICS: usize = 32;

/// Hash of the name or id of a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TopicKey(u64);

impl TopicKey {
    fn of(topic: &TopicRef) -> Self {
        Self(BuildHasherDefault::<DefaultHasher>::default().hash_one(topic.to_string()))
    }
}

/// Records that one connection has carried.
#[derive(Clone, Copy, Debug, Default)]
enum Written {
    #[default]
    Nothing,
    /// One record, which was the first of its producer in its partition.
    FirstRecord(TopicKey, Option<ProducerId>),
    More,
}

/// Writes on one connection, with the settings of the last one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ConnWrites {
    written: Written,
    acks: i16,
    is_idempotent: bool,
}

/// Records that were produced with a risky setting.
#[derive(Clone, Copy, Debug, Default)]
struct RiskyRecords {
    count: u64,
    last_ms: i64,
}

impl RiskyRecords {
    fn add(&mut self, count: u64, at_ms: i64) {
        *self = Self { count: self.count + count, last_ms: self.last_ms.max(at_ms) };
    }
}

/// Produce requests of one client.
#[derive(Debug, Default)]
pub(super) struct Producing {
    pub(super) records: u64,
    without_acks: RiskyRecords,
    without_idempotence: RiskyRecords,
    /// True if a request had `acks=1`.
    has_leader_acks: bool,
    /// Producers with a single record for each topic. The topic of the newest one is last.
    single_use: Vec<(TopicKey, Burst)>,
    known_producers: VecDeque<ProducerId>,
    /// Time at which the last connection with a single record was closed.
    last_closed: Mono,
}

impl Producing {
    /// Counts a Produce request. Returns the number of its records.
    pub(super) fn add(&mut self, served: &ServedRequest, conn: &mut ConnWrites, now: Now) -> u64 {
        let Ok(request) = ProduceRequest::decode(served.header.api_version, &served.request) else {
            return 0;
        };
        let batches = request.topics.iter().flat_map(|topic| {
            let batches = topic.partitions.iter().filter_map(|partition| partition.records.as_ref());
            batches.filter_map(|batch| Some((&topic.topic, BatchHeader::parse(batch).ok()?)))
        });
        let before = self.records;
        for (topic, batch) in batches {
            let count = u64::try_from(batch.count).unwrap_or(0);
            let is_first = matches!(conn.written, Written::Nothing)
                && count == 1
                && batch.base_sequence.unwrap_or(0) == 0
                && !served.has_failed();
            (conn.acks, conn.is_idempotent) = (request.acks, batch.producer_id.is_some());
            self.add_records(count, conn, now);
            if is_first {
                conn.written = Written::FirstRecord(TopicKey::of(topic), batch.producer_id);
            }
        }
        self.records - before
    }

    /// Counts records that have the same settings as the last ones on their connection.
    pub(super) fn add_records(&mut self, count: u64, conn: &mut ConnWrites, now: Now) {
        if count == 0 {
            return;
        }
        conn.written = Written::More;
        self.records += count;
        if conn.acks == 0 {
            self.without_acks.add(count, now.wall_ms);
        } else if !conn.is_idempotent {
            self.without_idempotence.add(count, now.wall_ms);
            self.has_leader_acks |= conn.acks == 1;
        }
    }

    /// Handles a connection that the client has closed.
    pub(super) fn closed(&mut self, conn: ConnWrites, opened: Mono, now: Now) {
        let Written::FirstRecord(topic, producer) = conn.written else { return };
        let new_id = producer.filter(|id| !self.known_producers.contains(id));
        // Connections that overlap may belong to one producer.
        let is_successor = opened >= self.last_closed && now.mono - opened <= SINGLE_USE_LIFETIME;
        if new_id.is_some() || is_successor {
            self.single_uses_of(topic).add(now, SINGLE_USE_PRODUCERS);
        }
        self.last_closed = now.mono;
        self.known_producers.extend(new_id);
        if self.known_producers.len() > KNOWN_PRODUCERS {
            self.known_producers.pop_front();
        }
    }

    /// Returns the count of a topic, and makes it the newest. Topics with a finding are forgotten last.
    fn single_uses_of(&mut self, topic: TopicKey) -> &mut Burst {
        let known = self.single_use.iter().position(|(other, _)| *other == topic);
        let burst = known.map(|index| self.single_use.remove(index).1).unwrap_or_default();
        if self.single_use.len() >= KNOWN_TOPICS {
            let oldest = self.single_use.iter().position(|(_, burst)| burst.peak().is_none());
            self.single_use.remove(oldest.unwrap_or(0));
        }
        self.single_use.push((topic, burst));
        &mut self.single_use.last_mut().expect("it was just added").1
    }

    pub(super) fn last_single_use_topic(&self) -> Option<TopicKey> {
        self.single_use.last().map(|(topic, _)| *topic)
    }

    /// Returns the number of recent producers that sent a single record to a topic.
    pub(super) fn recent_single_uses(&self, topic: TopicKey, now: Mono) -> usize {
        let burst = self.single_use.iter().find(|(other, _)| *other == topic);
        burst.map_or(0, |(_, burst)| burst.count_within(SINGLE_USE_PRODUCERS.within, now))
    }

    pub(super) fn absorb(&mut self, other: &Self, now: Now) {
        self.records += other.records;
        self.without_acks.add(other.without_acks.count, other.without_acks.last_ms);
        self.without_idempotence.add(other.without_idempotence.count, other.without_idempotence.last_ms);
        self.has_leader_acks |= other.has_leader_acks;
        for (topic, burst) in &other.single_use {
            self.single_uses_of(*topic).absorb(burst, now, SINGLE_USE_PRODUCERS);
        }
    }

    /// Returns the findings that apply: a producer per record (its latest burst), `acks=0`, and no idempotence.
    pub(super) fn findings(&self) -> impl Iterator<Item = ClientFinding> {
        let peaks = self.single_use.iter().filter_map(|(_, burst)| burst.peak());
        let per_record = peaks.max_by_key(|peak| peak.last.mono).map(|peak| ClientFinding {
            id: FindingKind::ProducerPerRecord,
            evidence: format!(
                "{} producers in {} each connected, sent one record and disconnected",
                peak.count,
                show_duration(peak.span)
            ),
            advice:
                "each record pays for a new connection, and records are neither batched nor kept in order; \
                     create one producer and share it"
                    .to_owned(),
            last_seen_ms: peak.last.wall_ms,
        });

        let risky = |id, records: RiskyRecords, how: &str, advice: &str| {
            (records.count > 0).then(|| ClientFinding {
                id,
                evidence: format!("produced {} {how}", counted(records.count, "record")),
                advice: advice.to_owned(),
                last_seen_ms: records.last_ms,
            })
        };
        let no_acks = risky(
            FindingKind::NoAcks,
            self.without_acks,
            "with acks=0",
            "the producer does not notice when a record is lost; set acks=all and enable.idempotence=true",
        );
        let no_idempotence = risky(
            FindingKind::NoIdempotence,
            self.without_idempotence,
            if self.has_leader_acks {
                "with acks=1 and without a producer id"
            } else {
                "without a producer id"
            },
            "a retry can duplicate or reorder records; set enable.idempotence=true and acks=all",
        );

        [per_record, no_acks, no_idempotence].into_iter().flatten()
    }
}
