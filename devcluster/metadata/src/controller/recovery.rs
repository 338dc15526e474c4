//! Unclean recovery (KIP-966): the election for a partition whose ISR and ELR are empty, because all their members
//! crashed.
//!
//! Each of them may have lost the end of its log. The controller asks the replicas for their log ends with
//! OffsetForLeaderEpoch. It elects the last known leader, unless the log of another replica continues that leader's log.
//! A log that is longer but has diverged never wins, because it may lack committed records.
//!
//! Only the active controller has this state. It is not recorded, and restarts with each activation.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionId, TopicId};
use kr_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use kr_wire::messages::{BrokerId, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, TopicName};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Mono;

use super::Controller;
use super::election::{Election, Target};
use super::outcome::text;
use crate::image::{Image, Partition, Topic};

/// Maximum wait for a replica whose broker sends heartbeats but does not report its log, for example while it opens
/// thousands of logs. Other replicas get one broker session.
const MAX_WAIT: Duration = Duration::from_secs(30);
/// Interval between checks of the partitions that wait for a replica.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Delay before a failed query is repeated. Usually the broker has not applied the latest metadata yet.
const RETRY: Duration = Duration::from_millis(10);

type PartitionKey = (TopicId, PartitionId);

/// End of a leader epoch in a log. Ordered by epoch, then by offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct EpochEnd {
    /// `None` if the log has no records.
    epoch: Option<LeaderEpoch>,
    end: Offset,
}

/// Answers of one replica.
#[derive(Clone, Copy, Debug)]
struct ReplicaLog {
    /// Epoch of the last record, and the log end offset.
    last: EpochEnd,
    /// Earlier epoch that was requested, with the answer.
    earlier: Option<(LeaderEpoch, EpochEnd)>,
}

impl ReplicaLog {
    /// Returns true if this log contains all records up to `base` and more. Fails with the epoch whose end is needed to
    /// decide that.
    fn continues(&self, base: EpochEnd) -> Result<bool, LeaderEpoch> {
        if self.last.end <= base.end {
            return Ok(false);
        }
        let Some(epoch) = base.epoch else { return Ok(true) };

        let shared = match self.earlier {
            _ if self.last.epoch <= base.epoch => self.last,
            Some((asked, answer)) if asked == epoch => answer,
            _ => return Err(epoch),
        };
        Ok(shared.end >= base.end && shared.epoch.is_none_or(|shared| shared == epoch))
    }
}

/// Recovery of one partition.
#[derive(Debug, Default)]
struct Recovery {
    /// Time of the first check.
    began: Option<Mono>,
    logs: BTreeMap<NodeId, ReplicaLog>,
}

impl Recovery {
    /// Returns the replica whose log the others must continue: the last known leader. If it was forgotten, this is the
    /// replica with the latest record, as soon as all have answered.
    fn base(&self, partition: &Partition) -> Option<NodeId> {
        partition.last_known_leader().or_else(|| {
            let is_complete = partition.replicas.iter().all(|id| self.logs.contains_key(id));
            if !is_complete {
                return None;
            }
            self.logs.iter().max_by_key(|(_, log)| log.last).map(|(id, _)| *id)
        })
    }

    fn base_end(&self, partition: &Partition) -> Option<EpochEnd> {
        Some(self.logs.get(&self.base(partition)?)?.last)
    }

    /// Returns the epoch whose end a replica has yet to report.
    fn open_question(&self, partition: &Partition, replica: NodeId) -> Option<LeaderEpoch> {
        match self.logs.get(&replica) {
            None => Some(partition.leader_epoch),
            Some(log) => log.continues(self.base_end(partition)?).err(),
        }
    }

    /// Returns the replicas that have yet to report the end of an epoch, each with that epoch.
    fn open_questions(&self, partition: &Partition) -> Vec<(NodeId, LeaderEpoch)> {
        partition.replicas.iter().filter_map(|id| Some((*id, self.open_question(partition, *id)?))).collect()
    }

    /// Stores the answer of a replica. The first question is for the current epoch, and so for the end of the log. Later
    /// ones are for the end of an earlier epoch.
    fn store_answer(&mut self, replica: NodeId, question: &OffsetForLeaderPartition, end: EpochEnd) {
        if question.leader_epoch == question.current_leader_epoch {
            self.logs.insert(replica, ReplicaLog { last: end, earlier: None });
        } else if let Some(log) = self.logs.get_mut(&replica) {
            log.earlier = Some((LeaderEpoch(question.leader_epoch), end));
        }
    }

