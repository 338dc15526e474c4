//! Responses that reject each item of a request: its topics, partitions, groups, users or ACLs.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;

/// Builds a message from the fields that differ from their defaults.
macro_rules! build {
    ($($name:ident)::+ { $($field:ident: $value:expr),* $(,)? }) => {{
        let mut message = m::$($name)::+::default();
        $(message.$field = $value;)*
        message
    }};
}

/// Builds one result for each item.
macro_rules! each {
    ($item:pat in $items:expr => $($result:tt)+) => {
        IntoIterator::into_iter($items).map(|$item| build!($($result)+)).collect::<Vec<_>>()
    };
}

/// Error of all items.
struct Error {
    code: i16,
    message: StrBytes,
}

impl Error {
    fn text(&self) -> Option<StrBytes> {
        Some(self.message.clone())
    }
}

/// Builds the response with the same error for each item. Returns `None` for APIs without an error code per item.
pub(crate) fn refuse_items(request: &RequestKind, code: ErrorCode, message: &str) -> Option<ResponseKind> {
    let error = Error { code: code.0, message: StrBytes::from_string(message.to_owned()) };
    let families = [topics, configs, users, records, replicas, groups, offsets, share_offsets, transactions];
    families.iter().find_map(|refuse| refuse(request, &error))
}

fn topics(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::CreateTopics(r) => build!(CreateTopicsResponse {
            topics: each!(topic in &r.topics => create_topics_response::CreatableTopicResult {
                name: topic.name.clone(), configs: None, error_code: error.code, error_message: error.text()
            })
        })
        .into(),
        RequestKind::DeleteTopics(r) => {
            let named = r.topic_names.iter().map(|name| (Some(name.clone()), Uuid::nil()));
            let both = r.topics.iter().map(|topic| (topic.name.clone(), topic.topic_id));
            build!(DeleteTopicsResponse {
                responses: each!((name, id) in named.chain(both) => delete_topics_response::DeletableTopicResult {
                    name: name, topic_id: id, error_code: error.code, error_message: error.text()
                })
            }).into()
        }
        RequestKind::CreatePartitions(r) => build!(CreatePartitionsResponse {
            results: each!(topic in &r.topics => create_partitions_response::CreatePartitionsTopicResult {
                name: topic.name.clone(), error_code: error.code, error_message: error.text()
            })
        })
        .into(),
        _ => return None,
    })
}

fn configs(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    macro_rules! resources {
        ($request:ident, $($result:ident)::+) => {
            each!(resource in &$request.resources => $($result)::+ {
                resource_type: resource.resource_type, resource_name: resource.resource_name.clone(),
                error_code: error.code, error_message: error.text()
            })
        };
    }
    Some(match request {
        RequestKind::DescribeConfigs(r) => build!(DescribeConfigsResponse {
            results: resources!(r, describe_configs_response::DescribeConfigsResult)
        })
        .into(),
        RequestKind::AlterConfigs(r) => build!(AlterConfigsResponse {
            responses: resources!(r, alter_configs_response::AlterConfigsResourceResponse)
        })
        .into(),
        RequestKind::IncrementalAlterConfigs(r) => build!(IncrementalAlterConfigsResponse {
            responses: resources!(r, incremental_alter_configs_response::AlterConfigsResourceResponse)
        })
        .into(),
        _ => return None,
    })
}

