//! Earlier leaders, epochs and active controllers, for marks such as `1→2`. Every change is marked for a moment, and a
//! failover until the failed node is in sync again. The values come from the events, so replays show them as well.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_monitor::event::scope::Scope;
use kr_monitor::event::{Change, EventTime};
use kr_monitor::explain;
use kr_monitor::format::words::missing;
use kr_monitor::snapshot::Time;
use kr_monitor::state::{ClusterState, LeaderTerm};
use kr_wire::ids::{LeaderEpoch, NodeId};

/// Time for which every change is marked.
const MARKED_FOR: Duration = Duration::from_secs(15);

/// Election that changed the leader of a partition.
struct Election {
    when: EventTime,
    from: Option<NodeId>,
    to: Option<NodeId>,
    from_epoch: Option<LeaderEpoch>,
}

/// Returns the former leader of a partition whose leader is marked.
pub fn leader(cluster: &ClusterState, partition: &TopicPartition) -> Option<String> {
    match former_leader(cluster, partition) {
        Some(id) => Some(id.to_string()),
        None => marked_election(cluster, partition).map(|_| "none".to_owned()),
    }
}

/// Like [`leader`], but only if the partition had a leader before.
pub fn former_leader(cluster: &ClusterState, partition: &TopicPartition) -> Option<NodeId> {
    if let Some(election) = marked_election(cluster, partition) {
        return election.from;
    }

    // Without the metadata log, a failover before the first poll has no event.
    cluster.topic_summary(&partition.topic)?.failed_over().binary_search(&partition.partition).ok()?;
    // With the log, the event may arrive after the poll that shows its result.
    if cluster.traffic.is_exact || saw_preferred_leader_in_sync(cluster, partition) {
        return None;
    }
    cluster.partition(partition)?.replicas.first().copied()
}

/// Returns true if an event shows the preferred leader in the ISR. A later election would have an event too.
fn saw_preferred_leader_in_sync(cluster: &ClusterState, partition: &TopicPartition) -> bool {
    let Some(preferred) = cluster.partition(partition).and_then(|known| known.replicas.first()) else {
        return false;
    };
    let scope = Scope::Partition(partition.clone());
    cluster.events_about(&scope).any(|event| match &event.change {
        Change::IsrShrink(isr) => isr.from.contains(preferred),
        Change::IsrExpand(isr) => isr.to.contains(preferred),
        _ => false,
    })
}

/// Returns the leader epoch before a marked election, or before a recent one that kept the leader.
pub fn epoch(cluster: &ClusterState, partition: &TopicPartition) -> Option<String> {
    let current = cluster.partition(partition)?.epoch;
    let before = match marked_election(cluster, partition) {
        Some(election) => election.from_epoch?,
        None => newest(cluster, partition, |change| match change {
            Change::Leader { from_epoch, to_epoch, .. } if *to_epoch == current => *from_epoch,
            _ => None,
        })?,
    };
    (Some(before) != current).then(|| before.to_string())
}

/// Returns the replicas that have just joined the ISR of a partition.
pub fn joined(cluster: &ClusterState, partition: &TopicPartition) -> Option<Vec<NodeId>> {
    let current = cluster.partition(partition)?.isr;
    newest(cluster, partition, |change| match change {
        Change::IsrExpand(isr) if isr.to == current => Some(missing(&isr.to, &isr.from)),
        _ => None,
    })
}

/// Returns the partitions that a broker has lost in a failover from which it has not recovered, according to the events.
pub fn lost_by(cluster: &ClusterState, broker: NodeId) -> Vec<TopicPartition> {
    let scope = Scope::Broker(broker);
    let mut lost = Vec::new();
    for event in cluster.events_about(&scope) {
        if let Change::Leader { topic_partition, from, .. } = &event.change
            && *from == Some(broker)
            && let Some(election) = last_election(cluster, topic_partition)
            && cause_lasts(cluster, topic_partition, &election)
        {
            lost.push(topic_partition.clone());
        }
    }
    lost
}

fn marked_election(cluster: &ClusterState, partition: &TopicPartition) -> Option<Election> {
    let election = last_election(cluster, partition)?;
    if election.to != cluster.partition(partition)?.leader {
        return None;
    }

    // Events can be missing, or belong to a deleted topic of the same name.
    let lasts = cluster.health(partition)?.is_problem() && cause_lasts(cluster, partition, &election);
    (lasts || is_recent(cluster, election.when)).then_some(election)
}

/// Returns the last change of the leader. With ZooKeeper, a failover has two steps, with no leader between them.
fn last_election(cluster: &ClusterState, partition: &TopicPartition) -> Option<Election> {
    let scope = Scope::Partition(partition.clone());
    let mut elections = cluster.events_about(&scope).filter_map(|event| match event.change {
        Change::Leader { from, to, from_epoch, .. } if from != to => {
            Some(Election { when: event.when, from, to, from_epoch })
        }
        _ => None,
    });

    let last = elections.next()?;
    if last.from.is_none()
        && let Some(loss) = elections.next().filter(|loss| loss.to.is_none() && loss.from != last.to)
    {
        return Some(Election { from: loss.from, from_epoch: loss.from_epoch, ..last });
    }
    Some(last)
}

/// Returns true if the election found no leader, or if the former leader has been out of sync ever since.
fn cause_lasts(cluster: &ClusterState, partition: &TopicPartition, election: &Election) -> bool {
    let Some(former) = election.from else { return false };
    if election.to.is_none() {
        return true;
    }

    let scope = Scope::Partition(partition.clone());
    for event in cluster.events_about(&scope) {
        let (Change::IsrShrink(isr) | Change::IsrExpand(isr)) = &event.change else { continue };
        if isr.to.contains(&former) {
            return false;
        }
        if isr.from.contains(&former) {
            return event.when.latest() <= election.when.latest();
        }
    }
    false
}

/// Returns the term of the former active controller, if it was just replaced or has been absent ever since.
pub fn term(cluster: &ClusterState) -> Option<&LeaderTerm> {
    let current = cluster.terms.front().filter(|term| term.leader.is_some())?;
    let former = cluster.terms.iter().skip(1).find(|term| term.leader.is_some())?;
    if is_recent(cluster, current.since) {
        return Some(former);
    }

    let voter = cluster.known_quorum()?.voters.iter().find(|voter| Some(voter.id) == former.leader)?;
    let is_absent = explain::margin(cluster)?.lost.contains(&voter.id);
    // A controller that shuts down may fetch from its successor for a moment.
    let has_returned = voter.last_fetch.is_some_and(|time| time.since(current.since.latest()) >= MARKED_FOR);
    (is_absent && !has_returned).then_some(former)
}

/// Returns the first result for the recent changes of a partition, newest first.
fn newest<T>(
    cluster: &ClusterState,
    partition: &TopicPartition,
    find: impl Fn(&Change) -> Option<T>,
) -> Option<T> {
    let scope = Scope::Partition(partition.clone());
    let mut events = cluster.events_about(&scope).take_while(|event| is_recent(cluster, event.when));
    events.find_map(|event| find(&event.change))
}

fn is_recent(cluster: &ClusterState, when: EventTime) -> bool {
    known_time(when).is_some_and(|time| cluster.now.since(time) < MARKED_FOR)
}

/// Returns the time of a change, unless it happened at any time before the first poll.
pub fn known_time(when: EventTime) -> Option<Time> {
    match when {
        EventTime::Between(from, _) if from.0 <= 0 => None,
        when => Some(when.latest()),
    }
}