    /// Returns the replica with the most complete log. Returns `None` while the base cannot lead, because no other
    /// replica is known to have had all committed records.
    fn most_complete(&self, partition: &Partition, can_lead: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let base = self.base(partition).filter(|id| can_lead(*id))?;
        let Some(end) = self.base_end(partition) else { return Some(base) };
        let longer = self.logs.iter().filter(|(id, log)| can_lead(**id) && log.continues(end) == Ok(true));
        Some(longer.max_by_key(|(_, log)| log.last).map_or(base, |(id, _)| *id))
    }
}

/// Pending request to a broker.
#[derive(Debug)]
struct Query {
    broker_epoch: BrokerEpoch,
    questions: BTreeMap<PartitionKey, OffsetForLeaderPartition>,
}

/// Recoveries of all partitions.
#[derive(Debug, Default)]
pub(super) struct Recoveries {
    partitions: BTreeMap<PartitionKey, Recovery>,
    /// At most one request per broker.
    queries: BTreeMap<NodeId, Query>,
    unsent: Vec<(NodeId, OffsetForLeaderEpochRequest)>,
    next_check: Mono,
}

impl Recoveries {
    /// Starts the recovery of every partition that needs one.
    pub fn restart(&mut self, image: &Image) {
        self.partitions.clear();
        image.topics().for_each(|topic| self.start(topic));
        self.next_check = Mono::default();
    }

    fn start(&mut self, topic: &Topic) {
        let stalled = topic.partitions.iter().filter(|(_, partition)| partition.needs_recovery());
        self.partitions.extend(stalled.map(|(index, _)| ((topic.id, *index), Recovery::default())));
    }

    /// Handles a record that was applied to the image.
    pub fn replay(&mut self, record: &MetadataRecord, image: &Image) {
        match record {
            MetadataRecord::PartitionChange(change) => {
                let key = (change.topic_id, change.partition_id);
                if !image.partition(key.0, key.1).is_some_and(Partition::needs_recovery) {
                    self.partitions.remove(&key);
                    return;
                }
                self.partitions.insert(key, Recovery::default());
            }
            MetadataRecord::ClearElr(clear) => match image.topic_by_name(&clear.topic_name) {
                Some(topic) => self.start(topic),
                None => self.restart(image),
            },
            // The broker may have lost records since it answered.
            MetadataRecord::RegisterBroker(registration) => {
                for recovery in self.partitions.values_mut() {
                    recovery.logs.remove(&registration.broker_id);
                }
            }
            MetadataRecord::BrokerRegistrationChange(_) => {}
            _ => return,
        }
        self.next_check = Mono::default();
    }

    /// Returns the time of the next check, or `None` if no partition needs a recovery.
    pub fn next_deadline(&self) -> Option<Mono> {
        (!self.partitions.is_empty()).then_some(self.next_check)
    }
}

impl Controller {
    /// Returns the requests that the driver must send to brokers after a [`tick`](Self::tick). It must pass the result
    /// of each to [`log_ends_received`](Self::log_ends_received).
    pub fn take_log_queries(&mut self) -> Vec<(NodeId, OffsetForLeaderEpochRequest)> {
        std::mem::take(&mut self.recoveries.unsent)
    }

    /// Stores the log ends that a broker has reported, and schedules the next check of the recoveries. `response` is `None`
    /// if the query has failed.
    pub fn log_ends_received(
        &mut self,
        broker: NodeId,
        response: Option<&OffsetForLeaderEpochResponse>,
        now: Mono,
    ) {
        let Self { image, recoveries, .. } = self;
        let Some(query) = recoveries.queries.remove(&broker) else { return };
        // Questions that stay open are repeated soon. A useful answer is checked at once.
        recoveries.next_check = recoveries.next_check.min(now + RETRY);
        // If the broker has restarted since the query, its logs may have changed.
        if image.broker(broker).is_none_or(|registered| registered.epoch != query.broker_epoch) {
            return;
        }

        for result in response.iter().flat_map(|response| &response.topics) {
            let Some(topic) = image.topic_by_name(&result.topic) else { continue };
            for answer in result.partitions.iter().filter(|answer| answer.error_code == 0) {
                let key = (topic.id, PartitionId(answer.partition));
                let Some(question) = query.questions.get(&key) else { continue };
                let Some(recovery) = recoveries.partitions.get_mut(&key) else { continue };
                let Some(partition) = topic.partitions.get(&PartitionId(answer.partition)) else { continue };
                let is_outdated = partition.leader_epoch.0 != question.current_leader_epoch;
                if is_outdated {
                    continue;
                }

                let end = EpochEnd {
                    epoch: LeaderEpoch::from_wire(answer.leader_epoch),
                    end: Offset(answer.end_offset),
                };
                recovery.store_answer(broker, question, end);
                recoveries.next_check = now;
            }
        }
    }

