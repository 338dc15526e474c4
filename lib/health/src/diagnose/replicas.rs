//! Assigns unhealthy partitions to the failures of nodes, and finds the causes of the others: throttles, links, slow
//! brokers and settings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::{Partition, Topic};
use kr_kafka::finding::Severity;
use kr_text::list::comma_separated;
use kr_text::shell::operand;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use crate::cause::{Cause, CauseKind};
use crate::facts::Facts;
use crate::partition::{MinIsr, PartitionFinding, Replication};

/// Partition with everything that decides its health.
#[derive(Clone)]
struct JudgedPartition<'a> {
    name: TopicPartition,
    replication: Replication<'a>,
    min_isr: Option<MinIsr>,
}

/// Follower and leader.
type Link = (NodeId, NodeId);

/// Replication between brokers that run.
#[derive(Default)]
struct Links<'a> {
    lagging: BTreeMap<Link, Vec<JudgedPartition<'a>>>,
    in_sync: BTreeSet<Link>,
}

/// Adds the effects on partitions to the causes, and new causes for the partitions that these do not explain.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let by_node = |is_wanted: fn(CauseKind) -> bool| -> BTreeMap<NodeId, usize> {
        let wanted = causes.iter().enumerate().filter(|(_, cause)| is_wanted(cause.kind));
        wanted.flat_map(|(index, cause)| cause.scope.nodes.iter().map(move |id| (*id, index))).collect()
    };
    let (absent, disks) =
        (by_node(|kind| kind < CauseKind::DiskFailed), by_node(|kind| kind == CauseKind::DiskFailed));
    // Without a controller, a replica that has caught up cannot return to the ISR.
    let quorum = causes.iter().position(|cause| cause.kind == CauseKind::QuorumLost);
    let mut links = Links::default();
    for topic in &facts.topics {
        let (name, min_isr): (Arc<str>, _) = (topic.name.as_str().into(), facts.min_isr(topic));
        for partition in &topic.partitions {
            let replication = facts.replication(topic, partition);
            let judged = JudgedPartition {
                name: TopicPartition::new(Arc::clone(&name), partition.id),
                replication,
                min_isr,
            };
            let mut is_explained = false;
            for id in &partition.replicas {
                let is_missing = replication.missing().any(|missing| missing == *id);
                let disk = disks
                    .get(id)
                    .filter(|_| is_missing || partition.leader.is_none() || partition.offline.contains(id));
                match (absent.get(id).or(disk).copied().or(quorum.filter(|_| is_missing)), partition.leader) {
                    (Some(index), _) => judged.count_for(&mut causes[index], facts),
                    (None, Some(leader)) if is_missing => {
                        links.lagging.entry((*id, leader)).or_default().push(judged.clone())
                    }
                    (None, leader) => {
                        links.in_sync.extend(
                            leader
                                .filter(|leader| leader != id && partition.isr.contains(id))
                                .map(|leader| (*id, leader)),
                        );
                        continue;
                    }
                }
                is_explained = true;
            }
            if !is_explained && replication.is_under_min(min_isr) == Some(true) {
                let kind =
                    if partition.leader.is_none() { CauseKind::NoLeader } else { CauseKind::MinIsrTooHigh };
                let index = causes.iter().position(|cause| cause.kind == kind).unwrap_or_else(|| {
                    causes.push(unwritable(facts, kind, topic, partition));
                    causes.len() - 1
                });
                judged.count_for(&mut causes[index], facts);
            }
        }
    }
    while let Some(cause) = links.take_cause(facts) {
        causes.push(cause);
    }
    causes.extend(unclean_elections(facts));
    for cause in causes.iter_mut().filter(|cause| cause.kind == CauseKind::BrokerDown) {
        cause.next.extend(without_broker(facts, cause).map(|step| format!("if it will not return, {step}")));
    }
}

