//! Time and size up to which a topic keeps its records, and the configs that make it keep as much as another. Pure.

use std::collections::BTreeMap;

use kr_client::admin::list_items;

/// Effective configs of a topic, as far as they are known.
pub type TopicConfigs = BTreeMap<String, String>;

/// Config that selects retention, compaction or both.
pub const CLEANUP_POLICY: &str = "cleanup.policy";

/// Configs that limit a topic with the policy `delete`.
pub const RETENTION_LIMITS: [&str; 2] = ["retention.bytes", "retention.ms"];

/// Configs for the time for which a topic with the policy `compact` keeps tombstones and old values.
pub const COMPACTION_DELAYS: [&str; 2] = ["delete.retention.ms", "min.compaction.lag.ms"];

/// Value of [`limit`] for a config without a limit.
pub const UNLIMITED: i64 = i64::MAX;

/// Parses a limit. Kafka writes [`UNLIMITED`] as a negative number.
pub fn parse_limit(value: &str) -> Option<i64> {
    let number: i64 = value.trim().parse().ok()?;
    Some(if number < 0 { UNLIMITED } else { number })
}

/// Returns a limit, or `None` if it is unknown.
pub fn limit(configs: &TopicConfigs, key: &str) -> Option<i64> {
    parse_limit(configs.get(key)?)
}

fn limit_text(limit: i64) -> String {
    if limit == UNLIMITED { "-1".to_owned() } else { limit.to_string() }
}

/// Returns true if a topic has a cleanup policy, or `None` if that is unknown.
pub fn has_policy(configs: &TopicConfigs, policy: &str) -> Option<bool> {
    configs.get(CLEANUP_POLICY).map(|policies| list_items(policies).any(|item| item == policy))
}

/// Limits at which a partition deletes its oldest segments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// Maximum age, or [`UNLIMITED`].
    pub ms: i64,
    /// Maximum size, or [`UNLIMITED`].
    pub bytes: i64,
}

impl Retention {
    /// Returns the retention of a topic. A limit that is unknown explains no deletion, so it counts as unlimited.
    pub fn of(configs: &TopicConfigs) -> Self {
        if has_policy(configs, "delete") == Some(false) {
            return Self { ms: UNLIMITED, bytes: UNLIMITED };
        }
        Self {
            ms: limit(configs, "retention.ms").unwrap_or(UNLIMITED),
            bytes: limit(configs, "retention.bytes").unwrap_or(UNLIMITED),
        }
    }

    /// Returns true if a record is old enough to be deleted. Both times are milliseconds since 1970.
    pub fn is_overdue(self, timestamp_ms: i64, now_ms: i64) -> bool {
        now_ms.saturating_sub(timestamp_ms) > self.ms
    }

    /// Returns true if a partition of this size has reached the limit. Retention never leaves less than that.
    pub fn is_filled_by(self, bytes: u64) -> bool {
        bytes >= self.bytes.unsigned_abs()
    }
}

/// Returns the configs with which `target` deletes nothing earlier than `source`. They never make it keep less than it does.
/// Configs that either side lacks are not compared.
pub fn configs_to_keep_as_much(target: &TopicConfigs, source: &TopicConfigs) -> TopicConfigs {
    let target_deletes = has_policy(target, "delete").unwrap_or(true);
    let target_compacts = has_policy(target, "compact").unwrap_or(false);
    let source_deletes = has_policy(source, "delete").unwrap_or(target_deletes);
    let source_compacts = has_policy(source, "compact").unwrap_or(target_compacts);

    let mut changes = TopicConfigs::new();
    let ends_compaction = target_compacts && !source_compacts;
    if ends_compaction {
        changes.insert(CLEANUP_POLICY.to_owned(), "delete".to_owned());
    }

    let known_limits = |key| limit(target, key).zip(limit(source, key));
    if target_deletes || ends_compaction {
        for key in RETENTION_LIMITS {
            let Some((own, of_source)) = known_limits(key) else { continue };
            // If either topic did not delete by retention so far, the target must not start to.
            let needed = if target_deletes && source_deletes { of_source } else { UNLIMITED };
            if own < needed {
                changes.insert(key.to_owned(), limit_text(needed));
            }
        }
    }

    if target_compacts && source_compacts {
        for key in COMPACTION_DELAYS {
            let Some((own, of_source)) = known_limits(key) else { continue };
            if own < of_source {
                changes.insert(key.to_owned(), of_source.to_string());
            }
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns default configs with these changes.
    fn configs(changes: &str) -> TopicConfigs {
        let defaults = "cleanup.policy=delete retention.ms=7 retention.bytes=-1 delete.retention.ms=1";
        let pairs = defaults.split(' ').chain(changes.split(' ')).filter_map(|pair| pair.split_once('='));
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn target_is_only_ever_changed_to_keep_more() {
        for (target, source, expected) in [
            ("", "", ""),
            ("", "retention.ms=30", "retention.ms=30"),
            ("", "retention.ms=-1", "retention.ms=-1"),
            ("retention.ms=30", "", ""),
            ("retention.ms=-1", "retention.bytes=5", ""),
            ("retention.bytes=5", "retention.ms=1", "retention.bytes=-1"),
            ("", "cleanup.policy=compact", "retention.ms=-1"),
            ("", "cleanup.policy=compact,delete", ""),
            ("cleanup.policy=compact,delete", "", "cleanup.policy=delete"),
            ("cleanup.policy=compact", "", "cleanup.policy=delete retention.ms=-1"),
            ("cleanup.policy=compact", "cleanup.policy=compact retention.ms=30", ""),
            (
                "cleanup.policy=compact",
                "cleanup.policy=compact delete.retention.ms=2",
                "delete.retention.ms=2",
            ),
            ("", "delete.retention.ms=2", ""),
        ] {
            let changes = configs_to_keep_as_much(&configs(target), &configs(source));
            let changes: Vec<_> = changes.iter().map(|(key, value)| format!("{key}={value}")).collect();
            assert_eq!(changes.join(" "), expected, "{target} | {source}");
        }
    }

    #[test]
    fn only_the_policy_delete_makes_records_overdue() {
        assert!(Retention::of(&configs("")).is_overdue(2, 10));
        assert!(!Retention::of(&configs("")).is_overdue(3, 10));
        assert!(!Retention::of(&configs("cleanup.policy=compact")).is_overdue(2, 10));
        assert!(!Retention::of(&TopicConfigs::new()).is_overdue(2, 10));
    }
}