    /// Elects the leaders of partitions that wait for no more replicas, and prepares the queries for the others.
    pub(super) fn recover_partitions(&mut self, now: Mono) -> Vec<MetadataRecord> {
        self.recoveries.next_check = now + CHECK_INTERVAL;
        self.recoveries.partitions.retain(|(topic, index), _| self.image.partition(*topic, *index).is_some());
        for recovery in self.recoveries.partitions.values_mut() {
            recovery.began.get_or_insert(now);
        }

        let mut records = Vec::new();
        let mut questions_by_broker: BTreeMap<NodeId, BTreeMap<PartitionKey, OffsetForLeaderPartition>> =
            BTreeMap::new();
        for (key, recovery) in &self.recoveries.partitions {
            let (topic_id, index) = *key;
            let Some(topic) = self.image.topic(topic_id) else { continue };
            let Some(partition) = topic.partitions.get(&index) else { continue };
            let can_lead = |id: NodeId| self.image.can_lead(partition, id);
            let unanswered = recovery.open_questions(partition);

            let waited = now - recovery.began.unwrap_or(now);
            let is_waiting = unanswered.iter().any(|(id, _)| self.waits_for(partition, *id, waited, now));
            if !is_waiting && let Some(leader) = recovery.most_complete(partition, can_lead) {
                let mut target = Target::of(partition);
                target.election = Election::Recovered(leader);
                records.extend(self.change_now(topic, index, target).map(MetadataRecord::from));
                continue;
            }

            // A broker gets only one query at a time.
            let is_idle = |id: &NodeId| !self.recoveries.queries.contains_key(id);
            for (id, epoch) in unanswered.into_iter().filter(|(id, _)| is_idle(id) && can_lead(*id)) {
                let question = OffsetForLeaderPartition::default()
                    .with_partition(index.0)
                    .with_current_leader_epoch(partition.leader_epoch.0)
                    .with_leader_epoch(epoch.0);
                questions_by_broker.entry(id).or_default().insert(*key, question);
            }
        }

        for (broker, questions) in questions_by_broker {
            self.query(broker, questions);
        }
        records
    }

    /// Returns true if an election that has already `waited` still waits for the answer of a replica.
    fn waits_for(&self, partition: &Partition, replica: NodeId, waited: Duration, now: Mono) -> bool {
        let Some(broker) = self.image.broker(replica) else { return false };
        let is_online = partition.directory(replica).is_none_or(|dir| broker.has_online_directory(dir));
        let is_alive =
            self.config.patience.contains_key(&replica) || self.liveness.is_alive(replica, broker.epoch, now);
        is_online && (waited < self.config.session_timeout || (is_alive && waited < MAX_WAIT))
    }

    fn query(&mut self, broker: NodeId, questions: BTreeMap<PartitionKey, OffsetForLeaderPartition>) {
        let Some(broker_epoch) = self.image.broker(broker).map(|registered| registered.epoch) else { return };
        let mut by_topic: BTreeMap<TopicId, Vec<OffsetForLeaderPartition>> = BTreeMap::new();
        for ((topic, _), question) in &questions {
            by_topic.entry(*topic).or_default().push(question.clone());
        }
        let topics = by_topic.into_iter().filter_map(|(id, partitions)| {
            let name = TopicName(text(&self.image.topic(id)?.name));
            Some(OffsetForLeaderTopic::default().with_topic(name).with_partitions(partitions))
        });
        let request = OffsetForLeaderEpochRequest::default()
            .with_replica_id(BrokerId(self.config.node_id.0))
            .with_topics(topics.collect());
        self.recoveries.unsent.push((broker, request));
        self.recoveries.queries.insert(broker, Query { broker_epoch, questions });
    }
}

impl Partition {
    /// Returns true if the partition has no leader, and no replica is known to have all committed records.
    fn needs_recovery(&self) -> bool {
        self.leader.is_none() && self.isr.is_empty() && self.elr.is_empty()
    }

    fn last_known_leader(&self) -> Option<NodeId> {
        self.last_known_elr.first().copied().filter(|id| self.is_replica(*id))
    }
}

impl Image {
    /// Returns true if a partition without a leader will get one although no further broker starts.
    pub fn expects_recovery(&self, partition: &Partition) -> bool {
        partition.needs_recovery()
            && match partition.last_known_leader() {
                Some(leader) => self.can_lead(partition, leader),
                None => partition.replicas.iter().all(|id| self.can_lead(partition, *id)),
            }
    }

    /// Returns true if the broker of a replica is active and its log directory is online.
    fn can_lead(&self, partition: &Partition, replica: NodeId) -> bool {
        self.broker(replica).is_some_and(|broker| {
            broker.is_active()
                && partition.directory(replica).is_none_or(|dir| broker.has_online_directory(dir))
        })
    }
}
