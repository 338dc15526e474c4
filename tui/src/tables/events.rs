//! Table of events, newest first, and the texts for changes.
//!
//! Events of one kind in one batch are combined into one row until the user expands it, because fencing a broker
//! changes thousands of ISRs at once. A row contains the number of its event and the number of events that it hides.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_monitor::event::scope::Scope;
use kr_monitor::event::{BrokerChange, Change, Event, EventKind, IsrChange};
use kr_monitor::format;
use kr_monitor::format::words::{ids, missing, text_or};
use kr_monitor::state::ClusterState;
use kr_monitor::state::event_groups::{self, EventGroup};
use kr_wire::ids::{LeaderEpoch, NodeId};

use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// Number of bits for the event's number in a row. The others contain the number of hidden events.
const NUMBER_BITS: u32 = 40;

/// Table of events.
pub static EVENTS: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| (cluster_state.first_event()..cluster_state.events_seen).rev().map(RowId).collect(),
    entity: |_, row| Some(Entity::Event(number(row))),
    row: |cluster_state, entity| match entity {
        Entity::Event(number) => cluster_state.event(*number).map(|_| RowId(*number)),
        _ => None,
    },
    fold: Some(fold),
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("time", "TIME", 12, |cluster_state, row| match event_of(cluster_state, row) {
        Some(event) => Field::Text(cluster_state.zone.when(event.when).into()),
        None => Field::Missing("-"),
    })
    .ordered(number)
    .about("time of the change, or the two polls between which it happened"),
    Column::text("kind", "KIND", 8, |cluster_state, row| match event_of(cluster_state, row) {
        Some(event) => Field::Ranked(event.change.kind() as u8, event.change.kind().word()),
        None => Field::Missing("-"),
    })
    .toned(row_tone)
    .labelled(|cluster_state, row| {
        let kind = event_of(cluster_state, row)?.change.kind();
        (kind == EventKind::Controller).then(|| kind.label().to_owned())
    })
    .with_synonyms(&[("active", "ctrl")])
    .about("kind of change"),
    Column::text("subject", "SUBJECT", 14, |cluster_state, row| {
        match (event_of(cluster_state, row), folded(row)) {
            (Some(event), 0) => Field::Text(subject(&event.change).into()),
            (Some(_), more) => Field::Text(format!("{} partitions", format::count(more as i64 + 1)).into()),
            (None, _) => Field::Missing("-"),
        }
    })
    .toned(row_tone)
    .named()
    .secondary()
    .about("topic, partition, broker or group that changed"),
    Column::text("what", "WHAT", 27, |cluster_state, row| {
        match (event_of(cluster_state, row), folded(row)) {
            (Some(event), 0) => Field::Text(describe_event(&event.change).into()),
            (Some(event), _) => {
                Field::Text(common_properties(cluster_state, event.change.kind(), number(row)).into())
            }
            (None, _) => Field::Missing("-"),
        }
    })
    .labelled(|cluster_state, row| match event_of(cluster_state, row)?.change {
        Change::Controller { from: Some(former), to: None, .. } => {
            Some(format!("no controller ! (was node {former})"))
        }
        _ => None,
    })
    .growing()
    .about("what changed"),
    Column::text("source", "SOURCE", 14, |cluster_state, row| {
        Field::maybe_text(event_of(cluster_state, row).map(|event| event.source.name()), "-")
    })
    .ranked(2)
    .about("the metadata log is exact; other sources compare two polls"),
    Column::number("offset", "OFFSET", 12, |cluster_state, row| {
        Field::maybe(event_of(cluster_state, row).and_then(|event| event.offset).map(|offset| offset.0), "-")
    })
    .ranked(3)
    .about("offset in the metadata log"),
];

/// Returns the number of the row's event.
pub fn number(row: RowId) -> u64 {
    row.0 & ((1 << NUMBER_BITS) - 1)
}

/// Returns the number of events that the row hides.
pub fn folded(row: RowId) -> u64 {
    row.0 >> NUMBER_BITS
}

/// Returns the row of an event that hides this number of others.
pub fn folded_row(number: u64, folded: u64) -> RowId {
    RowId(number | folded << NUMBER_BITS)
}

