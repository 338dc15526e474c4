//! Tests that a user without rights changes nothing and learns nothing through any API.
//!
//! The user sends every version of every API in the node's table to two clusters: one with topics, groups, transactions
//! and everything else that a request can name, and an empty one. A new API fails here until it has requests.

mod cluster;
mod requests;

use kr_node::{Listener, served};
use kr_wire::api::{self, ApiKey};
use kr_wire::error_code::ErrorCode;
use kr_wire::items::{Resource, ResourceKinds};
use kr_wire::message::{RequestKind, ResponseKind};

use self::cluster::{Cluster, Names, TOPIC};
use self::requests::requests;

/// Errors that report a missing right.
const DENIALS: [ErrorCode; 6] = [
    ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
    ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED,
    ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH,
    ErrorCode::GROUP_AUTHORIZATION_FAILED,
    ErrorCode::TOPIC_AUTHORIZATION_FAILED,
    ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
];

/// As in Kafka, a sender that has the random id of a topic or the HMAC of a token learns whether it exists. The first
/// error of a pair is for one that does not.
const ERRORS_OF_IDS: [(ErrorCode, ErrorCode); 2] = [
    (ErrorCode::UNKNOWN_TOPIC_ID, ErrorCode::TOPIC_AUTHORIZATION_FAILED),
    (ErrorCode::DELEGATION_TOKEN_NOT_FOUND, ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH),
];

/// Returns true if a request needs no right. Its response must still be that of the empty cluster.
fn is_open(listener: Listener, version: i16, request: &RequestKind) -> bool {
    match request {
        RequestKind::ApiVersions(_) | RequestKind::SaslHandshake(_) | RequestKind::SaslAuthenticate(_) => {
            true
        }
        RequestKind::DescribeCluster(_) => listener == Listener::Broker,
        // Listings leave out what the user may not see.
        RequestKind::DescribeDelegationToken(_)
        | RequestKind::ListGroups(_)
        | RequestKind::ListTransactions(_) => true,
        RequestKind::Metadata(_) | RequestKind::DescribeTopicPartitions(_) => {
            paths(request, version).is_empty()
        }
        // The response has no field for the error.
        RequestKind::DescribeLogDirs(_) => version < 3,
        RequestKind::Fetch(_) => listener == Listener::Controller && version < 7,
        _ => false,
    }
}

/// Returns each version of each API that a listener serves.
fn served_versions() -> Vec<(Listener, ApiKey, i16)> {
    let mut all = Vec::new();
    for listener in [Listener::Broker, Listener::Controller] {
        for key in served(listener) {
            let (row, api) = (api::row(key).expect("an API"), ApiKey::try_from(key).expect("an API"));
            all.extend((row.min..=row.max).map(|version| (listener, api, version)));
        }
    }
    all
}

fn paths(request: &RequestKind, version: i16) -> Vec<Vec<Resource>> {
    let mut paths = Vec::new();
    request.visit_items(version, &mut |path| paths.push(path.to_vec()));
    paths
}

fn errors(response: &ResponseKind, version: i16) -> Vec<ErrorCode> {
    let mut codes = Vec::new();
    response.errors(version, |code| codes.push(code));
    codes
}

/// Returns all fields of a response as text, with the errors for unknown ids replaced by those for denied ones.
fn comparable(response: &ResponseKind, version: i16) -> String {
    if let ResponseKind::ApiVersions(response) = response {
        // As in Kafka, this epoch is the offset of the metadata, which grows with every change.
        return format!("{:?}", response.clone().with_finalized_features_epoch(0));
    }
    ERRORS_OF_IDS.iter().fold(format!("{:?}", response.tree(version)), |text, (unknown, denied)| {
        let field = |code: &ErrorCode| format!("error_code\", Integer({})", code.0);
        text.replace(&field(unknown), &field(denied)).replace(unknown.message(), denied.message())
    })
}

#[test]
fn user_without_rights_changes_nothing_and_learns_nothing() {
    let ((mut full, names), mut empty) = (Cluster::populated(), Cluster::empty());
    let (mut before, mut faults) = (full.state(), Vec::new());
    for (listener, api, version) in served_versions() {
        let mut report = |fault: String| faults.push(format!("{api:?} v{version} on {listener:?} {fault}"));
        for request in requests(&names, listener, api, version) {
            let response = full.ask_as_stranger(listener, version, &request);
            let codes = errors(&response, version);
            let is_denied = codes.iter().any(|code| DENIALS.contains(code));
            if !is_denied && !is_open(listener, version, &request) {
                report(format!("is not denied: {codes:?}"));
            }
            let expected = empty.ask_as_stranger(listener, version, &request);
            if comparable(&response, version) != comparable(&expected, version) {
                report(format!("reveals something: {response:?} instead of {expected:?}"));
            }
        }
        let after = full.state();
        if after != before {
            report("changes the cluster".to_owned());
            before = after;
        }
    }
    full.finish_background_work();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(full.state() == before, "the cluster changed after the last response");
}

#[test]
fn every_served_api_has_a_request_for_existing_resources() {
    let (_, names) = Cluster::populated();
    for (listener, api, version) in served_versions() {
        let requests = requests(&names, listener, api, version);
        let needs_no_right = api == ApiKey::CreateDelegationToken && version < 3;
        assert!(needs_no_right || !requests.is_empty(), "{api:?} v{version} has no request");
        let names_existing = |request: &RequestKind| {
            let mut paths = paths(request, version);
            if paths.is_empty() {
                paths.push(request.own_resources(version));
            }
            paths.iter().any(|path| !path.is_empty() && path.iter().all(|resource| exists(&names, resource)))
        };
        let names_nothing = ResourceKinds::of(api) == ResourceKinds::default();
        assert!(
            names_nothing || requests.iter().any(names_existing),
            "{api:?} v{version} names nothing that exists"
        );
    }
}

fn exists(names: &Names, resource: &Resource) -> bool {
    match resource {
        Resource::Topic(topic) => {
            [names.topic_id, cluster::METADATA_TOPIC_ID].contains(&topic.id)
                || topic.name.as_deref().is_some_and(|name| [TOPIC, cluster::METADATA_TOPIC].contains(&name))
        }
        Resource::Partition(index) => *index == 0,
        Resource::Group(id) => cluster::GROUPS.contains(&id.as_str()),
        Resource::TransactionalId(id) => id.as_str() == cluster::TRANSACTIONAL_ID,
        Resource::Config { name, .. } => name.as_str() == TOPIC,
        Resource::AmbiguousTopic(_) | Resource::OtherCoordinatorKey => false,
    }
}
