//! The step that copies records into topics, and the configs with which a target would change or delete them.

use kr_client::safety::Operation;
use kr_text::count::counted;
use kr_text::local_time::show_time;
use kr_text::size::human_bytes;

use super::verdict::{Review, Step};
use crate::change::{CopiedTopic, PartitionCounts, RecordCopy, SkippedRecords, SupersededSchema};
use crate::finding::{Finding, Loss, Mistake};
use crate::topic::retention::{COMPACTION_DELAYS, Retention, TopicConfigs, UNLIMITED, has_policy, limit};

/// Configs that decide which records a topic accepts and keeps.
pub const RETAINING_CONFIGS: [&str; 5] =
    ["cleanup.policy", "max.message.bytes", "message.timestamp.type", "retention.bytes", "retention.ms"];

/// Configs that limit the age of a new record; the second was replaced by the first in Kafka 3.6.
const AGE_LIMITS: [&str; 2] = ["message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"];

/// Describes the copy of records and committed offsets. Reports records that the target would lose or groups would
/// skip, offsets that are replaced, and schemas that may be outdated.
pub(super) fn copy(copy: &RecordCopy, review: &mut Review) -> Step {
    let action = format!("copy {}", counted(copy.topics.len(), "topic"));
    let mut step = Step::new(action, Operation::PRODUCE);

    let mut losses = Vec::new();
    let mut deletions = Vec::new();
    for topic in &copy.topics {
        let after = if topic.has_other_records { ", after the records that it has" } else { "" };
        step.effects.push(format!("{} gets up to {}{after}", topic.name, counted(topic.offsets, "record")));
        step.targets.push(topic.name.clone());
        if topic.offsets > 0 {
            losses.extend(losses_of(topic, copy.now_ms));
        }
        if topic.missed_tombstones > 0 {
            deletions.push(Finding::note(describe_missed_tombstones(&topic.name, topic.missed_tombstones)));
        }
    }

    for (group, replaces) in &copy.groups {
        let instead = if *replaces { ", instead of those that it has" } else { "" };
        let skipped: u64 =
            copy.skips.iter().filter(|skip| skip.group == *group).map(|skip| skip.records).sum();
        let skips =
            if skipped > 0 { format!(", and skips {}", counted(skipped, "record")) } else { String::new() };
        step.effects.push(format!("group {group} gets the offsets of the source{instead}{skips}"));
        step.targets.push(group.clone());
    }
    if !copy.groups.is_empty() {
        step.operations.push(Operation::GROUP_OFFSETS_SET);
    }

    let replaced = copy.groups.iter().filter(|(_, replaces)| **replaces);
    let appends = copy.topics.iter().any(|topic| topic.has_other_records);
    let skips_unread = copy.skips.iter().any(|skip| skip.has_offset);
    if skips_unread || copy.follows_source {
        step.effects.push("a script without --yes makes no change that needs a confirmation".to_owned());
        step = step.requested(review);
    }
    step.only_adds =
        !appends && losses.is_empty() && deletions.is_empty() && copy.superseded_schemas.is_empty();
    review.report(losses);
    review.report(deletions);
    review.report(replaced.map(|(group, _)| {
        Finding::consequence(
            Loss::SideEffect,
            format!("the offsets that group \"{group}\" has in the target are replaced"),
        )
    }));
    review.report(copy.skips.iter().map(skip));
    review.report(copy.superseded_schemas.iter().map(describe_superseded).map(Finding::note));
    step
}

fn skip(SkippedRecords { group, topic, records, has_offset }: &SkippedRecords) -> Finding {
    let effect = if *has_offset {
        format!("skips {}", counted(*records, "unread record"))
    } else {
        format!("starts after {}", counted(*records, "record"))
    };
    let text = format!("group \"{group}\" {effect} in {topic} that this copy has not written");
    if *has_offset { Finding::consequence(Loss::UnreadRecords, text) } else { Finding::note(text) }
}

/// Describes the change of a subject's latest schema.
pub fn describe_superseded(superseded: &SupersededSchema) -> String {
    let SupersededSchema { subject, version, source_version, was_deleted } = superseded;
    let doubt = if *was_deleted {
        "the target has deleted it".to_owned()
    } else {
        format!("it may be older than version {version} of the target")
    };
    format!(
        "version {source_version} of the source becomes the latest schema of subject \"{subject}\", although {doubt}; \
         producers that use the latest schema switch to it"
    )
}

