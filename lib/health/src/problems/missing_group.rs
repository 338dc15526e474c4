//! A group whose limit is declared by its exact name does not exist.
//!
//! Kafka removes a group without members when its offsets expire or its topics are deleted. It then has no lag to measure.

use std::sync::Arc;

use kr_kafka::finding::Severity;
use kr_kafka::profile::MetadataStore;
use kr_kafka::topic_name::CONSUMER_OFFSETS;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::expectations::Expectations;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::partition::BrokerState;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::symptoms::groups::GROUP_DATA;
use crate::target::Target;

pub(super) const PROBLEM: Problem = Problem::of_cluster(204, &[CHECK.id]);

pub(crate) const CHECK: Check = Check {
    id: CheckId::MissingGroup,
    severity: Severity::Warning,
    title: "declared group does not exist",
    fix: "start its consumers; if it is retired or misspelled, remove its limit: `kr context edit NAME --max-lag GROUP=none`",
    rule: Rule { needs: GROUP_DATA, judge: symptoms },
};

const EVIDENCE: &str = "the context declares a max_lag for it, but no coordinator has it";

impl Expectations {
    /// Returns the required groups that do not exist. `is_listed` searches a list that all brokers in service have
    /// answered, and in which nothing is hidden.
    pub fn missing_groups(&self, facts: &Facts, is_listed: impl Fn(&str) -> bool) -> Vec<Arc<str>> {
        self.required_groups()
            .filter(|id| !is_listed(id) && lists_every_group(facts))
            .map(Arc::from)
            .collect()
    }
}

/// Returns false if a group can exist although no broker lists it.
fn lists_every_group(facts: &Facts) -> bool {
    // Event Hubs does not list groups without members.
    if facts.profile.store == MetadataStore::Undisclosed {
        return false;
    }

    let Some(offsets) = facts.topics.iter().find(|topic| topic.name == CONSUMER_OFFSETS) else {
        return facts.topics.is_complete();
    };
    let is_up = |id| matches!(facts.broker_state(id), BrokerState::Up);
    offsets.partitions.iter().all(|partition| partition.leader.is_some_and(is_up))
}

fn symptoms(facts: &Facts) -> Vec<Symptom> {
    facts
        .missing_groups
        .iter()
        .map(|id| Symptom::about(Target::Group(Arc::clone(id)), EVIDENCE.to_owned()))
        .collect()
}

pub(crate) fn find(facts: &Facts) -> impl Iterator<Item = Cause> {
    facts.missing_groups.iter().map(|id| {
        let mut cause =
            Cause::new(CauseKind::MissingGroup, format!("group {id}"), format!("group {id} does not exist"));
        cause.scope.groups.insert(Arc::clone(id));
        cause.because([EVIDENCE.to_owned()]).then(CHECK.fix)
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::Fact;

    fn healthy() -> Facts {
        let mut facts = crate::checks::tests::healthy();
        facts.profile.store = MetadataStore::KRaft;
        facts
    }

    fn missing(facts: &Facts) -> Vec<Arc<str>> {
        let max_lag =
            ["gone", "listed", "ignored", "job-*"].map(|id| (id.to_owned(), Duration::from_secs(60))).into();
        let expectations =
            Expectations { max_lag, ignored_groups: vec!["ign*".to_owned()], ..Expectations::default() };
        expectations.missing_groups(facts, |id| id == "listed")
    }

    #[test]
    fn only_an_exact_name_that_is_not_ignored_must_exist() {
        assert_eq!(missing(&healthy()), [Arc::from("gone")]);
    }

    #[test]
    fn unlisted_group_may_exist_while_a_coordinator_is_offline_or_unknown() {
        let mut offline = healthy();
        offline.topics[0].partitions[0].leader = None;
        assert!(missing(&offline).is_empty());
        assert!(missing(&Facts { topics: Fact::unread(), ..healthy() }).is_empty());
    }
}