fn event_of(cluster_state: &ClusterState, row: RowId) -> Option<&Arc<Event>> {
    cluster_state.event(number(row))
}

/// Combines consecutive rows of one batch and one kind into the first of them. Batches in `unfolded` remain expanded.
pub fn fold(cluster_state: &ClusterState, rows: &mut Vec<RowId>, unfolded: &BTreeSet<u64>) {
    let mut folded: Vec<RowId> = Vec::with_capacity(rows.len());
    let mut batch = None;
    let mut heads: BTreeMap<EventKind, usize> = BTreeMap::new();
    for row in rows.drain(..) {
        let Some(event) = event_of(cluster_state, row) else { continue };
        if batch != Some((event.batch, event.source)) {
            batch = Some((event.batch, event.source));
            heads.clear();
        }

        let kind = event.change.kind();
        let is_folding = !unfolded.contains(&event.batch) && event_groups::is_folded(kind);
        if is_folding && let Some(head) = heads.get(&kind) {
            folded[*head].0 += 1 << NUMBER_BITS;
        } else {
            heads.insert(kind, folded.len());
            folded.push(row);
        }
    }
    *rows = folded;
}

/// End of the text in rows that stand for several events.
pub const EXPANDS: &str = "   (enter expands)";

/// Summarizes the common properties of related events of one kind.
fn common_properties(cluster_state: &ClusterState, kind: EventKind, number: u64) -> String {
    let Some(event_group) = event_groups::of_batch(&cluster_state.event_groups, number)
        .find(|event_group| event_group.kind == kind)
    else {
        return format!("similar events{EXPANDS}");
    };
    let nodes = event_group.nodes.as_deref().filter(|nodes| !nodes.is_empty());
    let what = match (kind, nodes) {
        (EventKind::IsrShrink, Some(nodes)) => format!("{} left these ISRs", brokers(nodes)),
        (EventKind::IsrShrink, None) => "ISRs shrank".to_owned(),
        (EventKind::IsrExpand, Some(nodes)) => format!("{} rejoined these ISRs", brokers(nodes)),
        (EventKind::IsrExpand, None) => "ISRs grew".to_owned(),
        (EventKind::Leader, nodes) => {
            let from = nodes.map_or(String::new(), |nodes| format!(" from {}", brokers(nodes)));
            let moved = event_group.count - event_group.offline - event_group.kept;
            // Problems come first, because the end of the line may be cut off.
            let parts = [
                (event_group.offline, format!("{} offline !", format::count(event_group.offline.into()))),
                (event_group.unclean, format!("{} unclean !", format::count(event_group.unclean.into()))),
                (moved, format!("{} moved{from}", format::counted(moved.into(), "leader"))),
                (event_group.kept, format!("{} stayed", format::counted(event_group.kept.into(), "leader"))),
            ];
            let parts = parts.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text);
            parts.collect::<Vec<_>>().join(", ")
        }
        _ => "replicas changed".to_owned(),
    };
    format!("{what}{EXPANDS}")
}

/// Returns the object of a change.
pub fn subject(change: &Change) -> String {
    match change {
        Change::Leader { topic_partition, .. } | Change::Replicas { topic_partition, .. } => {
            topic_partition.to_string()
        }
        Change::IsrShrink(isr) | Change::IsrExpand(isr) => isr.topic_partition.to_string(),
        Change::Fence(broker)
        | Change::Unfence(broker)
        | Change::Shutdown(broker)
        | Change::Registered(broker)
        | Change::Unregistered(broker) => format!("broker {}", broker.broker),
        Change::Controller { .. } | Change::Voters { .. } => "quorum".to_owned(),
        Change::TopicCreated { topic, .. }
        | Change::TopicDeleted { topic }
        | Change::PartitionsAdded { topic, .. } => topic.to_string(),
        Change::Config { resource, .. } => resource.to_string(),
        Change::Feature { name, .. } => name.to_string(),
        Change::Group { id, .. } => id.to_string(),
        Change::Migration(_) => "migration".to_owned(),
        Change::Blind { .. } => "-".to_owned(),
        Change::Fault { node, .. } => node.map_or("all nodes".to_owned(), |node| format!("node {node}")),
    }
}

