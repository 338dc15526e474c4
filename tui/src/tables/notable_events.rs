//! Selects the events for the overview. It leaves out the start of a cluster, the set-up of internal topics, and the
//! steps within a rebalance.

use kr_monitor::event::{Change, Event};
use kr_monitor::snapshot::Source;
use kr_monitor::state::ClusterState;
use kr_monitor::state::event_groups::EventGroup;
use kr_wire::ids::NodeId;

/// Number of recent groups of events that are searched for each frame.
const SEARCHED_MAX: usize = 2_000;

/// Returns the recent groups of notable events, newest first.
pub fn groups(cluster: &ClusterState) -> impl Iterator<Item = &EventGroup> {
    recent_groups(cluster).filter(|group| is_notable(cluster, group))
}

/// Returns all recent groups, newest first.
pub fn recent_groups(cluster: &ClusterState) -> impl Iterator<Item = &EventGroup> {
    cluster.event_groups.iter().rev().take(SEARCHED_MAX)
}

/// Returns true if the overview shows these events. For some kinds, this looks up a topic.
pub fn is_notable(cluster: &ClusterState, group: &EventGroup) -> bool {
    let Some(event) = cluster.event(group.newest) else { return false };
    let is_internal = |name: &str| cluster.topic(name).is_some_and(|topic| topic.columns.is_internal);
    let is_from_log = event.source == Source::MetadataLog;
    match &event.change {
        Change::Registered(_) | Change::Controller { from: None, from_epoch: None, .. } => !is_from_log,
        Change::Unfence(change) => !is_from_log || was_fenced_before(cluster, change.broker, event),
        Change::Voters { from, .. } => !from.is_empty(),
        Change::Feature { from, .. } => from.is_some(),
        Change::TopicCreated { topic, .. } => !is_internal(topic),
        Change::Config { resource, .. } => match resource.strip_prefix("topic ") {
            Some(topic) => !is_internal(topic),
            None => !follows_new_feature(cluster, group.newest),
        },
        Change::Group { from, to, .. } => {
            from.as_deref() == Some("Stable")
                || (from.is_some() && matches!(to.as_deref(), None | Some("Empty")))
        }
        _ => true,
    }
}

fn was_fenced_before(cluster: &ClusterState, broker: NodeId, event: &Event) -> bool {
    let mut earlier = cluster.registration_events(broker).skip_while(|other| *other != event);
    earlier.any(|other| matches!(other.change, Change::Fence(_)))
}

/// Returns true for the default config that the first controller writes together with the feature levels.
fn follows_new_feature(cluster: &ClusterState, number: u64) -> bool {
    let previous = number.checked_sub(1).and_then(|previous| cluster.event(previous));
    previous.is_some_and(|event| matches!(event.change, Change::Feature { from: None, .. }))
}
