//! Converts a snapshot to the [`Facts`] that the diagnosis judges, and keeps its result until the snapshot changes.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::Address;
use kr_client::admin::{self, ClusterNode, QuorumNode, QuorumStatus, Reassignment, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::nodes::{NodeFacts, Setting};
use kr_health::{Cause, Data, Facts, GroupSummary, Subject, causes_of};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_maps::CollectMap;
use kr_ops::advice::{advise, diagnose};
use kr_wire::ids::{DirectoryId, NodeId, PartitionId, parse_uuid_text};

use super::diagnosis::ObservedNodes;
use super::{ClusterState, history};
use crate::requests::Purpose;
use crate::snapshot::{self, Broker, Quorum, QuorumReplica, TopicColumns, UnknownReason};

/// Number of healthy partitions in the facts. They show between which brokers replication works.
const HEALTHY_MAX: usize = 500;
/// Number of unhealthy partitions from which the diagnosis is repeated only once a second.
const LARGE: usize = 2_000;
/// Time for which the answers of single nodes are current.
const NODES_CURRENT: Duration = Duration::from_secs(120);

impl ClusterState {
    /// Returns the causes of all problems, the most urgent first.
    pub fn causes(&self) -> &[Cause] {
        self.derived.causes.get_or_init(|| diagnose(&self.facts()).into())
    }

    /// Returns the causes that need attention.
    pub fn alarms(&self) -> &[Cause] {
        let causes = self.causes();
        &causes[..causes.partition_point(Cause::is_alarm)]
    }

    /// Discards the diagnosis after an update, unless repeating it takes long.
    pub(super) fn outdate_causes(&mut self) {
        if self.counts.under_replicated + usize::try_from(self.led_by_silent()).unwrap_or(0) <= LARGE {
            self.derived.causes.take();
        }
    }

    /// Says how many groups and topics the diagnosis ignores, if any.
    pub fn ignored(&self) -> Option<String> {
        let groups = self.groups.iter().flat_map(|seen| &seen.value.0).map(|group| &*group.id);
        let topics = self.topics.iter().map(|topic| &*topic.columns.name);
        self.unrecorded.expectations.describe_ignored(groups, topics)
    }

    /// Returns the facts that causes depend on. Most healthy topics, all healthy groups and what is ignored are left out.
    pub fn facts(&self) -> Facts {
        let has_silent_broker = !self.unreachable().is_empty();
        let mut facts = self.facts_with(self.topic_facts(has_silent_broker), self.groups_with_problems());
        self.unrecorded.expectations.apply(&mut facts);
        facts
    }

    /// Returns the causes in the cluster that concern a partition, with their effects and advice for it alone.
    pub fn causes_of(&self, partition: &TopicPartition) -> Vec<Cause> {
        // The screen calls this for each frame, so it converts only this partition.
        let topics = self.topic(&partition.topic).map(|entry| {
            let own = entry.columns.partition(partition.partition).map(|at| (partition.partition, at));
            topic_with(&entry.columns, own.into_iter())
        });
        let facts = self.facts_with(topics.into_iter().collect(), Vec::new());
        advise(&facts, causes_of(&Subject::Partition(partition.clone()), &facts, self.causes()))
    }

    /// Returns the brokers in service that do not answer at their address, with the reasons.
    fn unreachable(&self) -> BTreeMap<NodeId, String> {
        let silent = self.brokers().iter().filter(|broker| !broker.is_fenced && self.is_silent(broker.id));
        let mut unreachable = silent
            .filter_map(|broker| {
                Some((broker.id, self.pulses.get(&broker.id)?.value.round_trip.as_ref().err()?.to_string()))
            })
            .collect_map();
        unreachable.extend(self.current_nodes().into_iter().flat_map(|seen| seen.value.0.misrouted.clone()));
        unreachable
    }

    /// Returns the facts about the nodes of the snapshot, together with these topics and groups.
    fn facts_with(&self, topics: Vec<Topic>, groups: Vec<Arc<GroupSummary>>) -> Facts {
        let min_isr_config = |topic: &Topic| {
            let config = &self.configs.get(topic.name.as_str())?.value;
            let setting = Setting { value: config.min_isr.as_ref().ok()?.to_string(), is_own: false };
            Some((topic.name.clone(), [(MIN_ISR.to_owned(), setting)].into()))
        };

        Facts {
            unknown: self.unknown_data(&topics),
            no_answer: self.connection_error(),
            is_login_failed: self.unrecorded.advice.is_login,
            brokers: self.brokers().iter().map(Broker::node).collect(),
            unreachable: self.unreachable(),
            nodes: self.node_facts(),
            topic_configs: topics.iter().filter_map(min_isr_config).collect_map(),
            topics,
            profile: self.profile(),
            quorum: self.known_quorum().map(Quorum::status),
            silent_quorum: self.silent_quorum(),
            under_way: self.known_reassignments(),
            eligible: self.current_eligible_replicas(),
            groups,
            unread_groups: self.diagnosis.undescribed.keys().cloned().collect(),
            transactions: self.diagnosis.transactions.found.clone(),
            connect: self.unrecorded.connect.clone().and_then(Result::ok).unwrap_or_default(),
            history: history::of(self),
            now_ms: self.now.0,
            ..Facts::default()
        }
    }

    /// Returns the kinds of data that are incomplete: the list of topics, and the configs of these topics.
    fn unknown_data(&self, topics: &[Topic]) -> BTreeSet<Data> {
        let mut unknown = BTreeSet::new();
        if self.topics_as_of.is_none() || !self.is_counted || self.diagnosis.hidden.topics.is_some() {
            unknown.insert(Data::Topics);
        }

        let mut configs = topics.iter().filter_map(|topic| self.configs.get(topic.name.as_str()));
        if configs.any(|seen| seen.value.min_isr.is_err()) {
            unknown.insert(Data::TopicConfigs);
        }
        unknown
    }

    /// Returns the error of a request that no broker answered, while the cluster is unreachable.
    fn connection_error(&self) -> Option<String> {
        let failure = self.failures.values().find(|failure| failure.is_total)?;
        self.lost_since().is_some().then(|| failure.error.to_string())
    }

    /// Returns the reassignments in progress, or `None` if they could not be listed.
    fn known_reassignments(&self) -> Option<BTreeMap<TopicPartition, Reassignment>> {
        if self.moving.as_ref()?.value.is_err() {
            return None;
        }
        let reassignments = self.reassignments().iter().map(|moving| {
            let replicas =
                self.partition(&moving.topic_partition).map_or(&[][..], |partition| partition.replicas);
            (moving.topic_partition.clone(), moving.with_replicas(replicas))
        });
        Some(reassignments.collect_map())
    }

    /// Returns the eligible leader replicas that are not outdated. They matter only if a partition is offline.
    fn current_eligible_replicas(&self) -> BTreeMap<TopicPartition, Vec<NodeId>> {
        if self.counts.offline == 0 {
            return BTreeMap::new();
        }
        let current = self.elr.iter().filter(|(partition, _)| self.elr_age(partition).is_none());
        current
            .filter_map(|(partition, seen)| Some((partition.clone(), seen.value.eligible.clone().ok()?)))
            .collect_map()
    }

    /// Returns true if another broker answers at the address of this one.
    pub fn is_misrouted(&self, id: NodeId) -> bool {
        self.watched.nodes.as_ref().is_some_and(|seen| seen.value.0.misrouted.contains_key(&id))
    }

    fn silent_quorum(&self) -> Option<String> {
        match self.quorum.as_ref().map(|seen| &seen.value) {
            // `kr pulse` polls only once, so there is no earlier response that could be outdated.
            Some(Err(UnknownReason::Failed(why) | UnknownReason::Unreachable(why))) => Some(why.to_string()),
            _ => {
                let failure = self.failures.get(&Purpose::Quorum)?;
                self.is_quorum_lost().then(|| failure.error.to_string())
            }
        }
    }

    fn current_nodes(&self) -> Option<&ObservedNodes> {
        self.watched.nodes.as_deref().filter(|seen| self.outdated(seen.as_of, NODES_CURRENT).is_none())
    }

    /// Returns the current answers of single nodes.
    pub fn node_facts(&self) -> NodeFacts {
        let seen = self.current_nodes();
        let mut nodes = seen.map(|seen| seen.value.0.clone()).unwrap_or_default();
        for id in self.reach.keys().filter(|id| self.reach_age(**id).is_none()) {
            let newer = history::last_attempt(self, *id)
                .filter(|attempt| seen.is_none_or(|seen| seen.as_of < attempt.as_of));
            nodes.processes.extend(newer.map(|attempt| (*id, attempt.value.process())));
        }
        nodes
    }

    /// Returns the topics with problems and some others. With a silent broker, any topic may be affected.
    fn topic_facts(&self, has_silent_broker: bool) -> Vec<Topic> {
        let mut healthy = if self.counts.under_replicated > 0 { 0 } else { HEALTHY_MAX };
        let wanted = self.summaries.iter().filter(|summary| {
            let is_ill = summary.counts.under_replicated + summary.counts.under_min > 0
                || summary.criteria.reassignments.is_some();
            has_silent_broker || is_ill || &**summary.name() == CONSUMER_OFFSETS || {
                healthy += summary.counts.partitions;
                healthy <= HEALTHY_MAX
            }
        });
        wanted.map(|summary| topic(summary.topic())).collect()
    }
}

fn topic(columns: &TopicColumns) -> Topic {
    topic_with(columns, columns.partitions())
}

fn topic_with<'a>(
    columns: &TopicColumns,
    partitions: impl Iterator<Item = (PartitionId, snapshot::Partition<'a>)>,
) -> Topic {
    let partitions = partitions.map(|(id, at)| Partition {
        id,
        leader: at.leader,
        leader_epoch: at.epoch,
        replicas: at.replicas.to_vec(),
        isr: at.isr.to_vec(),
        offline: at.offline.to_vec(),
    });
    Topic {
        name: columns.name.to_string(),
        id: columns.id,
        is_internal: columns.is_internal,
        partitions: partitions.collect(),
    }
}

impl snapshot::OngoingReassignment {
    /// Returns the reassignment as the client describes it.
    pub(crate) fn with_replicas(&self, replicas: &[NodeId]) -> Reassignment {
        Reassignment {
            replicas: replicas.to_vec(),
            adding: self.adding.clone(),
            removing: self.removing.clone(),
        }
    }
}

impl Broker {
    /// Returns the broker as the client describes it.
    pub(crate) fn node(&self) -> ClusterNode {
        let address =
            self.address.parse().unwrap_or_else(|_| Address { host: self.address.to_string(), port: 0 });
        ClusterNode {
            id: self.id,
            address,
            rack: self.rack.as_deref().map(str::to_owned),
            is_fenced: Some(self.is_fenced),
        }
    }
}

impl Quorum {
    /// Returns the quorum as the client describes it.
    fn status(&self) -> QuorumStatus {
        let replica = |replica: &QuorumReplica| admin::QuorumReplica {
            id: replica.id,
            directory: replica.directory.as_deref().and_then(parse_uuid_text).map(DirectoryId),
            log_end_offset: replica.end,
            last_fetch_ms: replica.last_fetch.map(|at| at.0),
            last_caught_up_ms: replica.last_caught_up.map(|at| at.0),
        };
        let node = |voter: &QuorumReplica| {
            Some(QuorumNode {
                id: voter.id,
                listeners: vec![(String::new(), voter.address.as_ref()?.parse().ok()?)],
            })
        };
        QuorumStatus {
            leader: self.leader,
            leader_epoch: self.epoch,
            high_watermark: self.high_watermark,
            voters: self.voters.iter().map(replica).collect(),
            observers: self.observers.iter().map(replica).collect(),
            nodes: self.voters.iter().filter_map(node).collect(),
        }
    }
}
