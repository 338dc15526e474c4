//! Step of the request path that applies the fault rules, before the access rules.
//!
//! It sees only requests from connections. A forwarded request therefore meets the rules once, at the broker.

use std::sync::Arc;

use kr_log::Piece;
use kr_metadata::image::{Image, Topic};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchResponse;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::topic_ref::TopicRef;

use super::access::refusal;
use super::body::Body;
use super::items::{Item, take_rejected, take_rejected_partitions};
use super::subjects::{request_info, subjects};
use crate::broker::Broker;
use crate::env::Env;
use crate::event::{ConnId, Listener};
use crate::fault_rules::FaultAction;
use crate::fault_rules::effects::{Effects, ItemErrors, ItemKey, ResponseFault, error_message};
use crate::fault_rules::errors::Timing;
use crate::observation::FaultHit;
use crate::output::Level;
use crate::quota::throttle_millis;
use crate::request::item_refusals::refuse_items;
use crate::request::rejected_items::{RejectedItem, Rejection};
use crate::request::{Answer, Context};
use crate::selection::Subject;

/// Fires the rules for a request. Returns `None` if there is no hit.
pub(super) fn fire(
    env: &mut Env,
    (image, broker): (&Image, Option<&Broker>),
    conn: ConnId,
    ctx: &Context,
    body: &Body,
) -> Option<Effects> {
    if !env.config.fault_rules.may_fire() {
        return None;
    }
    let request = request_info(env, conn, ctx, body);
    let subjects = || with_listed_partitions(image, ctx, body, subjects(image, broker, ctx, body));
    // The quorum answers fetches of the metadata log, and has no way to inject errors.
    let can_fail = ctx.listener == Listener::Broker || !matches!(body, Body::Fetch(_));
    let effects = env.config.fault_rules.fire(&request, subjects, can_fail, env.now.mono);
    for hit in &effects.hits {
        let api = kr_wire::api::row(ctx.api_key).map_or("request", |row| row.name);
        let client = env.conns.client(conn, &ctx.client_id);
        env.log(Level::Info, format!("fault rule {} ({}) hits {api} of {client}", hit.rule, hit.action));
        if let Some(served) = env.conns.last_observed(conn) {
            served.faults.push(FaultHit { rule: hit.rule, action: hit.action });
        }
    }
    (!effects.hits.is_empty()).then_some(effects)
}

/// Applies the effects to a request, and removes its rejected items. Returns these items, or the answer if the handler
/// must not see the request.
pub(super) fn apply(
    env: &mut Env,
    effects: Effects,
    conn: ConnId,
    ctx: &mut Context,
    body: &mut Body,
) -> Result<Vec<RejectedItem>, Answer> {
    let fault = ResponseFault { delays: effects.delays(), errors: effects.errors.clone() };
    ctx.throttle_time = ctx.throttle_time.max(effects.throttle_time());
    env.conns.set_fault(ctx.token, fault, ctx.throttle_time);
    env.mute(conn, effects.throttle_time());
    if let Some(hit) = effects.ending() {
        env.held.drop_requests(conn, hit);
        env.conns.observe_silence(conn);
        if hit.action != FaultAction::Silence {
            env.conns.close_instead_of_response(ctx.token);
        }
        return if hit.action == FaultAction::CloseAfter { Ok(Vec::new()) } else { Err(Answer::Nothing) };
    }
    if let Some(code) = effects.refusal {
        return Err(refuse(ctx, body, code));
    }
    match body {
        Body::Message(request) if !matches!(**request, RequestKind::ShareFetch(_)) => {
            reject_items(ctx, request, &effects.errors)
        }
        // The handlers of Produce and of the fetches look up the error of each partition.
        _ => {
            ctx.injected_errors = Some(Arc::new(effects.errors));
            Ok(Vec::new())
        }
    }
}

