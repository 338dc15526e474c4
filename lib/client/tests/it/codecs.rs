//! Checks that `kafka-protocol` and `kr-wire` agree on every API and version that both have.
//!
//! The messages are those that Apache Kafka's own classes wrote for the tests of `kr-wire`. Each codec must read them and
//! write the same bytes again.

use std::collections::BTreeSet;
use std::io::Read;

use bytes::{Bytes, BytesMut};
use flate2::read::GzDecoder;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::{Decodable, Encodable, Request, VersionRange};
use kr_wire::header::{self, RequestHeader};
use kr_wire::{api, message};

/// Decodes and encodes the body of a message.
type RoundTrip = fn(Bytes, i16) -> Result<Bytes, String>;

/// API of `kafka-protocol`.
struct CrateApi {
    key: i16,
    versions: VersionRange,
    request: RoundTrip,
    response: RoundTrip,
}

impl CrateApi {
    fn of<R: Request>() -> Self {
        Self {
            key: R::KEY,
            versions: R::VERSIONS,
            request: round_trip::<R>,
            response: round_trip::<R::Response>,
        }
    }
}

fn round_trip<M: Decodable + Encodable>(mut body: Bytes, version: i16) -> Result<Bytes, String> {
    let message = M::decode(&mut body, version).map_err(|error| error.to_string())?;
    let mut written = BytesMut::new();
    message.encode(&mut written, version).map_err(|error| error.to_string())?;
    Ok(written.freeze())
}

macro_rules! crate_apis {
    ($($request:ident)*) => {
        fn crate_apis() -> Vec<CrateApi> {
            vec![$(CrateApi::of::<$request>()),*]
        }
    };
}

crate_apis! {
    ProduceRequest FetchRequest ListOffsetsRequest MetadataRequest OffsetCommitRequest OffsetFetchRequest
    FindCoordinatorRequest JoinGroupRequest HeartbeatRequest LeaveGroupRequest SyncGroupRequest
    DescribeGroupsRequest ListGroupsRequest SaslHandshakeRequest ApiVersionsRequest CreateTopicsRequest
    DeleteTopicsRequest DeleteRecordsRequest InitProducerIdRequest OffsetForLeaderEpochRequest
    AddPartitionsToTxnRequest AddOffsetsToTxnRequest EndTxnRequest WriteTxnMarkersRequest
    TxnOffsetCommitRequest DescribeAclsRequest CreateAclsRequest DeleteAclsRequest DescribeConfigsRequest
    AlterConfigsRequest AlterReplicaLogDirsRequest DescribeLogDirsRequest SaslAuthenticateRequest
    CreatePartitionsRequest CreateDelegationTokenRequest RenewDelegationTokenRequest
    ExpireDelegationTokenRequest DescribeDelegationTokenRequest DeleteGroupsRequest ElectLeadersRequest
    IncrementalAlterConfigsRequest AlterPartitionReassignmentsRequest ListPartitionReassignmentsRequest
    OffsetDeleteRequest DescribeClientQuotasRequest AlterClientQuotasRequest
    DescribeUserScramCredentialsRequest AlterUserScramCredentialsRequest VoteRequest BeginQuorumEpochRequest
    EndQuorumEpochRequest DescribeQuorumRequest AlterPartitionRequest UpdateFeaturesRequest EnvelopeRequest
    FetchSnapshotRequest DescribeClusterRequest DescribeProducersRequest BrokerRegistrationRequest
    BrokerHeartbeatRequest UnregisterBrokerRequest DescribeTransactionsRequest ListTransactionsRequest
    AllocateProducerIdsRequest ConsumerGroupHeartbeatRequest ConsumerGroupDescribeRequest
    ControllerRegistrationRequest GetTelemetrySubscriptionsRequest PushTelemetryRequest
    AssignReplicasToDirsRequest ListConfigResourcesRequest DescribeTopicPartitionsRequest
    ShareGroupHeartbeatRequest ShareGroupDescribeRequest ShareFetchRequest ShareAcknowledgeRequest
    AddRaftVoterRequest RemoveRaftVoterRequest UpdateRaftVoterRequest InitializeShareGroupStateRequest
    ReadShareGroupStateRequest WriteShareGroupStateRequest DeleteShareGroupStateRequest
    ReadShareGroupStateSummaryRequest StreamsGroupHeartbeatRequest StreamsGroupDescribeRequest
    DescribeShareGroupOffsetsRequest AlterShareGroupOffsetsRequest
    DeleteShareGroupOffsetsRequest StreamsGroupTopologyDescriptionUpdateRequest UnregisterControllerRequest
}

/// Returns API key, version and frame of the recorded requests or responses.
fn recorded(kind: &str) -> Vec<(i16, i16, Bytes)> {
    let mut text = String::new();
    let file = &include_bytes!("../../../wire/tests/data/messages-4.4.0.txt.gz")[..];
    GzDecoder::new(file).read_to_string(&mut text).expect("the file is gzip of text");
    let parse = |line: &str| {
        let [_, key, version, hex] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex digits");
        let frame = (0..hex.len()).step_by(2).map(byte).collect();
        (key.parse().expect("a key"), version.parse().expect("a version"), frame)
    };
    text.lines().filter(|line| line.starts_with(kind)).map(parse).collect()
}

/// Calls `compare` for each recorded message in a shared version, and checks that every shared version has one.
fn compare_all(kind: &str, compare: impl Fn(&CrateApi, i16, Bytes) -> [Result<Bytes, String>; 2]) {
    let recorded = recorded(kind);
    let mut differences = BTreeSet::new();
    for api in crate_apis() {
        let row = api::row(api.key).expect("kr-wire has every API");
        for version in api.versions.min.max(row.min)..=api.versions.max.min(row.max) {
            let frames: Vec<_> =
                recorded.iter().filter(|frame| (frame.0, frame.1) == (api.key, version)).collect();
            assert!(!frames.is_empty(), "no {kind} of {} v{version}", row.name);
            for (_, _, frame) in frames {
                let [theirs, ours] = compare(&api, version, frame.clone());
                if ours.is_err() || theirs != ours {
                    differences.insert(format!("{} v{version}: {:?}", row.name, theirs.err()));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn both_codecs_agree_on_requests() {
    compare_all("request", |api, version, frame| {
        let (_, length) = RequestHeader::decode(&frame).expect("Kafka writes valid headers");
        let body = frame.slice(length..);
        let ours =
            message::decode_request(api.key, version, body.clone()).expect("Kafka writes valid requests");
        let ours = message::encode_request_body(&ours, version).map_err(|error| error.to_string());
        [(api.request)(body, version), ours]
    });
}

#[test]
fn both_codecs_agree_on_responses() {
    compare_all("response", |api, version, frame| {
        let (id, length) = header::decode_response_header(api.key, version, &frame).expect("a valid header");
        let body = frame.slice(length..);
        let ours =
            message::decode_response(api.key, version, body.clone()).expect("Kafka writes valid responses");
        let ours = message::encode_response(id, api.key, version, &ours).map_err(|error| error.to_string());
        [(api.response)(body, version), ours.map(|frame| Bytes::from(frame.concat()).slice(4 + length..))]
    });
}

#[test]
fn every_api_of_the_crate_is_compared() {
    let compared: Vec<i16> = crate_apis().iter().map(|api| api.key).collect();
    let shared = api::rows().iter().map(|row| row.key).filter(|key| ApiKey::try_from(*key).is_ok());
    assert_eq!(compared, shared.collect::<Vec<_>>());
}
