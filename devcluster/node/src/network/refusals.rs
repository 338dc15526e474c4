//! Responses that reject a whole request.
//!
//! Some APIs have a single error code, others have one per item.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;

use super::request::Answer;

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
    let code = code.0;
    /// Sets the top-level error code, and for the APIs in the second list also the message.
    macro_rules! at_top {
        (code: $($plain:ident)*; code and message: $($with_message:ident)*;) => {
            match request {
                $(RequestKind::$plain(_) => {
                    let mut response = ResponseKind::$plain(Default::default());
                    if let ResponseKind::$plain(fields) = &mut response {
                        fields.error_code = code;
                    }
                    Some(response)
                })*
                $(RequestKind::$with_message(_) => {
                    let mut response = ResponseKind::$with_message(Default::default());
                    if let ResponseKind::$with_message(fields) = &mut response {
                        fields.error_code = code;
                        fields.error_message = text;
                    }
                    Some(response)
                })*
                _ => refuse_topics(request, &(code, text)),
            }
        };
    }
    at_top! {
        code:
            AllocateProducerIds AlterPartition AssignReplicasToDirs BeginQuorumEpoch BrokerHeartbeat
            BrokerRegistration CreateDelegationToken DescribeDelegationToken ElectLeaders EndQuorumEpoch
            ExpireDelegationToken FetchSnapshot GetTelemetrySubscriptions PushTelemetry RenewDelegationToken
            SaslHandshake Vote;
        code and message:
            AddRaftVoter AlterPartitionReassignments AlterShareGroupOffsets ConsumerGroupHeartbeat
            ControllerRegistration DeleteShareGroupOffsets DescribeQuorum ListPartitionReassignments
            RemoveRaftVoter SaslAuthenticate ShareGroupHeartbeat StreamsGroupHeartbeat
            StreamsGroupTopologyDescriptionUpdate UnregisterBroker UnregisterController UpdateFeatures;
    }
}

/// Error code and message of an item.
type Error = (i16, Option<StrBytes>);

/// Builds a response with one result per item. The fields of a result identify its item.
macro_rules! refuse_each {
    (
        $error:expr, $items:expr, $response:ident.$results:ident,
        $item:ident => $module:ident::$result:ident { $($field:ident: $value:expr),* }
    ) => {{
        let results = $items.map(|$item| {
            let mut result = m::$module::$result::default();
            (result.error_code, result.error_message) = $error.clone();
            $(result.$field = $value;)*
            result
        });
        let mut response = m::$response::default();
        response.$results = results.collect();
        response.into()
    }};
}

/// Rejects every topic or resource of a request. Other requests are left to [`refuse_users`].
fn refuse_topics(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::CreateTopics(r) => refuse_each!(
            error, r.topics.iter(), CreateTopicsResponse.topics,
            topic => create_topics_response::CreatableTopicResult {
                name: topic.name.clone(), num_partitions: -1, replication_factor: -1, configs: None
            }
        ),
        RequestKind::DeleteTopics(r) => {
            let named = r.topic_names.iter().map(|name| (Some(name.clone()), Uuid::nil()));
            let both = r.topics.iter().map(|topic| (topic.name.clone(), topic.topic_id));
            refuse_each!(
                error, named.chain(both), DeleteTopicsResponse.responses,
                topic => delete_topics_response::DeletableTopicResult { name: topic.0, topic_id: topic.1 }
            )
        }
        RequestKind::CreatePartitions(r) => refuse_each!(
            error, r.topics.iter(), CreatePartitionsResponse.results,
            topic => create_partitions_response::CreatePartitionsTopicResult { name: topic.name.clone() }
        ),
        RequestKind::AlterConfigs(r) => refuse_each!(
            error, r.resources.iter(), AlterConfigsResponse.responses,
            resource => alter_configs_response::AlterConfigsResourceResponse {
                resource_type: resource.resource_type, resource_name: resource.resource_name.clone()
            }
        ),
        RequestKind::IncrementalAlterConfigs(r) => refuse_each!(
            error, r.resources.iter(), IncrementalAlterConfigsResponse.responses,
            resource => incremental_alter_configs_response::AlterConfigsResourceResponse {
                resource_type: resource.resource_type, resource_name: resource.resource_name.clone()
            }
        ),
        _ => return refuse_users(request, error),
    })
}

/// Rejects every quota, user or ACL of a request. Other requests are left to [`refuse_groups`].
fn refuse_users(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::AlterClientQuotas(r) => refuse_each!(
            error, r.entries.iter(), AlterClientQuotasResponse.entries,
            entry => alter_client_quotas_response::EntryData { entity: quota_entity(&entry.entity) }
        ),
        RequestKind::AlterUserScramCredentials(r) => {
            let deleted = r.deletions.iter().map(|deletion| &deletion.name);
            let users = deleted.chain(r.upsertions.iter().map(|upsertion| &upsertion.name));
            refuse_each!(
                error, users, AlterUserScramCredentialsResponse.results,
                user => alter_user_scram_credentials_response::AlterUserScramCredentialsResult {
                    user: user.clone()
                }
            )
        }
        RequestKind::CreateAcls(r) => refuse_each!(
            error, r.creations.iter(), CreateAclsResponse.results,
            _acl => create_acls_response::AclCreationResult {}
        ),
        RequestKind::DeleteAcls(r) => refuse_each!(
            error, r.filters.iter(), DeleteAclsResponse.filter_results,
            _filter => delete_acls_response::DeleteAclsFilterResult {}
        ),
        _ => return refuse_groups(request, error),
    })
}

/// Rejects every group of a request. Returns `None` for APIs without an error code per item.
fn refuse_groups(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::ConsumerGroupDescribe(r) => refuse_each!(
            error, r.group_ids.iter(), ConsumerGroupDescribeResponse.groups,
            id => consumer_group_describe_response::DescribedGroup { group_id: id.clone() }
        ),
        RequestKind::ShareGroupDescribe(r) => refuse_each!(
            error, r.group_ids.iter(), ShareGroupDescribeResponse.groups,
            id => share_group_describe_response::DescribedGroup { group_id: id.clone() }
        ),
        RequestKind::StreamsGroupDescribe(r) => refuse_each!(
            error, r.group_ids.iter(), StreamsGroupDescribeResponse.groups,
            id => streams_group_describe_response::DescribedGroup { group_id: id.clone() }
        ),
        RequestKind::DescribeShareGroupOffsets(r) => refuse_each!(
            error, r.groups.iter(), DescribeShareGroupOffsetsResponse.groups,
            group => describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup {
                group_id: group.group_id.clone()
            }
        ),
        _ => return None,
    })
}

fn quota_entity(
    entity: &[m::alter_client_quotas_request::EntityData],
) -> Vec<m::alter_client_quotas_response::EntityData> {
    let part = |part: &m::alter_client_quotas_request::EntityData| {
        m::alter_client_quotas_response::EntityData::default()
            .with_entity_type(part.entity_type.clone())
            .with_entity_name(part.entity_name.clone())
    };
    entity.iter().map(part).collect()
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
