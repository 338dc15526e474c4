//! Operations that this user may perform on the cluster, on topics and on groups, as reported by the brokers (KIP-430).
//!
//! Dry runs use them for requests that Kafka cannot validate. If a broker does not report them, they are unknown, which
//! is not an error.

use std::collections::BTreeMap;

use kafka_protocol::messages::{
    AddRaftVoterRequest, AlterPartitionReassignmentsRequest, AlterReplicaLogDirsRequest,
    AlterShareGroupOffsetsRequest, AlterUserScramCredentialsRequest, CreateAclsRequest, DeleteAclsRequest,
    DeleteRecordsRequest, DeleteTopicsRequest, DescribeClusterRequest, DescribeGroupsRequest,
    ElectLeadersRequest, GroupId, OffsetDeleteRequest, RemoveRaftVoterRequest, UnregisterBrokerRequest,
    WriteTxnMarkersRequest,
};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::UnregisterControllerRequest;

use super::{AclOperation, wire_text};
use crate::Client;
use crate::calls::Call;
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::safety::Operation;

/// First version of Metadata with authorized operations.
const METADATA_SINCE: i16 = 8;

/// First version of DescribeGroups with authorized operations.
const GROUPS_SINCE: i16 = 3;

/// Last version of DescribeGroups that reports them for every group id, even if it is not that of a classic group.
const GROUPS_UNTIL: i16 = 5;

/// Operations that this user may perform on one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuthorizedOperations(i32);

impl AuthorizedOperations {
    /// Converts the bit field of a response. Returns `None` if the broker did not fill it in.
    fn from_wire(bits: i32) -> Option<Self> {
        (bits != i32::MIN).then_some(Self(bits))
    }

    /// Returns true if the operation is allowed.
    pub fn allows(self, operation: AclOperation) -> bool {
        let bit = u32::try_from(operation.to_wire()).ok().and_then(|bit| 1_i32.checked_shl(bit));
        bit.is_some_and(|bit| self.0 & bit != 0)
    }
}

/// Request of an operation that Kafka cannot validate without performing it.
struct Requirement {
    key: i16,
    name: &'static str,
    /// Verb and object for error messages.
    what: &'static str,
    /// Rights on the cluster, any of which is sufficient. Empty if the request needs rights on other resources.
    rights: &'static [AclOperation],
}

impl Requirement {
    fn of(operation: Operation) -> Option<Self> {
        fn request<R: Call>(what: &'static str, rights: &'static [AclOperation]) -> Requirement {
            Requirement { key: R::KEY, name: R::NAME, what, rights }
        }
        const ALTER: &[AclOperation] = &[AclOperation::Alter];
        Some(match operation {
            Operation::TOPIC_DELETE => request::<DeleteTopicsRequest>("delete topics", &[]),
            Operation::TOPIC_TRIM => request::<DeleteRecordsRequest>("delete records", &[]),
            Operation::GROUP_OFFSETS_DELETE => request::<OffsetDeleteRequest>("delete offsets", &[]),
            Operation::PARTITION_ELECT => request::<ElectLeadersRequest>("elect leaders", ALTER),
            Operation::REASSIGN => {
                request::<AlterPartitionReassignmentsRequest>("reassign partitions", ALTER)
            }
            Operation::LOGDIR_MOVE => request::<AlterReplicaLogDirsRequest>("move replicas", ALTER),
            Operation::BROKER_UNREGISTER => request::<UnregisterBrokerRequest>("unregister brokers", ALTER),
            Operation::CONTROLLER_UNREGISTER => {
                request::<UnregisterControllerRequest>("unregister controllers", ALTER)
            }
            Operation::QUORUM_ADD => request::<AddRaftVoterRequest>("add voters", ALTER),
            Operation::QUORUM_REMOVE => request::<RemoveRaftVoterRequest>("remove voters", ALTER),
            Operation::ACL_ADD => request::<CreateAclsRequest>("add ACLs", ALTER),
            Operation::ACL_REMOVE => request::<DeleteAclsRequest>("remove ACLs", ALTER),
            Operation::USER_SET => request::<AlterUserScramCredentialsRequest>("change users", ALTER),
            Operation::TXN_ABORT => request::<WriteTxnMarkersRequest>(
                "abort the transaction of producers",
                &[AclOperation::Alter, AclOperation::ClusterAction],
            ),
            _ => return None,
        })
    }
}

