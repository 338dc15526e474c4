//! Finds the failures that a real run is known to have. The cluster validates what it can, and the user's rights tell the rest.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::AclOperation;
use kr_client::{Client, Error, ErrorCode};

use super::{Sent, Target, check_offline, conflicts, requests};
use crate::change::{Change, GroupOffsets, Intent, record_steps, service_steps};
use crate::denied;
use crate::error::OpsError;
use crate::reassign::cancellation;

/// Checks all steps against the present state, and changes nothing.
pub async fn validate(client: &Client, intent: &Intent) -> Result<Sent, OpsError> {
    let mut sent = Sent { steps: intent.changes.len(), ..Sent::default() };
    let is_offline = intent.changes.iter().any(Change::has_validation) && !client.can_validate().await?;
    if is_offline {
        sent = Box::pin(check_offline(client, intent)).await;
    }

    for change in &intent.changes {
        Box::pin(validate_step(client, change, &mut sent)).await?;
        Box::pin(conflicts::settle(client, change, intent.wants_state, &mut sent)).await;
    }

    // Unlike the server, the offline checks know what was probably meant.
    if !is_offline && !sent.failures.is_empty() {
        let offline = BTreeMap::from_iter(Box::pin(check_offline(client, intent)).await.failures);
        for (target, failure) in &mut sent.failures {
            failure.hint = failure.hint.take().or_else(|| offline.get(target)?.hint.clone());
        }
    }
    Ok(sent)
}

async fn validate_step(client: &Client, change: &Change, sent: &mut Sent) -> Result<(), OpsError> {
    match change {
        Change::DeleteTopics(topics) => {
            let names: Vec<&str> = topics.iter().map(|(topic, _)| topic.name.as_str()).collect();
            sent.record(denied::topic_deletions(client, &names).await, Target::Topic);
        }
        Change::TrimPartitions(_) => {
            let names = Vec::from_iter(change.topics());
            let denials = denied::topics(client, &names, AclOperation::Delete, "delete records of").await;
            sent.record(denials, Target::Topic);
        }
        Change::CancelMoves(under_way, _) => {
            sent.record(cancellation::predict_failures(client, under_way).await?, Target::Partition)
        }
        Change::CreateGroups(groups) | Change::SetOffsets(groups) => offsets(client, groups, sent).await,
        Change::DeleteGroups(groups) => {
            let ids: Vec<String> = groups.iter().map(|group| group.group.clone()).collect();
            let denials = denied::groups(client, &ids, AclOperation::Delete, "delete").await;
            sent.record(denials, Target::Group);
        }
        Change::RemoveMembers { group, members, .. } => {
            let ids = std::slice::from_ref(group);
            let denials = denied::groups(client, ids, AclOperation::Read, "remove members of").await;
            sent.record(denials, Target::Group);

            // A member without a client is not in the group. It is reported only if nothing has failed before.
            let unknown = members
                .iter()
                .filter(|member| member.client.is_none() && sent.failures.is_empty())
                .map(|member| {
                    let what = format!("remove {} of group \"{group}\"", member.name);
                    let error = Error::broker(what, ErrorCode::UNKNOWN_MEMBER_ID, None);
                    (member.name.to_string(), Err(error))
                });
            sent.record(unknown.collect::<Vec<_>>(), Target::Named);
        }
        // This fails like the creation if tokens are disabled or not allowed on this connection.
        Change::CreateToken { .. } => drop(client.list_tokens(None).await?),
        Change::CreateTopics(_)
        | Change::AddPartitions(_)
        | Change::SetConfigs(..)
        | Change::MoveReplicas(_)
        | Change::MoveDirectories(_)
        | Change::ElectLeaders(..)
        | Change::AddAcls(_)
        | Change::RemoveAcls(_)
        | Change::SetCredentials(_)
        | Change::DeleteCredentials(_)
        | Change::SetQuotas(_)
        | Change::RenewTokens(..)
        | Change::ExpireTokens(..)
        | Change::AbortTransactions(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | Change::AddVoter { .. }
        | Change::RemoveVoter { .. }
        | Change::UnregisterBroker(_)
        | Change::UnregisterController(_)
        | service_steps!()
        | record_steps!() => {
            let validate_only = true;
            requests::send_or_validate(client, change, validate_only, sent).await?
        }
    }
    Ok(())
}

async fn offsets(client: &Client, groups: &[GroupOffsets], sent: &mut Sent) {
    for (is_commit, right, verb) in
        [(true, AclOperation::Read, "set the offsets of"), (false, AclOperation::Delete, "delete offsets of")]
    {
        let mut having: Vec<_> = groups
            .iter()
            .filter(|group| group.offsets.iter().any(|edit| edit.after.is_some() == is_commit))
            .collect();
        let ids: Vec<String> = having.iter().map(|group| group.group.clone()).collect();
        if ids.is_empty() {
            continue;
        }
        sent.record(denied::groups(client, &ids, right, verb).await, Target::Group);
        having.retain(|group| sent.is_made(&Target::Group(group.group.clone())));
        let topics: BTreeSet<&str> =
            having.iter().flat_map(|group| &group.offsets).map(|edit| &*edit.partition.topic).collect();
        sent.record(
            denied::topics(client, &Vec::from_iter(topics), AclOperation::Read, verb).await,
            Target::Topic,
        );
    }
}
