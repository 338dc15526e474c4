//! Access rules in the table of APIs, and the step of the request path that applies them (Kafka: `KafkaApis` and
//! `ControllerApis`).
//!
//! A rule denies the whole request, removes items from it, or has the response filtered.

pub(super) mod filters;
pub(super) mod special;

use kr_coordinator::{GroupRequest, GroupResponse, join_offset_fetch, split_offset_fetch};
use kr_kafka::acl::{AclOperation, ResourceType};
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{BrokerId, FindCoordinatorResponse};

use super::items::{Check, Item, take_rejected};
use super::subjects::{group_id, transactional_id};
use crate::access::{Access, ResponseFilter};
use crate::broker::share::state_parts;
use crate::broker::txn::responses::init_refused;
use crate::event::Listener;
use crate::request::item_refusals::refuse_items;
use crate::request::rejected_items::{RejectedItem, ResponseChanges};
use crate::request::{Answer, Context, refusals};
use crate::view::ClusterView;

/// First version of FindCoordinator with several keys.
const FIRST_WITH_KEYS: i16 = 4;
/// First version of OffsetFetch with several groups.
const FIRST_WITH_GROUPS: i16 = 8;

/// Access rule. A request must pass all rules of its API, in their order.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    /// No right is needed.
    Anyone,
    /// The handler asks the authorizer.
    InHandler,
    /// Only nodes may send the request, whatever the ACLs allow.
    OnlyNodes,
    /// Only nodes and principals with ClusterAction may send the request.
    OnlyBrokers,
    /// Operation on the cluster.
    OnCluster(AclOperation),
    /// Operation on the group of the request.
    OnGroup(AclOperation),
    /// Operation on the transactional id of the request.
    OnTransaction(AclOperation),
    /// Operation on the topic, group or other resource of each item. The allowed items are served.
    OnEach(AclOperation),
    /// The response is filtered.
    Filtered(ResponseFilter),
    /// Rule of a single API.
    Special(fn(&mut Review<'_>, &mut RequestKind) -> Result<(), Denial>),
}

/// Denial of a whole request.
pub(super) enum Denial {
    Code(ErrorCode),
    /// Response with different errors for its items.
    Response(Box<ResponseKind>),
}

impl From<ErrorCode> for Denial {
    fn from(code: ErrorCode) -> Self {
        Self::Code(code)
    }
}

/// Authorization of one request.
pub(super) struct Review<'a> {
    access: Access<'a>,
    image: &'a Image,
    version: i16,
    listener: Listener,
    rejected: Vec<RejectedItem>,
    filters: Vec<ResponseFilter>,
}

/// Applies the rules of an API to a request, and removes its denied items. Returns the changes that the response needs,
/// or the answer if the whole request is denied.
pub(super) fn authorize(
    rules: &[Rule],
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &mut RequestKind,
) -> Result<Option<ResponseChanges>, Answer> {
    let (access, image, version, listener) = (view.access(ctx), view.image, ctx.version, ctx.listener);
    let mut review = Review { access, image, version, listener, rejected: Vec::new(), filters: Vec::new() };
    match rules.iter().try_for_each(|rule| review.apply(*rule, request)) {
        Ok(()) if review.rejected.is_empty() && review.filters.is_empty() => Ok(None),
        Ok(()) => {
            let Review { rejected, filters, .. } = review;
            Ok(Some(ResponseChanges { rejected, filters, client: (ctx.principal.clone(), ctx.client) }))
        }
        Err(Denial::Response(response)) => Err(Answer::Now(response)),
        Err(Denial::Code(code)) => Err(refusal(request, code, version, code.message())),
    }
}

impl Review<'_> {
    fn apply(&mut self, rule: Rule, request: &mut RequestKind) -> Result<(), Denial> {
        match rule {
            Rule::Anyone | Rule::InHandler => {}
            Rule::OnlyNodes => self.access.require_node()?,
            Rule::OnlyBrokers => self.access.require_broker()?,
            Rule::Special(apply) => apply(self, request)?,
            _ if !self.access.is_restricted() => {}
            Rule::OnCluster(operation) => self.access.require_on_cluster(operation)?,
            Rule::OnGroup(operation) => {
                self.require(operation, Item::Group(group_id(request).map_or("", |id| id.as_str())))?
            }
            Rule::OnTransaction(operation) => self.require(
                operation,
                Item::TransactionalId(transactional_id(request).map_or("", |id| id.as_str())),
            )?,
            Rule::OnEach(operation) => {
                self.rejected = self.split(request, &|item| Ok(self.require(operation, item)?))
            }
            Rule::Filtered(filter) => self.filters.push(filter),
        }
        Ok(())
    }

    fn require(&self, operation: AclOperation, item: Item<'_>) -> Result<(), ErrorCode> {
        match item {
            Item::Topic(topic) => self.access.require_on_topic(operation, &topic, self.image),
            Item::Group(id) => self.access.require(operation, ResourceType::Group, id),
            Item::TransactionalId(id) => self.access.require(operation, ResourceType::TransactionalId, id),
            Item::Cluster => self.access.require_on_cluster(operation),
            Item::Other => Ok(()),
        }
    }

    fn split(&self, request: &mut RequestKind, check: Check<'_>) -> Vec<RejectedItem> {
        if self.access.is_restricted() { take_rejected(request, check) } else { Vec::new() }
    }
}

/// Returns the answer that rejects a whole request.
pub(super) fn refusal(request: &RequestKind, code: ErrorCode, version: i16, message: &str) -> Answer {
    match denial(request, code, version) {
        Some(response) => Answer::now(response),
        None => refusals::answer(request, code, message),
    }
}

/// Builds the response to a denied request if it depends on the version, or differs from the usual refusal.
fn denial(request: &RequestKind, code: ErrorCode, version: i16) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::InitProducerId(_) => init_refused(code),
        RequestKind::FindCoordinator(_) if version < FIRST_WITH_KEYS => {
            let response = FindCoordinatorResponse::default().with_error_code(code.0);
            response
                .with_error_message(Some(code.message().into()))
                .with_node_id(BrokerId(-1))
                .with_port(-1)
                .into()
        }
        RequestKind::OffsetFetch(r) => {
            let group = split_offset_fetch(r.clone(), version).pop()?;
            let request = GroupRequest::OffsetFetch { group, require_stable: false };
            let GroupResponse::OffsetFetch(group) = request.refuse(code, version) else { return None };
            join_offset_fetch(vec![group], version).into()
        }
        RequestKind::ElectLeaders(_) | RequestKind::AlterPartitionReassignments(_) => {
            match refuse_items(request, code, code.message())? {
                ResponseKind::ElectLeaders(response) if version > 0 => {
                    response.with_error_code(code.0).into()
                }
                response => response,
            }
        }
        _ => {
            let (api, parts) = state_parts::split(request.clone())?;
            state_parts::join(api, parts.into_iter().map(|part| (part.key, Err(code))).collect())
        }
    })
}