/// Returns the next step of the recovery from a lost broker. Its replicas are replaced last: an offline partition cannot
/// be copied, and a move onto the broker never ends.
fn without_broker(facts: &Facts, cause: &Cause) -> Option<String> {
    let id = cause.scope.nodes.first().filter(|_| !cause.scope.partitions.is_empty())?;
    let offline = facts
        .partitions()
        .find(|(_, partition)| partition.leader.is_none() && partition.replicas.contains(id));
    Some(match offline {
        Some((topic, at)) => format!(
            "see what is left: `kr partition explain {}`",
            operand(&format!("{}-{}", topic.name, at.id))
        ),
        None if cause.effects.stalled_reassignments > 0 => {
            "cancel the moves onto it: `kr reassign cancel --stalled`".to_owned()
        }
        None => format!("replace its replicas: `kr reassign plan drain {id} --out plan.json`"),
    })
}

impl JudgedPartition<'_> {
    fn count_for(&self, cause: &mut Cause, facts: &Facts) {
        if !cause.scope.add(&self.name) {
            return;
        }
        let (replication, effects, nodes) = (self.replication, &mut cause.effects, &cause.scope.nodes);
        let is_led = replication.leader.is_some();
        // A silent broker that is still in the ISR is not the reason why others are missing.
        let is_in_sync = cause.kind != CauseKind::QuorumLost
            && cause.kind < CauseKind::DiskFailed
            && nodes.iter().all(|id| replication.isr.contains(id));
        effects.offline += usize::from(!is_led);
        effects.silent_leader += usize::from(
            replication.leader.is_some_and(|id| nodes.contains(&id) && facts.unreachable.contains_key(&id)),
        );
        effects.under_min_isr +=
            usize::from(is_led && !is_in_sync && replication.is_under_min(self.min_isr) == Some(true));
        effects.under_replicated += usize::from(is_led && !is_in_sync && replication.is_under_replicated());
        effects.stalled_reassignments += usize::from(replication.adding.iter().any(|id| nodes.contains(id)));
        if effects.offline + effects.silent_leader + effects.under_min_isr > 0 {
            cause.severity = Severity::Error;
        }
        if !cause.scope.checks.contains("P01") {
            cause.scope.checks.extend(["P01", "P02", "P03", "P04", "A03"]);
        }
    }
}

/// Returns the cause for partitions that reject writes although their brokers and disks work, from the first of them.
fn unwritable(facts: &Facts, kind: CauseKind, topic: &Topic, partition: &Partition) -> Cause {
    let name = format!("{}-{}", topic.name, partition.id);
    if kind == CauseKind::NoLeader {
        return Cause::new(kind, "partitions", "no leader is elected although the brokers run")
            .because(
                facts
                    .findings(topic, partition)
                    .iter()
                    .map(PartitionFinding::describe)
                    .map(|seen| format!("{name}: {seen}")),
            )
            .then(format!("compare the replicas: `kr partition explain {}`", operand(&name)));
    }
    Cause::new(kind, "partitions", "min.insync.replicas exceeds the number of replicas")
        .because([format!("{name} has only replicas {}", comma_separated(&partition.replicas))])
        .then(format!(
            "add replicas, or lower it: `kr topic config set {} min.insync.replicas={}`",
            operand(&topic.name),
            partition.replicas.len()
        ))
}

