//! Counts refused requests by API, error and resource, for the summary after a failed test.

use std::collections::{BTreeMap, BTreeSet};

use kr_node::ServedRequest;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;

use crate::clients::error_kinds::ErrorKind;
use crate::refusals::{is_notable, notable_errors};
use crate::trace::{RequestError, api_name, subjects_with};

/// Number of different refusals after which further resources are no longer told apart.
const COUNTS_MAX: usize = 1000;

/// Errors that clients retry, although a missing topic or a setting may make them last.
const MAY_LAST: [ErrorCode; 2] = [ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::NOT_ENOUGH_REPLICAS];

/// Requests of one API that got the same error for the same resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefusalCount {
    /// Name of the API.
    pub api: String,
    /// Name of the topic, group or other resource. Newer requests have the id of a topic instead.
    pub resource: Option<String>,
    /// First of the errors.
    pub error: RequestError,
    /// User of the first request.
    pub user: Option<String>,
    /// True if the error matters only if its cause has remained.
    pub is_retriable: bool,
    /// Number of requests.
    pub count: u64,
}

/// Refusals so far.
#[derive(Debug, Default)]
pub struct RefusalTally {
    counts: BTreeMap<(String, i16, Option<String>), RefusalCount>,
}

impl RefusalTally {
    /// Counts the errors of a request to a node, except those that clients retry by design.
    pub fn add(&mut self, node: NodeId, refused: &mut ServedRequest) {
        let api_key = refused.header.api_key;
        let Some(api) = api_name(api_key) else { return };
        let is_final = |code| ErrorKind::of(api_key, code) == ErrorKind::Permanent;
        let may_last = |code| {
            MAY_LAST.contains(&code)
                && is_notable(refused, code)
                && refused.rule_that_returned(code).is_none()
        };

        let mut failed = BTreeSet::new();
        for code in refused.errors.iter().copied().filter(|code| is_final(*code) || may_last(*code)) {
            let subjects = subjects_with(refused, code);
            failed.extend(subjects.is_empty().then_some((code.0, None)));
            failed.extend(subjects.into_iter().map(|subject| (code.0, Some(subject.name))));
        }
        if failed.is_empty() {
            return;
        }

        let errors = notable_errors(node, refused);
        for (code, resource) in failed {
            let Some(error) = errors.iter().find(|error| error.code == code).cloned() else { continue };
            let is_retriable = !is_final(ErrorCode(code));
            self.count(RefusalCount {
                api: api.to_owned(),
                resource,
                error,
                user: refused.user.clone(),
                is_retriable,
                count: 1,
            });
        }
    }

    /// Adds refusals.
    pub fn count(&mut self, mut new: RefusalCount) {
        let key = |count: &RefusalCount| (count.api.clone(), count.error.code, count.resource.clone());
        if self.counts.len() >= COUNTS_MAX && !self.counts.contains_key(&key(&new)) {
            new.resource = None;
        }
        let count = new.count;
        self.counts.entry(key(&new)).and_modify(|known| known.count += count).or_insert(new);
    }

    /// Returns the counts: first the errors that no retry can end, and then by their number.
    pub fn into_counts(self) -> Vec<RefusalCount> {
        let mut counts = Vec::from_iter(self.counts.into_values());
        counts.sort_by_key(|count| (count.is_retriable, std::cmp::Reverse(count.count)));
        counts
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::messages::produce_response::{
        PartitionProduceResponse, ProduceResponse, TopicProduceResponse,
    };

    use super::*;
    use crate::samples::{produce, served, text};

    #[test]
    fn requests_are_counted_by_topic_without_the_errors_that_clients_retry() {
        let mut tally = RefusalTally::default();
        for code in
            [ErrorCode::MESSAGE_TOO_LARGE, ErrorCode::NOT_LEADER_OR_FOLLOWER, ErrorCode::MESSAGE_TOO_LARGE]
        {
            let partitions = [0, 1]
                .map(|index| PartitionProduceResponse::default().with_index(index).with_error_code(code.0));
            let topic = TopicProduceResponse::default()
                .with_name(text("orders"))
                .with_partition_responses(partitions.into());
            let response = ProduceResponse::default().with_responses(vec![topic]);
            tally.add(NodeId(1), &mut served(produce(1, &[b"a"], None), Some(response.into())));
        }

        let [only] = &tally.into_counts()[..] else { panic!("there must be one count") };
        assert_eq!(
            (only.count, only.resource.as_deref(), &*only.error.name),
            (2, Some("orders"), "MESSAGE_TOO_LARGE")
        );
    }
}