/// Rejects quotas, users and ACLs.
fn users(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::AlterClientQuotas(r) => build!(AlterClientQuotasResponse {
            entries: each!(entry in &r.entries => alter_client_quotas_response::EntryData {
                entity: each!(part in &entry.entity => alter_client_quotas_response::EntityData {
                    entity_type: part.entity_type.clone(), entity_name: part.entity_name.clone()
                }),
                error_code: error.code, error_message: error.text()
            })
        })
        .into(),
        RequestKind::AlterUserScramCredentials(r) => {
            let deleted = r.deletions.iter().map(|deletion| &deletion.name);
            let users = deleted.chain(r.upsertions.iter().map(|upsertion| &upsertion.name));
            build!(AlterUserScramCredentialsResponse {
                results: each!(user in users => alter_user_scram_credentials_response::AlterUserScramCredentialsResult {
                    user: user.clone(), error_code: error.code, error_message: error.text()
                })
            }).into()
        }
        RequestKind::DescribeUserScramCredentials(r) => build!(DescribeUserScramCredentialsResponse {
            results: each!(_ in r.users.iter().flatten() =>
            describe_user_scram_credentials_response::DescribeUserScramCredentialsResult {
                error_code: error.code, error_message: error.text()
            }),
            error_code: error.code,
            error_message: error.text()
        })
        .into(),
        RequestKind::CreateAcls(r) => build!(CreateAclsResponse {
            results: each!(_ in &r.creations => create_acls_response::AclCreationResult {
                error_code: error.code, error_message: error.text()
            })
        })
        .into(),
        RequestKind::DeleteAcls(r) => build!(DeleteAclsResponse {
            filter_results: each!(_ in &r.filters => delete_acls_response::DeleteAclsFilterResult {
                error_code: error.code, error_message: error.text()
            })
        })
        .into(),
        _ => return None,
    })
}

/// Rejects the partitions of requests about their records.
fn records(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::ListOffsets(r) => build!(ListOffsetsResponse {
            topics: each!(topic in &r.topics => list_offsets_response::ListOffsetsTopicResponse {
                name: topic.name.clone(),
                partitions: each!(p in &topic.partitions => list_offsets_response::ListOffsetsPartitionResponse {
                    partition_index: p.partition_index, error_code: error.code
                })
            })
        }).into(),
        RequestKind::OffsetForLeaderEpoch(r) => build!(OffsetForLeaderEpochResponse {
            topics: each!(topic in &r.topics => offset_for_leader_epoch_response::OffsetForLeaderTopicResult {
                topic: topic.topic.clone(),
                partitions: each!(p in &topic.partitions => offset_for_leader_epoch_response::EpochEndOffset {
                    partition: p.partition, error_code: error.code
                })
            })
        }).into(),
        RequestKind::DeleteRecords(r) => build!(DeleteRecordsResponse {
            topics: each!(topic in &r.topics => delete_records_response::DeleteRecordsTopicResult {
                name: topic.name.clone(),
                partitions: each!(p in &topic.partitions => delete_records_response::DeleteRecordsPartitionResult {
                    partition_index: p.partition_index, low_watermark: -1, error_code: error.code
                })
            })
        }).into(),
        RequestKind::DescribeProducers(r) => build!(DescribeProducersResponse {
            topics: each!(topic in &r.topics => describe_producers_response::TopicResponse {
                name: topic.name.clone(),
                partitions: each!(index in &topic.partition_indexes => describe_producers_response::PartitionResponse {
                    partition_index: *index, error_code: error.code, error_message: error.text()
                })
            })
        }).into(),
        RequestKind::ShareAcknowledge(r) => build!(ShareAcknowledgeResponse {
            responses: each!(topic in &r.topics => share_acknowledge_response::ShareAcknowledgeTopicResponse {
                topic_id: topic.topic_id,
                partitions: each!(p in &topic.partitions => share_acknowledge_response::PartitionData {
                    partition_index: p.partition_index, error_code: error.code, error_message: error.text()
                })
            })
        }).into(),
        _ => return None,
    })
}

