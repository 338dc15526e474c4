//! ShareFetch: records for a member of a share group, and acknowledgements of earlier ones.
//!
//! versions: 1-2
//! behaviours: the leader locks the records for the member; share sessions end with their connection; acknowledgements
//! are answered when the share coordinator has saved them; waits for the minimum bytes up to the maximum wait time;
//! maximum number of records, approximate or strict (v2); renewal of locks (v2); records that failed often are delivered
//! in smaller parts; isolation level, start offset, lock duration and delivery limit are configs of the group; records
//! that a member rejects or that were delivered too often are copied to the dead-letter topic of the group
//! kips: 932, 1191, 1206, 1222
//! left out: nothing

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_coordinator::{AcquireMode, AcquireRequest};
use kr_kafka::acl::AclOperation;
use kr_kafka::features::SHARE_VERSION;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::{GroupId, ShareFetchRequest, ShareFetchResponse};
use kr_wire::topic_ref::TopicRef;

use crate::broker::Broker;
use crate::broker::available_bytes::AvailableBytes;
use crate::broker::share::ShareDriver;
use crate::broker::share::acknowledgements::{Asked, Outcomes, acknowledgement};
use crate::broker::share::requests::{NewShareRequest, ShareFetchWait, ShareRequest, Stage};
use crate::broker::share::sessions::{BEGINS, ENDS, SessionChange, ShareMember};
use crate::fault_rules::errors::Timing;
use crate::partition_key::PartitionKey;
use crate::quota::QuotaKind;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Maximum length of a member id, which is a UUID.
const MAX_MEMBER_ID: usize = 36;
/// `share_acquire_mode` for a strict limit of records.
const RECORD_LIMIT: i8 = 1;

/// Reads the acknowledgements in the topics of ShareFetch or ShareAcknowledge, whose types differ.
macro_rules! acknowledgements {
    ($topics:expr) => {
        $topics.iter().flat_map(|topic| {
            topic.partitions.iter().map(move |partition| {
                let (topic, index) = (TopicId(topic.topic_id), PartitionId(partition.partition_index));
                let batches = partition.acknowledgement_batches.iter();
                let batches =
                    batches.map(|b| acknowledgement(b.first_offset, b.last_offset, &b.acknowledge_types));
                (PartitionKey { topic, partition: index }, batches.collect())
            })
        })
    };
}
pub(super) use acknowledgements;

/// Handles ShareFetch: updates the share session, applies the acknowledgements, and fetches records. A request that ends
/// the session or renews locks fetches nothing.
pub(crate) fn handle(driver: &mut ShareDriver<'_>, ctx: &Context, mut request: ShareFetchRequest) -> Answer {
    let view = &driver.quorum.view(driver.env);
    let member = match member(view, request.group_id.as_ref(), request.member_id.as_ref()) {
        Ok(member) => member,
        Err(code) => return refused(code),
    };
    let fetches_nothing =
        (request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms) == (0, 0, 0, 0);
    if request.is_renew_ack && !fetches_nothing {
        return refused(ErrorCode::INVALID_REQUEST);
    }
    let Some(conn) = driver.env.conns.conn_of(ctx.token) else {
        return refused(ErrorCode::INVALID_REQUEST);
    };

    let quota = view.quotas.of(ctx, QuotaKind::Fetch);
    request.max_bytes = request.max_bytes.min(view.quotas.max_fetch_bytes(quota.as_ref(), view.now.mono));
    let mut acknowledgements = sent_acknowledgements(&request);

    let change = session_change(&request, !acknowledgements.is_empty());
    let added = newly_added(&change, driver.shares.sessions.partitions(&member));
    let max_sessions = view.configs().broker_i64("group.share.max.share.sessions");
    let max_sessions = usize::try_from(max_sessions).unwrap_or(usize::MAX);
    let session_partitions = driver.shares.sessions.fetch(&member, conn, change, max_sessions);

    let ends_session = request.share_session_epoch == ENDS;
    let max_wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
    let access = view.access(ctx);
    let denial = |key: &PartitionKey| {
        let topic = TopicRef::Id(key.topic);
        let injected = ctx.injected_error(&topic, key.partition, Timing::Before);
        injected.or_else(|| access.require_on_topic(AclOperation::Read, &topic, view.image).err())
    };
    let stage = match session_partitions {
        // This error is delayed, so that the member does not repeat the request at once.
        Err(code @ ErrorCode::SHARE_SESSION_LIMIT_REACHED) => {
            acknowledgements.clear();
            Stage::Refused { code, at: view.now.mono + max_wait }
        }
        Err(code) => return refused(code),
        Ok(_) if ends_session || request.is_renew_ack => Stage::Fetched(Vec::new()),
        Ok(partitions) => {
            let mut wait = ShareFetchWait { added, ..wait(view, &request, &member, partitions) };
            separate_denied_partitions(&mut wait, denial);
            Stage::Fetching(wait)
        }
    };
    let outcomes = reject_denied_acknowledgements(&mut acknowledgements, denial);

    let renews = request.is_renew_ack;
    let request = ShareRequest { member, local: ctx.local.clone(), outcomes, ends_session, stage };
    let request = NewShareRequest { request, acknowledgements, renews, is_late: max_wait.is_zero() };
    driver.begin_share_request(ctx.token, request)
}

/// Returns the partitions of a request that have acknowledgements. Those of an unknown type are kept as `None`, so that
/// they get an error.
fn sent_acknowledgements(request: &ShareFetchRequest) -> Vec<Asked> {
    let has_acknowledgements = |(_, batches): &Asked| batches.as_ref().is_none_or(|b| !b.is_empty());
    acknowledgements!(request.topics).filter(has_acknowledgements).collect()
}

