//! APIs that this client uses, with the types of their requests and responses.
//!
//! Requests are types of `kafka-protocol`, except for a few of Kafka 4.2 and later. Responses are types of
//! `kr-wire`, which decodes them with bounded memory. Produce and Fetch are missing, because `kr-wire` has separate code
//! for them.

use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::Encodable;
use kr_wire::api::{self, ApiKey, ApiRow};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{self, EncodeError, RequestKind, ResponseKind, StrBytes};

use crate::error::Error;
use crate::options::Address;

/// Body of a request, or the reason why it cannot be encoded.
pub type EncodedBody = Result<Bytes, EncodeError>;

/// Request with a response.
pub trait Call: Send + Sized {
    /// API.
    const API: ApiKey;
    /// API key.
    const KEY: i16;
    /// Name of the API.
    const NAME: &'static str;
    /// Response type.
    type Response: Send;

    /// Encodes the body of the request. Fails if the version lacks a field that is set.
    fn encode_body(self, version: i16) -> EncodedBody;

    /// Returns the response, or `None` if it belongs to another API.
    fn into_response(response: ResponseKind) -> Option<Self::Response>;

    /// Like [`Call::into_response`], for a reference.
    fn as_response(response: &ResponseKind) -> Option<&Self::Response>;

    /// Returns the error of the whole request with its message, if the response has one. [`calls`] names its fields.
    fn error(_response: &ResponseKind) -> (ErrorCode, Option<&str>) {
        (ErrorCode::NONE, None)
    }
}

/// Decodes the body of a response.
pub(crate) fn decode<R: Call>(address: &Address, version: i16, body: Bytes) -> Result<R::Response, Error> {
    let response = decode_any(address, R::KEY, R::NAME, version, body)?;
    R::into_response(response).ok_or_else(|| of_another_api(address, R::NAME))
}

/// Decodes the body of a response of any API.
pub(crate) fn decode_any(
    address: &Address,
    key: i16,
    api: &'static str,
    version: i16,
    body: Bytes,
) -> Result<ResponseKind, Error> {
    let malformed = |source| Error::Malformed { address: address.clone(), api, source };
    message::decode_response(key, version, body).map_err(malformed)
}

/// Returns the error for a response that does not match its request.
pub(crate) fn of_another_api(address: &Address, api: &'static str) -> Error {
    let reason = "the response belongs to another API".to_owned();
    Error::InvalidResponse { address: address.to_string(), api, reason }
}

/// Returns the versions of an API that this client supports, as far as Kafka 4.4 has them.
pub fn our_versions(key: i16) -> (i16, i16) {
    api::row(key).map_or((0, -1), |row: &ApiRow| (row.min, row.max.min(last_for_clients(key))))
}

/// Returns the last version of an API that suits this client.
fn last_for_clients(key: i16) -> i16 {
    match key {
        // OffsetCommit and OffsetFetch: later versions identify topics by id.
        8 | 9 => 9,
        // ApiVersions: later versions check the identity of a node that the client already knows (KIP-1242).
        18 => 4,
        // InitProducerId: later versions are for two-phase commit (KIP-939).
        22 => 5,
        // AddPartitionsToTxn: later versions are only for brokers.
        24 => 3,
        // EndTxn: later versions are for producers that do not add partitions themselves (KIP-890).
        26 => 4,
        // WriteTxnMarkers: later versions add the transaction version, which only coordinators set.
        27 => 1,
        // AddRaftVoter: later versions can respond before the change is committed.
        80 => 0,
        _ => i16::MAX,
    }
}

/// Encodes a request with `kafka-protocol`.
fn encode_with_crate<R: Call + Encodable>(request: &R, version: i16) -> EncodedBody {
    let mut body = BytesMut::new();
    match request.encode(&mut body, version) {
        Ok(()) => Ok(body.freeze()),
        Err(error) => Err(EncodeError { key: R::KEY, version, reason: error.to_string() }),
    }
}

/// Encodes a request with the codec of the crate that defines its type.
macro_rules! encode {
    (kafka_protocol, $kind:ident, $request:expr, $version:expr) => {
        encode_with_crate(&$request, $version)
    };
    (kr_wire, $kind:ident, $request:expr, $version:expr) => {
        message::encode_request_body(&RequestKind::$kind($request), $version)
    };
}

