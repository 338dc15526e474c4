//! Keeps a change that is planned again after its confirmation within the review that the user has seen.
//!
//! `kr tui` shows a dry run, and then runs the command. [`crate::identity`] compares the objects, and this file the plans.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_text::list::comma_separated;
use kr_wire::ids::{NodeId, Offset};

use super::{Reviewed, Risk};
use crate::change::Change;
use crate::error::{Kind, OpsError};
use crate::reassign::plan::Move;

/// Parts of a review that a confirmation covers.
#[derive(Debug, Default)]
pub struct ShownReview {
    risk: Risk,
    /// Keys of the findings, without their numbers.
    consequences: BTreeSet<String>,
    targets: BTreeSet<String>,
    /// New replicas of the partitions that move.
    replicas: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// New committed offsets, by group and partition.
    offsets: BTreeMap<(String, TopicPartition), Offset>,
}

impl ShownReview {
    /// Keeps what the dry run of these changes shows.
    pub fn of(reviewed: &Reviewed) -> Self {
        let review = reviewed.review();
        let mut shown = Self {
            risk: review.risk,
            consequences: review.consequences().iter().map(|key| without_numbers(key)).collect(),
            targets: review.targets.iter().cloned().collect(),
            replicas: moves(reviewed).map(|one| (one.partition.clone(), one.to.clone())).collect(),
            offsets: BTreeMap::new(),
        };

        for change in &reviewed.intent().changes {
            let Change::SetOffsets(groups) = change else { continue };
            for group in groups {
                let edits = group.offsets.iter().filter_map(|edit| {
                    Some(((group.group.clone(), edit.partition.clone()), edit.after.as_ref()?.offset))
                });
                shown.offsets.extend(edits);
            }
        }
        shown
    }

    /// Returns the new offset of a group in a partition, if one was shown.
    pub(crate) fn offset(&self, group: &str, partition: &TopicPartition) -> Option<Offset> {
        self.offsets.get(&(group.to_owned(), partition.clone())).copied()
    }

    /// Fails with exit code 6 if the changes do more, or more harm, than was shown. Other numbers in a finding do not count,
    /// because they change all the time in a cluster that is in use.
    pub fn check(&self, reviewed: &Reviewed) -> Result<(), OpsError> {
        let Some(difference) = self.difference(reviewed) else { return Ok(()) };
        let message = format!("did not {}: {difference}", reviewed.review().action);
        Err(OpsError::new(Kind::Refused, message).hint("run the command again to review the current state"))
    }

    fn difference(&self, reviewed: &Reviewed) -> Option<String> {
        let review = reviewed.review();
        let is_new = |key: &String| !self.consequences.contains(&without_numbers(key));
        if let Some(finding) = review.all_findings().find(|one| one.keys.iter().any(is_new)) {
            return Some(format!("the review did not show this: {}", finding.text));
        }
        if let Some(target) = review.targets.iter().find(|target| !self.targets.contains(*target)) {
            return Some(format!("the review did not show a change of {target}"));
        }
        if let Some(one) = moves(reviewed).find(|one| self.replicas.get(&one.partition) != Some(&one.to)) {
            let to = comma_separated(&one.to);
            return Some(format!("the review did not show that {} gets the replicas {to}", one.partition));
        }
        (review.risk > self.risk).then(|| "its risk has grown after the review".to_owned())
    }
}

fn moves(reviewed: &Reviewed) -> impl Iterator<Item = &Move> {
    reviewed.intent().changes.iter().flat_map(Change::moves)
}

/// Removes the words that are numbers. Names such as `orders-0` and `broker 2` stay.
fn without_numbers(key: &str) -> String {
    let is_number = |word: &str| word.trim_end_matches([',', ';', ':']).parse::<i64>().is_ok();
    let with_previous = key.split(' ').zip(std::iter::once("").chain(key.split(' ')));
    let kept = with_previous.filter(|(word, previous)| !is_number(word) || previous.ends_with("broker"));
    kept.map(|(word, _)| word).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_of_a_broker_is_no_count() {
        let survivor =
            |broker, end| without_numbers(&format!("broker {broker} has the records before offset {end}"));
        assert_ne!(survivor(2, 100), survivor(3, 100));
        assert_eq!(survivor(2, 100), survivor(2, 101));
    }
}
