//! Events between two nights. Each one happens in the source cluster and in the ledger.

use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};

use super::Chain;
use super::ledger::{Entry, TopicName};

/// Topic on brokers 2 and 3. Everything else is on broker 1, which never stops.
const REPLICATED: TopicName = "payments";
/// Topic that is created with `LogAppendTime`.
const AUDIT: TopicName = "audit";
/// Topics that come and go.
const TEMPORARY: [TopicName; 2] = ["scratch", "trial"];
pub const TOPICS: [TopicName; 4] = [REPLICATED, AUDIT, TEMPORARY[0], TEMPORARY[1]];

const EVENTS_PER_DAY: usize = 3;

/// Change in the source.
#[derive(Clone, Copy, Debug)]
pub enum Event {
    Expiry,
    /// Stops a replica. The next such event makes it the leader.
    ReplicaFailure,
    Recreation,
    CreationOrDeletion,
    NewPartition,
    TimestampType,
    NewGroup,
}

/// Events are drawn without replacement, so that a short run has each kind.
const DECK: [Event; 10] = [
    Event::Expiry,
    Event::Expiry,
    Event::Expiry,
    Event::ReplicaFailure,
    Event::ReplicaFailure,
    Event::Recreation,
    Event::CreationOrDeletion,
    Event::NewPartition,
    Event::TimestampType,
    Event::NewGroup,
];

fn replicas(topic: TopicName) -> &'static str {
    if topic == REPLICATED { "2:3" } else { "1" }
}

impl Chain {
    pub(super) fn set_up_source(&mut self) {
        self.create(AUDIT);
        // The first group creates the offsets topic, while broker 1 is the only one.
        self.add_group(AUDIT);

        for id in [2, 3] {
            self.change(&format!("dev node add --id {id} --port {}", crate::lasting_port()));
        }
        self.change("dev heal --wait");
        self.create(REPLICATED);
    }

    pub(super) fn live_through_day(&mut self) {
        self.write(|_, _| true);
        for _ in 0..EVENTS_PER_DAY {
            if self.deck.is_empty() {
                self.deck.extend(DECK);
                self.deck.shuffle(&mut self.rng);
            }

            let event = self.deck.pop().unwrap();
            self.apply(event);
        }
    }

    fn apply(&mut self, event: Event) {
        // The ledger does not model changes that a stopped replica misses, other than records.
        let mut topics: Vec<_> = self.ledger.topics.keys().copied().collect();
        topics.retain(|topic| *topic != REPLICATED || self.first_unreplicated.is_none());
        let topic = *topics.choose(&mut self.rng).unwrap();

        match event {
            Event::Expiry => {
                let partition = self.rng.random_range(0..self.ledger.topics[topic].partitions);
                self.expire(topic, partition);
            }
            Event::ReplicaFailure => match self.first_unreplicated.take() {
                Some(number) => self.elect_stopped_replica(number),
                None => self.stop_replica(),
            },
            Event::Recreation => {
                self.delete(topic);
                self.create(topic);
            }
            Event::CreationOrDeletion => {
                let topic = *TEMPORARY.choose(&mut self.rng).unwrap();
                if self.ledger.topics.contains_key(topic) { self.delete(topic) } else { self.create(topic) }
            }
            Event::NewPartition => self.add_partition(topic),
            Event::TimestampType => {
                let kind = ["CreateTime", "LogAppendTime"].choose(&mut self.rng).unwrap();
                self.change(&format!("topic config set {topic} message.timestamp.type={kind} --yes"));
            }
            Event::NewGroup => self.add_group(topic),
        }
    }

    fn change(&self, line: &str) {
        println!("{}: {line}", self.date);
        self.clusters.done(&format!("{line} -c old"));
    }

