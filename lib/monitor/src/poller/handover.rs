//! Decides which events of the metadata log are still news after polls have stood in for it. Pure.

use std::collections::BTreeMap;

use kr_wire::ids::NodeId;

use crate::event::{Event, EventKind};
use crate::snapshot::Time;

/// Maximum number of subjects to remember. Without access to the log, polls stand in forever.
const SUBJECTS_MAX: usize = 20_000;

/// Kind of a change, with its topic or broker. Polls see these at different times.
type Subject = (EventKind, Option<String>, Option<NodeId>);

/// Changes that polls have reported while the log was unavailable.
#[derive(Debug)]
pub(super) struct Handover {
    /// Time of the last event from the log, or of the start.
    since: Time,
    polled: BTreeMap<Subject, Time>,
}

impl Handover {
    /// Starts without polled changes.
    pub(super) fn new(since: Time) -> Self {
        Self { since, polled: BTreeMap::new() }
    }

    /// Takes note of events that polls have reported.
    pub(super) fn polled(&mut self, events: &[Event]) {
        if self.polled.len() > SUBJECTS_MAX {
            *self = Self::new(self.polled.values().copied().fold(self.since, Time::max));
        }
        self.polled.extend(events.iter().map(|event| (subject(event), event.when.latest())));
    }

    /// Takes note of events that the log has reported while it is followed.
    pub(super) fn logged(&mut self, events: &[Event]) {
        if let Some(last) = events.last() {
            *self = Self::new(last.when.latest());
        }
    }

    /// Returns true if an event of the log is neither known from a poll nor too old to be listed after those. With
    /// `wants_past`, none is too old.
    pub(super) fn is_news(&self, event: &Event, wants_past: bool) -> bool {
        let time = event.when.latest();
        let known_until = self.polled.get(&subject(event)).unwrap_or(&self.since);
        self.polled.is_empty() || time > *known_until || wants_past && time <= self.since
    }
}

fn subject(event: &Event) -> Subject {
    (event.change.kind(), event.change.topic().map(str::to_owned), event.change.broker())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::{BrokerChange, Change, EventTime};
    use crate::snapshot::Source;

    fn event(change: fn(BrokerChange) -> Change, broker: i32, at: i64) -> Event {
        let change = change(BrokerChange { broker: NodeId(broker), epoch: None });
        Event { when: EventTime::At(Time(at)), source: Source::MetadataLog, offset: None, batch: 0, change }
    }

    #[test]
    fn polled_change_hides_only_the_same_change_in_the_log() {
        let mut handover = Handover::new(Time(10));
        assert!(handover.is_news(&event(Change::Fence, 1, 5), false));
        handover.logged(&[event(Change::Fence, 3, 15)]);
        handover.polled(&[event(Change::Fence, 1, 30)]);
        for (logged, is_news) in [
            (event(Change::Fence, 1, 20), false),
            (event(Change::Fence, 3, 15), false),
            (event(Change::Fence, 1, 40), true),
            (event(Change::Fence, 2, 20), true),
            (event(Change::Shutdown, 1, 20), true),
        ] {
            assert_eq!(handover.is_news(&logged, false), is_news, "{logged:?}");
        }
    }

    #[test]
    fn polled_change_hides_no_past_that_is_wanted() {
        let mut handover = Handover::new(Time(10));
        handover.polled(&[event(Change::Fence, 1, 30)]);

        let is_news = |at, wants_past| handover.is_news(&event(Change::Fence, 1, at), wants_past);
        assert!(is_news(5, true) && !is_news(5, false) && !is_news(20, true));
    }
}