/// Replaces the topics of a listing with the partitions that its response will contain.
fn with_listed_partitions(image: &Image, ctx: &Context, body: &Body, named: Vec<Subject>) -> Vec<Subject> {
    let lists_all = match body.message() {
        Some(RequestKind::Metadata(r)) => r.topics.as_ref().is_none_or(|t| t.is_empty() && ctx.version == 0),
        Some(RequestKind::DescribeTopicPartitions(r)) => r.topics.is_empty(),
        _ => return named,
    };
    let partitions = |topic: &Topic| -> Vec<Subject> {
        let name = TopicRef::Name(StrBytes::from_string(topic.name.to_string()));
        let whole =
            Subject { topic: Some(name), topic_name: Some(Arc::clone(&topic.name)), ..Subject::default() };
        topic.partitions.keys().map(|index| Subject { partition: Some(index.0), ..whole.clone() }).collect()
    };
    let expand =
        |subject: Subject| match subject.topic_name.as_ref().and_then(|name| image.topic_by_name(name)) {
            Some(topic) => partitions(topic),
            None => vec![subject],
        };
    if lists_all && image.topic_count() > 0 {
        image.topics().flat_map(partitions).collect()
    } else {
        named.into_iter().flat_map(expand).collect()
    }
}

/// Returns the answer that rejects a whole request.
fn refuse(ctx: &Context, body: &Body, error: ErrorCode) -> Answer {
    match body {
        Body::Message(request) => refusal(request, error, ctx.version, &error_message(error)),
        Body::Fetch(_) => {
            let throttle_time_ms = throttle_millis(ctx.throttle_time);
            let response: FetchResponse<Piece> =
                FetchResponse { error, throttle_time_ms, ..FetchResponse::default() };
            Answer::encoded(response.encode(ctx.correlation_id, ctx.version)).with_errors([error])
        }
        Body::Produce(_) => unreachable!("all errors of Produce belong to partitions"),
    }
}

/// Removes and returns the items that fail before the work. A request that cannot be split is rejected as a whole.
fn reject_items(
    ctx: &Context,
    request: &mut RequestKind,
    errors: &ItemErrors,
) -> Result<Vec<RejectedItem>, Answer> {
    let check = |key: ItemKey| match errors.of_item(&key, Timing::Before) {
        Some(code) => Err(Rejection { code, message: error_message(code) }),
        None => Ok(()),
    };
    let mut rejected = Vec::new();
    if let Some(code) = errors.first(Timing::Before, false) {
        rejected = take_rejected(request, &|item| check(key_of(item)));
        if rejected.is_empty() {
            // Old versions of FindCoordinator and OffsetFetch have one key instead of a list.
            return Err(refusal(request, code, ctx.version, &error_message(code)));
        }
    }
    if let Some(code) = errors.first(Timing::Before, true) {
        if matches!(request, RequestKind::AddPartitionsToTxn(_)) {
            return Err(refuse_added_partitions(request, code, errors));
        }
        rejected.extend(take_rejected_partitions(request, &|group, topic, index| {
            check(ItemKey { topic: Some(topic), partition: Some(index), id: group.map(str::to_owned) })
        }));
    }
    Ok(rejected)
}

fn key_of(item: Item<'_>) -> ItemKey {
    match item {
        Item::Topic(topic) => ItemKey { topic: Some(topic), ..ItemKey::default() },
        Item::Group(id) | Item::TransactionalId(id) => {
            ItemKey { id: Some(id.to_owned()), ..ItemKey::default() }
        }
        Item::Cluster | Item::Other => ItemKey::default(),
    }
}

/// Rejects AddPartitionsToTxn. As in Kafka, no partition is added if one fails.
fn refuse_added_partitions(request: &RequestKind, code: ErrorCode, errors: &ItemErrors) -> Answer {
    let Some(ResponseKind::AddPartitionsToTxn(mut response)) = refuse_items(request, code, "") else {
        unreachable!("the API has an error for each partition")
    };
    for topic in &mut response.results_by_topic_v3_and_below {
        let name = TopicRef::Name(topic.name.0.clone());
        for result in &mut topic.results_by_partition {
            let own = errors.of_topic(&name, Some(result.partition_index), Timing::Before);
            result.partition_error_code = own.unwrap_or(ErrorCode::OPERATION_NOT_ATTEMPTED).0;
        }
    }
    Answer::now(response.into())
}