/// Describes the tombstones that a copy adds to a topic.
pub fn describe_missed_tombstones(topic: &str, count: usize) -> String {
    format!(
        "{topic} gets {} that compaction has already removed from the source",
        counted(count, "tombstone")
    )
}

/// Returns true if even the newest record of an archived topic is past the retention of its target.
fn is_overdue_as_a_whole(topic: &CopiedTopic, now_ms: i64) -> bool {
    let retention = Retention::of(&topic.target_configs);
    !replaces_timestamps(&topic.target_configs)
        && topic.newest_ms.is_some_and(|ms| retention.is_overdue(ms, now_ms))
}

/// Returns true if an existing target keeps less than its source, and would at once delete a record. A new topic has the
/// retention of its source, or the one that the user has asked for.
fn expires_kept_records(topic: &CopiedTopic, now_ms: i64) -> bool {
    let key = "retention.ms";
    let limits = limit(&topic.target_configs, key).zip(source_limit(topic, key));
    let is_overdue = |oldest_ms| loss_by_age(&topic.target_configs, oldest_ms, now_ms).is_some();
    !topic.is_new
        && limits.is_some_and(|(target, source)| target < source)
        && topic.oldest_ms.is_some_and(is_overdue)
}

fn replaces_timestamps(configs: &TopicConfigs) -> bool {
    configs.get("message.timestamp.type").is_some_and(|kind| kind == "LogAppendTime")
}

/// Describes how the target would change, reject or delete the copied records.
fn losses_of(topic: &CopiedTopic, now_ms: i64) -> Vec<Finding> {
    let CopiedTopic { name, target_configs, .. } = topic;
    let mut losses = Vec::new();
    losses.extend(loss_by_timestamps(topic, now_ms));
    let may_delete = has_policy(target_configs, "delete") != Some(false);
    if may_delete {
        losses.extend(loss_by_retention_time(topic, now_ms));
        losses.extend(loss_by_retention_size(topic));
    }
    losses.extend(loss_by_compaction(topic));
    losses.extend(losses_by_compaction_delays(topic));
    losses.extend(loss_by_message_size(topic));

    // A target that keeps records as long as the source deletes none that the source would keep.
    let keeps_as_long = |loss: &ConfigEffect| {
        loss.key == "retention.ms"
            && !is_overdue_as_a_whole(topic, now_ms)
            && has_policy(&topic.source_configs, "delete") == Some(true)
            && limit(&topic.source_configs, loss.key)
                .zip(limit(target_configs, loss.key))
                .is_some_and(|(source, target)| target >= source)
    };
    let finding = |loss: &ConfigEffect| {
        let text = loss.describe(name, target_configs);
        if loss.key == "retention.ms" && expires_kept_records(topic, now_ms) {
            Finding::mistake(Mistake::ExpiredRecord, text)
                .hint("raise the retention of the target, or copy only newer records with --offset TIME")
        } else if keeps_as_long(loss) {
            Finding::note(text)
        } else {
            Finding::consequence(Loss::Records, text)
        }
    };
    let mut findings: Vec<Finding> = losses.iter().map(finding).collect();
    findings.extend(topic.misplaced_keys.map(|counts| misplaced_keys(name, counts)));

    // Every topic has this config, so it is missing only if the configs could not be read.
    if !target_configs.contains_key("retention.ms") {
        let text = format!(
            "cannot read the configs of {name} in the target, which may change or delete the records"
        );
        findings.push(Finding::consequence(Loss::Unchecked, text));
    }
    findings
}

fn misplaced_keys(topic: &str, PartitionCounts { source, target }: PartitionCounts) -> Finding {
    let text = format!(
        "topic \"{topic}\" has {target} partitions, and its source {source}: producers will put the same keys into other \
         partitions"
    );
    Finding::consequence(Loss::KeyPlacement, text)
}

/// Effect of a config of the target on the copied records, with the value that prevents it.
struct ConfigEffect {
    effect: String,
    key: &'static str,
    safe_value: String,
}

impl ConfigEffect {
    fn new(effect: impl Into<String>, key: &'static str, safe_value: impl ToString) -> Self {
        Self { effect: effect.into(), key, safe_value: safe_value.to_string() }
    }

