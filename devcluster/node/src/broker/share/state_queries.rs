//! Requests to share coordinators about several share partitions of a group, whose results are merged.

use std::collections::{BTreeMap, VecDeque};

use kr_coordinator::{ShareCallId, ShareStateRequest, ShareStateResult};
use kr_wire::ids::{PartitionId, TopicId};

use super::{ShareDriver, Shares};
use crate::broker::coordinators::Leadership;

/// Results by topic and partition.
pub(crate) type ShareStateResults = BTreeMap<(TopicId, PartitionId), ShareStateResult>;

/// Continuation that receives the results of all requests.
pub(crate) type AllAnswered = Box<dyn FnOnce(&mut ShareDriver<'_>, ShareStateResults) + Send>;

/// Queries that have not received all results, by number.
#[derive(Default)]
pub(crate) struct ShareStateQueries {
    queries: BTreeMap<u64, Query>,
    next: u64,
    /// Results that the group coordinators have not received yet.
    for_groups: VecDeque<(Leadership, ShareCallId, ShareStateResults)>,
}

struct Query {
    results: ShareStateResults,
    /// Number of missing results.
    open: usize,
    answered: AllAnswered,
}

impl Shares {
    /// Returns the next results for a request of [`ShareDriver::ask_for_group`].
    pub(crate) fn next_group_results(&mut self) -> Option<(Leadership, ShareCallId, ShareStateResults)> {
        self.state_queries.for_groups.pop_front()
    }
}

impl ShareDriver<'_> {
    /// Sends a request of a group coordinator to the share coordinators.
    pub(crate) fn ask_for_group(
        &mut self,
        led: Leadership,
        id: ShareCallId,
        requests: Vec<ShareStateRequest>,
    ) {
        let answered = move |driver: &mut ShareDriver<'_>, results| {
            driver.shares.state_queries.for_groups.push_back((led, id, results));
        };
        self.ask_share_coordinators(requests, Box::new(answered));
    }

    /// Sends requests for different partitions to their share coordinators, and passes all results to `answered`.
    pub(crate) fn ask_share_coordinators(&mut self, requests: Vec<ShareStateRequest>, answered: AllAnswered) {
        if requests.is_empty() {
            return answered(self, ShareStateResults::new());
        }
        let queries = &mut self.shares.state_queries;
        let number = queries.next;
        queries.next += 1;
        let query = Query { results: ShareStateResults::new(), open: requests.len(), answered };
        queries.queries.insert(number, query);
        for request in requests {
            let at = (request.key.topic_id, request.key.partition);
            let received =
                move |shares: &mut ShareDriver<'_>, result| shares.share_state_received(number, at, result);
            self.ask_share_coordinator(request, Box::new(received));
        }
    }

    fn share_state_received(&mut self, number: u64, at: (TopicId, PartitionId), result: ShareStateResult) {
        let queries = &mut self.shares.state_queries.queries;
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
