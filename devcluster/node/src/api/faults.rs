//! Step of the request path that applies the fault rules, before the access rules.
//!
//! It sees only requests from connections. A forwarded request therefore meets the rules once, at the broker.

use std::sync::Arc;

use kr_log::Piece;
use kr_metadata::image::{Image, ResourceType as ConfigResource, Topic};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchResponse;
use kr_wire::items::{self, RejectedItem, Resource};
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::topic_ref::TopicRef;

use super::body::Body;
use super::row::{Injection, Row, Subjects};
use super::subjects::{request_info, subjects};
use crate::broker::Broker;
use crate::env::Env;
use crate::event::{ConnId, Listener};
use crate::fault_rules::FaultAction;
use crate::fault_rules::effects::{Effects, ItemErrors, ItemKey, ResponseFault, error_message, rejection};
use crate::fault_rules::errors::Timing;
use crate::observation::FaultHit;
use crate::output::Level;
use crate::quota::throttle_millis;
use crate::request::{Answer, Context};
use crate::selection::Subject;

/// Fires the rules for a request. Returns `None` if there is no hit.
pub(super) fn fire(
    env: &mut Env,
    (image, broker): (&Image, Option<&Broker>),
    row: &Row,
    conn: ConnId,
    ctx: &Context,
    body: &Body,
) -> Option<Effects> {
    if !env.config.fault_rules.may_fire() {
        return None;
    }
    let request = request_info(env, conn, ctx, body);
    let subjects = || with_listed_partitions(row, image, ctx, body, subjects(row, image, broker, ctx, body));
    // The quorum answers fetches of the metadata log, and has no way to inject errors.
    let can_fail = ctx.listener == Listener::Broker || !matches!(body, Body::Fetch(_));
    let errors = if can_fail { row.errors } else { &[] };
    let effects = env.config.fault_rules.fire(&request, subjects, errors, env.now.mono);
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
/// must not see the request. Also mutes a throttled connection, and stores the delays and errors for the response.
pub(super) fn apply(
    env: &mut Env,
    row: &Row,
    effects: Effects,
    conn: ConnId,
    ctx: &mut Context,
    body: &mut Body,
) -> Result<Vec<RejectedItem>, Answer> {
    let late_errors = match row.options.injection {
        Injection::InListing(late_errors) => late_errors,
        Injection::Split | Injection::ByHandler | Injection::AllOrNothing => ItemErrors::replace_results,
    };
    let fault = ResponseFault { delays: effects.delays(), errors: effects.errors.clone(), late_errors };
    ctx.throttle_time = ctx.throttle_time.max(effects.throttle_time());
    env.conns.set_fault(ctx.token, fault, ctx.throttle_time);
    env.mute(conn, effects.throttle_time());

    // The client gets no response: the connection stays silent or is closed.
    if let Some(hit) = effects.ending() {
        env.held.drop_requests(conn, hit);
        env.conns.observe_silence(conn);
        if hit.action != FaultAction::Silence {
            env.conns.close_instead_of_response(ctx.token);
        }
        let runs_handler = hit.action == FaultAction::CloseAfter;
        return if runs_handler { Ok(Vec::new()) } else { Err(Answer::Nothing) };
    }

    if let Some(code) = effects.refusal {
        return Err(refuse(row, ctx, body, code));
    }
    match body {
        Body::Message(request) if !matches!(row.options.injection, Injection::ByHandler) => {
            reject_items(row, ctx, request, &effects.errors)
        }
        // The handler injects the errors itself.
        _ => {
            ctx.injected_errors = Some(Arc::new(effects.errors));
            Ok(Vec::new())
        }
    }
}

/// Replaces the topics of a listing with the partitions that its response will contain.
fn with_listed_partitions(
    row: &Row,
    image: &Image,
    ctx: &Context,
    body: &Body,
    named: Vec<Subject>,
) -> Vec<Subject> {
    let (Subjects::Listed(lists_all), Some(request)) = (row.options.subjects, body.message()) else {
        return named;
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

    if lists_all(request, ctx.version) && image.topic_count() > 0 {
        image.topics().flat_map(partitions).collect()
    } else {
        named.into_iter().flat_map(expand).collect()
    }
}

/// Returns the answer that rejects a whole request.
fn refuse(row: &Row, ctx: &Context, body: &Body, error: ErrorCode) -> Answer {
    match body {
        Body::Message(request) => {
            row.options.denial.answer(request, error, ctx.version, &error_message(error))
        }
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
    row: &Row,
    ctx: &Context,
    request: &mut RequestKind,
    errors: &ItemErrors,
) -> Result<Vec<RejectedItem>, Answer> {
    let check = |code: Option<ErrorCode>| code.map(rejection).map_or(Ok(()), Err);
    let mut rejected = Vec::new();
    if let Some(code) = errors.first(Timing::Before, false) {
        rejected = request.take_rejected(ctx.version, items::Level::Entries, &mut |path| {
            check(errors.of_item(&path.last().map(entry_key).unwrap_or_default(), Timing::Before))
        });
        if rejected.is_empty() {
            // Old versions of some APIs have one key instead of a list.
            return Err(row.options.denial.answer(request, code, ctx.version, &error_message(code)));
        }
    }
    if let Some(code) = errors.first(Timing::Before, true) {
        if matches!(row.options.injection, Injection::AllOrNothing) {
            let mut response = request.refuse_with_items(&code.into(), ctx.version);
            response.replace_errors(&mut |path, _| {
                Some(partition_error(errors, path).unwrap_or(ErrorCode::OPERATION_NOT_ATTEMPTED).into())
            });
            return Err(Answer::now(response));
        }
        let mut check = |path: &[Resource]| check(partition_error(errors, path));
        rejected.extend(request.take_rejected(ctx.version, items::Level::Partitions, &mut check));
    }
    Ok(rejected)
}

fn entry_key(resource: &Resource) -> ItemKey {
    let (topic, id) = match resource {
        Resource::Topic(topic) => (Some(topic.to_ref()), None),
        Resource::Group(id) | Resource::TransactionalId(id) => (None, Some(id)),
        Resource::Config { kind, name } => match ConfigResource::from_wire(*kind) {
            Some(ConfigResource::Topic) => (Some(TopicRef::Name(name.clone())), None),
            Some(ConfigResource::Group) => (None, Some(name)),
            Some(_) | None => (None, None),
        },
        Resource::AmbiguousTopic(_) | Resource::OtherCoordinatorKey | Resource::Partition(_) => (None, None),
    };
    ItemKey { topic, partition: None, id: id.map(|id| id.as_str().to_owned()) }
}

/// Returns the error of a partition before the work. It can apply to the partition in every group, or in only one.
fn partition_error(errors: &ItemErrors, path: &[Resource]) -> Option<ErrorCode> {
    let [owners @ .., Resource::Topic(topic), Resource::Partition(index)] = path else { return None };
    let key = ItemKey { topic: Some(topic.to_ref()), partition: Some(*index), id: None };
    let in_group =
        || errors.of_item(&ItemKey { id: entry_key(owners.last()?).id, ..key.clone() }, Timing::Before);
    errors.of_item(&key, Timing::Before).or_else(in_group)
}
