//! Table from each kind of step to its requests.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

use kr_client::admin::{
    CredentialChange, Election, NewPartitions, OpenTransaction, Reassignment, TopicPartition, TrimTarget,
};
use kr_client::{Client, Error, ErrorCode};
use kr_kafka::scram::ScramMechanism;
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, Offset};

use super::lost_responses::{self, BeforeStep};
use super::moves::PlanExecution;
use super::{SendOptions, Sent, Target, offsets, planned_leaders};
use crate::change::{
    Change, DeletedGroup, DirectoryMove, NewCredential, Password, RemovedMember, ReplicaMoves, Token, Trim,
    record_steps, service_steps,
};
use crate::config::edit::by_target;
use crate::credentials::new_credential;
use crate::error::OpsError;
use crate::finding::Finding;
use crate::observer::Observer;
use crate::reassign::plan::Move;
use crate::reassign::plan_cluster::describe_cluster;
use crate::reassign::planned_leaders::{needed_elections, not_elected};
use crate::reassign::requested::to_factors;
use crate::reassign::throttle::Throttler;
use crate::report::{Failure, Report, failures};
use crate::resource::{acl, quota};

/// Sends one step, and adds the answers.
pub async fn send(
    client: &Client,
    change: &Change,
    options: &SendOptions,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    match change {
        Change::CreateTopics(_)
        | Change::AddPartitions(_)
        | Change::SetConfigs(..)
        | Change::SetQuotas(_)
        | Change::SetFeatures(..) => send_or_validate(client, change, false, sent).await?,
        Change::TrimPartitions(trims) => trim(client, trims, sent).await,
        Change::DeleteTopics(topics) => {
            let topics: Vec<_> = topics.iter().map(|(topic, _)| (topic.name.as_str(), topic.id)).collect();
            sent.record(client.delete_topics(&topics).await?, Target::Topic);
        }
        Change::CancelMoves(under_way, origins) => cancel(client, under_way, origins, sent, observer).await?,
        Change::MoveDirectories(moves) => move_directories(client, moves, sent).await,
        Change::ElectLeaders(election, partitions) => elect(client, *election, partitions, sent).await?,
        Change::AddAcls(acls) | Change::RemoveAcls(acls) if acls.is_empty() => {}
        Change::AddAcls(acls) => sent.record(client.create_acls(&acl::all(acls)).await?, Target::Acl),
        Change::RemoveAcls(acls) => sent.record(client.delete_acls(&acl::all(acls)).await?, Target::Acl),
        Change::SetCredentials(new) => {
            sent.record(client.alter_users(&credentials(new, options)?).await?, Target::User)
        }
        Change::DeleteCredentials(old) => delete_credentials(client, old, sent).await?,
        Change::CreateToken { owner, renewers, lifetime_ms } => {
            sent.token = Some(client.create_token(owner.as_ref(), renewers, *lifetime_ms).await?)
        }
        Change::RenewTokens(all, ms) => {
            tokens(all, async |hmac| client.renew_token(&hmac.into(), *ms).await, sent).await
        }
        Change::ExpireTokens(all, ms) => {
            tokens(all, async |hmac| client.expire_token(&hmac.into(), *ms).await, sent).await
        }
        Change::CreateGroups(groups) | Change::SetOffsets(groups) => {
            offsets::send(client, groups, sent, observer).await
        }
        Change::DeleteGroups(groups) => delete_groups(client, groups, sent).await,
        Change::RemoveMembers { group, members, reason, .. } => {
            remove_members(client, group, members, reason, sent).await?
        }
        Change::AbortTransactions(open) => abort_transactions(client, open, sent).await,
        Change::FenceProducer { transactional_id: id, .. } => {
            sent.record([(id.clone(), client.terminate_transaction(id).await)], Target::TransactionalId)
        }
        Change::AddVoter { id, directory, endpoints, .. } => {
            client.add_voter(*id, *directory, endpoints).await?
        }
        Change::RemoveVoter { id, directory, .. } => client.remove_voter(*id, *directory).await?,
        Change::UnregisterBroker(id) => {
            sent.record([(*id, client.unregister_broker(*id).await)], Target::Node)
        }
        Change::UnregisterController(id) => {
            sent.record([(*id, client.unregister_controller(*id).await)], Target::Node)
        }
        Change::MoveReplicas(_) | service_steps!() | record_steps!() => {
            return Err(OpsError::internal("moves, records and services have their own senders"));
        }
    }
    Ok(())
}

async fn elect(
    client: &Client,
    election: Election,
    partitions: &[TopicPartition],
    sent: &mut Sent,
) -> Result<(), Error> {
    if !partitions.is_empty() {
        let partitions = partitions.iter().cloned().collect();
        sent.record(client.elect_leaders(election, Some(&partitions)).await?, Target::Partition);
    }
    Ok(())
}

