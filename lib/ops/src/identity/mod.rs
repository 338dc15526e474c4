//! Tells the objects that a user has reviewed from later ones with the same names.
//!
//! A topic has an id. Kafka gives other objects none, so the values that the change would replace stand in for it. An object
//! that no longer exists passes, because its request can harm nothing.

mod evidence;
mod read;
mod replicas;
mod transactions;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_wire::ids::TopicId;

use self::evidence::Identity;
pub use self::read::Servers;
use crate::change::Change;
use crate::error::{Kind, OpsError};
use crate::reassign::plan::Move;
use crate::target::Target;

/// Action that a difference prevents in the middle of a change.
pub(crate) const REMAINING: &str = "send the remaining changes";

/// Identities of the targets of changes. Those that could not be read are missing.
#[derive(Clone, Debug, Default)]
pub struct Identities(BTreeMap<Target, Identity>);

impl Identities {
    /// Adds the ids of the topics that a client has seen so far, and the topics to delete that are empty. Sends no request,
    /// and keeps earlier ids.
    pub(crate) fn add_known_topics(&mut self, client: &Client, changes: &[Change]) {
        let view = client.view();
        for change in changes {
            if let Change::DeleteTopics(topics) = change {
                let empty = topics.iter().filter(|(_, usage)| usage.records == Some(0));
                self.0
                    .extend(empty.map(|(topic, _)| (Target::Records(topic.name.clone()), Identity::Absent)));
            }

            // These steps have the ids that belong to the figures which they show.
            let own_ids: BTreeMap<&str, Option<TopicId>> = if let Change::DeleteTopics(topics) = change {
                topics.iter().map(|(topic, _)| (topic.name.as_str(), topic.id)).collect_map()
            } else if let Change::TrimPartitions(trims) = change {
                trims.iter().map(|trim| (&*trim.partition.topic, trim.topic_id)).collect_map()
            } else {
                BTreeMap::new()
            };

            for name in change.topics() {
                if let Some(id) = own_ids.get(name).copied().unwrap_or_else(|| view.topic(name)?.id) {
                    self.0.entry(Target::Topic(name.to_owned())).or_insert(Identity::TopicId(id));
                }
            }
        }
    }

    /// Adds the ids of the topics whose committed offsets change, which a plan may not have described. A topic that cannot
    /// be described gets none, and an undo then relies on the journal.
    pub(crate) async fn add_topics_of_offsets(&mut self, client: &Client, changes: &[Change]) {
        let mut names = BTreeSet::new();
        for change in changes {
            if let Change::CreateGroups(_) | Change::SetOffsets(_) = change {
                names.extend(change.topics())
            } else if let Change::DeleteGroups(groups) = change {
                names.extend(groups.iter().flat_map(|group| group.offsets.keys()).map(|name| &*name.topic));
            }
        }

        let unseen: Vec<&str> =
            names.iter().copied().filter(|name| client.view().topic(name).is_none()).collect();
        if !unseen.is_empty() {
            _ = client.describe_topics(&unseen).await;
        }
        for name in names {
            if let Some(id) = client.view().topic(name).and_then(|topic| topic.id) {
                self.0.entry(Target::Topic(name.to_owned())).or_insert(Identity::TopicId(id));
            }
        }
    }

    /// Returns the ids of all topics by name, as the journal stores them.
    pub fn journaled_topic_ids(&self) -> BTreeMap<String, String> {
        let ids = self.0.iter().filter_map(|entry| match entry {
            (Target::Topic(name), Identity::TopicId(id)) => Some((name.clone(), id.to_string())),
            _ => None,
        });
        ids.collect_map()
    }

    /// Adds the replicas from which the moves and cancellations were planned.
    pub(crate) fn add_replicas(
        &mut self,
        changes: &[Change],
        under_way: &BTreeMap<TopicPartition, Reassignment>,
    ) {
        self.0.extend(replicas::planned(changes, under_way));
    }

    /// Adds the transactions that the changes show.
    pub(crate) fn add_transactions(&mut self, changes: &[Change]) {
        self.0.extend(transactions::planned(changes));
    }

    /// Describes the targets that could not be read, and that are therefore not compared.
    pub fn unread(&self, changes: &[Change]) -> Vec<String> {
        read::targets(changes).iter().filter(|target| !self.0.contains_key(target)).map(describe).collect()
    }

    /// Returns these identities with those of all other targets, before a question or a wait.
    pub async fn completed(&self, servers: &Servers, changes: &[Change]) -> Self {
        let mut all = servers.identities(changes).await;
        all.extend(self.0.clone());
        Self(all)
    }