impl Links<'_> {
    /// Returns the cause that explains the most lagging links, and removes those.
    fn take_cause(&mut self, facts: &Facts) -> Option<Cause> {
        let (mut cause, explained) = self.throttle(facts).or_else(|| self.bottleneck())?;
        let partitions: Vec<_> =
            explained.iter().filter_map(|link| self.lagging.remove(link)).flatten().collect();
        partitions.iter().for_each(|partition| partition.count_for(&mut cause, facts));
        let unknown = facts
            .under_way
            .is_none()
            .then(|| "reassignments are unknown: one may be adding these replicas".to_owned());
        let example = operand(&partitions.first()?.name.to_string());
        Some(cause.because(unknown).then(format!("see if it catches up: `kr partition explain {example}`")))
    }

    fn throttle(&self, facts: &Facts) -> Option<(Cause, Vec<Link>)> {
        let (id, rate) = self.lagging.iter().find_map(|((follower, _), partitions)| {
            partitions.iter().find_map(|at| {
                Some((*follower, facts.throttle(&at.name.topic, at.name.partition, *follower)?))
            })
        })?;
        let cause = Cause::new(
            CauseKind::Throttle,
            format!("broker {id}"),
            format!("a replication throttle holds broker {id} back"),
        )
        .because([format!("its replicas that are out of sync may copy {}/s", human_bytes(rate))])
        .then("raise the throttle, or remove it: `kr throttle clear --stale`");
        Some((cause.on([id]), self.lagging.keys().copied().filter(|(follower, _)| *follower == id).collect()))
    }

    /// Blames the broker that has trouble with the most others, or the link if it has trouble with only one.
    fn bottleneck(&self) -> Option<(Cause, Vec<Link>)> {
        let links = || self.lagging.keys().copied();
        let leaders =
            |id| -> BTreeSet<NodeId> { links().filter(|link| link.0 == id).map(|link| link.1).collect() };
        let followers =
            |id| -> BTreeSet<NodeId> { links().filter(|link| link.1 == id).map(|link| link.0).collect() };
        let brokers: BTreeSet<NodeId> = links().flat_map(<[NodeId; 2]>::from).collect();
        let id = brokers
            .into_iter()
            .rev()
            .max_by_key(|id| ((&leaders(*id) | &followers(*id)).len(), leaders(*id).len()))?;
        let (leaders, followers, name) = (leaders(id), followers(id), format!("broker {id}"));
        let peers = &leaders | &followers;
        let follows_others =
            self.in_sync.iter().any(|(follower, leader)| *follower == id && !peers.contains(leader));
        let slow = |title: String| Cause::new(CauseKind::SlowBroker, &name, title);
        let (cause, doubt) = match Vec::from_iter(peers)[..] {
            [peer] if follows_others || !followers.is_empty() => {
                let (low, high) = (id.min(peer), id.max(peer));
                let title = format!("the link between brokers {low} and {high} is slow or broken");
                let cause =
                    Cause::new(CauseKind::SlowLink, format!("brokers {low},{high}"), title).on([peer]);
                let doubt = followers
                    .is_empty()
                    .then(|| format!("{name} may also still be catching up, or have a slow disk or fetcher"));
                (cause.then("check the network between them"), doubt)
            }
            _ if followers.is_empty() => (
                slow(format!("{name} does not keep up with its leaders")),
                Some("it catches up after a restart, or its disks or its network links are slow".to_owned()),
            ),
            _ if leaders.is_empty() => (
                slow(format!("followers do not keep up with {name}")),
                Some("its disks or its network links are slow, or it receives too many records".to_owned()),
            ),
            _ => (
                slow(format!("the network of {name} is slow or broken")),
                Some("the broker may also be overloaded".to_owned()),
            ),
        };
        let seen = [
            (!leaders.is_empty())
                .then(|| format!("{name} is out of sync where the leader is {}", comma_separated(&leaders))),
            (!followers.is_empty())
                .then(|| format!("where it leads, the ISR lacks {}", comma_separated(&followers))),
            doubt,
        ];
        Some((
            cause.on([id]).because(seen.into_iter().flatten()),
            links().filter(|link| link.0 == id || link.1 == id).collect(),
        ))
    }
}

fn unclean_elections(facts: &Facts) -> Option<Cause> {
    let partitions = &facts.history.unclean_elections;
    let title = match &partitions[..] {
        [] => return None,
        [partition] => format!("unclean leader election of {partition}: records may be lost"),
        many => format!("{} unclean leader elections: records may be lost", many.len()),
    };
    let next = format!(
        "compare the logs with what producers wrote: `kr offset list {}`",
        operand(&partitions[0].topic)
    );
    let mut cause = Cause::new(CauseKind::UncleanElection, "partitions", title).then(next).error();
    for partition in partitions {
        cause.scope.add(partition);
    }
    Some(cause)
}
