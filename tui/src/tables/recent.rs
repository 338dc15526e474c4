//! Values that leaders, epochs, ISRs and the controller had until a moment ago. They come from the events, so replays
//! show them as well.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_monitor::event::scope::Scope;
use kr_monitor::event::{Change, EventTime};
use kr_monitor::format::words::{ids, text_or};
use kr_monitor::snapshot::Time;
use kr_monitor::state::{ClusterState, LeaderTerm};

/// Time for which a change is marked.
pub const MARKED_FOR: Duration = Duration::from_secs(15);

/// Returns the leader that a partition had before a recent election.
pub fn leader(cluster: &ClusterState, partition: &TopicPartition) -> Option<String> {
    let current = cluster.partition(partition)?.leader;
    newest(cluster, partition, |change| match change {
        Change::Leader { from, to, .. } if from != to && *to == current => Some(text_or(*from, "none")),
        _ => None,
    })
}

/// Returns the leader epoch that a partition had before a recent election.
pub fn epoch(cluster: &ClusterState, partition: &TopicPartition) -> Option<String> {
    let current = cluster.partition(partition)?.epoch;
    newest(cluster, partition, |change| match change {
        Change::Leader { from_epoch, to_epoch, .. } if from_epoch != to_epoch && *to_epoch == current => {
            from_epoch.map(|epoch| epoch.to_string())
        }
        _ => None,
    })
}

/// Returns the ISR that a partition had before it recently shrank or grew.
pub fn isr(cluster: &ClusterState, partition: &TopicPartition) -> Option<String> {
    let current = cluster.partition(partition)?.isr;
    newest(cluster, partition, |change| match change {
        Change::IsrShrink(isr) | Change::IsrExpand(isr) if isr.to == current => Some(ids(&isr.from)),
        _ => None,
    })
}

/// Returns the term of the last controller before a recent election.
pub fn term(cluster: &ClusterState) -> Option<&LeaderTerm> {
    let current = cluster.terms.front()?;
    if !is_recent(cluster, current.since) {
        return None;
    }
    cluster.terms.iter().skip(1).find(|term| term.leader.is_some())
}

/// Returns the first result for the recent changes of a partition, newest first.
fn newest(
    cluster: &ClusterState,
    partition: &TopicPartition,
    before: impl Fn(&Change) -> Option<String>,
) -> Option<String> {
    let scope = Scope::Partition(partition.clone());
    let mut events = cluster.events_about(&scope).take_while(|event| is_recent(cluster, event.when));
    events.find_map(|event| before(&event.change))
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
