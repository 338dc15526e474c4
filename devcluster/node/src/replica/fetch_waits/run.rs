//! Answers waiting fetches after their partitions have changed, or when they time out.

use kr_wire::topic_ref::TopicRef;

use crate::conns::Token;
use crate::handlers::fetch::complete_fetch;
use crate::node::Node;
use crate::replica::partition::PartitionKey;

impl Node {
    /// Includes a changed partition in the fetches of its followers again.
    fn include_in_fetches(&mut self, key: PartitionKey) {
        let Some(broker) = &mut self.broker else { return };
        let topic = TopicRef::Id(key.topic);
        for due in broker.fetch_sessions.partition_changed(&topic, key.partition) {
            let Some(broker) = &mut self.broker else { return };
            let target = broker.replicas.fetch_target(self.quorum.image(), topic.clone(), due.asked);
            if let Some(partition) = broker.replicas.untouched(key) {
                partition.follower_was_caught_up(due.follower, due.fetched_at);
            }
            if let Some(token) = broker.replicas.fetches.extend(due.session_id, target) {
                self.retry_fetch(token, false);
            }
        }
    }

    /// Checks the fetches that wait for a partition again.
    pub(crate) fn wake_fetches(&mut self, key: PartitionKey) {
        self.include_in_fetches(key);
        let Some(broker) = &self.broker else { return };
        let fetches = &broker.replicas.fetches;
        let Some(watchers) = fetches.watchers.get(&key) else { return };
        let partition = broker.replicas.get(key);
        let woken: Vec<Token> = watchers
            .iter()
            .filter(|(token, place)| {
                fetches.waits.get(token).is_some_and(|wait| wait.concerns(*place, partition))
            })
            .map(|(token, _)| *token)
            .collect();
        for token in woken {
            self.retry_fetch(token, false);
        }
    }

    /// Answers fetches that have timed out with the available records.
    pub(crate) fn tick_fetches(&mut self) {
        let now = self.now.mono;
        while let Some(broker) = &self.broker
            && let Some((at, token)) = broker.replicas.fetches.deadlines.first().copied()
            && at <= now
        {
            self.retry_fetch(token, true);
        }
    }

    fn retry_fetch(&mut self, token: Token, give_up: bool) {
        let Some(wait) = self.broker.as_mut().and_then(|b| b.replicas.fetches.remove(token)) else { return };
        if !self.conns.is_waiting(token) {
            return;
        }
        let Some((view, broker)) = self.broker_parts() else { return };
        let answer =
            complete_fetch(&view, &mut broker.replicas, &mut broker.fetch_sessions, token, wait, give_up);
        self.answer(token, answer);
    }
}
