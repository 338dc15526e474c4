//! Responses that reject a whole request.
//!
//! Some APIs have a single error code, others have one per item.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};

use super::Answer;
use super::item_refusals::refuse_items;

/// Rejects a request, or closes the connection if the response has no field for an error.
pub(crate) fn answer(request: &RequestKind, code: ErrorCode, message: &str) -> Answer {
    match refuse(request, code, message) {
        Some(response) => Answer::now(response),
        None => Answer::HangUp(message.to_owned()),
    }
}

/// Builds the response that rejects a request. Returns `None` if the response has no field for an error, or if no
/// request of the API is ever rejected as a whole.
pub(crate) fn refuse(request: &RequestKind, code: ErrorCode, message: &str) -> Option<ResponseKind> {
    let text = Some(StrBytes::from_string(message.to_owned()));
    /// Sets the top-level error code, and for the APIs in the second list also the message.
    macro_rules! at_top {
        (code: $($plain:ident)*; code and message: $($with_message:ident)*;) => {
            match request {
                $(RequestKind::$plain(_) => {
                    let mut response = ResponseKind::$plain(Default::default());
                    if let ResponseKind::$plain(fields) = &mut response {
                        fields.error_code = code.0;
                    }
                    Some(response)
                })*
                $(RequestKind::$with_message(_) => {
                    let mut response = ResponseKind::$with_message(Default::default());
                    if let ResponseKind::$with_message(fields) = &mut response {
                        fields.error_code = code.0;
                        fields.error_message = text;
                    }
                    Some(response)
                })*
                _ => refuse_items(request, code, message),
            }
        };
    }
    at_top! {
        code:
            AddOffsetsToTxn AllocateProducerIds AlterPartition ApiVersions AssignReplicasToDirs BeginQuorumEpoch
            BrokerHeartbeat BrokerRegistration CreateDelegationToken DescribeDelegationToken DescribeLogDirs
            ElectLeaders EndQuorumEpoch EndTxn Envelope ExpireDelegationToken FetchSnapshot GetTelemetrySubscriptions
            Heartbeat JoinGroup LeaveGroup ListConfigResources ListGroups ListTransactions OffsetDelete PushTelemetry
            RenewDelegationToken SaslHandshake SyncGroup UpdateRaftVoter Vote;
        code and message:
            AddRaftVoter AlterPartitionReassignments AlterShareGroupOffsets ConsumerGroupHeartbeat
            ControllerRegistration DeleteShareGroupOffsets DescribeAcls DescribeClientQuotas DescribeCluster
            DescribeQuorum ListPartitionReassignments RemoveRaftVoter SaslAuthenticate ShareAcknowledge ShareFetch
            ShareGroupHeartbeat StreamsGroupHeartbeat StreamsGroupTopologyDescriptionUpdate UnregisterBroker
            UnregisterController UpdateFeatures;
    }
}

/// Returns the top-level error code of a response, or that of its first item.
pub(crate) fn code(response: &ResponseKind) -> Option<ErrorCode> {
    let code = match response {
        ResponseKind::CreateTopics(r) => r.topics.first()?.error_code,
        ResponseKind::DeleteTopics(r) => r.responses.first()?.error_code,
        ResponseKind::CreatePartitions(r) => r.results.first()?.error_code,
        ResponseKind::AlterConfigs(r) => r.responses.first()?.error_code,
        ResponseKind::IncrementalAlterConfigs(r) => r.responses.first()?.error_code,
        ResponseKind::ElectLeaders(r) => r.error_code,
        ResponseKind::AlterPartitionReassignments(r) => r.error_code,
        ResponseKind::ListPartitionReassignments(r) => r.error_code,
        ResponseKind::DescribeQuorum(r) => r.error_code,
        ResponseKind::UpdateFeatures(r) => r.error_code,
        ResponseKind::UnregisterBroker(r) => r.error_code,
        ResponseKind::UnregisterController(r) => r.error_code,
        ResponseKind::AlterClientQuotas(r) => r.entries.first()?.error_code,
        ResponseKind::AlterUserScramCredentials(r) => r.results.first()?.error_code,
        ResponseKind::CreateAcls(r) => r.results.first()?.error_code,
        ResponseKind::DeleteAcls(r) => r.filter_results.first()?.error_code,
        _ => return None,
    };
    Some(ErrorCode(code))
}