async fn delete_groups(client: &Client, groups: &[DeletedGroup], sent: &mut Sent) {
    let ids: Vec<String> = groups.iter().map(|group| group.group.clone()).collect();
    sent.record(client.delete_groups(&ids).await, Target::Group);
}

async fn remove_members(
    client: &Client,
    group: &str,
    members: &[RemovedMember],
    reason: &str,
    sent: &mut Sent,
) -> Result<(), Error> {
    let names: Vec<_> = members.iter().map(|member| member.name.clone()).collect();
    sent.record(client.remove_members(group, &names, reason).await?, |name| Target::Named(name.to_string()));
    Ok(())
}

async fn abort_transactions(client: &Client, transactions: &[OpenTransaction], sent: &mut Sent) {
    for open in transactions {
        let result = client.abort_transaction(&open.topic_partition, &open.producer).await;
        sent.record([(open.topic_partition.clone(), result)], |at| Target::Transaction(at, open.producer.id));
    }
}

async fn delete_credentials(
    client: &Client,
    old: &[(String, ScramMechanism)],
    sent: &mut Sent,
) -> Result<(), Error> {
    let changes: Vec<_> =
        old.iter().map(|(user, mechanism)| (user.clone(), CredentialChange::Delete(*mechanism))).collect();
    sent.record(client.alter_users(&changes).await?, Target::User);
    Ok(())
}

/// Sends a step that the cluster can also check without making it. Does nothing for the others.
pub async fn send_or_validate(
    client: &Client,
    change: &Change,
    validate_only: bool,
    sent: &mut Sent,
) -> Result<(), Error> {
    if let Change::CreateTopics(topics) = change {
        let created = sent.values(client.create_topics(topics, validate_only).await?, Target::Topic);
        sent.topics.extend(created);
    } else if let Change::AddPartitions(increases) = change {
        let new = increases.iter().map(|more| NewPartitions {
            name: more.topic.clone(),
            count: i32::try_from(more.after).unwrap_or(i32::MAX),
            assignments: more.assignments.clone(),
        });
        let mut results = client.add_partitions(&new.collect::<Vec<_>>(), validate_only).await?;
        // Before the moves that this step follows, only a denial is certain.
        if validate_only && increases.iter().any(|more| more.follows_moves) {
            let is_denial = |error: &Error| error.required_right().is_some();
            results.retain(|(_, result)| result.as_ref().is_err_and(is_denial));
        }
        sent.record(results, Target::Topic);
    } else if let Change::SetConfigs(changes, name) = change {
        let edits = by_target(changes.iter().map(|change| (change.target.clone(), change.edit.clone())));
        for (target, result) in client.alter_configs(&edits, validate_only).await? {
            sent.record([(name(&target), result)], |_| Target::Configs(target.clone()));
        }
    } else if let Change::SetQuotas(quotas) = change {
        sent.record(client.alter_quotas(&quota::request(quotas), validate_only).await?, Target::Quota);
    } else if let Change::SetFeatures(direction, levels) = change {
        let updates: Vec<_> =
            levels.iter().map(|level| (level.name.clone(), level.after, *direction)).collect();
        client.update_features(&updates, validate_only).await?;
    }
    Ok(())
}

/// Adds the moves of the partitions that an earlier step has created ([`ReplicaMoves::grown`]).
pub async fn with_new_partitions<'a>(
    client: &Client,
    change: &'a Change,
    observer: &mut dyn Observer,
) -> Result<Cow<'a, Change>, OpsError> {
    if let Change::MoveReplicas(step) = change
        && !step.grown.is_empty()
    {
        let factors = step.grown.iter().map(|(topic, (_, factor))| (topic.clone(), *factor));
        let mut new = to_factors(factors, &describe_cluster(client, observer).await?)?;
        new.retain(|one| one.partition.partition.0 >= step.grown[&*one.partition.topic].0);
        Ok(Cow::Owned(Change::MoveReplicas(ReplicaMoves {
            moves: [step.moves.clone(), new].concat(),
            ..step.clone()
        })))
    } else {
        Ok(Cow::Borrowed(change))
    }
}

async fn trim(client: &Client, trims: &[Trim], sent: &mut Sent) {
    let target = |trim: &Trim| TrimTarget { start: Offset(trim.new_start), topic_id: trim.topic_id };
    let targets = trims.iter().map(|trim| (trim.partition.clone(), target(trim))).collect_map();
    let starts = sent.values(client.delete_records(&targets).await, Target::Partition);
    sent.starts.extend(starts);
}

