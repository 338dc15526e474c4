//! OffsetCommit and TxnOffsetCommit requests. Members can commit offsets, and any client can if the group is empty.
//! Offsets in a transaction take effect when it is committed (KIP-98, KIP-447).

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::OffsetCommitValue;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, TopicId};
use kr_wire::messages::OffsetCommitRequest;
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::classic::{ClassicGroup, Phase};
use crate::group::modern::Committer;
use crate::group::offsets::OffsetKey;
use crate::group::request::{GroupResponse, offset_commit_error};
use crate::group::shard::GroupShard;
use crate::mutants::mutant;
use crate::shard::Token;
use crate::txn::Producer;

/// First versions of OffsetCommit and TxnOffsetCommit with the error GROUP_ID_NOT_FOUND.
const GROUP_ID_NOT_FOUND_FROM: i16 = 9;
const GROUP_ID_NOT_FOUND_FROM_IN_TXN: i16 = 6;

impl GroupShard {
    /// Appends the committed offsets, in the transaction of `producer` if there is one. Answers the request after they
    /// are replicated.
    pub(crate) fn offset_commit(
        &mut self,
        request: &OffsetCommitRequest,
        producer: Option<Producer>,
        api_version: i16,
        token: Token,
        now: Now,
    ) {
        if let Err(error) = self.check_offset_commit(request, producer.is_some(), api_version, now) {
            let response = offset_commit_error(&request.topics, error);
            return self.fx.reply(token, GroupResponse::OffsetCommit(response));
        }

        let group: Arc<str> = request.group_id.as_str().into();
        // The response starts with an entry without error for each partition, in the order of the request.
        let mut response = offset_commit_error(&request.topics, ErrorCode::NONE);
        let mut changes = Vec::new();
        for (topic, answers) in request.topics.iter().zip(&mut response.topics) {
            let name: Arc<str> = topic.name.as_str().into();
            for (partition, answer) in topic.partitions.iter().zip(&mut answers.partitions) {
                let error = self.check_metadata(partition);
                answer.error_code = error.0;
                if error.is_ok() {
                    let key = OffsetKey {
                        group: group.clone(),
                        topic: name.clone(),
                        partition: PartitionId(partition.partition_index),
                    };
                    changes.push((key, Some(value(request, topic, partition, now))));
                }
            }
        }
        if changes.is_empty() {
            return self.fx.reply(token, GroupResponse::OffsetCommit(response));
        }

        let records = changes.iter().map(|(key, value)| key.record(value.clone())).collect();
        let completion = if mutant!(self.fx.config, commit_answered_early) {
            self.fx.reply(token, GroupResponse::OffsetCommit(response));
            Completion::Nothing
        } else {
            Completion::OffsetCommit(token, response)
        };

        match producer {
            Some(producer) => {
                let append = self.fx.append_in_transaction(producer, records, completion, now);
                self.offsets.stage_open(append, producer.id, changes);
            }
            None => {
                let append = self.fx.append(records, completion, now);
                self.offsets.stage(append, changes);
            }
        }
    }

