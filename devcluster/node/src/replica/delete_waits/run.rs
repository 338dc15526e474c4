//! Answers waiting DeleteRecords requests after their partitions have changed, or when they time out.

use crate::conns::Token;
use crate::handlers::delete_records::complete_delete_records;
use crate::node::Node;
use crate::replica::partition::PartitionKey;

impl Node {
    /// Checks the requests that wait for the low watermark of a partition again, because the partition has changed.
    pub(crate) fn wake_delete_records(&mut self, key: PartitionKey) {
        let Some(broker) = &self.broker else { return };
        for token in broker.replicas.deletions.watching(key) {
            self.retry_delete_records(token, false);
        }
    }

    /// Answers the requests that have timed out.
    pub(crate) fn tick_delete_records(&mut self) {
        let Some(broker) = &self.broker else { return };
        for token in broker.replicas.deletions.late(self.now.mono) {
            self.retry_delete_records(token, true);
        }
    }

    fn retry_delete_records(&mut self, token: Token, give_up: bool) {
        let Some(broker) = &mut self.broker else { return };
        let Some(wait) = broker.replicas.deletions.remove(token) else { return };
        if self.conns.is_waiting(token) {
            let answer =
                complete_delete_records(self.quorum.image(), &mut broker.replicas, token, wait, give_up);
            self.answer(token, answer);
        }
    }
}