/// Describes a change in one line.
pub fn describe_event(change: &Change) -> String {
    match change {
        Change::Leader { from, to, from_epoch, to_epoch, is_unclean, .. } => {
            let trouble = match (to, is_unclean) {
                (None, _) => "  offline !",
                (_, Some(true)) => "  unclean: records may be lost !",
                _ => "",
            };
            let leader = match to {
                Some(leader) if from == to => format!("{leader} stays leader"),
                _ => format!("leader {} -> {}", text_or(*from, "none"), text_or(*to, "none")),
            };
            format!("{leader}, {}{trouble}", epochs(*from_epoch, *to_epoch))
        }
        Change::IsrShrink(isr) => isr_line(isr, "left", &missing(&isr.from, &isr.to)),
        Change::IsrExpand(isr) => isr_line(isr, "joined", &missing(&isr.to, &isr.from)),
        Change::Replicas { from, to, .. } => format!("replicas {} -> {}", ids(from), ids(to)),
        Change::Fence(broker) => incarnation("fenced: out of service", broker),
        Change::Unfence(broker) => incarnation("unfenced: back in service", broker),
        Change::Shutdown(broker) => incarnation("controlled shutdown started", broker),
        Change::Registered(broker) => incarnation("registered", broker),
        Change::Unregistered(_) => "unregistered".to_owned(),
        Change::Controller { from, to, from_epoch, to_epoch, without, .. } => {
            // Elections without a winner also increase the epoch, so a gap does not mean missed changes.
            let from = text_or(*from, "none");
            let to = text_or(*to, "none");
            let text = format!(
                "controller {from} -> {to}, epoch {} -> {}",
                text_or(*from_epoch, "?"),
                text_or(*to_epoch, "?")
            );
            without.map_or(text.clone(), |span| {
                format!("{text}, no controller for up to {}", format::span(span))
            })
        }
        Change::Voters { from, to } => format!("voters {} -> {}", ids(from), ids(to)),
        Change::TopicCreated { partitions, .. } => {
            format!("created with {}", format::counted(i64::from(*partitions), "partition"))
        }
        Change::TopicDeleted { .. } => "deleted".to_owned(),
        Change::PartitionsAdded { from, to, .. } => format!("partitions {from} -> {to}"),
        Change::Config { key, value, .. } => match value {
            Some(value) => format!("{key} = {value}"),
            None => format!("{key} reset to its default"),
        },
        Change::Feature { from, to, .. } => {
            format!("level {} -> {}", text_or(*from, "none"), text_or(*to, "none"))
        }
        Change::Group { from, to, .. } => {
            format!("{} -> {}", from.as_deref().unwrap_or("new"), to.as_deref().unwrap_or("gone"))
        }
        Change::Migration(change) => change.to_string(),
        Change::Blind { reason } => format!("no data: {reason}"),
        Change::Fault { verb, .. } if &**verb == "rebalance" => format!("kr dev {verb} --all"),
        Change::Fault { verb, node } => {
            format!("kr dev {verb}{}", node.map_or(String::new(), |node| format!(" {node}")))
        }
    }
}

fn isr_line(isr: &IsrChange, verb: &str, moved: &[NodeId]) -> String {
    format!("{} {verb} the ISR, now {}", brokers(moved), ids(&isr.to))
}

/// Formats nodes as `broker 1` or `brokers 1,2`.
pub(super) fn brokers(nodes: &[NodeId]) -> String {
    format!("broker{} {}", if nodes.len() == 1 { "" } else { "s" }, ids(nodes))
}

fn incarnation(text: &str, broker: &BrokerChange) -> String {
    broker.epoch.map_or(text.to_owned(), |epoch| format!("{text}  (broker epoch {epoch})"))
}

