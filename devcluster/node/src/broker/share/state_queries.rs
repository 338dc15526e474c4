//! Requests to share coordinators about several share partitions of a group, whose results are merged.

use std::collections::BTreeMap;

use kr_coordinator::{ShareStateRequest, ShareStateResult};
use kr_wire::ids::{PartitionId, TopicId};

use crate::node::Node;

/// Results by topic and partition.
pub(crate) type ShareStateResults = BTreeMap<(TopicId, PartitionId), ShareStateResult>;

/// Continuation that receives the results of all requests.
pub(crate) type AllAnswered = Box<dyn FnOnce(&mut Node, ShareStateResults) + Send>;

/// Queries that have not received all results, by number.
#[derive(Default)]
pub(crate) struct ShareStateQueries {
    queries: BTreeMap<u64, Query>,
    next: u64,
}

struct Query {
    results: ShareStateResults,
    /// Number of missing results.
    open: usize,
    answered: AllAnswered,
}

impl Node {
    /// Sends requests for different partitions to their share coordinators, and passes all results to `answered`.
    pub(crate) fn ask_share_coordinators(&mut self, requests: Vec<ShareStateRequest>, answered: AllAnswered) {
        if requests.is_empty() {
            return answered(self, ShareStateResults::new());
        }
        let Some(broker) = &mut self.broker else { return };
        let queries = &mut broker.share_state_queries;
        let number = queries.next;
        queries.next += 1;
        let query = Query { results: ShareStateResults::new(), open: requests.len(), answered };
        queries.queries.insert(number, query);
        for request in requests {
            let at = (request.key.topic_id, request.key.partition);
            let received = move |node: &mut Self, result| node.share_state_received(number, at, result);
            self.ask_share_coordinator(request, Box::new(received));
        }
    }

    fn share_state_received(&mut self, number: u64, at: (TopicId, PartitionId), result: ShareStateResult) {
        let Some(broker) = &mut self.broker else { return };
        let queries = &mut broker.share_state_queries.queries;
        let Some(query) = queries.get_mut(&number) else { return };
        query.results.insert(at, result);
        query.open -= 1;
        if query.open == 0
            && let Some(query) = queries.remove(&number)
        {
            (query.answered)(self, query.results);
        }
    }
}