/// Returns the partitions that a change adds to a session with the partitions `before`. The response names them even
/// without records.
fn newly_added(change: &SessionChange, before: &[PartitionKey]) -> Vec<PartitionKey> {
    let known = if change.epoch == BEGINS { BTreeSet::new() } else { BTreeSet::from_iter(before) };
    let is_new = |key: &PartitionKey| !known.contains(key) && !change.forgotten.contains(key);
    change.added.iter().copied().filter(is_new).collect()
}

/// Moves the partitions for which `denial` returns an error from those to fetch to the denied ones.
fn separate_denied_partitions(
    wait: &mut ShareFetchWait,
    denial: impl Fn(&PartitionKey) -> Option<ErrorCode>,
) {
    wait.partitions.retain(|key| {
        let Some(code) = denial(key) else { return true };
        wait.denied.push((*key, code));
        false
    });
}

/// Removes the acknowledgements of the partitions for which `denial` returns an error, and returns these errors.
fn reject_denied_acknowledgements(
    acknowledgements: &mut Vec<Asked>,
    denial: impl Fn(&PartitionKey) -> Option<ErrorCode>,
) -> Outcomes {
    let mut outcomes = Outcomes::default();
    outcomes.codes.extend(acknowledgements.iter().filter_map(|(key, _)| Some((*key, denial(key)?))));
    acknowledgements.retain(|(key, _)| !outcomes.codes.contains_key(key));
    outcomes
}

fn session_change(request: &ShareFetchRequest, has_acknowledgements: bool) -> SessionChange {
    let added = request.topics.iter().flat_map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| partition.partition_index);
        keys(topic.topic_id, partitions)
    });
    let forgotten = request.forgotten_topics_data.iter();
    let forgotten = forgotten.flat_map(|topic| keys(topic.topic_id, topic.partitions.iter().copied()));
    SessionChange {
        epoch: request.share_session_epoch,
        added: added.collect(),
        forgotten: forgotten.collect(),
        has_acknowledgements,
    }
}

fn wait(
    view: &ClusterView<'_>,
    request: &ShareFetchRequest,
    member: &ShareMember,
    partitions: Vec<PartitionKey>,
) -> ShareFetchWait {
    let max_wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
    let max_bytes = request.max_bytes.min(view.settings.fetch_max_bytes);
    let is_strict = request.share_acquire_mode == RECORD_LIMIT;
    let acquire = AcquireRequest {
        member: Arc::clone(&member.member),
        mode: if is_strict { AcquireMode::RecordLimit } else { AcquireMode::BatchOptimized },
        max_records: request.max_records.into(),
        batch_size: request.batch_size.into(),
    };
    // Without a limit above 0, the response is empty (Kafka does the same).
    let partitions = if max_bytes > 0 && acquire.max_records > 0 { partitions } else { Vec::new() };
    ShareFetchWait {
        deadline: view.now.mono + max_wait,
        min_bytes: usize::try_from(request.min_bytes.min(max_bytes)).unwrap_or(0),
        max_bytes: usize::try_from(max_bytes).unwrap_or(0),
        acquire,
        partitions,
        added: Vec::new(),
        denied: Vec::new(),
        available: AvailableBytes::default(),
    }
}

/// Validates the group id and member id of a request.
pub(crate) fn member(
    view: &ClusterView<'_>,
    group: Option<&GroupId>,
    member: Option<&StrBytes>,
) -> Result<ShareMember, ErrorCode> {
    if view.image.feature_level(SHARE_VERSION) == 0 {
        return Err(ErrorCode::UNSUPPORTED_VERSION);
    }
    let member = member.filter(|id| (1..=MAX_MEMBER_ID).contains(&id.len()));
    match (group, member) {
        (Some(group), Some(member)) => {
            Ok(ShareMember { group: Arc::from(group.0.as_str()), member: Arc::from(member.as_str()) })
        }
        _ => Err(ErrorCode::INVALID_REQUEST),
    }
}

fn refused(code: ErrorCode) -> Answer {
    Answer::now(ResponseKind::ShareFetch(ShareFetchResponse::default().with_error_code(code.0)))
}

fn keys(topic: kr_wire::ids::Uuid, partitions: impl Iterator<Item = i32>) -> Vec<PartitionKey> {
    partitions.map(|index| PartitionKey { topic: TopicId(topic), partition: PartitionId(index) }).collect()
}

/// Returns the partitions that a request fetches from its session without naming them.
pub(crate) fn implied_partitions(broker: &Broker, request: &ShareFetchRequest) -> Vec<PartitionKey> {
    let (Some(group), Some(member)) = (&request.group_id, &request.member_id) else { return Vec::new() };
    if request.share_session_epoch <= 0 || request.is_renew_ack {
        return Vec::new();
    }

    let SessionChange { added, forgotten: mut named, .. } = session_change(request, false);
    named.extend(added);
    let member = ShareMember { group: Arc::from(group.as_str()), member: Arc::from(member.as_str()) };
    broker.shares.sessions.partitions(&member).iter().copied().filter(|key| !named.contains(key)).collect()
}

/// Returns the size of the records in a response.
pub(crate) fn record_bytes(response: &ShareFetchResponse) -> usize {
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    partitions.filter_map(|partition| partition.records.as_ref()).map(|records| records.len()).sum()
}
