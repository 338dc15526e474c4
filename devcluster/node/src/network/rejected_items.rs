//! Splits a request into the items that a step of the request path rejects and the remainder, and merges the results of
//! the rejected items into the response to the remainder.

use std::net::IpAddr;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{AlterConfigsResponse, IncrementalAlterConfigsResponse};

use super::item_refusals::refuse_items;
use super::principal::Principal;
use crate::access::{Authorizer, ResponseFilter};

/// Reason why an item is rejected.
#[derive(Clone, Debug)]
pub(crate) struct Rejection {
    pub(crate) code: ErrorCode,
    pub(crate) message: String,
}

impl From<ErrorCode> for Rejection {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: code.message().to_owned() }
    }
}

/// Item that was removed from a request.
#[derive(Clone, Debug)]
pub(crate) struct RejectedItem {
    /// Index of the item in the request.
    pub(crate) position: usize,
    /// Response to a request with only this item.
    pub(crate) response: ResponseKind,
}

impl RejectedItem {
    /// Rejects the only item of a request.
    pub(crate) fn new(position: usize, request: &RequestKind, rejection: &Rejection) -> Self {
        let response = refuse_items(request, rejection.code, &rejection.message);
        Self {
            position,
            response: response.expect("requests are split only if their items have error codes"),
        }
    }
}

/// Changes that turn the response to a remainder into the response to the whole request.
#[derive(Clone, Debug)]
pub(crate) struct ResponseChanges {
    pub(crate) rejected: Vec<RejectedItem>,
    pub(crate) filters: Vec<ResponseFilter>,
    /// Principal and address of the client, for the filters.
    pub(crate) client: (Arc<Principal>, IpAddr),
}

impl ResponseChanges {
    pub(crate) fn apply(self, authorizer: &Authorizer, mut response: ResponseKind) -> ResponseKind {
        let (principal, host) = &self.client;
        let access = authorizer.access(principal, *host);
        self.filters.iter().for_each(|filter| filter(&access, &mut response));
        with_rejected(response, self.rejected)
    }
}

/// Removes and returns the items of a list that `check` rejects.
pub(crate) fn split<R: Default + Into<RequestKind>, T>(
    request: &mut R,
    list: fn(&mut R) -> &mut Vec<T>,
    mut check: impl FnMut(&T) -> Result<(), Rejection>,
) -> Vec<RejectedItem> {
    let mut rejected = Vec::new();
    for (position, item) in std::mem::take(list(request)).into_iter().enumerate() {
        let Err(rejection) = check(&item) else {
            list(request).push(item);
            continue;
        };
        let mut alone = R::default();
        list(&mut alone).push(item);
        rejected.push(RejectedItem::new(position, &alone.into(), &rejection));
    }
    rejected
}

/// Returns the response to a request without any resources left to forward. Returns `None` if there are some.
pub(crate) fn empty_response(request: &RequestKind) -> Option<ResponseKind> {
    match request {
        RequestKind::AlterConfigs(request) if request.resources.is_empty() => {
            Some(ResponseKind::AlterConfigs(AlterConfigsResponse::default()))
        }
        RequestKind::IncrementalAlterConfigs(request) if request.resources.is_empty() => {
            Some(ResponseKind::IncrementalAlterConfigs(IncrementalAlterConfigsResponse::default()))
        }
        _ => None,
    }
}

/// Inserts the results of rejected items into the response to the remainder, at their original positions. A response
/// that fails as a whole stays unchanged.
pub(crate) fn with_rejected(mut response: ResponseKind, rejected: Vec<RejectedItem>) -> ResponseKind {
    for item in rejected {
        merge(&mut response, item);
    }
    response
}

fn merge(response: &mut ResponseKind, RejectedItem { position, response: rejected }: RejectedItem) {
    /// Adds rejected groups, and adds rejected topics to their group.
    macro_rules! merge_groups {
        ($all:ident, $one:ident) => {
            for group in $one.groups {
                match $all.groups.iter_mut().find(|other| other.group_id == group.group_id) {
                    _ if group.error_code != 0 => insert(&mut $all.groups, position, vec![group]),
                    Some(same) if same.error_code == 0 => same.topics.extend(group.topics),
                    _ => {}
                }
            }
        };
    }
    macro_rules! merge_lists {
        ($($api:ident.$list:ident $(unless $error:ident)?,)*) => {
            match (response, rejected) {
                $((ResponseKind::$api(all), ResponseKind::$api(one)) $(if all.$error == 0)? => {
                    insert(&mut all.$list, position, one.$list)
                })*
                (ResponseKind::OffsetFetch(all), ResponseKind::OffsetFetch(one)) if all.error_code == 0 => {
                    insert(&mut all.topics, position, one.topics);
                    merge_groups!(all, one);
                }
                (ResponseKind::DescribeShareGroupOffsets(all), ResponseKind::DescribeShareGroupOffsets(one)) => {
                    merge_groups!(all, one);
                }
                _ => {}
            }
        };
    }
    merge_lists! {
        AlterConfigs.responses,
        AlterShareGroupOffsets.responses unless error_code,
        ConsumerGroupDescribe.groups,
        CreatePartitions.results,
        CreateTopics.topics,
        DeleteGroups.results,
        DeleteRecords.topics,
        DeleteShareGroupOffsets.responses unless error_code,
        DeleteTopics.responses,
        DescribeConfigs.results,
        DescribeGroups.groups,
        DescribeProducers.topics,
        DescribeTransactions.transaction_states,
        FindCoordinator.coordinators,
        IncrementalAlterConfigs.responses,
        ListOffsets.topics,
        OffsetCommit.topics,
        OffsetDelete.topics unless error_code,
        OffsetForLeaderEpoch.topics,
        ShareAcknowledge.responses unless error_code,
        ShareGroupDescribe.groups,
        StreamsGroupDescribe.groups,
        TxnOffsetCommit.topics,
    }
}

fn insert<T>(list: &mut Vec<T>, position: usize, items: Vec<T>) {
    let position = position.min(list.len());
    list.splice(position..position, items);
}