    /// Checks the sender of a commit. If the group does not exist, a commit without a generation creates it. A commit
    /// outside of transactions also restarts the session of a classic member.
    fn check_offset_commit(
        &mut self,
        request: &OffsetCommitRequest,
        is_transactional: bool,
        api_version: i16,
        now: Now,
    ) -> Result<(), ErrorCode> {
        let id: Arc<str> = request.group_id.as_str().into();
        let committer = committer(request, is_transactional, api_version);
        let has_generation = request.generation_id_or_member_epoch >= 0;

        match self.groups.get(&id) {
            Some(Group::Classic(group)) => {
                self.check_classic_commit(group, &committer)?;
                if !is_transactional
                    && let Phase::Stable { .. } | Phase::PreparingRebalance { .. } = group.phase()
                {
                    group.keep_alive(&request.member_id, &mut self.fx, now);
                }
                Ok(())
            }
            Some(Group::Consumer(group)) => {
                let partitions = request.topics.iter().flat_map(|topic| {
                    let id = TopicId(topic.topic_id);
                    topic.partitions.iter().map(move |at| (id, PartitionId(at.partition_index)))
                });
                let checked = group.check_commit(committer, partitions, |member, (topic, partition)| {
                    member.assignment_epoch(topic, partition)
                });
                if mutant!(self.fx.config, commit_ignores_member_epoch)
                    && checked == Err(ErrorCode::STALE_MEMBER_EPOCH)
                {
                    return Ok(());
                }
                checked
            }
            Some(Group::Streams(group)) => {
                let partitions = request.topics.iter().flat_map(|topic| {
                    let name = topic.name.as_str();
                    topic.partitions.iter().map(move |at| (name, PartitionId(at.partition_index)))
                });
                group.check_commit(committer, partitions, |member, (topic, partition)| {
                    group.assignment_epoch_of(member, topic, partition)
                })
            }
            Some(Group::Share(_)) => Err(ErrorCode::GROUP_ID_NOT_FOUND),
            None if !has_generation => {
                let group = ClassicGroup::new(id.clone(), now.wall_ms);
                self.groups.insert(id, Group::Classic(Box::new(group)));
                Ok(())
            }
            None => Err(unknown_group(is_transactional, api_version)),
        }
    }

    /// Checks the member id and the generation of a commit to a classic group.
    fn check_classic_commit(&self, group: &ClassicGroup, committer: &Committer<'_>) -> Result<(), ErrorCode> {
        let Committer { member_id, instance_id, epoch: generation, .. } = *committer;
        let checked = if committer.is_transactional {
            group.check_txn_commit(member_id, instance_id, generation)
        } else {
            group.check_commit(member_id, instance_id, generation)
        };
        if mutant!(self.fx.config, commit_ignores_generation) && checked == Err(ErrorCode::ILLEGAL_GENERATION)
        {
            return Ok(());
        }
        checked
    }

    fn check_metadata(&self, partition: &OffsetCommitRequestPartition) -> ErrorCode {
        let length = partition.committed_metadata.as_ref().map_or(0, |metadata| metadata.len());
        match length > self.fx.config.offset_metadata_max_bytes {
            true => ErrorCode::OFFSET_METADATA_TOO_LARGE,
            false => ErrorCode::NONE,
        }
    }
}

fn unknown_group(is_transactional: bool, api_version: i16) -> ErrorCode {
    let first = if is_transactional { GROUP_ID_NOT_FOUND_FROM_IN_TXN } else { GROUP_ID_NOT_FOUND_FROM };
    if api_version >= first { ErrorCode::GROUP_ID_NOT_FOUND } else { ErrorCode::ILLEGAL_GENERATION }
}

fn value(
    request: &OffsetCommitRequest,
    topic: &OffsetCommitRequestTopic,
    partition: &OffsetCommitRequestPartition,
    now: Now,
) -> OffsetCommitValue {
    let topic_id = TopicId(topic.topic_id);
    let retention = u64::try_from(request.retention_time_ms).ok();
    OffsetCommitValue {
        offset: Offset(partition.committed_offset),
        leader_epoch: LeaderEpoch::from_wire(partition.committed_leader_epoch),
        metadata: partition.committed_metadata.as_deref().unwrap_or_default().into(),
        commit_timestamp: now.wall_ms,
        expire_timestamp: retention.map(|retention| now.wall_ms.saturating_add_unsigned(retention)),
        topic_id: (!topic_id.is_zero()).then_some(topic_id),
    }
}

/// The sender of a commit. In a classic group, its epoch is the generation.
fn committer(request: &OffsetCommitRequest, is_transactional: bool, api_version: i16) -> Committer<'_> {
    Committer {
        member_id: &request.member_id,
        instance_id: request.group_instance_id.as_deref(),
        epoch: request.generation_id_or_member_epoch,
        is_transactional,
        api_version,
    }
}
