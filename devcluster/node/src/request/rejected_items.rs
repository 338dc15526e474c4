//! Splits a request into the items that a step of the request path rejects and the remainder, and merges the results of
//! the rejected items into the response to the remainder.

use std::net::IpAddr;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{AlterConfigsResponse, IncrementalAlterConfigsResponse};

use super::item_refusals::refuse_items;
use crate::access::principal::Principal;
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

/// Removes and returns the partitions that `check` rejects, and removes the topics that lose all their partitions.
/// `alone` builds a request with only one topic.
pub(crate) fn split_partitions<T: Clone, P>(
    topics: &mut Vec<T>,
    partitions: fn(&mut T) -> &mut Vec<P>,
    check: impl Fn(&T, &P) -> Result<(), Rejection>,
    alone: impl Fn(T) -> RequestKind,
) -> Vec<RejectedItem> {
    let mut rejected = Vec::new();
    for (position, mut topic) in std::mem::take(topics).into_iter().enumerate() {
        let (mut kept, before) = (Vec::new(), rejected.len());
        for partition in std::mem::take(partitions(&mut topic)) {
            let Err(rejection) = check(&topic, &partition) else {
                kept.push(partition);
                continue;
            };
            let mut one = topic.clone();
            partitions(&mut one).push(partition);
            rejected.push(RejectedItem::new(position, &alone(one), &rejection));
        }
        if !kept.is_empty() || rejected.len() == before {
            *partitions(&mut topic) = kept;
            topics.push(topic);
        }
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

/// Adds rejected partitions to their topic, or inserts the topic. Depending on the version, an id replaces the name.
macro_rules! merge_topics {
    ($all:expr, $one:expr, $position:expr, $name:ident $(or $id:ident)?) => {
        for topic in $one {
            let same = $all.iter().position(|other| {
                $(if !topic.$id.is_nil() { return other.$id == topic.$id; })?
                other.$name == topic.$name
            });
            match same {
                Some(index) => $all[index].partitions.extend(topic.partitions),
                None => insert(&mut $all, $position, vec![topic]),
            }
        }
    };
}

fn merge(response: &mut ResponseKind, RejectedItem { position, response: rejected }: RejectedItem) {
    /// Adds rejected groups, and adds rejected topics to their group.
    macro_rules! merge_groups {
        ($all:ident, $one:ident, $($key:tt)+) => {
            for group in $one.groups {
                match $all.groups.iter_mut().find(|other| other.group_id == group.group_id) {
                    _ if group.error_code != 0 => insert(&mut $all.groups, position, vec![group]),
                    Some(same) if same.error_code == 0 => merge_topics!(same.topics, group.topics, usize::MAX, $($key)+),
                    _ => {}
                }
            }
        };
    }
    macro_rules! merge_lists {
        (@ $all:expr, $one:expr) => { insert(&mut $all, position, $one) };
        (@ $all:expr, $one:expr, $($key:tt)+) => { merge_topics!($all, $one, position, $($key)+) };
        ($($api:ident.$list:ident $([$($key:tt)+])? $(unless $error:ident)?,)*) => {
            match (response, rejected) {
                $((ResponseKind::$api(all), ResponseKind::$api(one)) $(if all.$error == 0)? => {
                    merge_lists!(@ all.$list, one.$list $(, $($key)+)?)
                })*
                (ResponseKind::OffsetFetch(all), ResponseKind::OffsetFetch(one)) if all.error_code == 0 => {
                    merge_topics!(all.topics, one.topics, position, name);
                    merge_groups!(all, one, name or topic_id);
                }
                (ResponseKind::DescribeShareGroupOffsets(all), ResponseKind::DescribeShareGroupOffsets(one)) => {
                    merge_groups!(all, one, topic_name);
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
        DeleteRecords.topics[name],
        DeleteShareGroupOffsets.responses unless error_code,
        DeleteTopics.responses,
        DescribeConfigs.results,
        DescribeGroups.groups,
        DescribeProducers.topics[name],
        DescribeTransactions.transaction_states,
        FindCoordinator.coordinators,
        IncrementalAlterConfigs.responses,
        ListOffsets.topics[name],
        OffsetCommit.topics[name or topic_id],
        OffsetDelete.topics[name] unless error_code,
        OffsetForLeaderEpoch.topics[topic],
        ShareAcknowledge.responses[topic_id] unless error_code,
        ShareGroupDescribe.groups,
        StreamsGroupDescribe.groups,
        TxnOffsetCommit.topics[name or topic_id],
    }
}

fn insert<T>(list: &mut Vec<T>, position: usize, items: Vec<T>) {
    let position = position.min(list.len());
    list.splice(position..position, items);
}
