//! FindCoordinator: broker that coordinates a group, a transactional id or a share partition.
//!
//! versions: 0-6
//! behaviours: leader of the partition of `__consumer_offsets`, `__transaction_state` or `__share_group_state` (v6); the
//! topic is created if it does not exist; several keys per request (v4); COORDINATOR_NOT_AVAILABLE while the topic or its
//! leader is missing
//! kips: 98, 699, 890, 932
//! left out: nothing

use kr_kafka::acl::AclOperation::Describe;
use kr_kafka::topic_name::{CONSUMER_OFFSETS, SHARE_GROUP_STATE, TRANSACTION_STATE};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::find_coordinator_response::Coordinator;
use kr_wire::messages::{BrokerId, FindCoordinatorRequest, FindCoordinatorResponse};
use kr_wire::share_records::SharePartitionKey;

use crate::api::access::{Decision, Review, Rule};
use crate::broker::auto_create::AutoCreate;
use crate::network::advertised::{self, Advertised};
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// First version with several coordinators per request.
const FIRST_BATCHED: i16 = 4;
/// First version with an error message.
const FIRST_WITH_MESSAGE: i16 = 1;
/// First version that finds share coordinators.
const FIRST_WITH_SHARE: i16 = 6;

/// Types of keys.
const GROUP_KEY: i8 = 0;
const TRANSACTION_KEY: i8 = 1;
const SHARE_KEY: i8 = 2;

/// Handles FindCoordinator.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    auto_create: &mut AutoCreate,
    ctx: &Context,
    request: &FindCoordinatorRequest,
) -> Answer {
    if ctx.version >= FIRST_BATCHED {
        let keys = request.coordinator_keys.iter();
        let coordinators = keys
            .map(|key| batched(key, coordinator(view, auto_create, request.key_type, key, ctx)))
            .collect();
        let response =
            FindCoordinatorResponse::default().with_error_message(None).with_coordinators(coordinators);
        return Answer::now(ResponseKind::FindCoordinator(response));
    }

    let response = match coordinator(view, auto_create, request.key_type, &request.key, ctx) {
        Ok(found) => FindCoordinatorResponse::default()
            .with_error_message(None)
            .with_node_id(BrokerId(found.id.0))
            .with_host(found.host)
            .with_port(found.port),
        Err(failure) => FindCoordinatorResponse::default()
            .with_error_code(failure.code.0)
            .with_error_message(if ctx.version >= FIRST_WITH_MESSAGE { failure.message() } else { None })
            .with_node_id(BrokerId(-1))
            .with_port(-1),
    };
    Answer::now(ResponseKind::FindCoordinator(response))
}

/// Requires Describe on each group or transactional id. Only brokers look for share coordinators.
pub(in crate::api) fn authorize(review: &Review<'_>, request: &FindCoordinatorRequest) -> Decision {
    Ok(match request.key_type {
        SHARE_KEY if review.version >= FIRST_WITH_SHARE => &[Rule::OnlyBrokers],
        _ if review.version >= FIRST_BATCHED => &[Rule::OnEach(Describe)],
        GROUP_KEY => &[Rule::OnGroup(Describe)],
        TRANSACTION_KEY => &[Rule::OnTransaction(Describe)],
        // The handler rejects the type without looking at the key.
        _ => &[],
    })
}

/// Rejects a request of a version with a single key.
pub(crate) fn deny(_: &FindCoordinatorRequest, code: ErrorCode, version: i16) -> Option<ResponseKind> {
    let response = FindCoordinatorResponse::default()
        .with_error_code(code.0)
        .with_error_message(Some(code.message().into()))
        .with_node_id(BrokerId(-1))
        .with_port(-1);
    (version < FIRST_BATCHED).then(|| response.into())
}

fn batched(key: &StrBytes, found: Result<Advertised, Failure>) -> Coordinator {
    let coordinator = Coordinator::default().with_key(key.clone());
    match found {
        Ok(found) => coordinator
            .with_error_message(None)
            .with_node_id(BrokerId(found.id.0))
            .with_host(found.host)
            .with_port(found.port),
        Err(failure) => coordinator
            .with_error_code(failure.code.0)
            .with_error_message(failure.message())
            .with_node_id(BrokerId(-1))
            .with_port(-1),
    }
}

/// Reason why no coordinator was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Failure {
    code: ErrorCode,
    message: &'static str,
}

impl Failure {
    const fn new(code: ErrorCode, message: &'static str) -> Self {
        Self { code, message }
    }

    fn message(self) -> Option<StrBytes> {
        Some(StrBytes::from_static_str(self.message))
    }
}

/// Returns the topic whose partition leaders are the coordinators for this type of key, and the key to be hashed.
fn topic_of(key_type: i8, key: &str, version: i16) -> Result<(&'static str, String), Failure> {
    match key_type {
        GROUP_KEY => Ok((CONSUMER_OFFSETS, key.to_owned())),
        TRANSACTION_KEY => Ok((TRANSACTION_STATE, key.to_owned())),
        SHARE_KEY if version >= FIRST_WITH_SHARE => match SharePartitionKey::parse(key) {
            Some(key) => Ok((SHARE_GROUP_STATE, key.to_string())),
            None => Err(Failure::new(
                ErrorCode::INVALID_REQUEST,
                "the key is not in the form group:topic-id:partition",
            )),
        },
        SHARE_KEY => {
            Err(Failure::new(ErrorCode::INVALID_REQUEST, "share coordinators are found from version 6 on"))
        }
        _ => Err(Failure::new(ErrorCode::INVALID_REQUEST, "the key type is unknown")),
    }
}

fn coordinator(
    view: &ClusterView<'_>,
    auto_create: &mut AutoCreate,
    key_type: i8,
    key: &str,
    ctx: &Context,
) -> Result<Advertised, Failure> {
    const NO_TOPIC: Failure =
        Failure::new(ErrorCode::COORDINATOR_NOT_AVAILABLE, "the coordinator's topic is being created");
    const NO_LEADER: Failure =
        Failure::new(ErrorCode::COORDINATOR_NOT_AVAILABLE, "the coordinator's partition has no leader");
    let (name, key) = topic_of(key_type, key, ctx.version)?;
    let image = view.image;
    let Some(topic) = image.topic_by_name(name) else {
        auto_create.want(name, view.now.mono);
        return Err(NO_TOPIC);
    };
    let count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
    let partition = topic.partitions.get(&kr_coordinator::partition_for(&key, count)).ok_or(NO_LEADER)?;
    let leader = partition.leader.ok_or(NO_LEADER)?;
    advertised::alive_broker(image, leader, ctx).ok_or(NO_LEADER)
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{TopicId, Uuid};

    use super::*;

    #[test]
    fn share_coordinators_are_found_by_a_valid_key_from_version_6_on() {
        let key = format!("workers:{}:07", TopicId(Uuid::from_u128(9)));
        let (topic, hashed) = topic_of(2, &key, 6).expect("a share partition");
        assert_eq!((topic, hashed), (SHARE_GROUP_STATE, key.replace(":07", ":7")));
        for (key_type, key, version) in [(2, &*key, 5), (2, "workers", 6), (3, &*key, 6), (-1, &*key, 6)] {
            let failure = topic_of(key_type, key, version).expect_err("refused");
            assert_eq!(failure.code, ErrorCode::INVALID_REQUEST, "{key_type} {key} {version}");
        }
    }
}
