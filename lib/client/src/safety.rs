//! Safety rules for requests that change a cluster.
//!
//! [`operations_of`] returns the operations of a request, and [`Guard`] decides if they are allowed. The connection
//! performs this check for every call, so that no command and no view can bypass it. This module does not ask the user:
//! the caller does, and then records the confirmation with [`Guard::consent`].
//! The clients of the schema registry and of Kafka Connect check their requests with the same guard.
//!
//! By default, no change is allowed. Requests that only read are always allowed. Those that only validate (`validate_only`)
//! need no consent, but a read-only guard blocks them. The client sends them only if [`crate::Client::can_validate`] is true.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::message::{self, RequestKind};

use crate::options::service::Service;

/// Operation on a cluster, written as `noun.verb`, such as `topic.delete`. The safety rules of contexts use these
/// names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Operation(&'static str);

/// Declares operations with their names and a list of all of them.
macro_rules! operations {
    ($($(#[$doc:meta])* $constant:ident = $name:literal;)*) => {
        impl Operation {
            $($(#[$doc])* pub const $constant: Self = Self($name);)*

            /// All operations.
            pub const ALL: &[Self] = &[$(Self::$constant),*];
        }
    };
}

operations! {
    /// Write records, with or without transactions.
    PRODUCE = "record.produce";
    /// Join a group as a member.
    GROUP_JOIN = "group.join";
    /// Set the offsets of a group, by a commit or a reset.
    GROUP_OFFSETS_SET = "group.offsets-set";
    /// Delete the offsets of a group.
    GROUP_OFFSETS_DELETE = "group.offsets-delete";
    /// Delete a group.
    GROUP_DELETE = "group.delete";
    /// Remove a member from its group.
    GROUP_MEMBER_REMOVE = "group.member-remove";
    /// Change the configs of a group.
    GROUP_CONFIG = "group.config";
    /// Create a topic.
    TOPIC_CREATE = "topic.create";
    /// Delete a topic with its records.
    TOPIC_DELETE = "topic.delete";
    /// Delete the oldest records of partitions.
    TOPIC_TRIM = "topic.trim";
    /// Add partitions to a topic.
    TOPIC_ADD_PARTITIONS = "topic.add-partitions";
    /// Change the configs of a topic.
    TOPIC_CONFIG = "topic.config";
    /// Elect leaders.
    PARTITION_ELECT = "partition.elect";
    /// Move replicas between brokers, or cancel a move.
    REASSIGN = "partition.reassign";
    /// Move a replica between log directories of a broker.
    LOGDIR_MOVE = "logdir.move";
    /// Change the configs of a broker or of all brokers.
    BROKER_CONFIG = "broker.config";
    /// Change the log levels of a broker.
    BROKER_LOGGER = "broker.logger";
    /// Remove the registration of a broker.
    BROKER_UNREGISTER = "broker.unregister";
    /// Remove the registration of a controller.
    CONTROLLER_UNREGISTER = "controller.unregister";
    /// Change a subscription to client metrics.
    CLIENT_METRICS = "client-metrics.set";
    /// Add a voter to the quorum.
    QUORUM_ADD = "quorum.add";
    /// Remove a voter from the quorum.
    QUORUM_REMOVE = "quorum.remove";
    /// Change a feature level.
    FEATURE_UPDATE = "feature.update";
    /// Add an ACL.
    ACL_ADD = "acl.add";
    /// Remove ACLs.
    ACL_REMOVE = "acl.remove";
    /// Set or delete a user's SCRAM credential.
    USER_SET = "user.set";
    /// Set or remove a quota.
    QUOTA_SET = "quota.set";
    /// Create, renew or expire a delegation token.
    TOKEN = "token.change";
    /// Abort a transaction with markers, without its producer.
    TXN_ABORT = "txn.abort";
    /// Register a schema.
    SCHEMA_REGISTER = "schema.register";
    /// Delete versions of a subject.
    SCHEMA_DELETE = "schema.delete";
    /// Change a compatibility level.
    SCHEMA_COMPATIBILITY = "schema.compatibility";
    /// Create a connector, or change its config.
    CONNECT_APPLY = "connect.apply";
    /// Restart a connector or its tasks.
    CONNECT_RESTART = "connect.restart";
    /// Pause, resume or stop a connector.
    CONNECT_STATE = "connect.state";
    /// Delete a connector.
    CONNECT_DELETE = "connect.delete";
    /// Reset or set the offsets of a connector.
    CONNECT_OFFSETS = "connect.offsets";
}

impl Operation {
    /// Request of nodes, or of an API that is not classified yet. Nobody can consent to it.
    const OTHER: Self = Self("other.request");

    /// Returns the name, such as `topic.delete`.
    pub fn name(self) -> &'static str {
        self.0
    }

    /// Returns the service that the operation changes, or `None` for the brokers.
    pub fn service(self) -> Option<Service> {
        if self.is_named_by("schema") {
            Some(Service::Registry)
        } else {
            self.is_named_by("connect").then_some(Service::Connect)
        }
    }

    /// Returns true if a rule matches the operation: `topic.delete`, all operations of a noun (`topic.*`, `topic`), or
    /// all (`*`).
    pub fn is_named_by(self, rule: &str) -> bool {
        let noun = self.0.split('.').next().unwrap_or(self.0);
        let rule = rule.trim();
        rule == "*" || rule == self.0 || rule.strip_suffix(".*").unwrap_or(rule) == noun
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

/// Reason why a request was blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The context is read-only.
    #[error("{0} is refused: the context is read-only")]
    ReadOnly(Operation),
    /// This is a dry run.
    #[error("{0} is refused: this is a dry run")]
    DryRun(Operation),
    /// The user has not confirmed the operation.
    #[error("{0} is refused: it was not confirmed")]
    NoConsent(Operation),
}

/// Rules for requests that change a cluster.
#[derive(Debug, Default)]
pub struct Guard {
    /// True to block all changes.
    pub read_only: bool,
    /// True to allow operations without consent.
    is_open: bool,
    state: Mutex<GuardState>,
}

#[derive(Debug, Default)]
struct GuardState {
    is_dry_run: bool,
    consents: BTreeSet<Operation>,
}

impl Guard {
    /// Creates a guard that allows everything, for tools without a user to ask.
    pub fn open() -> Self {
        Self { is_open: true, ..Self::default() }
    }

    /// Creates a guard that allows only confirmed operations, or none if `read_only` is true.
    pub fn strict(read_only: bool) -> Self {
        Self { read_only, ..Self::default() }
    }

    /// Records that the user has confirmed an operation. Applies until the client is dropped.
    pub fn consent(&self, operation: Operation) {
        self.state().consents.insert(operation);
    }

    /// Blocks all changes from now on, even confirmed ones.
    pub fn begin_dry_run(&self) {
        self.state().is_dry_run = true;
    }

    /// Checks if an operation is allowed now.
    pub fn check(&self, operation: Operation) -> Result<(), Refusal> {
        if self.read_only {
            return Err(Refusal::ReadOnly(operation));
        }
        let state = self.state();
        if state.is_dry_run {
            Err(Refusal::DryRun(operation))
        } else if !self.is_open && !state.consents.contains(&operation) {
            Err(Refusal::NoConsent(operation))
        } else {
            Ok(())
        }
    }

    /// Checks if an encoded request is allowed now.
    pub(crate) fn admit(&self, key: i16, version: i16, body: &Bytes) -> Result<(), Refusal> {
        let RequestEffect { operations, only_validates } = effect_of(key, version, body);
        // A server may ignore `validate_only`.
        if only_validates && !self.read_only {
            return Ok(());
        }
        operations.into_iter().try_for_each(|operation| self.check(operation))
    }

    /// Locks the state, even after a panic of another thread: the sets are never left in an invalid state.
    fn state(&self) -> std::sync::MutexGuard<'_, GuardState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// APIs that only read. One that is neither here nor has an operation passes only an open guard.
const READS: &[ApiKey] = &[
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetFetch,
    ApiKey::FindCoordinator,
    ApiKey::DescribeGroups,
    ApiKey::ListGroups,
    ApiKey::SaslHandshake,
    ApiKey::ApiVersions,
    ApiKey::OffsetForLeaderEpoch,
    ApiKey::DescribeAcls,
    ApiKey::DescribeConfigs,
    ApiKey::DescribeLogDirs,
    ApiKey::SaslAuthenticate,
    ApiKey::DescribeDelegationToken,
    ApiKey::ListPartitionReassignments,
    ApiKey::DescribeClientQuotas,
    ApiKey::DescribeUserScramCredentials,
    ApiKey::DescribeQuorum,
    ApiKey::FetchSnapshot,
    ApiKey::DescribeCluster,
    ApiKey::DescribeProducers,
    ApiKey::DescribeTransactions,
    ApiKey::ListTransactions,
    ApiKey::ConsumerGroupDescribe,
    ApiKey::ListConfigResources,
    ApiKey::DescribeTopicPartitions,
    ApiKey::ShareGroupDescribe,
    ApiKey::ReadShareGroupStateSummary,
    ApiKey::StreamsGroupDescribe,
    ApiKey::DescribeShareGroupOffsets,
];

/// Returns true if no request of an API changes anything.
pub(crate) fn only_reads(key: i16) -> bool {
    READS.iter().any(|api| *api as i16 == key)
}

/// Returns the operation for a `ConfigResource.Type`.
fn config_operation(resource_type: i8) -> Operation {
    match resource_type {
        2 => Operation::TOPIC_CONFIG,
        8 => Operation::BROKER_LOGGER,
        16 => Operation::CLIENT_METRICS,
        32 => Operation::GROUP_CONFIG,
        // Brokers (4). Unknown types get the same strict rules.
        _ => Operation::BROKER_CONFIG,
    }
}

/// Operations that a request asks for.
struct RequestEffect {
    operations: Vec<Operation>,
    only_validates: bool,
}

/// Returns the operations that an encoded request performs; empty if it only reads or validates.
pub fn operations_of(key: i16, version: i16, body: &Bytes) -> Vec<Operation> {
    let effect = effect_of(key, version, body);
    if effect.only_validates { Vec::new() } else { effect.operations }
}

fn effect_of(key: i16, version: i16, body: &Bytes) -> RequestEffect {
    let one = |operation| RequestEffect { operations: vec![operation], only_validates: false };
    let Ok(api) = ApiKey::try_from(key) else { return one(Operation::OTHER) };
    let unless_validating = |operation| match message::decode_request(key, version, body.clone()) {
        Ok(request) => effect_by_content(&request, operation),
        // A request that cannot be read counts as a change.
        Err(_) => one(operation),
    };
    match api {
        ApiKey::CreateTopics => unless_validating(Operation::TOPIC_CREATE),
        ApiKey::CreatePartitions => unless_validating(Operation::TOPIC_ADD_PARTITIONS),
        ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs => unless_validating(Operation::BROKER_CONFIG),
        ApiKey::UpdateFeatures => unless_validating(Operation::FEATURE_UPDATE),
        ApiKey::AlterClientQuotas => unless_validating(Operation::QUOTA_SET),
        ApiKey::Produce
        | ApiKey::InitProducerId
        | ApiKey::AddPartitionsToTxn
        | ApiKey::AddOffsetsToTxn
        | ApiKey::EndTxn
        | ApiKey::TxnOffsetCommit => one(Operation::PRODUCE),
        ApiKey::WriteTxnMarkers => one(Operation::TXN_ABORT),
        ApiKey::JoinGroup
        | ApiKey::SyncGroup
        | ApiKey::Heartbeat
        | ApiKey::ConsumerGroupHeartbeat
        | ApiKey::ShareGroupHeartbeat
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::ShareFetch
        | ApiKey::ShareAcknowledge => one(Operation::GROUP_JOIN),
        ApiKey::LeaveGroup => one(Operation::GROUP_MEMBER_REMOVE),
        ApiKey::OffsetCommit | ApiKey::AlterShareGroupOffsets => one(Operation::GROUP_OFFSETS_SET),
        ApiKey::OffsetDelete | ApiKey::DeleteShareGroupOffsets => one(Operation::GROUP_OFFSETS_DELETE),
        ApiKey::DeleteGroups => one(Operation::GROUP_DELETE),
        ApiKey::DeleteTopics => one(Operation::TOPIC_DELETE),
        ApiKey::DeleteRecords => one(Operation::TOPIC_TRIM),
        ApiKey::ElectLeaders => one(Operation::PARTITION_ELECT),
        ApiKey::AlterPartitionReassignments => one(Operation::REASSIGN),
        ApiKey::AlterReplicaLogDirs => one(Operation::LOGDIR_MOVE),
        ApiKey::UnregisterBroker => one(Operation::BROKER_UNREGISTER),
        ApiKey::UnregisterController => one(Operation::CONTROLLER_UNREGISTER),
        ApiKey::AddRaftVoter => one(Operation::QUORUM_ADD),
        ApiKey::RemoveRaftVoter => one(Operation::QUORUM_REMOVE),
        ApiKey::CreateAcls => one(Operation::ACL_ADD),
        ApiKey::DeleteAcls => one(Operation::ACL_REMOVE),
        ApiKey::AlterUserScramCredentials => one(Operation::USER_SET),
        ApiKey::CreateDelegationToken | ApiKey::RenewDelegationToken | ApiKey::ExpireDelegationToken => {
            one(Operation::TOKEN)
        }
        _ if READS.contains(&api) => RequestEffect { operations: Vec::new(), only_validates: false },
        _ => one(Operation::OTHER),
    }
}

/// Returns the operations of a request that has `validate_only`. A change of configs is one operation per resource.
fn effect_by_content(request: &RequestKind, operation: Operation) -> RequestEffect {
    let (only_validates, operations) = match request {
        RequestKind::CreateTopics(request) => (request.validate_only, vec![operation]),
        RequestKind::CreatePartitions(request) => (request.validate_only, vec![operation]),
        RequestKind::UpdateFeatures(request) => (request.validate_only, vec![operation]),
        RequestKind::AlterClientQuotas(request) => (request.validate_only, vec![operation]),
        RequestKind::AlterConfigs(request) => {
            let resources = request.resources.iter();
            (
                request.validate_only,
                resources.map(|resource| config_operation(resource.resource_type)).collect(),
            )
        }
        RequestKind::IncrementalAlterConfigs(request) => {
            let resources = request.resources.iter();
            (
                request.validate_only,
                resources.map(|resource| config_operation(resource.resource_type)).collect(),
            )
        }
        _ => (false, vec![operation]),
    };
    RequestEffect { operations, only_validates }
}

#[cfg(test)]
mod tests {
    use kafka_protocol::messages::{
        CreateTopicsRequest, DeleteTopicsRequest, IncrementalAlterConfigsRequest, MetadataRequest,
        incremental_alter_configs_request::AlterConfigsResource,
    };

    use super::*;
    use crate::calls::{Call, our_versions};

    fn operations<R: Call>(request: R) -> Vec<Operation> {
        let (_, version) = our_versions(R::KEY);
        operations_of(
            R::KEY,
            version,
            &request.encode_body(version).expect("the last version has every field"),
        )
    }

    #[test]
    fn an_unreadable_request_counts_as_a_change() {
        let operations = operations_of(CreateTopicsRequest::KEY, 7, &Bytes::from_static(&[0xff]));
        assert_eq!(operations, [Operation::TOPIC_CREATE]);
    }

    fn admit<R: Call>(guard: &Guard, request: R) -> Result<(), Refusal> {
        let (_, version) = our_versions(R::KEY);
        guard.admit(R::KEY, version, &request.encode_body(version).expect("the last version has every field"))
    }

    fn deletion() -> DeleteTopicsRequest {
        DeleteTopicsRequest::default()
    }

    #[test]
    fn an_open_guard_allows_everything() {
        assert_eq!(admit(&Guard::open(), deletion()), Ok(()));
    }

    #[test]
    fn a_strict_guard_requires_consent_for_each_operation() {
        let guard = Guard::strict(false);
        guard.consent(Operation::TOPIC_CREATE);
        assert_eq!(admit(&guard, deletion()), Err(Refusal::NoConsent(Operation::TOPIC_DELETE)));
        guard.consent(Operation::TOPIC_DELETE);
        assert_eq!(admit(&guard, deletion()), Ok(()));
    }

    #[test]
    fn consent_does_not_override_read_only_contexts_and_dry_runs() {
        let guard = Guard::strict(true);
        guard.consent(Operation::TOPIC_DELETE);
        assert_eq!(admit(&guard, deletion()), Err(Refusal::ReadOnly(Operation::TOPIC_DELETE)));
        let guard = Guard::strict(false);
        guard.consent(Operation::TOPIC_DELETE);
        guard.begin_dry_run();
        assert_eq!(admit(&guard, deletion()), Err(Refusal::DryRun(Operation::TOPIC_DELETE)));
    }

    #[test]
    fn dry_run_may_validate_unless_it_is_read_only() {
        let validation = || CreateTopicsRequest::default().with_validate_only(true);
        let [writable, read_only] = [false, true].map(Guard::strict);
        writable.begin_dry_run();
        read_only.begin_dry_run();

        assert_eq!(admit(&writable, validation()), Ok(()));
        assert_eq!(admit(&read_only, validation()), Err(Refusal::ReadOnly(Operation::TOPIC_CREATE)));
        assert_eq!(admit(&read_only, MetadataRequest::default()), Ok(()));
    }

    #[test]
    fn one_request_may_be_several_operations() {
        let resources =
            [2, 4, 8, 32, 16].map(|kind| AlterConfigsResource::default().with_resource_type(kind));
        let request = IncrementalAlterConfigsRequest::default().with_resources(resources.to_vec());
        let names: Vec<&str> = operations(request).into_iter().map(Operation::name).collect();
        assert_eq!(
            names,
            ["topic.config", "broker.config", "broker.logger", "group.config", "client-metrics.set"]
        );
    }

    #[test]
    fn rules_match_an_operation_a_noun_or_everything() {
        for rule in ["topic.delete", "topic.*", "topic", "*"] {
            assert!(Operation::TOPIC_DELETE.is_named_by(rule), "{rule}");
        }
        for rule in ["topic.create", "top", "group", ""] {
            assert!(!Operation::TOPIC_DELETE.is_named_by(rule), "{rule}");
        }
    }

    #[test]
    fn names_are_unique() {
        let names: BTreeSet<&str> = Operation::ALL.iter().map(|operation| operation.name()).collect();
        assert_eq!(names.len(), Operation::ALL.len());
    }

    #[test]
    fn default_guard_admits_only_requests_that_are_known_to_read() {
        let admits = |key| Guard::default().admit(key, 0, &Bytes::new()).is_ok();
        let keys = [ApiKey::Metadata as i16, ApiKey::DeleteTopics as i16, ApiKey::AlterPartition as i16, 999];
        assert_eq!(keys.map(admits), [true, false, false, false]);
    }
}
