//! Formats an event as one line of plain text, for scripts and screen readers. The pages use shorter texts. Names are
//! not escaped here.

use std::fmt::Write as _;

use kr_text::duration::show_duration;
use kr_wire::ids::LeaderEpoch;

use crate::event::{BrokerChange, Change, Event, EventTime, IsrChange};
use crate::format::words::{ids, text_or};

/// Minimum number of events of one kind in a batch that are combined into one line.
const COMBINED_EVENTS_MIN: usize = 5;

/// Describes a change, without its time.
pub fn describe_change(change: &Change) -> String {
    match change {
        Change::Leader { topic_partition, from, to, from_epoch, to_epoch, is_unclean } => {
            let mut text =
                format!("{topic_partition}: leader {} -> {}", text_or(*from, "none"), text_or(*to, "none"));
            let _ = write!(text, ", epoch {} -> {}", text_or(*from_epoch, "?"), text_or(*to_epoch, "?"));
            if let Some(hidden) = hidden_steps(*from_epoch, *to_epoch) {
                let ending = if hidden == 1 { "" } else { "s" };
                let were = if hidden == 1 { "was" } else { "were" };
                let _ = write!(text, ", {hidden} election{ending} in between {were} not seen");
            }
            if *is_unclean == Some(true) {
                text.push_str(", unclean: records may be lost");
            }
            text
        }
        Change::IsrShrink(change) => isr(change),
        Change::IsrExpand(change) => isr(change),
        Change::Replicas { topic_partition, from, to } => {
            format!("{topic_partition}: replicas {} -> {}", ids(from), ids(to))
        }
        Change::Fence(change) => broker(change, "is fenced"),
        Change::Unfence(change) => broker(change, "is in service"),
        Change::Shutdown(change) => broker(change, "shuts down"),
        Change::Registered(change) => broker(change, "is registered"),
        Change::Unregistered(change) => broker(change, "is no longer registered"),
        Change::Controller { from, to, from_epoch, to_epoch, without } => {
            let mut text = format!("controller {} -> {}", text_or(*from, "none"), text_or(*to, "none"));
            let _ = write!(text, ", epoch {} -> {}", text_or(*from_epoch, "?"), text_or(*to_epoch, "?"));
            if let Some(without) = without {
                let _ = write!(text, ", no controller for up to {}", show_duration(*without));
            }
            text
        }
        Change::Voters { from, to } => format!("voters {} -> {}", ids(from), ids(to)),
        Change::TopicCreated { topic, partitions } => {
            let ending = if *partitions == 1 { "" } else { "s" };
            format!("{topic}: created, {partitions} partition{ending}")
        }
        Change::TopicDeleted { topic } => format!("{topic}: deleted"),
        Change::PartitionsAdded { topic, from, to } => format!("{topic}: partitions {from} -> {to}"),
        Change::Config { resource, key, value: Some(value) } => format!("{resource}: {key} = {value}"),
        Change::Config { resource, key, value: None } => format!("{resource}: {key} is unset"),
        Change::Feature { name, from, to } => {
            format!("feature {name}: level {} -> {}", text_or(*from, "none"), text_or(*to, "none"))
        }
        Change::Group { id, from, to } => {
            format!("group {id}: {} -> {}", text_or(from.as_deref(), "none"), text_or(to.as_deref(), "gone"))
        }
        Change::Migration(change) => format!("migration: {change}"),
        Change::Blind { reason } => format!("no data: {reason}"),
        Change::Fault { verb, node: Some(node) } => format!("{verb} node {node}"),
        Change::Fault { verb, node: None } => format!("{verb} all"),
    }
}

/// Formats the uncertainty of a time: empty for an exact time, otherwise the interval.
pub fn within(when: EventTime) -> String {
    match when {
        EventTime::At(_) => String::new(),
        EventTime::Between(from, to) => format!("within {}", show_duration(to.since(from))),
    }
}

/// Returns the number of missed steps between two epochs; `None` if there are none or an epoch is unknown.
pub fn hidden_steps(from: Option<LeaderEpoch>, to: Option<LeaderEpoch>) -> Option<i32> {
    let steps = to?.0.checked_sub(from?.0)?;
    Some(steps - 1).filter(|hidden| *hidden > 0)
}

/// Line for one or more events of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EventLine<'a> {
    /// Event that is printed.
    pub event: &'a Event,
    /// Number of events that the line stands for.
    pub alike: usize,
}

