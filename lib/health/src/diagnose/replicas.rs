//! Assigns unhealthy partitions to the failures of nodes, and finds the causes of the others.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Partition;
use kr_maps::CollectMap;
use kr_text::shell::operand;
use kr_wire::ids::NodeId;

use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::links::{Explained, JudgedPartition, Link, Links};
use crate::problems::{slow_replication, throttle, unwritable};

/// Positions of the known causes that can explain the state of a replica.
struct Failures {
    absent: BTreeMap<NodeId, usize>,
    disks: BTreeMap<NodeId, usize>,
    quorum: Option<usize>,
}

impl Failures {
    fn among(causes: &[Cause]) -> Self {
        let by_node = |is_wanted: fn(CauseKind) -> bool| {
            let wanted = causes.iter().enumerate().filter(|(_, cause)| is_wanted(cause.kind));
            wanted
                .flat_map(|(index, cause)| cause.scope.nodes.iter().map(move |id| (*id, index)))
                .collect_map()
        };
        Self {
            absent: by_node(CauseKind::is_outage),
            disks: by_node(|kind| kind == CauseKind::DiskFailed),
            quorum: causes.iter().position(|cause| cause.kind == CauseKind::QuorumLost),
        }
    }

    /// Returns the position of the cause that affects the replica on a broker.
    fn of_replica(&self, partition: &Partition, id: NodeId, is_missing: bool) -> Option<usize> {
        let is_unusable = is_missing || partition.leader.is_none() || partition.offline.contains(&id);
        let disk = if is_unusable { self.disks.get(&id).copied() } else { None };
        // Without a controller, a replica that has caught up cannot return to the ISR.
        let quorum = if is_missing { self.quorum } else { None };
        self.absent.get(&id).copied().or(disk).or(quorum)
    }
}

/// Adds the effects on partitions to the causes, and new causes for the partitions that these do not explain.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let failures = Failures::among(causes);
    let mut links = Links::default();

    for topic in &facts.topics {
        let topic_name: Arc<str> = topic.name.as_str().into();
        let min_isr = facts.min_isr(topic);
        for partition in &topic.partitions {
            let name = TopicPartition::new(Arc::clone(&topic_name), partition.id);
            let replication = facts.replication(topic, partition);
            let judged = JudgedPartition { name, replication, min_isr };

            let mut is_explained = false;
            for &id in &partition.replicas {
                let is_missing = replication.missing().any(|missing| missing == id);
                if let Some(cause_index) = failures.of_replica(partition, id, is_missing) {
                    judged.count_for(&mut causes[cause_index], facts);
                    is_explained = true;
                    continue;
                }

                // No known failure affects this replica, so its state is that of its link to the leader.
                let Some(leader) = partition.leader else { continue };
                let link = Link { follower: id, leader };
                if is_missing {
                    // Its cause is found at the end, when all links can be compared.
                    links.lagging.entry(link).or_default().push(judged.clone());
                    is_explained = true;
                } else if id != leader && partition.isr.contains(&id) {
                    links.in_sync.insert(link);
                }
            }

            if !is_explained && replication.is_under_min(min_isr) == Some(true) {
                let cause = find_or_add(causes, unwritable::kind_of(partition), || {
                    unwritable::of(facts, topic, partition)
                });
                judged.count_for(cause, facts);
            }
        }
    }

    while let Some(cause) = take_lagging(facts, &mut links) {
        causes.push(cause);
    }
}

/// Returns the known cause of a kind, or else adds a new one.
fn find_or_add(causes: &mut Vec<Cause>, kind: CauseKind, create: impl FnOnce() -> Cause) -> &mut Cause {
    let index = causes.iter().position(|known| known.kind == kind).unwrap_or(causes.len());
    if index == causes.len() {
        causes.push(create());
    }
    &mut causes[index]
}

/// Returns the cause that explains the most lagging links, and removes those.
fn take_lagging(facts: &Facts, links: &mut Links<'_>) -> Option<Cause> {
    let Explained { mut cause, links: explained } = throttle::find(facts, links)
        .or_else(|| slow_replication::find_recovery(facts, links))
        .or_else(|| slow_replication::find(links))?;

    let partitions: Vec<_> =
        explained.iter().filter_map(|link| links.lagging.remove(link)).flatten().collect();
    for partition in &partitions {
        partition.count_for(&mut cause, facts);
    }

    if !facts.under_way.is_complete() {
        cause.evidence.push("reassignments are unknown: one may be adding these replicas".to_owned());
    }
    let example = operand(&partitions.first()?.name.to_string());
    let cause = cause.then(format!("see if it catches up: `kr explain {example}`"));
    Some(slow_replication::excuse_restart(facts, cause))
}