    /// Writes up to three records to each selected partition.
    fn write(&mut self, is_selected: impl Fn(TopicName, u32) -> bool) {
        let topics = self.ledger.topics.iter();
        let mut partitions: Vec<_> =
            topics.flat_map(|(name, topic)| (0..topic.partitions).map(|index| (*name, index))).collect();
        partitions.retain(|(topic, partition)| is_selected(topic, *partition));

        let mut lines = Vec::new();
        for (topic, partition) in partitions {
            for _ in 0..self.rng.random_range(0..4) {
                lines.push(format!("{topic}|{partition}|{}\n", self.ledger.write(topic, partition)));
            }
        }
        if !lines.is_empty() {
            self.clusters.send("- -c old -f %t|%p|%v\\n", lines.concat());
        }
    }

    fn create(&mut self, topic: TopicName) {
        let partitions = self.rng.random_range(1..3);
        let assignment = vec![replicas(topic); partitions as usize].join(",");
        let config = if topic == AUDIT { "-C message.timestamp.type=LogAppendTime" } else { "" };
        self.change(&format!("topic create {topic} --assign {assignment} {config}"));

        self.ledger.create(topic, partitions);
        self.start_partition(topic, 0);
    }

    fn delete(&mut self, topic: TopicName) {
        self.change(&format!("topic delete {topic} --yes"));
        self.ledger.delete(topic);
    }

    fn add_partition(&mut self, topic: TopicName) {
        let count = self.ledger.topics[topic].partitions + 1;
        self.change(&format!("topic add-partitions {topic} {count} --assign {} --yes", replicas(topic)));

        self.ledger.topics.get_mut(topic).unwrap().partitions = count;
        self.start_partition(topic, count - 1);
    }

    /// Writes the first records of a partition. Some may expire before any night sees the partition.
    fn start_partition(&mut self, topic: TopicName, partition: u32) {
        self.write(|name, index| name == topic && index == partition);
        if self.rng.random_bool(0.25) {
            self.expire(topic, partition);
        }
    }

    fn add_group(&mut self, topic: TopicName) {
        let suffix: u32 = self.rng.random();
        self.change(&format!("group create reader-{suffix} -t {topic} --to latest --yes"));
    }

    /// Deletes the oldest records of a partition, as retention does.
    fn expire(&mut self, topic: TopicName, partition: u32) {
        let mut entries: Vec<_> = self.ledger.source.iter().copied().collect();
        entries.retain(|entry| entry.topic == topic && entry.partition == partition);
        let Some(&last) = entries.choose(&mut self.rng) else { return };
        self.expire_through(last);
    }

    /// Deletes all records of a partition.
    fn expire_all(&mut self, topic: TopicName, partition: u32) {
        let mut entries = self.ledger.source.iter().copied();
        if let Some(last) = entries.rfind(|entry| entry.topic == topic && entry.partition == partition) {
            self.expire_through(last);
        }
    }

    fn expire_through(&mut self, last: Entry) {
        let Entry { topic, partition, .. } = last;
        let line = format!("consume {topic} -c old -p {partition} --where value=={} -f %o", last.number);
        let offset: i64 = self.clusters.done(&line).trim().parse().unwrap();
        self.change(&format!("topic trim {topic} -p {partition} --to offset:{} --yes", offset + 1));
        self.ledger.expire_through(last);
    }

    fn stop_replica(&mut self) {
        self.change("dev stop 3 --wait");
        self.first_unreplicated = Some(self.ledger.next_number);
        self.write(|topic, _| topic == REPLICATED);
    }

    fn elect_stopped_replica(&mut self, first_unreplicated: u32) {
        self.change("dev stop 2 --wait");
        self.change("dev start 3 --wait");
        self.change(&format!("partition leaders elect --unclean -t {REPLICATED} --yes"));
        self.change("dev start 2 --wait");
        self.ledger.truncate(REPLICATED, first_unreplicated);

        // The log now ends before, at or after the offset that the last night has reached.
        self.write(|topic, _| topic == REPLICATED);

        // The evidence of the election may expire before a night sees it.
        if self.ledger.has_lost_read_records() && self.rng.random_bool(0.5) {
            for partition in 0..self.ledger.topics[REPLICATED].partitions {
                self.expire_all(REPLICATED, partition);
            }
        }
    }
}