/// Combines frequent events of the same kind in a batch, in the order of the first of each kind. Partitions that lose
/// their leader or have an unclean election are counted separately from other elections.
pub fn fold(events: &[Event]) -> Vec<EventLine<'_>> {
    let trouble = |change: &Change| match change {
        Change::Leader { to, is_unclean, .. } => (to.is_none(), *is_unclean == Some(true)),
        _ => (false, false),
    };
    let key = |event: &Event| (event.batch, event.source, event.change.kind(), trouble(&event.change));
    let mut told: Vec<EventLine<'_>> = Vec::new();
    // For each key: the index of its line, and the number of events.
    let mut firsts = std::collections::BTreeMap::new();
    for event in events {
        firsts.entry(key(event)).or_insert((usize::MAX, 0_usize)).1 += 1;
    }
    for event in events {
        let Some((first, count)) = firsts.get_mut(&key(event)) else { continue };
        if *count < COMBINED_EVENTS_MIN {
            told.push(EventLine { event, alike: 0 });
        } else if *first == usize::MAX {
            *first = told.len();
            told.push(EventLine { event, alike: *count - 1 });
        }
    }
    told
}

fn isr(change: &IsrChange) -> String {
    format!("{}: ISR {} -> {}", change.topic_partition, ids(&change.from), ids(&change.to))
}

fn broker(change: &BrokerChange, what: &str) -> String {
    match change.epoch {
        Some(epoch) => format!("broker {} {what}, broker epoch {epoch}", change.broker),
        None => format!("broker {} {what}", change.broker),
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;
    use crate::snapshot::{Source, Time};

    fn shrink(partition: i32, batch: u64) -> Event {
        let change = IsrChange {
            topic_partition: TopicPartition::new("t", PartitionId(partition)),
            from: vec![NodeId(1), NodeId(2)],
            to: vec![NodeId(1)],
            epoch: None,
        };
        let when = EventTime::Between(Time(1000), Time(2500));
        Event { when, source: Source::Metadata, offset: None, batch, change: Change::IsrShrink(change) }
    }

    #[test]
    fn epoch_gap_shows_the_number_of_missed_steps() {
        let leader = |to| Change::Leader {
            topic_partition: TopicPartition::new("orders", PartitionId(7)),
            from: Some(NodeId(1)),
            to: None,
            from_epoch: Some(LeaderEpoch(4)),
            to_epoch: Some(LeaderEpoch(to)),
            is_unclean: None,
        };
        assert_eq!(describe_change(&leader(5)), "orders-7: leader 1 -> none, epoch 4 -> 5");
        let hidden = "orders-7: leader 1 -> none, epoch 4 -> 7, 2 elections in between were not seen";
        assert_eq!(describe_change(&leader(7)), hidden);
        let hidden = "orders-7: leader 1 -> none, epoch 4 -> 6, 1 election in between was not seen";
        assert_eq!(describe_change(&leader(6)), hidden);
        assert_eq!(within(EventTime::Between(Time(1000), Time(2500))), "within 1.5s");
    }

    #[test]
    fn only_frequent_events_of_a_batch_are_combined() {
        let mut events: Vec<Event> = (0..4).map(|partition| shrink(partition, 1)).collect();
        assert_eq!(fold(&events).len(), 4);
        events.extend((0..1000).map(|partition| shrink(partition, 2)));
        let told = fold(&events);
        assert_eq!(told.len(), 5);
        assert_eq!(told[4].alike, 999);
    }

    #[test]
    fn lost_leaders_are_not_combined_with_elections() {
        let leader = |partition, to: Option<i32>, is_unclean| Event {
            when: EventTime::At(Time(1000)),
            source: Source::MetadataLog,
            offset: None,
            batch: 1,
            change: Change::Leader {
                topic_partition: TopicPartition::new("orders", PartitionId(partition)),
                from: Some(NodeId(1)),
                to: to.map(NodeId),
                from_epoch: None,
                to_epoch: None,
                is_unclean: Some(is_unclean),
            },
        };
        let mut events: Vec<Event> = (0..9).map(|partition| leader(partition, Some(2), false)).collect();
        events.push(leader(9, None, false));
        events.push(leader(10, Some(2), true));
        let told: Vec<_> = fold(&events).iter().map(|told| (told.event.clone(), told.alike)).collect();
        assert_eq!(told, [(events[0].clone(), 8), (events[9].clone(), 0), (events[10].clone(), 0)]);
    }
}