    /// Reads the targets again. Fails with exit code 6 if one is another object now, or can no longer be read.
    pub async fn check(&self, servers: &Servers, changes: &[Change], action: &str) -> Result<(), OpsError> {
        if let Some(client) = &servers.client {
            client.catch_up_to_change(&[]).await;
        }
        let now = servers.identities(changes).await;

        let targets = read::targets(changes);
        let differences = self.differences(targets.iter(), &now);
        stop_at(differences, action)
    }

    /// Like [`Identities::check`], for the topics and the moves of one step or wave. Earlier steps may have changed the
    /// other objects.
    pub(crate) async fn check_step(
        &self,
        client: &Client,
        names: &[&str],
        moves: &[Move],
    ) -> Result<(), OpsError> {
        let names: Vec<&str> = self.topic_ids(names.iter().copied()).into_keys().collect();
        let mut now = replicas::of_moves(client, &Vec::from_iter(moves)).await;
        if !names.is_empty() {
            client.catch_up_to_change(&[]).await;
            now.extend(read::topics(client, &names).await);
        }

        let mut targets: Vec<Target> = names.iter().map(|name| Target::Topic((*name).to_owned())).collect();
        targets.extend(moves.iter().map(|change| Target::Partition(change.partition.clone())));
        stop_at(self.differences(targets.iter(), &now), REMAINING)
    }

    /// Returns the reviewed ids of those topics that have one.
    pub(crate) fn topic_ids<'a>(&self, names: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, TopicId> {
        let with_id = |name: &'a str| match self.0.get(&Target::Topic(name.to_owned()))? {
            Identity::TopicId(id) => Some((name, *id)),
            _ => None,
        };
        names.filter_map(with_id).collect_map()
    }

    /// Describes each target that is not known to be the reviewed one.
    fn differences<'a>(
        &self,
        targets: impl Iterator<Item = &'a Target>,
        now: &BTreeMap<Target, Identity>,
    ) -> Vec<String> {
        let difference = |target: &Target| {
            let reviewed = self.0.get(target)?;
            let event = match (reviewed, now.get(target)) {
                (Identity::SomeRecords, _) => return None,
                (_, None) => "cannot be read again",
                (_, Some(found)) if found == reviewed || *found == Identity::Absent => return None,
                (_, Some(Identity::Replicas(now))) => {
                    &format!("was given the replicas {} after the review", comma_separated(now))
                }
                (_, Some(Identity::SomeRecords)) => "is no longer empty",
                (_, Some(Identity::Transaction { .. })) => "has ended or was replaced after the review",
                (_, Some(Identity::RunningBroker)) => "has started after the review",
                (Identity::Absent, _) if matches!(target, Target::Offset(..) | Target::Configs(_)) => {
                    "was set after the review"
                }
                (Identity::Absent, _) => "was created after the review",
                (Identity::TopicId(_), _) => "was deleted and created again after the review",
                _ => "was changed after the review",
            };
            Some(format!("{} {event}", describe(target)))
        };
        targets.filter_map(difference).collect()
    }
}

fn describe(target: &Target) -> String {
    match target {
        Target::Topic(name) | Target::Records(name) => format!("topic \"{name}\""),
        Target::Configs(resource) => format!("a config of {resource}"),
        Target::Group(id) => format!("group \"{id}\""),
        Target::Offset(id, partition) => format!("the offset of group \"{id}\" in {partition}"),
        Target::User(name) => format!("user \"{name}\""),
        Target::Quota(entity) => format!("the quota of {entity}"),
        Target::Node(id) => format!("broker {id}"),
        Target::Connector(name) => format!("connector \"{name}\""),
        Target::Named(subject) => format!("subject \"{subject}\""),
        Target::Partition(name) => name.to_string(),
        Target::Transaction(partition, id) => format!("the transaction of producer {id} in {partition}"),
        Target::TransactionalId(id) => format!("the transaction of \"{id}\""),
        Target::Replica(..) | Target::Acl(_) => "a target".to_owned(),
    }
}

fn stop_at(differences: Vec<String>, action: &str) -> Result<(), OpsError> {
    let Some((first, others)) = differences.split_first() else { return Ok(()) };
    let mut message = format!("did not {action}: {first}");
    if !others.is_empty() {
        message.push_str(&format!(" (and {})", counted(others.len(), "more difference")));
    }
    let hint = if action == REMAINING {
        "the earlier changes stay, see `kr journal`; before you run the command again, review it with --dry-run"
    } else {
        "run the command again to review the current state"
    };
    Err(OpsError::new(Kind::Refused, message).hint(hint))
}
