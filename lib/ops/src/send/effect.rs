//! Effect of the steps that were sent: tells a change from a repetition, and waits until the brokers show it.

use kr_client::admin::{ConfigTarget, ExpectedMetadata, ExpectedTopic, GroupType};
use kr_client::{Client, ErrorCode};

use super::{Sent, Target};
use crate::change::{Change, OffsetEdit, record_steps, service_steps};
use crate::config::edit::read_back;
use crate::config::key_change::KeyChange;
use crate::observer::{Event, Observer};
use crate::report::Report;

/// Returns false if a step has certainly changed nothing.
pub fn has_effect(change: &Change, sent: &Sent) -> bool {
    let has_topic = |name: &String| sent.may_be_made(&Target::Topic(name.clone()));
    match change {
        Change::CreateTopics(topics) => topics.iter().any(|topic| has_topic(&topic.name)),
        Change::AddPartitions(increases) => increases.iter().any(|more| has_topic(&more.topic)),
        Change::DeleteTopics(topics) => topics.iter().any(|(topic, _)| has_topic(&topic.name)),
        Change::SetConfigs(changes, _) => changed_configs(changes, sent).next().is_some(),
        Change::MoveReplicas(step) => !step.moves.is_empty() || !step.requested.is_empty(),
        Change::CancelMoves(moves, _) => {
            moves.keys().any(|name| sent.may_be_made(&Target::Partition(name.clone())))
        }
        Change::ElectLeaders(_, names) => {
            names.iter().any(|name| sent.may_be_made(&Target::Partition(name.clone())))
        }
        Change::AddAcls(acls) | Change::RemoveAcls(acls) => {
            acls.iter().any(|edit| edit.is_change() && sent.may_be_made(&Target::Acl(edit.key().clone())))
        }
        Change::DeleteCredentials(old) => {
            old.iter().any(|(user, _)| sent.may_be_made(&Target::User(user.clone())))
        }
        Change::SetQuotas(quotas) => quotas.iter().any(|edit| edit.is_change()),
        Change::SetOffsets(groups) | Change::CreateGroups(groups) => {
            // Even its current start offset makes a share group forget its acknowledgements.
            groups.iter().any(|group| {
                let is_written = |edit: &OffsetEdit| {
                    sent.may_be_made(&Target::Group(group.group.clone()))
                        && sent.may_be_made(&Target::Offset(group.group.clone(), edit.partition.clone()))
                };
                let is_share = group.group_type == GroupType::Share;
                group.offsets.iter().any(|edit| changes_commit(edit) || is_share && is_written(edit))
            })
        }
        Change::DeleteGroups(groups) => {
            groups.iter().any(|group| sent.may_be_made(&Target::Group(group.group.clone())))
        }
        Change::TrimPartitions(_)
        | Change::MoveDirectories(_)
        | Change::SetCredentials(_)
        | Change::CreateToken { .. }
        | Change::RenewTokens(..)
        | Change::ExpireTokens(..)
        | Change::RemoveMembers { .. }
        | Change::AbortTransactions(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | Change::AddVoter { .. }
        | Change::RemoveVoter { .. }
        | Change::UnregisterBroker(_)
        | Change::UnregisterController(_)
        | service_steps!()
        | record_steps!() => true,
    }
}

fn changed_configs<'a>(changes: &'a [KeyChange], sent: &'a Sent) -> impl Iterator<Item = &'a KeyChange> {
    changes
        .iter()
        .filter(|change| !change.is_idle() && sent.may_be_made(&Target::Configs(change.target.clone())))
}

fn changes_commit(edit: &OffsetEdit) -> bool {
    edit.before.as_ref().map(|old| (old.offset, &old.metadata))
        != edit.after.as_ref().map(|new| (new.offset, &new.metadata))
}

/// Changes that the controller has accepted, and that the brokers may not show yet.
#[derive(Default)]
pub struct PendingChanges {
    expected: ExpectedMetadata,
    configs: Vec<KeyChange>,
}

impl PendingChanges {
    /// Adds a step that was sent.
    pub fn add(&mut self, change: &Change, sent: &Sent) {
        match change {
            Change::CreateTopics(topics) => {
                let existing = sent.failed_with(ErrorCode::TOPIC_ALREADY_EXISTS);
                for name in topics.iter().map(|topic| &topic.name) {
                    let state = ExpectedTopic::Created(sent.topics.get(name).and_then(|new| new.id));
                    if existing.contains(&Target::Topic(name.clone())) {
                        self.expected.topics.insert(name.clone(), state);
                    } else {
                        self.add_topic(name, state, sent);
                    }
                }
            }
            Change::AddPartitions(increases) => {
                for more in increases {
                    self.add_topic(&more.topic, ExpectedTopic::Grown(more.after), sent);
                }
            }
            Change::DeleteTopics(topics) => {
                for (topic, _) in topics {
                    self.add_topic(&topic.name, ExpectedTopic::Deleted(topic.id), sent);
                }
            }
            Change::SetConfigs(changes, _) => {
                // A broker sets its log levels itself.
                let is_stored = |change: &&KeyChange| !matches!(change.target, ConfigTarget::BrokerLogger(_));
                self.configs.extend(changed_configs(changes, sent).filter(is_stored).cloned());
                self.expected.whole_log |= !self.configs.is_empty();
            }
            Change::MoveReplicas(_)
            | Change::CancelMoves(..)
            | Change::ElectLeaders(..)
            | Change::AddAcls(_)
            | Change::RemoveAcls(_)
            | Change::SetCredentials(_)
            | Change::DeleteCredentials(_)
            | Change::SetQuotas(_)
            | Change::CreateToken { .. }
            | Change::RenewTokens(..)
            | Change::ExpireTokens(..)
            | Change::SetFeatures(..)
            | Change::UnregisterBroker(_) => self.expected.whole_log |= has_effect(change, sent),
            // The leader, coordinator or controller that has made the change also answers the reads.
            Change::TrimPartitions(_)
            | Change::MoveDirectories(_)
            | Change::CreateGroups(_)
            | Change::SetOffsets(_)
            | Change::DeleteGroups(_)
            | Change::RemoveMembers { .. }
            | Change::AbortTransactions(_)
            | Change::FenceProducer { .. }
            | Change::AddVoter { .. }
            | Change::RemoveVoter { .. }
            | Change::UnregisterController(_)
            | service_steps!()
            | record_steps!() => {}
        }
    }

    fn add_topic(&mut self, name: &str, state: ExpectedTopic, sent: &Sent) {
        let target = Target::Topic(name.to_owned());
        if sent.is_made(&target) || sent.made_by_others.contains(&target) {
            self.expected.topics.insert(name.to_owned(), state);
        }
    }

    /// Returns true if there is nothing to wait for.
    pub fn is_empty(&self) -> bool {
        self.expected.topics.is_empty() && !self.expected.whole_log
    }

    /// Waits until the reachable brokers show the changes, and names those that do not.
    pub async fn wait(self, client: &Client, observer: &mut dyn Observer) {
        // When the broker in use shows the values, the others only need to be as far as this one.
        if client.is_quorum_hidden() && !self.configs.is_empty() {
            read_back(client, &mut Report::of(self.configs), &mut Vec::<Event>::new()).await;
        }

        let behind: Vec<String> =
            client.wait_until_shown(self.expected).await.iter().map(ToString::to_string).collect();
        let subject = match behind.as_slice() {
            [] => return,
            [one] => format!("broker {one} does"),
            many => format!("brokers {} do", many.join(", ")),
        };
        observer.note(format!("the change was accepted, but {subject} not show it yet; see `kr doctor`"));
    }
}

/// Opens the connections for [`PendingChanges::wait`] before changes after which the user's own login may be rejected.
pub async fn connect_before(client: &Client, changes: &[Change]) {
    if changes.iter().any(|change| matches!(change, Change::SetCredentials(_) | Change::DeleteCredentials(_)))
    {
        client.wait_until_shown(ExpectedMetadata { whole_log: true, ..ExpectedMetadata::default() }).await;
    }
}