/// Rejects the partitions of requests about their replicas.
fn replicas(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::AlterReplicaLogDirs(r) => build!(AlterReplicaLogDirsResponse {
            results: each!(topic in r.dirs.iter().flat_map(|dir| &dir.topics) =>
                alter_replica_log_dirs_response::AlterReplicaLogDirTopicResult {
                    topic_name: topic.name.clone(),
                    partitions: each!(index in &topic.partitions =>
                        alter_replica_log_dirs_response::AlterReplicaLogDirPartitionResult {
                            partition_index: *index, error_code: error.code
                        })
                })
        }).into(),
        RequestKind::ElectLeaders(r) => build!(ElectLeadersResponse {
            replica_election_results: each!(topic in r.topic_partitions.iter().flatten() =>
                elect_leaders_response::ReplicaElectionResult {
                    topic: topic.topic.clone(),
                    partition_result: each!(index in &topic.partitions => elect_leaders_response::PartitionResult {
                        partition_id: *index, error_code: error.code, error_message: error.text()
                    })
                })
        }).into(),
        RequestKind::AlterPartitionReassignments(r) => build!(AlterPartitionReassignmentsResponse {
            responses: each!(topic in &r.topics => alter_partition_reassignments_response::ReassignableTopicResponse {
                name: topic.name.clone(),
                partitions: each!(p in &topic.partitions =>
                    alter_partition_reassignments_response::ReassignablePartitionResponse {
                        partition_index: p.partition_index, error_code: error.code, error_message: error.text()
                    })
            }),
            error_code: error.code,
            error_message: error.text()
        }).into(),
        _ => return None,
    })
}

fn groups(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    macro_rules! described {
        ($request:ident, $response:ident, $module:ident) => {
            build!($response {
                groups: each!(id in &$request.group_ids => $module::DescribedGroup {
                    group_id: id.clone(), error_code: error.code, error_message: error.text()
                })
            }).into()
        };
    }
    Some(match request {
        RequestKind::ConsumerGroupDescribe(r) => described!(r, ConsumerGroupDescribeResponse, consumer_group_describe_response),
        RequestKind::ShareGroupDescribe(r) => described!(r, ShareGroupDescribeResponse, share_group_describe_response),
        RequestKind::StreamsGroupDescribe(r) => described!(r, StreamsGroupDescribeResponse, streams_group_describe_response),
        RequestKind::DescribeGroups(r) => build!(DescribeGroupsResponse {
            groups: each!(id in &r.groups => describe_groups_response::DescribedGroup {
                group_id: id.clone(), error_code: error.code
            })
        }).into(),
        RequestKind::DeleteGroups(r) => build!(DeleteGroupsResponse {
            results: each!(id in &r.groups_names => delete_groups_response::DeletableGroupResult {
                group_id: id.clone(), error_code: error.code
            })
        }).into(),
        RequestKind::FindCoordinator(r) => build!(FindCoordinatorResponse {
            coordinators: each!(key in &r.coordinator_keys => find_coordinator_response::Coordinator {
                key: key.clone(), node_id: m::BrokerId(-1), port: -1, error_code: error.code, error_message: error.text()
            })
        }).into(),
        _ => return None,
    })
}

/// Rejects the partitions of requests about committed offsets.
fn offsets(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    macro_rules! commits {
        ($request:ident, $module:ident, $topic:ident, $partition:ident) => {
            each!(topic in &$request.topics => $module::$topic {
                name: topic.name.clone(),
                topic_id: topic.topic_id,
                partitions: each!(p in &topic.partitions => $module::$partition {
                    partition_index: p.partition_index, error_code: error.code
                })
            })
        };
    }
    Some(match request {
        RequestKind::OffsetCommit(r) => build!(OffsetCommitResponse {
            topics: commits!(r, offset_commit_response, OffsetCommitResponseTopic, OffsetCommitResponsePartition)
        }).into(),
        RequestKind::TxnOffsetCommit(r) => build!(TxnOffsetCommitResponse {
            topics: commits!(r, txn_offset_commit_response, TxnOffsetCommitResponseTopic, TxnOffsetCommitResponsePartition)
        }).into(),
        RequestKind::OffsetDelete(r) => build!(OffsetDeleteResponse {
            topics: each!(topic in &r.topics => offset_delete_response::OffsetDeleteResponseTopic {
                name: topic.name.clone(),
                partitions: each!(p in &topic.partitions => offset_delete_response::OffsetDeleteResponsePartition {
                    partition_index: p.partition_index, error_code: error.code
                })
            })
        }).into(),
        RequestKind::OffsetFetch(r) => build!(OffsetFetchResponse {
            topics: each!(topic in r.topics.iter().flatten() => offset_fetch_response::OffsetFetchResponseTopic {
                name: topic.name.clone(),
                partitions: each!(index in &topic.partition_indexes => offset_fetch_response::OffsetFetchResponsePartition {
                    partition_index: *index, committed_offset: -1, error_code: error.code
                })
            }),
            groups: each!(group in &r.groups => offset_fetch_response::OffsetFetchResponseGroup {
                group_id: group.group_id.clone(),
                topics: each!(topic in group.topics.iter().flatten() => offset_fetch_response::OffsetFetchResponseTopics {
                    name: topic.name.clone(),
                    topic_id: topic.topic_id,
                    partitions: each!(index in &topic.partition_indexes =>
                        offset_fetch_response::OffsetFetchResponsePartitions {
                            partition_index: *index, committed_offset: -1, error_code: error.code
                        })
                }),
                error_code: if group.topics.is_some() { 0 } else { error.code }
            })
        }).into(),
        _ => return None,
    })
}