macro_rules! calls {
    ($($codec:ident {
        $($kind:ident($key:literal): $request:ident -> $response:ident $(, $code:ident $($message:ident)?)?;)*
    })*) => {$($(
        impl Call for $codec::messages::$request {
            const API: ApiKey = ApiKey::$kind;
            const KEY: i16 = $key;
            const NAME: &'static str = stringify!($kind);
            type Response = kr_wire::messages::$response;

            fn encode_body(self, version: i16) -> EncodedBody {
                encode!($codec, $kind, self, version)
            }

            fn into_response(response: ResponseKind) -> Option<Self::Response> {
                if let ResponseKind::$kind(response) = response { Some(response) } else { None }
            }

            fn as_response(response: &ResponseKind) -> Option<&Self::Response> {
                if let ResponseKind::$kind(response) = response { Some(response) } else { None }
            }

            $(fn error(response: &ResponseKind) -> (ErrorCode, Option<&str>) {
                let Some(response) = Self::as_response(response) else { return (ErrorCode::NONE, None) };
                let message = None$(.or(response.$message.as_ref()))?;
                (ErrorCode(response.$code), message.map(StrBytes::as_str))
            })?
        }
    )*)*

        #[cfg(test)]
        const ALL: &[(i16, &str, tests::DefaultRequests)] = &[$($(
            ($key, stringify!($kind), |version| [
                $codec::messages::$request::default().encode_body(version),
                message::encode_request_body(&RequestKind::$kind(Default::default()), version),
            ]),
        )*)*];
    };
}

