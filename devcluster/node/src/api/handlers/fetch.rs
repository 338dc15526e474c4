//! Fetch of partitions, for consumers and followers.
//!
//! versions: 4-18
//! behaviours: waits for the minimum bytes up to the maximum wait time; maximum bytes in total and per partition, but
//! at least one batch; incremental sessions; fetches of followers update ISR and high watermark; diverging epochs;
//! consumers can read from followers (v11); read_committed up to the last stable offset
//! kips: 13, 73, 74, 98, 101, 219, 227, 320, 392, 516, 595, 903, 951
//! left out: nothing

use kr_kafka::acl::AclOperation;
use kr_log::Piece;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchRequest, FetchResponse};
use kr_wire::topic_ref::TopicRef;

use crate::broker::replica::Replicas;
use crate::broker::replica::fetch::{complete_fetch, follower_progress};
use crate::broker::replica::fetch_waits::{FetchWait, Target};
use crate::fault_rules::errors::Timing;
use crate::quota::{QuotaKind, throttle_millis};
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// First version that identifies topics by id.
const FIRST_BY_ID: i16 = 13;

/// Handles Fetch on the broker listener. Also updates the fetch session, and records the progress of a follower.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    ctx: &Context,
    request: &FetchRequest,
) -> Answer {
    let now = view.now;
    let throttle_time_ms = throttle_millis(ctx.throttle_time);
    let plan = match replicas.fetch_sessions.plan(request, ctx.version >= FIRST_BY_ID, now.mono) {
        Ok(plan) => plan,
        Err(error) => {
            let response: FetchResponse<Piece> =
                FetchResponse { error, throttle_time_ms, ..FetchResponse::default() };
            return Answer::encoded(response.encode(ctx.correlation_id, ctx.version)).with_errors([error]);
        }
    };

    replicas.fetch_sessions.set_connection(plan.session_id, ctx.conn);

    let max_wait = std::time::Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
    let quota = view.quotas.of(ctx, QuotaKind::Fetch);
    let bytes_within_quota = view.quotas.max_fetch_bytes(quota.as_ref(), now.mono);
    let max_bytes = request.max_bytes.min(view.settings.fetch_max_bytes).min(bytes_within_quota);

    let is_follower = request.replica.is_some_and(|replica| replica.id.0 >= 0);
    let targets = targets(view, replicas, ctx, is_follower, plan.partitions);

    let wait = FetchWait {
        deadline: now.mono + max_wait,
        version: ctx.version,
        correlation_id: ctx.correlation_id,
        local: ctx.local.clone(),
        replica: request.replica,
        isolation: request.isolation_level,
        rack: request.rack.clone(),
        min_bytes: usize::try_from(request.min_bytes.min(bytes_within_quota)).unwrap_or(0),
        max_bytes: usize::try_from(max_bytes).unwrap_or(0),
        session_id: plan.session_id,
        incremental: plan.incremental,
        targets,
        quota,
        throttle_time_ms,
    };

    if let Some(replica) = wait.replica {
        follower_progress(view, replicas, replica, &wait.targets);
    }
    let give_up = max_wait.is_zero() || !plan.may_wait;
    complete_fetch(view, replicas, ctx.token, wait, give_up)
}

/// Looks up the partitions of a fetch. A partition has an error instead if one is injected or the sender may not read it.
fn targets(
    view: &ClusterView<'_>,
    replicas: &Replicas,
    ctx: &Context,
    is_follower: bool,
    partitions: Vec<(TopicRef, FetchPartition)>,
) -> Vec<Target> {
    let access = view.access(ctx);
    // A follower needs the rights of a broker, which are checked once. A consumer needs Read on each topic.
    let follower_access = is_follower.then(|| access.require_broker());

    let mut targets = Vec::with_capacity(partitions.len());
    for (topic, asked) in partitions {
        let allowed = if let Some(code) = ctx.injected_error(&topic, asked.index, Timing::Before) {
            Err(code)
        } else if let Some(allowed) = follower_access {
            allowed.map_err(|_| ErrorCode::TOPIC_AUTHORIZATION_FAILED)
        } else {
            access.require_on_topic(AclOperation::Read, &topic, view.image)
        };

        let mut target = replicas.fetch_target(view.image, topic, asked);
        if let Err(code) = allowed {
            target.found = Err(code);
        }
        targets.push(target);
    }
    targets
}