/// Runs a plan, and elects its leaders.
pub(super) async fn move_replicas(
    execution: PlanExecution<'_>,
    throttler: Throttler<'_>,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let mut report = Report::default();
    let needed = |moves: &[Move]| {
        needed_elections(execution.client, moves.iter().map(|one| (&one.partition, &one.to)))
    };
    let needed_before = needed(&execution.step.moves);
    execution.carry_out(throttler, &mut report, observer).await?;

    let unforeseen = &needed(&report.items) - &(&needed_before | &execution.step.elections);
    if !unforeseen.is_empty() && !execution.step.how.only_starts {
        observer.note(not_elected(&unforeseen, "the leader has changed during the run"));
    }

    let done: BTreeSet<_> = report.items.iter().map(|one| &one.partition).collect();
    let left = execution.step.moves.iter().filter(|one| !done.contains(&one.partition));
    let left =
        left.map(|one| (one.partition.to_string(), Target::Partition(one.partition.clone()))).collect_map();
    for failure in report.failures {
        sent.failures.push((
            left.get(&failure.target).cloned().unwrap_or(Target::Named(failure.target.clone())),
            failure,
        ));
    }
    sent.failed.extend(left.into_values().map(|target| (target, false)));

    let mut elections: Vec<_> = execution.step.elections.iter().cloned().collect();
    elections.retain(|name| sent.is_made(&Target::Partition(name.clone())));
    planned_leaders::elect(execution.client, &elections, observer).await;
    Ok(())
}

/// Cancels moves, and restores the order of their replicas.
async fn cancel(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    origins: &BTreeMap<TopicPartition, Vec<NodeId>>,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let cancellations = under_way.keys().map(|name| (name.clone(), None)).collect_map();
    let before = BeforeStep::new(client);
    sent.record(client.alter_reassignments(&cancellations).await?, Target::Partition);
    if before.has_lost_response(client) {
        let code = ErrorCode::NO_REASSIGNMENT_IN_PROGRESS;
        let cancelled = lost_responses::cancelled(client, under_way, sent.failed_with(code)).await;
        sent.count_as_made(&cancelled, code);
    }

    // A move that has finished in the meantime is left out, because this request would copy it back.
    let reordered = origins.iter().filter(|(name, origin)| {
        sent.is_made(&Target::Partition((*name).clone())) && under_way[*name].origin() != **origin
    });
    let orders = reordered.map(|(name, origin)| (name.clone(), Some(origin.clone()))).collect_map();
    if !orders.is_empty() {
        let failures = failures(client.alter_reassignments(&orders).await?).into_iter();
        let findings = failures.map(|failure| {
            let Failure { target, message, .. } = failure;
            Finding::incomplete(format!(
                "{target} may have another preferred leader than before its move: {message}"
            ))
        });
        observer.report(findings);
    }
    Ok(())
}

async fn move_directories(client: &Client, moves: &[DirectoryMove], sent: &mut Sent) {
    for broker in moves.iter().map(|one| one.broker).collect::<BTreeSet<_>>() {
        let wanted = moves
            .iter()
            .filter(|one| one.broker == broker)
            .map(|one| (one.partition.clone(), one.to.clone()));
        match client.move_replicas(broker, &wanted.collect_map()).await {
            Ok(results) => {
                for (name, result) in results {
                    sent.record([(format!("{name} on broker {broker}"), result)], |_| {
                        Target::Replica(name.clone(), broker)
                    });
                }
            }
            Err(error) => sent.fail(Target::Node(broker), format!("broker {broker}"), &error),
        }
    }
}

fn credentials(
    new: &[NewCredential],
    options: &SendOptions,
) -> Result<Vec<(String, CredentialChange)>, OpsError> {
    let change = |new: &NewCredential| {
        let password = match &new.password {
            Password::Known(password) => password,
            Password::Deferred(_) => options.passwords.get(&new.user)?,
        };
        Some((
            new.user.clone(),
            new_credential(new.mechanism, password.expose(), NonZeroU32::new(new.iterations)?)?,
        ))
    };
    let failed = |user: &str| OpsError::failed(format!("cannot change user \"{user}\": it has no password"));
    new.iter().map(|new| change(new).ok_or_else(|| failed(&new.user))).collect()
}

async fn tokens(all: &[Token], request: impl AsyncFn(Vec<u8>) -> Result<i64, Error>, sent: &mut Sent) {
    for Token { id, hmac } in all {
        let changed =
            sent.values([(id.clone().unwrap_or_default(), request(hmac.clone()).await)], Target::Named);
        sent.expiries_ms.extend(changed.into_iter().map(|(_, expires_ms)| (id.clone(), expires_ms)));
    }
}
