//! Slow links between nodes: holds back what a node sends and receives on its outbound connections.
//!
//! Each frame waits for the delay on its own, so a slow link has a high latency and its usual bandwidth. The order within
//! a link never changes. The queues need no limit, because a node closes a link whose requests time out.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use kr_node::{Event, LinkId, Output};

use crate::net::hub::Hub;

/// Delays of a node's links, with the frames that are on their way.
#[derive(Default)]
pub(crate) struct SlowLinks {
    /// Delay in each direction, by remote port.
    delays: BTreeMap<u16, Duration>,
    sent: InTransit<Output>,
    received: InTransit<Event>,
}

impl SlowLinks {
    /// Replaces the delays. They also apply to the frames that are on their way.
    pub(crate) fn set_delays(&mut self, delays: BTreeMap<u16, Duration>) {
        self.delays = delays;
    }

    /// Returns an event unless it must wait.
    pub(crate) fn pass_event(&mut self, event: Event, hub: &Hub) -> Option<Event> {
        match event {
            Event::LinkUp { link } | Event::LinkFrame { link, .. } | Event::LinkDown { link, .. } => {
                self.received.pass(link, event, delay_of(&self.delays, link, hub))
            }
            _ => Some(event),
        }
    }

    /// Returns an output unless it must wait.
    pub(crate) fn pass_output(&mut self, output: Output, hub: &Hub) -> Option<Output> {
        match output {
            Output::LinkSend { link, .. } => self.sent.pass(link, output, delay_of(&self.delays, link, hub)),
            Output::LinkClose { link } => {
                self.sent.0.remove(&link);
                self.received.0.remove(&link);
                Some(output)
            }
            _ => Some(output),
        }
    }

    /// Returns an event that has waited long enough.
    pub(crate) fn next_event(&mut self, hub: &Hub) -> Option<Event> {
        self.received.take_due(|link| delay_of(&self.delays, link, hub))
    }

    /// Returns an output that has waited long enough.
    pub(crate) fn next_output(&mut self, hub: &Hub) -> Option<Output> {
        self.sent.take_due(|link| delay_of(&self.delays, link, hub))
    }

    /// Returns the time at which the next event or output has waited long enough.
    pub(crate) fn next_due(&self, hub: &Hub) -> Option<Instant> {
        let delay = |link| delay_of(&self.delays, link, hub);
        self.sent.first(delay).into_iter().chain(self.received.first(delay)).map(|(due, _)| due).min()
    }
}

/// Returns the delay of a link. A link that has ended has none, so the node learns of the end without waiting.
fn delay_of(delays: &BTreeMap<u16, Duration>, link: LinkId, hub: &Hub) -> Duration {
    if delays.is_empty() {
        return Duration::ZERO;
    }
    hub.port_of(link).and_then(|port| delays.get(&port).copied()).unwrap_or_default()
}

/// Items that wait, by link, each with the time since when. No queue is empty.
struct InTransit<T>(BTreeMap<LinkId, VecDeque<(Instant, T)>>);

impl<T> Default for InTransit<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T> InTransit<T> {
    fn pass(&mut self, link: LinkId, item: T, delay: Duration) -> Option<T> {
        if delay.is_zero() && !self.0.contains_key(&link) {
            return Some(item);
        }
        self.0.entry(link).or_default().push_back((Instant::now(), item));
        None
    }

    /// Returns the earliest time at which an item is due, and its link.
    fn first(&self, delay: impl Fn(LinkId) -> Duration) -> Option<(Instant, LinkId)> {
        self.0.iter().filter_map(|(link, queue)| Some((queue.front()?.0 + delay(*link), *link))).min()
    }

    fn take_due(&mut self, delay: impl Fn(LinkId) -> Duration) -> Option<T> {
        let (_, link) = self.first(delay).filter(|(due, _)| *due <= Instant::now())?;
        let queue = self.0.get_mut(&link)?;
        let (_, item) = queue.pop_front()?;
        if queue.is_empty() {
            self.0.remove(&link);
        }
        Some(item)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn items_wait_on_slow_links_only_and_keep_their_order_when_the_delay_ends() {
        let (slow, fast) = (LinkId(1), LinkId(2));
        let mut transit = InTransit::default();
        assert_eq!(transit.pass(slow, "first", HOUR), None);
        assert_eq!(transit.pass(fast, "other", Duration::ZERO), Some("other"));
        assert_eq!(transit.take_due(|_| HOUR), None);

        assert_eq!(transit.pass(slow, "second", Duration::ZERO), None, "it must not overtake");
        let taken: Vec<_> = std::iter::from_fn(|| transit.take_due(|_| Duration::ZERO)).collect();
        assert_eq!(taken, ["first", "second"]);
        assert_eq!(transit.pass(slow, "third", Duration::ZERO), Some("third"));
    }
}
