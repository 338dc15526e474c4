//! Finds the outcome of a step whose response was lost. The client has repeated the request, and the cluster rejects a
//! change that it has made already.
//!
//! The review has seen the objects before the change. So one that is now as the step wants it counts as changed by the step.
//! Without such evidence, the outcome is unknown.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CommittedOffset, Reassignment, TopicPartition};
use kr_client::{Client, ErrorCode};
use kr_wire::ids::NodeId;

use super::{Sent, Target, conflicts};
use crate::change::{Change, GroupOffsets, OffsetEdit, record_steps, service_steps};
use crate::error::OpsError;
use crate::report::Failure;

/// Point in time before a step, from which on lost responses count.
#[derive(Clone, Copy)]
pub(super) struct BeforeStep {
    unconfirmed_attempts: u64,
}

impl BeforeStep {
    pub fn new(client: &Client) -> Self {
        Self { unconfirmed_attempts: client.unconfirmed_attempts() }
    }

    /// Returns true if the cluster may have processed a request of the step without saying so.
    pub fn has_lost_response(self, client: &Client) -> bool {
        client.unconfirmed_attempts() > self.unconfirmed_attempts
    }
}

/// Returns the error with which the cluster rejects a step that it has made, if there is one.
pub(super) fn error_of_repetition(change: &Change) -> Option<ErrorCode> {
    Some(match change {
        Change::AddPartitions(_) => ErrorCode::INVALID_PARTITIONS,
        Change::DeleteTopics(_) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        // A group ends with its last offset.
        Change::DeleteGroups(_) | Change::SetOffsets(_) => ErrorCode::GROUP_ID_NOT_FOUND,
        Change::DeleteCredentials(_) => ErrorCode::RESOURCE_NOT_FOUND,
        Change::RemoveMembers { .. } => ErrorCode::UNKNOWN_MEMBER_ID,
        Change::ElectLeaders(..) => ErrorCode::ELECTION_NOT_NEEDED,
        Change::CancelMoves(..) => ErrorCode::NO_REASSIGNMENT_IN_PROGRESS,
        Change::ExpireTokens(..) => ErrorCode::DELEGATION_TOKEN_NOT_FOUND,
        Change::AddVoter { .. } => ErrorCode::DUPLICATE_VOTER,
        Change::RemoveVoter { .. } => ErrorCode::VOTER_NOT_FOUND,
        Change::UnregisterBroker(_) => ErrorCode::BROKER_ID_NOT_REGISTERED,
        Change::UnregisterController(_) => ErrorCode::CONTROLLER_ID_NOT_REGISTERED,
        Change::AbortTransactions(_) => ErrorCode::INVALID_TXN_STATE,
        Change::CreateTopics(_)
        | Change::TrimPartitions(_)
        | Change::SetConfigs(..)
        | Change::MoveReplicas(_)
        | Change::MoveDirectories(_)
        | Change::AddAcls(_)
        | Change::RemoveAcls(_)
        | Change::SetCredentials(_)
        | Change::SetQuotas(_)
        | Change::CreateToken { .. }
        | Change::RenewTokens(..)
        | Change::CreateGroups(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | service_steps!()
        | record_steps!() => return None,
    })
}

/// Corrects the result of a step after a lost response: its failures become successes, or get an unknown outcome.
pub(super) async fn settle(
    client: &Client,
    change: &Change,
    result: Result<(), OpsError>,
    sent: &mut Sent,
) -> Result<(), OpsError> {
    let repetition = error_of_repetition(change);
    if let Err(error) = result {
        let is_quorum_change = matches!(change, Change::AddVoter { .. } | Change::RemoveVoter { .. });
        let code = error.client_error().and_then(kr_client::Error::code);
        return if is_quorum_change && code == repetition {
            Ok(())
        } else {
            Err(error.with_unknown_outcome())
        };
    }

    if let Some(code) = repetition {
        let made = made(client, change, sent.failed_with(code)).await;
        sent.count_as_made(&made, code);
    }
    if let Change::SetOffsets(groups) = change {
        let committed = committed(client, groups, sent).await;
        sent.failures.retain(|(target, _)| !committed.contains(target));
        sent.failed.retain(|target, _| !committed.contains(target));
    }
    sent.count_as_unknown(|failure| !rejects_every_attempt(failure));
    Ok(())
}

/// Returns the rejected offsets that have moved to their wanted values. One that cannot be read is not known to have moved.
async fn committed(client: &Client, groups: &[GroupOffsets], sent: &Sent) -> BTreeSet<Target> {
    let mut moved = BTreeSet::new();
    for GroupOffsets { group, offsets, .. } in groups {
        let target = |edit: &OffsetEdit| Target::Offset(group.clone(), edit.partition.clone());
        if !offsets.iter().any(|edit| sent.failed.contains_key(&target(edit))) {
            continue;
        }
        let Ok(now) = client.committed_offsets(group).await else { continue };
        let has_moved = |edit: &&OffsetEdit| {
            let Some(wanted) = &edit.after else { return false };
            let is_wanted = |committed: &CommittedOffset| committed.offset == wanted.offset;
            now.get(&edit.partition).is_some_and(is_wanted) && !edit.before.as_ref().is_some_and(is_wanted)
        };
        moved.extend(offsets.iter().filter(has_moved).map(target));
    }
    moved
}

/// Returns true if the first attempt must have failed too. Most rejections depend on a state that may have changed since.
fn rejects_every_attempt(failure: &Failure) -> bool {
    const INVALID: [ErrorCode; 7] = [
        ErrorCode::INVALID_CONFIG,
        ErrorCode::INVALID_REPLICA_ASSIGNMENT,
        ErrorCode::INVALID_REPLICATION_FACTOR,
        ErrorCode::INVALID_REQUEST,
        ErrorCode::INVALID_TOPIC_EXCEPTION,
        ErrorCode::POLICY_VIOLATION,
        // The client has compared the topic with the state before its first attempt.
        ErrorCode::TOPIC_ALREADY_EXISTS,
    ];
    failure.code.is_some_and(|code| INVALID.contains(&ErrorCode(code)))
}

/// Returns those of the rejected objects that are as the step wants them, and were not in the review.
async fn made(client: &Client, change: &Change, mut rejected: BTreeSet<Target>) -> BTreeSet<Target> {
    if rejected.is_empty() {
        rejected
    } else if let Change::AddPartitions(increases) = change {
        conflicts::grown(client, increases, &rejected).await
    } else if let Change::DeleteCredentials(old) = change {
        conflicts::without_credentials(client, old, rejected).await
    } else if let Change::SetOffsets(groups) = change {
        let edits =
            groups.iter().flat_map(|group| group.offsets.iter().map(move |edit| (&group.group, edit)));
        let deleted = edits.filter(|(_, edit)| edit.after.is_none() && edit.before.is_some());
        let targets = deleted.map(|(group, edit)| Target::Offset(group.clone(), edit.partition.clone()));
        &targets.collect() & &rejected
    } else if let Change::RemoveMembers { members, .. } = change {
        for absent in members.iter().filter(|member| member.client.is_none()) {
            rejected.remove(&Target::Named(absent.name.to_string()));
        }
        rejected
    } else if let Change::ExpireTokens(..) | Change::AbortTransactions(_) | Change::CancelMoves(..) = change {
        // The review has not seen that a token exists, and a transaction may have been committed instead. The sender of a
        // cancellation has asked [`cancelled`] already.
        BTreeSet::new()
    } else {
        // The rejection itself reports the wanted state, and no read could be more recent.
        rejected
    }
}

/// Returns the rejected partitions that have their earlier replicas. The move of any other may have finished instead.
pub(super) async fn cancelled(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    mut rejected: BTreeSet<Target>,
) -> BTreeSet<Target> {
    client.catch_up_to_change(&[]).await;
    let topics: BTreeSet<&str> = under_way.keys().map(|name| &*name.topic).collect();
    // A partition that cannot be read is not known to be cancelled.
    let described =
        BTreeMap::from_iter(client.describe_topics(&Vec::from_iter(topics)).await.unwrap_or_default());

    let is_cancelled = |name: &TopicPartition| {
        let partition = described.get(&*name.topic)?.as_ref().ok()?.partition(name.partition)?;
        let replicas: BTreeSet<NodeId> = partition.replicas.iter().copied().collect();
        Some(replicas == under_way.get(name)?.origin().into_iter().collect())
    };
    rejected.retain(|target| matches!(target, Target::Partition(name) if is_cancelled(name) == Some(true)));
    rejected
}