    fn describe(&self, topic: &str, configs: &TopicConfigs) -> String {
        let Self { effect, key, safe_value } = self;
        format!("{topic} {effect} ({key}={}); {key}={safe_value} prevents that", configs[*key])
    }
}

fn loss_by_timestamps(topic: &CopiedTopic, now_ms: i64) -> Option<ConfigEffect> {
    if replaces_timestamps(&topic.target_configs) {
        let effect = "replaces the timestamps with the time of the copy";
        return Some(ConfigEffect::new(effect, "message.timestamp.type", "CreateTime"));
    }

    let oldest_ms = topic.oldest_ms?;
    let key = AGE_LIMITS
        .into_iter()
        .find(|key| is_exceeded_in_target(topic, key, now_ms.saturating_sub(oldest_ms)))?;
    Some(ConfigEffect::new(
        format!("rejects old records, such as those from {}", show_time(oldest_ms)),
        key,
        i64::MAX,
    ))
}

fn loss_by_age(configs: &TopicConfigs, oldest_ms: i64, now_ms: i64) -> Option<ConfigEffect> {
    if replaces_timestamps(configs) || !Retention::of(configs).is_overdue(oldest_ms, now_ms) {
        return None;
    }
    let effect = format!("will soon delete old records, such as those from {}", show_time(oldest_ms));
    Some(ConfigEffect::new(effect, "retention.ms", "-1"))
}

fn loss_by_retention_time(topic: &CopiedTopic, now_ms: i64) -> Option<ConfigEffect> {
    if let Some(oldest_ms) = topic.oldest_ms
        && let Some(loss) = loss_by_age(&topic.target_configs, oldest_ms, now_ms)
    {
        return Some(loss);
    }

    let key = "retention.ms";
    let target_ms = limit(&topic.target_configs, key)?;
    let source_ms = source_limit(topic, key)?;
    (target_ms < source_ms).then(|| ConfigEffect::new("deletes records earlier than the source", key, "-1"))
}

/// Returns a retention limit of the source. It has no effect if the source only compacts.
fn source_limit(topic: &CopiedTopic, key: &str) -> Option<i64> {
    let configured = limit(&topic.source_configs, key)?;
    let never_deletes = has_policy(&topic.source_configs, "delete") == Some(false);
    Some(if never_deletes { UNLIMITED } else { configured })
}

fn loss_by_retention_size(topic: &CopiedTopic) -> Option<ConfigEffect> {
    let key = "retention.bytes";
    let target_bytes = limit(&topic.target_configs, key)?;
    let larger = if topic.restored_bytes.is_some_and(|bytes| target_bytes < bytes) {
        "archive has"
    } else if source_limit(topic, key).is_some_and(|bytes| target_bytes < bytes) {
        "source"
    } else {
        return None;
    };

    let size = human_bytes(target_bytes.unsigned_abs());
    Some(ConfigEffect::new(format!("keeps only {size} per partition, less than the {larger}"), key, "-1"))
}

fn loss_by_compaction(topic: &CopiedTopic) -> Option<ConfigEffect> {
    let only_target_compacts = has_policy(&topic.target_configs, "compact") == Some(true)
        && has_policy(&topic.source_configs, "compact") == Some(false);
    let effect = "keeps only the newest record of each key, unlike the source";
    only_target_compacts.then(|| ConfigEffect::new(effect, "cleanup.policy", "delete"))
}

fn losses_by_compaction_delays(topic: &CopiedTopic) -> Vec<ConfigEffect> {
    let compacts = |configs| has_policy(configs, "compact") == Some(true);
    if !compacts(&topic.source_configs) || !compacts(&topic.target_configs) {
        return Vec::new();
    }

    let shorter_delay = |key| {
        let source_ms = limit(&topic.source_configs, key)?;
        let effect = "compacts records earlier than the source";
        is_exceeded_in_target(topic, key, source_ms).then(|| ConfigEffect::new(effect, key, source_ms))
    };
    COMPACTION_DELAYS.into_iter().filter_map(shorter_delay).collect()
}

fn loss_by_message_size(topic: &CopiedTopic) -> Option<ConfigEffect> {
    let key = "max.message.bytes";
    let source_bytes = limit(&topic.source_configs, key)?;
    is_exceeded_in_target(topic, key, source_bytes)
        .then(|| ConfigEffect::new("rejects large records that the source accepts", key, source_bytes))
}

