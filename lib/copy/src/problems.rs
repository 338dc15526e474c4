//! Reasons why a copy fails, each with its cause and the part of the source that it concerns.
//!
//! Decisions use the cause and the part. The text is only for the user.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_ops::report::Failure;
use serde::{Deserialize, Serialize};

use crate::losses::Loss;

/// Part of a source that a problem concerns. An archive stores it, so that a restore of a part reports only its problems.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Affected {
    Topic(String),
    Partition(String, i32),
    Group(String),
    /// Groups whose ids are unknown.
    Groups,
}

impl Affected {
    /// Returns the topic to which the part belongs.
    pub fn topic(&self) -> Option<&str> {
        match self {
            Self::Topic(name) | Self::Partition(name, _) => Some(name),
            Self::Group(_) | Self::Groups => None,
        }
    }
}

impl From<&TopicPartition> for Affected {
    fn from(partition: &TopicPartition) -> Self {
        Self::Partition(partition.topic.to_string(), partition.partition.0)
    }
}

/// Reason why a copy fails.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    /// Entry of the report.
    pub failure: Failure,
    /// Absent for an error, a refusal, or a difference that a comparison has found.
    pub loss: Option<Box<Loss>>,
    /// Absent if the problem may concern everything.
    pub part: Option<Affected>,
}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        Self { failure, loss: None, part: None }
    }
}

impl From<Loss> for Problem {
    fn from(loss: Loss) -> Self {
        Self { failure: loss.describe(), loss: Some(Box::new(loss)), part: None }
    }
}

impl Problem {
    /// Replaces the advice.
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { failure: self.failure.hint(hint), ..self }
    }

    /// Returns true if the problem may concern a part that passes a test.
    pub fn may_concern(&self, test: impl Fn(&Affected) -> bool) -> bool {
        self.part.as_ref().is_none_or(test)
    }
}

/// Problems of a run, in the order in which they were found.
#[derive(Clone, Debug, Default)]
pub(crate) struct Problems(Vec<Problem>);

impl Problems {
    /// Adds a problem, unless it is a loss that is already known.
    pub fn push(&mut self, problem: impl Into<Problem>) {
        let problem = problem.into();
        if problem.loss.as_deref().is_none_or(|loss| !self.has(loss)) {
            self.0.push(problem);
        }
    }

    /// Adds a problem that concerns only one part of the source.
    pub fn push_for(&mut self, part: Affected, problem: impl Into<Problem>) {
        self.push(Problem { part: Some(part), ..problem.into() });
    }

    pub fn extend(&mut self, problems: impl IntoIterator<Item = impl Into<Problem>>) {
        problems.into_iter().for_each(|problem| self.push(problem));
    }

    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.0.iter()
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Problem> {
        self.0.iter_mut()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn has(&self, loss: &Loss) -> bool {
        self.0.iter().any(|problem| problem.loss.as_deref() == Some(loss))
    }

    /// Returns the parts that are known to have a problem.
    pub fn parts(&self) -> impl Iterator<Item = &Affected> {
        self.0.iter().filter_map(|problem| problem.part.as_ref())
    }

    /// Removes the problems that concern only a part that fails a test.
    pub fn retain_parts(&mut self, test: impl Fn(&Affected) -> bool) {
        self.0.retain(|problem| problem.may_concern(&test));
    }

    /// Returns the entries of the report. A line that many partitions share appears once.
    pub fn to_failures(&self) -> Vec<Failure> {
        let mut lines = BTreeSet::new();
        let mut failures = Vec::new();
        for Problem { failure, part, .. } in &self.0 {
            let is_of_partition = matches!(part, Some(Affected::Partition(..)));
            if !is_of_partition || lines.insert(&failure.message) {
                failures.push(failure.clone());
            }
        }
        failures
    }
}

#[cfg(test)]
mod tests {
    use kr_ops::error::Kind;

    use super::*;
    use crate::contents::partition_of;

    #[test]
    fn loss_is_reported_once_whatever_its_advice() {
        let truncated = |offset| Loss::SourceTruncated { partition: partition_of("t", 0), offset };
        let mut problems = Problems::default();

        problems.push(Problem::from(truncated(5)).hint("first"));
        problems.extend([truncated(5), truncated(7)]);

        let failures = problems.to_failures();
        assert_eq!((failures.len(), failures[0].hint.as_deref()), (2, Some("first")));
        assert!(failures.iter().all(|failure| failure.kind == Kind::Condition));
    }

    #[test]
    fn shared_error_is_reported_once_and_stays_while_one_of_its_topics_does() {
        let mut problems = Problems::default();
        for topic in ["a", "b"] {
            problems.push_for((&partition_of(topic, 0)).into(), Failure::new("TIMEOUT", topic, "timed out"));
        }
        assert_eq!(problems.to_failures().len(), 1);

        problems.retain_parts(|part| part.topic() != Some("a"));

        assert_eq!(problems.to_failures()[0].target, "b");
    }
}
