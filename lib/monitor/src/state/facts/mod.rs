//! Converts a snapshot to the [`Facts`] that the diagnosis judges, and keeps its result until the snapshot changes.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::Address;
use kr_client::admin::{self, ClusterNode, QuorumNode, QuorumStatus, Reassignment, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::nodes::{NodeFacts, Setting, Settings};
use kr_health::{Cause, Fact, Facts, GroupSummary, Missing, Subject, causes_of};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_maps::CollectMap;
use kr_ops::advice::{advise, diagnose};
use kr_wire::ids::{DirectoryId, NodeId, PartitionId, parse_uuid_text};

use super::diagnosis::ObservedNodes;
use super::{ClusterState, history};
use crate::requests::Purpose;
use crate::snapshot::external::MigrationOutage;
use crate::snapshot::{self, Broker, Quorum, QuorumReplica, TopicColumns, UnknownReason};

/// Number of healthy partitions in the facts. They show between which brokers replication works.
const HEALTHY_MAX: usize = 500;
/// Number of unhealthy partitions from which the diagnosis is repeated only once a second.
const LARGE: usize = 2_000;
/// Number of causes from which the same applies. Each of thousands of stopped groups has a note.
const MANY_CAUSES: usize = 200;
/// Time for which the answers of single nodes are current.
const NODES_CURRENT: Duration = Duration::from_secs(120);

impl ClusterState {
    /// Returns the causes of all problems, the most urgent first.
    pub fn causes(&self) -> &[Cause] {
        self.derived.causes.get_or_init(|| {
            let outages = self.external.migration_outages.iter().map(MigrationOutage::to_cause);
            outages.chain(diagnose(&self.facts())).collect()
        })
    }

    /// Returns the causes that need attention.
    pub fn alarms(&self) -> &[Cause] {
        let causes = self.causes();
        &causes[..causes.partition_point(Cause::is_alarm)]
    }

    /// Discards the diagnosis after an update, unless repeating it takes long.
    pub(super) fn outdate_causes(&mut self) {
        let unhealthy = self.counts.under_replicated + usize::try_from(self.led_by_silent()).unwrap_or(0);
        let causes = self.derived.causes.get().map_or(0, |causes| causes.len());
        if unhealthy <= LARGE && causes <= MANY_CAUSES {
            self.derived.causes.take();
        }
    }

    /// Says how many groups and topics the diagnosis ignores, if any.
    pub fn ignored(&self) -> Option<String> {
        let groups = self.groups.iter().flat_map(|seen| &seen.value.0).map(|group| &*group.id);
        let topics = self.topics.iter().map(|topic| &*topic.columns.name);
        self.external.expectations.describe_ignored(groups, topics)
    }

    /// Returns the facts that causes depend on. Most healthy topics, all healthy groups and what is ignored are left out.
    pub fn facts(&self) -> Facts {
        let has_silent_broker = !self.unreachable().is_empty();
        let mut facts = self.facts_with(self.topic_facts(has_silent_broker), self.groups_with_problems());
        self.mark_gaps(&mut facts);
        if self.is_group_list_complete() && self.diagnosis.hidden.groups.is_none() {
            facts.missing_groups =
                self.external.expectations.missing_groups(&facts, |id| self.listed_group(id).is_some());
        }
        self.external.expectations.apply(&mut facts);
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
        let connect = match &self.external.connect {
            Some(Ok(facts)) => Fact::complete(Arc::clone(facts)),
            Some(Err(UnknownReason::Unreachable(why))) => Fact::missing(Missing::NoAnswer(why.to_string())),
            Some(Err(_)) | None => Fact::unread(),
        };

        Facts {
            no_answer: self.connection_error(),
            is_login_failed: self.external.advice.is_login,
            brokers: polled(self.brokers().iter().map(Broker::node).collect(), self.cluster.is_some()),
            unreachable: polled(self.unreachable(), !self.pulses.is_empty()),
            nodes: polled(self.node_facts(), self.current_nodes().is_some()),
            topic_configs: self.min_isr_configs(&topics),
            topics: polled(topics, self.topics_as_of.is_some() && self.is_counted),
            profile: self.profile(),
            quorum: Fact::new(self.known_quorum().map(Quorum::status), self.missing_quorum()),
            under_way: self.known_reassignments(),
            eligible: Fact::selection(self.current_eligible_replicas()),
            groups: Fact::selection(groups),
            unread_groups: self.unread_groups().map(|(id, _)| Arc::clone(id)).collect(),
            // The polls search the partitions in turns.
            transactions: Fact::selection(self.diagnosis.transactions.found.clone()),
            connect,
            history: Fact::new(history::of(self), self.missing_history()),
            now_ms: self.now.0,
            ..Facts::unread()
        }
    }

    /// Returns `min.insync.replicas` of these topics, as far as it has been polled.
    fn min_isr_configs(&self, topics: &[Topic]) -> Fact<BTreeMap<String, Settings>> {
        let mut known = BTreeMap::new();
        let mut missing = Missing::NotRead;
        for topic in topics {
            match self.configs.get(topic.name.as_str()).map(|seen| &seen.value.min_isr) {
                Some(Ok(min_isr)) => {
                    let setting = Setting { value: min_isr.to_string(), is_own: false };
                    known.insert(topic.name.clone(), [(MIN_ISR.to_owned(), setting)].into());
                }
                Some(Err(reason)) => missing = Missing::Unavailable(reason.to_string()),
                None => {}
            }
        }
        Fact::new(known, Some(missing))
    }

    /// Returns the reason why events before the first poll are unknown.
    fn missing_history(&self) -> Option<Missing> {
        if self.follows_log() {
            return None;
        }
        Some(if self.known_quorum().is_some() { kr_collect::unreadable_log() } else { Missing::NotRead })
    }

    /// Returns the error of a request that no broker answered, while the cluster is unreachable.
    fn connection_error(&self) -> Option<String> {
        let failure = self.failures.values().find(|failure| failure.is_total)?;
        self.lost_since().is_some().then(|| failure.error.to_string())
    }

    /// Returns the reassignments in progress.
    fn known_reassignments(&self) -> Fact<BTreeMap<TopicPartition, Reassignment>> {
        let Some(seen) = &self.moving else { return Fact::unread() };
        if let Err(reason) = &seen.value {
            return Fact::missing(reason.into());
        }

        let reassignments = self.reassignments().iter().map(|moving| {
            let replicas =
                self.partition(&moving.topic_partition).map_or(&[][..], |partition| partition.replicas);
            (moving.topic_partition.clone(), moving.with_replicas(replicas))
        });
        Fact::complete(reassignments.collect_map())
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

    fn missing_quorum(&self) -> Option<Missing> {
        if self.is_quorum_lost()
            && let Some(failure) = self.failures.get(&Purpose::Quorum)
        {
            return Some(Missing::NoAnswer(failure.error.to_string()));
        }

        match self.quorum.as_ref().map(|seen| &seen.value) {
            Some(Ok(_)) => None,
            Some(Err(UnknownReason::Unreachable(why))) => Some(Missing::NoAnswer(why.to_string())),
            Some(Err(reason)) => Some(reason.into()),
            None => Some(Missing::NotRead),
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

/// Returns a fact that is complete once its poll has answered.
fn polled<T>(known: T, has_answer: bool) -> Fact<T> {
    if has_answer { Fact::complete(known) } else { Fact::selection(known) }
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
    pub(super) fn status(&self) -> QuorumStatus {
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