impl Client {
    /// Fails like the requests of these operations would, if the cluster does not support them or this user lacks a
    /// right on the cluster.
    pub async fn check_operations(&self, operations: &[Operation]) -> Result<(), Error> {
        // A new producer aborts the transaction of its id without any right on the cluster.
        let is_producer = operations.contains(&Operation::PRODUCE);
        let is_checked = |operation: &Operation| !is_producer || *operation != Operation::TXN_ABORT;
        for needed in operations.iter().copied().filter(is_checked).filter_map(Requirement::of) {
            self.reach(Route::Any, ConnectionUse::Control).await?.choose(needed.key, needed.name)?;
            if !needed.rights.is_empty()
                && let Some(allowed) = self.cluster_operations().await
                && !needed.rights.iter().any(|right| allowed.allows(*right))
            {
                return Err(Error::denied(
                    needed.what,
                    needed.rights[0],
                    ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                ));
            }
        }
        Ok(())
    }

    /// Fails with [`Error::Unsupported`] if the cluster cannot set the start offsets of share groups.
    pub async fn check_share_offsets(&self) -> Result<(), Error> {
        self.require::<AlterShareGroupOffsetsRequest>(0).await
    }

    /// Returns the operations that are allowed on the cluster (Kafka 2.8 and newer). Without Describe, which Alter
    /// implies, brokers report none at all.
    pub async fn cluster_operations(&self) -> Option<AuthorizedOperations> {
        let build = |_| DescribeClusterRequest::default().with_include_cluster_authorized_operations(true);
        let answer = self.ask(Route::Any, "describe the cluster", build).await.ok()?;
        AuthorizedOperations::from_wire(answer.response.cluster_authorized_operations)
    }

    /// Returns the operations that are allowed on each topic, as far as they are known.
    pub async fn topic_operations(&self, names: &[&str]) -> BTreeMap<String, AuthorizedOperations> {
        let build = |version| {
            metadata_request(Topics::Named(names))
                .with_include_topic_authorized_operations(version >= METADATA_SINCE)
        };
        let Ok(answer) = self.ask(Route::Any, "describe topics", build).await else { return BTreeMap::new() };
        let topics = answer.response.topics.into_iter().filter_map(|topic| {
            let allowed = AuthorizedOperations::from_wire(topic.topic_authorized_operations)?;
            Some((topic.name?.as_str().to_owned(), allowed))
        });
        topics.collect_map()
    }

    /// Returns the operations that are allowed on each group, as far as they are known. The groups need not exist.
    pub async fn group_operations(&self, ids: &[String]) -> BTreeMap<String, AuthorizedOperations> {
        let ask = |client: Client, node, groups: Vec<String>| async move {
            let connection = client.reach(Route::Broker(node), ConnectionUse::Control).await?;
            let version = connection.choose(DescribeGroupsRequest::KEY, DescribeGroupsRequest::NAME)?;
            let request = DescribeGroupsRequest::default()
                .with_groups(groups.iter().map(|group| GroupId(wire_text(group))).collect())
                .with_include_authorized_operations(version >= GROUPS_SINCE);
            let wait = client.options().request_timeout;
            let response = connection.call(version.min(GROUPS_UNTIL), request, wait).await?;
            let groups = response.groups.into_iter().map(|group| {
                let allowed = AuthorizedOperations::from_wire(group.authorized_operations);
                (group.group_id.as_str().to_owned(), Ok(allowed))
            });
            Ok(groups.collect_map())
        };
        let found = self.ask_coordinators(ids, "describe groups", ask).await;
        found.into_iter().filter_map(|(id, allowed)| Some((id, allowed.ok()??))).collect_map()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_operation_has_the_bit_of_its_number() {
        let allowed = AuthorizedOperations::from_wire(0b1_0000_1000).unwrap();
        let known = AclOperation::KNOWN.iter().copied().filter(|operation| allowed.allows(*operation));
        assert_eq!(known.collect::<Vec<_>>(), [AclOperation::Read, AclOperation::Describe]);
        assert_eq!(AuthorizedOperations::from_wire(i32::MIN), None);
    }
}