calls! {
    kafka_protocol {
        ListOffsets(2): ListOffsetsRequest -> ListOffsetsResponse;
        Metadata(3): MetadataRequest -> MetadataResponse;
        OffsetCommit(8): OffsetCommitRequest -> OffsetCommitResponse;
        OffsetFetch(9): OffsetFetchRequest -> OffsetFetchResponse;
        FindCoordinator(10): FindCoordinatorRequest -> FindCoordinatorResponse;
        JoinGroup(11): JoinGroupRequest -> JoinGroupResponse;
        Heartbeat(12): HeartbeatRequest -> HeartbeatResponse;
        LeaveGroup(13): LeaveGroupRequest -> LeaveGroupResponse, error_code;
        SyncGroup(14): SyncGroupRequest -> SyncGroupResponse;
        DescribeGroups(15): DescribeGroupsRequest -> DescribeGroupsResponse;
        ListGroups(16): ListGroupsRequest -> ListGroupsResponse, error_code;
        SaslHandshake(17): SaslHandshakeRequest -> SaslHandshakeResponse;
        ApiVersions(18): ApiVersionsRequest -> ApiVersionsResponse;
        CreateTopics(19): CreateTopicsRequest -> CreateTopicsResponse;
        DeleteTopics(20): DeleteTopicsRequest -> DeleteTopicsResponse;
        DeleteRecords(21): DeleteRecordsRequest -> DeleteRecordsResponse;
        InitProducerId(22): InitProducerIdRequest -> InitProducerIdResponse, error_code;
        OffsetForLeaderEpoch(23): OffsetForLeaderEpochRequest -> OffsetForLeaderEpochResponse;
        AddPartitionsToTxn(24): AddPartitionsToTxnRequest -> AddPartitionsToTxnResponse;
        EndTxn(26): EndTxnRequest -> EndTxnResponse, error_code;
        WriteTxnMarkers(27): WriteTxnMarkersRequest -> WriteTxnMarkersResponse;
        DescribeAcls(29): DescribeAclsRequest -> DescribeAclsResponse, error_code error_message;
        CreateAcls(30): CreateAclsRequest -> CreateAclsResponse;
        DeleteAcls(31): DeleteAclsRequest -> DeleteAclsResponse;
        DescribeConfigs(32): DescribeConfigsRequest -> DescribeConfigsResponse;
        AlterConfigs(33): AlterConfigsRequest -> AlterConfigsResponse;
        AlterReplicaLogDirs(34): AlterReplicaLogDirsRequest -> AlterReplicaLogDirsResponse;
        DescribeLogDirs(35): DescribeLogDirsRequest -> DescribeLogDirsResponse;
        SaslAuthenticate(36): SaslAuthenticateRequest -> SaslAuthenticateResponse;
        CreatePartitions(37): CreatePartitionsRequest -> CreatePartitionsResponse;
        CreateDelegationToken(38): CreateDelegationTokenRequest -> CreateDelegationTokenResponse, error_code;
        RenewDelegationToken(39): RenewDelegationTokenRequest -> RenewDelegationTokenResponse, error_code;
        ExpireDelegationToken(40): ExpireDelegationTokenRequest -> ExpireDelegationTokenResponse, error_code;
        DescribeDelegationToken(41): DescribeDelegationTokenRequest -> DescribeDelegationTokenResponse, error_code;
        DeleteGroups(42): DeleteGroupsRequest -> DeleteGroupsResponse;
        ElectLeaders(43): ElectLeadersRequest -> ElectLeadersResponse, error_code;
        IncrementalAlterConfigs(44): IncrementalAlterConfigsRequest -> IncrementalAlterConfigsResponse;
        OffsetDelete(47): OffsetDeleteRequest -> OffsetDeleteResponse, error_code;
        DescribeClientQuotas(48): DescribeClientQuotasRequest -> DescribeClientQuotasResponse, error_code error_message;
        AlterClientQuotas(49): AlterClientQuotasRequest -> AlterClientQuotasResponse;
        DescribeUserScramCredentials(50): DescribeUserScramCredentialsRequest -> DescribeUserScramCredentialsResponse, error_code error_message;
        AlterUserScramCredentials(51): AlterUserScramCredentialsRequest -> AlterUserScramCredentialsResponse;
        AlterPartitionReassignments(45): AlterPartitionReassignmentsRequest -> AlterPartitionReassignmentsResponse, error_code error_message;
        ListPartitionReassignments(46): ListPartitionReassignmentsRequest -> ListPartitionReassignmentsResponse, error_code error_message;
        DescribeQuorum(55): DescribeQuorumRequest -> DescribeQuorumResponse;
        UpdateFeatures(57): UpdateFeaturesRequest -> UpdateFeaturesResponse, error_code error_message;
        FetchSnapshot(59): FetchSnapshotRequest -> FetchSnapshotResponse;
        DescribeCluster(60): DescribeClusterRequest -> DescribeClusterResponse, error_code error_message;
        DescribeProducers(61): DescribeProducersRequest -> DescribeProducersResponse;
        UnregisterBroker(64): UnregisterBrokerRequest -> UnregisterBrokerResponse, error_code error_message;
        DescribeTransactions(65): DescribeTransactionsRequest -> DescribeTransactionsResponse;
        ListTransactions(66): ListTransactionsRequest -> ListTransactionsResponse;
        ConsumerGroupHeartbeat(68): ConsumerGroupHeartbeatRequest -> ConsumerGroupHeartbeatResponse;
        ConsumerGroupDescribe(69): ConsumerGroupDescribeRequest -> ConsumerGroupDescribeResponse;
        ListConfigResources(74): ListConfigResourcesRequest -> ListConfigResourcesResponse, error_code;
        DescribeTopicPartitions(75): DescribeTopicPartitionsRequest -> DescribeTopicPartitionsResponse;
        ShareGroupHeartbeat(76): ShareGroupHeartbeatRequest -> ShareGroupHeartbeatResponse;
        ShareGroupDescribe(77): ShareGroupDescribeRequest -> ShareGroupDescribeResponse;
        AddRaftVoter(80): AddRaftVoterRequest -> AddRaftVoterResponse, error_code error_message;
        RemoveRaftVoter(81): RemoveRaftVoterRequest -> RemoveRaftVoterResponse, error_code error_message;
        DescribeShareGroupOffsets(90): DescribeShareGroupOffsetsRequest -> DescribeShareGroupOffsetsResponse;
        AlterShareGroupOffsets(91): AlterShareGroupOffsetsRequest -> AlterShareGroupOffsetsResponse, error_code error_message;
        DeleteShareGroupOffsets(92): DeleteShareGroupOffsetsRequest -> DeleteShareGroupOffsetsResponse, error_code error_message;
    }
    // The dev cluster has these types already, and no command needs those of `kafka-protocol`.
    kr_wire {
        ShareFetch(78): ShareFetchRequest -> ShareFetchResponse;
        ShareAcknowledge(79): ShareAcknowledgeRequest -> ShareAcknowledgeResponse;
        StreamsGroupDescribe(89): StreamsGroupDescribeRequest -> StreamsGroupDescribeResponse;
        UnregisterController(94): UnregisterControllerRequest -> UnregisterControllerResponse, error_code error_message;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Encodes the default request of a version as the client does, and with the types of `kr-wire`.
    pub(super) type DefaultRequests = fn(i16) -> [EncodedBody; 2];

    #[test]
    fn both_codecs_have_the_same_defaults_in_every_version_that_the_client_sends() {
        for (key, name, encode) in ALL {
            let (min, max) = our_versions(*key);
            for version in min..=max {
                let [sent, expected] = encode(version).map(Result::ok);
                assert_eq!(sent, expected, "{name} v{version}");
            }
        }
    }

    #[test]
    fn every_call_has_the_key_of_its_api() {
        for (key, name, _) in ALL {
            assert_eq!(api::row(*key).map(|row| row.name), Some(*name));
        }
    }
}
