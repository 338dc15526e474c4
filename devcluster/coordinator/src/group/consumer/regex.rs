//! Subscriptions by regular expression, which the broker resolves instead of the client (KIP-848).

use std::cell::LazyCell;
use std::sync::Arc;

use kr_kafka::re2;
use kr_maps::SharedMap;
use kr_wire::error_code::ErrorCode;

use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::modern::Refusal;

/// Checks that a pattern is valid.
pub(super) fn check(pattern: &str) -> Result<(), Refusal> {
    re2::check(pattern).map_err(|error| {
        let message = format!("subscribed topic regex {pattern:?} is invalid: {error}");
        Refusal::new(ErrorCode::INVALID_REGULAR_EXPRESSION, message)
    })
}

/// Topics whose whole name matches a pattern, whether a member may describe them or not.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MatchingTopics {
    /// Version of the cluster metadata that `names` belongs to. `None` before the first update.
    version: Option<i64>,
    names: SharedMap<Arc<str>, ()>,
}

impl MatchingTopics {
    /// Returns the names in ascending order.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.names.keys().map(Arc::as_ref)
    }

    /// Follows the topics that were created or deleted since the last update with the same pattern. An invalid pattern,
    /// which can only come from a record, matches nothing.
    pub(super) fn update(&mut self, pattern: &str, cluster: &ClusterMetadata) {
        let regex = LazyCell::new(|| re2::compile(pattern).ok());
        self.update_with(cluster, |name| regex.as_ref().is_some_and(|regex| regex.is_match(name)));
    }

    fn update_with(&mut self, cluster: &ClusterMetadata, mut is_match: impl FnMut(&str) -> bool) {
        if let Some(changed) = self.version.and_then(|version| cluster.names_changed_after(version)) {
            for name in changed {
                if cluster.topic(&name).is_some() && is_match(&name) {
                    self.names.insert(name, ());
                } else {
                    self.names.remove(&name);
                }
            }
        } else {
            self.names = SharedMap::default();
            for name in cluster.topic_names().filter(|name| is_match(name)) {
                self.names.insert(Arc::clone(name), ());
            }
        }
        self.version = Some(cluster.version());
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::ops::Range;

    use kr_wire::ids::{TopicId, Uuid};
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::*;
    use crate::group::cluster_metadata::MAX_CHANGED_NAMES;

    fn matching(pattern: &str) -> Vec<String> {
        let topic = |(id, name)| (name, TopicId(Uuid::from_u128(id)), 1);
        let topics = (1..).zip(["audit", "orders", "orders.eu", "reorders"]).map(topic);
        let mut matching = MatchingTopics::default();
        matching.update(pattern, &ClusterMetadata::default().with_topics(1, topics));
        matching.names().map(str::to_owned).collect()
    }

    /// Returns the next version of a cluster, which has the topics with these numbers.
    fn with_numbers(cluster: &ClusterMetadata, numbers: Range<usize>) -> ClusterMetadata {
        let topic = |number| (format!("t{number}"), TopicId(Uuid::from_u128(number as u128)), 0);
        cluster.with_topics(cluster.version() + 1, numbers.map(topic))
    }

    /// Updates with a pattern that matches everything. Returns the number of names that were matched.
    fn count_reads(matching: &mut MatchingTopics, cluster: &ClusterMetadata) -> usize {
        let mut reads = 0;
        matching.update_with(cluster, |_| {
            reads += 1;
            true
        });
        assert_eq!(matching.names().count(), cluster.topic_names().count());
        reads
    }

    #[test]
    fn only_new_topics_are_matched_after_the_first_update() {
        let mut matching = MatchingTopics::default();
        let cluster = with_numbers(&ClusterMetadata::default(), 0..100);
        assert_eq!(count_reads(&mut matching, &cluster), 100);
        assert_eq!(count_reads(&mut matching, &cluster), 0);

        let cluster = with_numbers(&with_numbers(&cluster, 0..102), 10..103);
        assert_eq!(count_reads(&mut matching, &cluster), 3);
    }

    #[test]
    fn all_topics_are_matched_after_more_changes_than_are_kept() {
        let start = with_numbers(&ClusterMetadata::default(), 0..100);
        let mut matching = MatchingTopics::default();
        count_reads(&mut matching, &start);

        let at_limit = with_numbers(&start, 0..100 + MAX_CHANGED_NAMES);
        assert_eq!(count_reads(&mut matching.clone(), &at_limit), MAX_CHANGED_NAMES);
        for before in [&start, &at_limit] {
            let beyond_limit = with_numbers(before, 0..101 + MAX_CHANGED_NAMES);
            assert_eq!(count_reads(&mut matching.clone(), &beyond_limit), 101 + MAX_CHANGED_NAMES);
        }
    }

    #[test]
    fn matches_follow_created_deleted_and_recreated_topics() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut cluster = ClusterMetadata::default();
        let mut matching = MatchingTopics::default();
        for version in 1..1_000 {
            let mut topics = Vec::new();
            for number in 0..8 {
                // A name is absent, or has one of two ids.
                let generation = u128::from(rng.next_u32() % 3);
                if generation > 0 {
                    topics.push((format!("t{number}"), TopicId(Uuid::from_u128(number * 3 + generation)), 0));
                }
            }
            cluster = cluster.with_topics(version, topics.clone());

            if rng.next_u32() % 2 == 0 {
                matching.update("t[0-4]", &cluster);
                let expected = topics.iter().map(|(name, ..)| name.as_str()).filter(|name| *name < "t5");
                assert_eq!(matching.names().collect::<BTreeSet<_>>(), expected.collect());
            }
        }
    }

    #[test]
    fn pattern_matches_the_whole_name() {
        assert_eq!(matching("orders"), ["orders"]);
        assert_eq!(matching("orders.*"), ["orders", "orders.eu"]);
        assert_eq!(matching("audit|reorders"), ["audit", "reorders"]);
        assert_eq!(matching(r"\Qorders.eu\E"), ["orders.eu"]);
        assert_eq!(matching("(?i)AUDIT"), ["audit"]);
    }

    #[test]
    fn invalid_pattern_is_refused() {
        assert!(check("orders-[a-z]+").is_ok());
        for pattern in ["[", "*", "a)(b", "(?=orders)", "(?x)a b", "a{1001}"] {
            let refusal = check(pattern).unwrap_err();
            assert_eq!(refusal.code, ErrorCode::INVALID_REGULAR_EXPRESSION, "{pattern}");
        }
    }
}
