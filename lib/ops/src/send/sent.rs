//! Answers of a cluster to changes, or to their dry run.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CreatedTopic, DelegationToken, TopicPartition};
use kr_client::{Error, ErrorCode};
use kr_registry::SubjectVersion;
use kr_wire::ids::Offset;

use crate::report::Failure;
use crate::target::Target;

/// Result of sending changes.
#[derive(Debug, Default)]
pub struct Sent {
    /// Number of steps that were sent, including one with failures.
    pub steps: usize,
    /// Failures with their objects.
    pub failures: Vec<(Target, Failure)>,
    /// Topics that were created.
    pub topics: BTreeMap<String, CreatedTopic>,
    /// Versions that were registered, in that order.
    pub versions: Vec<SubjectVersion>,
    /// Subjects and versions that a request has changed, even if a later one has failed.
    pub changed: BTreeSet<Target>,
    /// New log start offsets.
    pub starts: BTreeMap<TopicPartition, Offset>,
    /// Delegation token that was created.
    pub token: Option<DelegationToken>,
    /// New expiry times of tokens by their ids, in milliseconds since 1970.
    pub expiries_ms: BTreeMap<Option<String>, i64>,
    /// Offsets that were read back, each with true if it has the new value.
    pub verified: BTreeMap<Target, bool>,
    /// False if the steps have certainly changed nothing.
    pub has_effect: bool,
    /// Objects that someone else has brought into the wanted state first. They are neither made nor failures.
    pub made_by_others: BTreeSet<Target>,
    /// Objects that failed, each with true if it is certainly unchanged.
    pub(super) failed: BTreeMap<Target, bool>,
}

impl Sent {
    /// Returns true if neither an object nor one that contains it has failed.
    pub fn is_made(&self, target: &Target) -> bool {
        !self.failed.contains_key(target) && containers(target).iter().all(|outer| self.is_made(outer))
    }

    /// Returns false if an object is certainly unchanged.
    pub(super) fn may_be_made(&self, target: &Target) -> bool {
        self.failed.get(target) != Some(&true)
            && containers(target).iter().all(|outer| self.may_be_made(outer))
    }

    /// Removes the failures with an error that the caller accepts, and returns their objects. One with an unknown outcome stays.
    pub fn accept(&mut self, code: ErrorCode) -> BTreeSet<Target> {
        self.failures
            .extract_if(.., |(_, failure)| failure.code == Some(code.0) && !failure.may_have_succeeded)
            .map(|(target, _)| target)
            .collect()
    }

    /// Removes the failures with this error of objects that were changed nevertheless.
    pub(super) fn count_as_made(&mut self, made: &BTreeSet<Target>, code: ErrorCode) {
        self.failures.retain(|(target, failure)| failure.code != Some(code.0) || !made.contains(target));
        self.failed.retain(|target, _| !made.contains(target));
    }

    /// Marks the selected failures as having an unknown outcome.
    pub(super) fn count_as_unknown(&mut self, is_selected: impl Fn(&Failure) -> bool) {
        for (target, failure) in self.failures.iter_mut().filter(|(_, failure)| is_selected(failure)) {
            failure.may_have_succeeded = true;
            self.failed.insert(target.clone(), false);
        }
    }

    /// Returns the objects that have failed with this error.
    pub(super) fn failed_with(&self, code: ErrorCode) -> BTreeSet<Target> {
        let failures = self.failures.iter().filter(|(_, failure)| failure.code == Some(code.0));
        failures.map(|(target, _)| target.clone()).collect()
    }

    /// Records that an object with this name has failed.
    pub(super) fn fail(&mut self, target: Target, name: String, error: &Error) {
        let may_have_succeeded = error.may_have_been_done();
        self.add_failure(target, Failure { may_have_succeeded, ..Failure::of(name, error) });
    }

    pub(super) fn add_failure(&mut self, target: Target, failure: Failure) {
        self.failed.insert(target.clone(), !failure.is_unknown_outcome());
        self.failures.push((target, failure));
    }

    /// Records the failures among results, and returns the others.
    pub(super) fn values<K: ToString, T>(
        &mut self,
        results: impl IntoIterator<Item = (K, Result<T, Error>)>,
        target: impl Fn(K) -> Target,
    ) -> Vec<(K, T)> {
        let mut values = Vec::new();
        for (key, result) in results {
            match result {
                Ok(value) => values.push((key, value)),
                Err(error) => {
                    let name = key.to_string();
                    self.fail(target(key), name, &error);
                }
            }
        }
        values
    }

    /// Records the failures among results.
    pub(super) fn record<K: ToString>(
        &mut self,
        results: impl IntoIterator<Item = (K, Result<(), Error>)>,
        target: impl Fn(K) -> Target,
    ) {
        self.values(results, target);
    }
}

/// Returns the objects whose failure is also that of this one.
fn containers(target: &Target) -> Vec<Target> {
    match target {
        Target::Partition(partition) => vec![Target::Topic(partition.topic.to_string())],
        Target::Replica(_, broker) => vec![Target::Node(*broker)],
        Target::Offset(group, partition) => {
            vec![Target::Group(group.clone()), Target::Partition(partition.clone())]
        }
        _ => Vec::new(),
    }
}
