//! Groups of related events: those of one kind in one batch. If a broker is fenced, ten thousand ISRs may change at
//! once. Their common properties are updated with each event, not each time the screen is drawn.

use std::collections::VecDeque;

use kr_wire::ids::NodeId;

use crate::event::{Change, Event, EventKind};
use crate::format::words::missing;
use crate::snapshot::{Source, Time};

/// Events of one kind in one batch. Events of kinds that are not combined have a group each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventGroup {
    /// Number of the first event of the batch; the same for all groups of the batch.
    pub batch: u64,
    key: (u64, Source),
    /// Kind of the events.
    pub kind: EventKind,
    /// Latest possible time of the newest event.
    pub at: Time,
    /// Number of the newest event.
    pub newest: u64,
    /// Number of events.
    pub count: u32,
    /// Nodes that left or joined all ISRs, or lost or gained all leaderships.
    pub nodes: Option<Vec<NodeId>>,
    /// Number of partitions without a leader afterwards.
    pub offline: u32,
    /// Number of new leaders that were outside the ISR.
    pub unclean: u32,
    /// Number of leaders that stayed and have a new epoch, as after a change of the replica assignment.
    pub kept: u32,
}

impl EventGroup {
    fn of(event: &Event, number: u64, batch: u64) -> Self {
        Self {
            batch,
            key: (event.batch, event.source),
            kind: event.change.kind(),
            at: event.when.latest(),
            newest: number,
            count: 1,
            nodes: nodes(&event.change),
            offline: u32::from(matches!(event.change, Change::Leader { to: None, .. })),
            unclean: u32::from(matches!(event.change, Change::Leader { is_unclean: Some(true), .. })),
            kept: u32::from(
                matches!(event.change, Change::Leader { from, to, .. } if to.is_some() && from == to),
            ),
        }
    }

    /// Returns true if the group contains events of this kind in the event's batch.
    pub fn has_batch_of(&self, event: &Event, kind: EventKind) -> bool {
        self.key == (event.batch, event.source) && self.kind == kind
    }

    fn add(&mut self, other: Self) {
        self.at = self.at.max(other.at);
        self.newest = other.newest;
        self.count += 1;
        if self.nodes != other.nodes {
            self.nodes = None;
        }
        self.offline += other.offline;
        self.unclean += other.unclean;
        self.kept += other.kept;
    }
}

/// Returns true if events of this kind are combined.
pub fn is_folded(kind: EventKind) -> bool {
    matches!(kind, EventKind::Leader | EventKind::IsrShrink | EventKind::IsrExpand | EventKind::Replicas)
}

fn nodes(change: &Change) -> Option<Vec<NodeId>> {
    match change {
        Change::IsrShrink(isr) => Some(missing(&isr.from, &isr.to)),
        Change::IsrExpand(isr) => Some(missing(&isr.to, &isr.from)),
        Change::Leader { from, .. } => Some(from.iter().copied().collect()),
        _ => None,
    }
}

/// Adds an event that is newer than all others.
pub fn add(event_groups: &mut VecDeque<EventGroup>, event: &Event, number: u64) {
    let key = (event.batch, event.source);
    let batch = event_groups.back().filter(|last| last.key == key).map_or(number, |last| last.batch);
    let event_group = EventGroup::of(event, number, batch);
    if !is_folded(event_group.kind) {
        event_groups.push_back(event_group);
        return;
    }
    let mut mine = event_groups.iter_mut().rev().take_while(|other| other.batch == batch);
    match mine.find(|other| other.kind == event_group.kind) {
        Some(known) => known.add(event_group),
        None => event_groups.push_back(event_group),
    }
}

/// Removes groups whose events are all older than event number `first`.
pub fn remove_old(event_groups: &mut VecDeque<EventGroup>, first: u64) {
    while event_groups.front().is_some_and(|event_group| event_group.newest < first) {
        event_groups.pop_front();
    }
}

/// Returns the groups in the batch of an event.
pub fn of_batch(event_groups: &VecDeque<EventGroup>, number: u64) -> impl Iterator<Item = &EventGroup> {
    let after = event_groups.partition_point(|event_group| event_group.batch <= number);
    let batch = after.checked_sub(1).map(|last| event_groups[last].batch);
    let first = event_groups.partition_point(|event_group| Some(event_group.batch) < batch);
    event_groups.range(first..after)
}