/// Returns true if the target is known to have a limit below this value.
fn is_exceeded_in_target(topic: &CopiedTopic, key: &str, value: i64) -> bool {
    limit(&topic.target_configs, key).is_some_and(|max| value > max)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: i64 = 86_400_000;

    /// Returns the keys that the warnings name, for a source whose oldest record is two days old.
    fn warned_keys(changed: &[(&str, &str)]) -> Vec<String> {
        let usual = [
            ("cleanup.policy", "delete"),
            ("max.message.bytes", "1000"),
            ("message.timestamp.type", "CreateTime"),
            ("retention.bytes", "-1"),
            ("retention.ms", "604800000"),
        ];
        let configs = |more: &[(&str, &str)]| {
            usual.iter().chain(more).map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
        };
        let topic = CopiedTopic {
            name: "t".to_owned(),
            offsets: 1,
            is_new: false,
            has_other_records: false,
            oldest_ms: Some(8 * DAY),
            newest_ms: None,
            missed_tombstones: 0,
            misplaced_keys: None,
            restored_bytes: None,
            source_configs: configs(&[]),
            target_configs: configs(changed),
        };
        let key =
            |text: String| text.rsplit("; ").next().and_then(|end| end.split('=').next()).unwrap().to_owned();
        losses_of(&topic, 10 * DAY).into_iter().map(|finding| key(finding.text)).collect()
    }

    #[test]
    fn each_config_that_changes_or_deletes_records_is_named() {
        for (key, value) in [
            ("cleanup.policy", "compact,delete"),
            ("max.message.bytes", "999"),
            ("message.timestamp.type", "LogAppendTime"),
            ("message.timestamp.before.max.ms", "86400000"),
            ("retention.bytes", "5000"),
            ("retention.ms", "86400000"),
            ("retention.ms", "259200000"),
        ] {
            assert_eq!(warned_keys(&[(key, value)]), [key]);
        }
    }

    #[test]
    fn overdue_records_of_a_backup_are_a_loss_only_if_the_source_would_keep_them_or_none_stays() {
        let restore = |source_days: i64, newest_day: i64, is_new: bool| {
            let configs = |days: i64| {
                [
                    ("cleanup.policy".to_owned(), "delete".to_owned()),
                    ("retention.ms".to_owned(), (days * DAY).to_string()),
                ]
                .into()
            };
            let topic = CopiedTopic {
                name: "t".to_owned(),
                offsets: 1,
                is_new,
                has_other_records: false,
                oldest_ms: Some(0),
                newest_ms: Some(newest_day * DAY),
                missed_tombstones: 0,
                misplaced_keys: None,
                restored_bytes: Some(100),
                source_configs: configs(source_days),
                target_configs: configs(7),
            };
            losses_of(&topic, 10 * DAY)[0].kind.name()
        };

        let into_new = [restore(7, 9, true), restore(30, 9, true), restore(7, 1, true)];
        assert_eq!(into_new, ["note", "consequence", "consequence"]);
        let into_existing = [restore(7, 9, false), restore(8, 9, false), restore(30, 9, false)];
        assert_eq!(into_existing, ["note", "mistake", "mistake"]);
    }

    #[test]
    fn compacted_target_is_a_loss_only_if_it_compacts_earlier() {
        let configs = |delay: &str| {
            let pairs =
                [("cleanup.policy", "compact"), ("retention.ms", "1"), ("delete.retention.ms", delay)];
            pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).into()
        };
        for (delay, count) in [("999", 1), ("1000", 0), ("1001", 0)] {
            let topic = CopiedTopic {
                name: "t".to_owned(),
                offsets: 1,
                is_new: false,
                has_other_records: false,
                oldest_ms: Some(0),
                newest_ms: None,
                missed_tombstones: 0,
                misplaced_keys: None,
                restored_bytes: None,
                source_configs: configs("1000"),
                target_configs: configs(delay),
            };
            assert_eq!(losses_of(&topic, 10 * DAY).len(), count, "{delay}");
        }
    }

    #[test]
    fn target_that_keeps_as_much_as_the_source_has_no_warning() {
        assert_eq!(warned_keys(&[]), [""; 0]);
        assert_eq!(warned_keys(&[("retention.ms", "-1"), ("max.message.bytes", "2000")]), [""; 0]);
    }
}