/// Rejects the topics of requests about the offsets of share groups.
fn share_offsets(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::DescribeShareGroupOffsets(r) => build!(DescribeShareGroupOffsetsResponse {
            groups: each!(group in &r.groups => describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup {
                group_id: group.group_id.clone(),
                topics: each!(topic in group.topics.iter().flatten() =>
                    describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseTopic {
                        topic_name: topic.topic_name.clone(),
                        partitions: each!(index in &topic.partitions =>
                            describe_share_group_offsets_response::DescribeShareGroupOffsetsResponsePartition {
                                partition_index: *index, start_offset: -1, error_code: error.code, error_message: error.text()
                            })
                    }),
                error_code: if group.topics.is_some() { 0 } else { error.code }
            })
        }).into(),
        RequestKind::AlterShareGroupOffsets(r) => build!(AlterShareGroupOffsetsResponse {
            responses: each!(topic in &r.topics => alter_share_group_offsets_response::AlterShareGroupOffsetsResponseTopic {
                topic_name: topic.topic_name.clone(),
                partitions: each!(p in &topic.partitions =>
                    alter_share_group_offsets_response::AlterShareGroupOffsetsResponsePartition {
                        partition_index: p.partition_index, error_code: error.code, error_message: error.text()
                    })
            })
        }).into(),
        RequestKind::DeleteShareGroupOffsets(r) => build!(DeleteShareGroupOffsetsResponse {
            responses: each!(topic in &r.topics => delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic {
                topic_name: topic.topic_name.clone(), error_code: error.code, error_message: error.text()
            })
        }).into(),
        _ => return None,
    })
}

fn transactions(request: &RequestKind, error: &Error) -> Option<ResponseKind> {
    Some(match request {
        RequestKind::DescribeTransactions(r) => build!(DescribeTransactionsResponse {
            transaction_states: each!(id in &r.transactional_ids => describe_transactions_response::TransactionState {
                transactional_id: id.clone(), error_code: error.code
            })
        }).into(),
        // Since version 4, the error is at the top level.
        RequestKind::AddPartitionsToTxn(r) => build!(AddPartitionsToTxnResponse {
            results_by_topic_v3_and_below: each!(topic in &r.v3_and_below_topics =>
                add_partitions_to_txn_response::AddPartitionsToTxnTopicResult {
                    name: topic.name.clone(),
                    results_by_partition: each!(index in &topic.partitions =>
                        add_partitions_to_txn_response::AddPartitionsToTxnPartitionResult {
                            partition_index: *index, partition_error_code: error.code
                        })
                }),
            error_code: error.code
        }).into(),
        RequestKind::WriteTxnMarkers(r) => build!(WriteTxnMarkersResponse {
            markers: each!(marker in &r.markers => write_txn_markers_response::WritableTxnMarkerResult {
                producer_id: marker.producer_id,
                topics: each!(topic in &marker.topics => write_txn_markers_response::WritableTxnMarkerTopicResult {
                    name: topic.name.clone(),
                    partitions: each!(index in &topic.partition_indexes =>
                        write_txn_markers_response::WritableTxnMarkerPartitionResult {
                            partition_index: *index, error_code: error.code
                        })
                })
            })
        }).into(),
        _ => return None,
    })
}
