//! Settles the conflicts of a step with another run that wants the same state. The cluster rejects the later request, which
//! is no failure if the state is the wanted one.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ChangeWait, ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget, NewTopic};
use kr_client::cluster_view::Topic;
use kr_client::{Client, ErrorCode};
use kr_kafka::configs::is_same_value;
use kr_kafka::scram::ScramMechanism;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::lost_responses::error_of_repetition;
use super::{Sent, Target};
use crate::change::{Change, PartitionIncrease};

/// Removes the failures of the objects that are as the step wants them. A number of partitions is always a wanted state.
pub async fn settle(client: &Client, change: &Change, wants_state: bool, sent: &mut Sent) {
    let is_deletion =
        matches!(change, Change::DeleteTopics(_) | Change::DeleteGroups(_) | Change::DeleteCredentials(_));
    let conflict = if matches!(change, Change::CreateTopics(_)) && wants_state {
        Some(ErrorCode::TOPIC_ALREADY_EXISTS)
    } else if matches!(change, Change::AddPartitions(_)) || is_deletion && wants_state {
        error_of_repetition(change)
    } else {
        None
    };
    let Some(conflict) = conflict else { return };

    let mut rejected = sent.failed_with(conflict);
    // After a lost response, the other run may have been this one.
    for (target, _) in sent.failures.iter().filter(|(_, failure)| failure.may_have_succeeded) {
        rejected.remove(target);
    }
    if rejected.is_empty() {
        return;
    }

    let settled = if let Change::AddPartitions(increases) = change {
        grown(client, increases, &rejected).await
    } else if let Change::CreateTopics(topics) = change {
        created(client, topics, &rejected).await
    } else if let Change::DeleteCredentials(old) = change {
        without_credentials(client, old, rejected).await
    } else {
        // The controller or the coordinator has reported the absence, so no read could be more recent.
        rejected
    };

    sent.failures.retain(|(target, failure)| failure.code != Some(conflict.0) || !settled.contains(target));
    sent.failed.extend(settled.iter().map(|target| (target.clone(), true)));
    sent.made_by_others.extend(settled);
    for (_, failure) in &mut sent.failures {
        if failure.code == Some(ErrorCode::TOPIC_ALREADY_EXISTS.0) {
            let hint = "it was created in the meantime, and its settings may differ; run the command again";
            failure.hint = Some(hint.to_owned());
        }
    }
}

/// Returns the rejected topics that have the wanted partitions.
pub(super) async fn grown(
    client: &Client,
    increases: &[PartitionIncrease],
    rejected: &BTreeSet<Target>,
) -> BTreeSet<Target> {
    let increases: Vec<_> =
        increases.iter().filter(|more| rejected.contains(&Target::Topic(more.topic.clone()))).collect();
    let found =
        read_topics(client, increases.iter().map(|more| (more.topic.as_str(), more.after)).collect_map())
            .await;

    let as_wanted = increases.into_iter().filter(|more| {
        found.get(&more.topic).is_some_and(|topic| {
            topic.partitions.len() == more.after && has_assignments(topic, more.before, &more.assignments)
        })
    });
    as_wanted.map(|more| Target::Topic(more.topic.clone())).collect()
}

/// Returns the rejected topics that have the wanted partitions, replicas and configs.
async fn created(client: &Client, topics: &[NewTopic], rejected: &BTreeSet<Target>) -> BTreeSet<Target> {
    let mut topics: Vec<_> =
        topics.iter().filter(|new| rejected.contains(&Target::Topic(new.name.clone()))).collect();
    let found = read_topics(client, topics.iter().map(|new| (new.name.as_str(), 1)).collect_map()).await;
    topics.retain(|new| found.get(&new.name).is_some_and(|topic| new.has_layout_of(topic)));

    let configured = topics.iter().filter(|new| !new.configs.is_empty());
    let targets: Vec<_> = configured.map(|new| ConfigTarget::Topic(new.name.clone())).collect();
    let described = client.describe_all_configs(&targets, ConfigDetail::default()).await.unwrap_or_default();
    let described = BTreeMap::from_iter(described);
    topics.retain(|new| match described.get(&ConfigTarget::Topic(new.name.clone())) {
        Some(Ok(configs)) => has_configs(configs, new),
        _ => new.configs.is_empty(),
    });

    topics.into_iter().map(|new| Target::Topic(new.name.clone())).collect()
}

/// Reads topics until each has at least its number of partitions, or the time is over.
async fn read_topics(client: &Client, least: BTreeMap<&str, usize>) -> BTreeMap<String, Topic> {
    let names: Vec<&str> = least.keys().copied().collect();
    let mut wait = ChangeWait::new(client);
    loop {
        let described = client.describe_topics(&names).await.unwrap_or_default();
        let found: BTreeMap<String, Topic> =
            described.into_iter().filter_map(|(name, topic)| Some((name, topic.ok()?))).collect_map();

        let is_shown = least
            .iter()
            .all(|(name, count)| found.get(*name).is_some_and(|topic| topic.partitions.len() >= *count));
        if is_shown || !wait.pause().await {
            return found;
        }
    }
}

/// Returns true if the partitions from `first` on have these replicas, or if none are specified.
fn has_assignments(topic: &Topic, first: usize, assignments: &[Vec<NodeId>]) -> bool {
    assignments.is_empty()
        || topic.partitions.iter().skip(first).map(|partition| &partition.replicas).eq(assignments)
}

fn has_configs(configs: &[ConfigEntry], new: &NewTopic) -> bool {
    let own: Vec<_> = configs.iter().filter(|config| config.source == ConfigSource::Topic).collect();
    own.len() == new.configs.len()
        && own.iter().all(|config| {
            let values = config.value.as_ref().zip(new.configs.get(&config.name));
            values.is_some_and(|(value, wanted)| is_same_value(value, wanted))
        })
}

/// Returns the rejected users that have none of these credentials.
pub(super) async fn without_credentials(
    client: &Client,
    deleted: &[(String, ScramMechanism)],
    mut rejected: BTreeSet<Target>,
) -> BTreeSet<Target> {
    client.catch_up_to_change(&[]).await;
    let Ok(users) = client.describe_users(None).await else { return BTreeSet::new() };

    for (user, credentials) in users {
        let are_gone = credentials.is_ok_and(|all| {
            all.iter().all(|credential| !deleted.contains(&(user.clone(), credential.mechanism)))
        });
        if !are_gone {
            rejected.remove(&Target::User(user));
        }
    }
    rejected
}