/// Formats epochs as `epoch 12 -> 13`, with the number of elections if there were several between two polls.
fn epochs(from: Option<LeaderEpoch>, to: Option<LeaderEpoch>) -> String {
    match (from, to) {
        (Some(from), Some(to)) if to.0 - from.0 > 1 => {
            format!("epoch {from} -> {to}, {} elections between two polls", to.0 - from.0)
        }
        (Some(from), Some(to)) => format!("epoch {from} -> {to}"),
        (None, Some(to)) => format!("epoch ? -> {to}"),
        _ => "epoch ?".to_owned(),
    }
}

fn row_tone(cluster_state: &ClusterState, row: RowId) -> Tone {
    event_of(cluster_state, row).map_or(Tone::Plain, |event| tone(event.change.kind()))
}

/// Returns the tone of a kind of event.
pub fn tone(kind: EventKind) -> Tone {
    match kind {
        EventKind::Fence | EventKind::Blind | EventKind::Lab => Tone::Bad,
        EventKind::IsrShrink => Tone::Warn,
        EventKind::Unfence | EventKind::IsrExpand => Tone::Good,
        EventKind::Leader | EventKind::Controller => Tone::Leader,
        EventKind::Voters | EventKind::Broker | EventKind::Replicas | EventKind::Topic => Tone::Note,
        EventKind::Config | EventKind::Group => Tone::Plain,
    }
}

/// Returns true if a row belongs to the scope of the list.
pub fn is_in_scope(cluster_state: &ClusterState, row: RowId, scope: &Scope) -> bool {
    event_of(cluster_state, row).is_some_and(|event| scope.contains(&event.change))
}

/// Returns the newest groups as rows of the event table, newest first.
pub fn newest<'a>(newest_first: impl Iterator<Item = &'a EventGroup>, count: usize) -> Vec<RowId> {
    let mut rows: Vec<(u64, RowId)> = Vec::new();
    for event_group in newest_first {
        // Batches are included as a whole. Their groups are in the order of their first events.
        if rows.len() >= count && rows.last().is_some_and(|(batch, _)| *batch != event_group.batch) {
            break;
        }
        rows.push((event_group.batch, folded_row(event_group.newest, u64::from(event_group.count) - 1)));
    }
    rows.sort_by_key(|(_, row)| std::cmp::Reverse(number(*row)));
    rows.into_iter().take(count).map(|(_, row)| row).collect()
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_monitor::event::EventTime;
    use kr_monitor::snapshot::{Source, Time};
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn offline_partitions_come_before_moved_leaders() {
        let leader = |partition, to: Option<i32>| Event {
            when: EventTime::At(Time(1_000)),
            source: Source::MetadataLog,
            offset: None,
            batch: 1,
            change: Change::Leader {
                topic_partition: TopicPartition::new("orders", PartitionId(partition)),
                from: Some(NodeId(1)),
                to: to.map(NodeId),
                from_epoch: None,
                to_epoch: None,
                is_unclean: Some(false),
            },
        };
        let said = |events| {
            let mut cluster_state = ClusterState::default();
            cluster_state.apply_events(events);
            common_properties(&cluster_state, EventKind::Leader, 0)
        };
        let some = vec![leader(0, Some(2)), leader(1, None), leader(2, Some(2))];
        assert_eq!(said(some), format!("1 offline !, 2 leaders moved from broker 1{EXPANDS}"));
        assert_eq!(said(vec![leader(0, None), leader(1, None)]), format!("2 offline !{EXPANDS}"));
        let kept = vec![leader(0, Some(2)), leader(1, Some(1)), leader(2, Some(1))];
        assert_eq!(said(kept), format!("1 leader moved from broker 1, 2 leaders stayed{EXPANDS}"));
        assert_eq!(describe_event(&leader(0, Some(1)).change), "1 stays leader, epoch ?");
        assert_eq!(describe_event(&leader(0, None).change), "leader 1 -> none, epoch ?  offline !");
    }

    #[test]
    fn isr_change_names_the_broker_and_the_new_isr() {
        let [five, one, three] = [5, 1, 3].map(NodeId);
        let topic_partition = TopicPartition::new("orders", PartitionId(0));
        let change =
            IsrChange { topic_partition, from: vec![five, one, three], to: vec![one, three], epoch: None };
        assert_eq!(describe_event(&Change::IsrShrink(change)), "broker 5 left the ISR, now 1,3");
    }
}
