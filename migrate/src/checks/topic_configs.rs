//! Validates topic configs by the rules of Kafka 3.9, which runs the migration, rather than those of 4.0.
//!
//! In both modes, brokers read the configs of their topics at startup and exit on an invalid value. Unknown keys are
//! ignored until the topic is altered.

use kr_kafka::configs;
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::java;

use super::{Check, Facts, Input, Rule};
use crate::timeline::Step;

/// Smallest `segment.bytes` of Kafka 3.9: the overhead of one record.
const MIN_SEGMENT_BYTES: i64 = 14;
/// Smallest `segment.bytes` of Kafka 4.0.
const MIN_SEGMENT_BYTES_4: i64 = 1 << 20;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "T16",
        severity: Severity::Warning,
        title: "unknown configuration keys of topics: the next change of the topic is rejected",
        fix: "remove these configs from the topics",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::ZooKeeper],
            reference: "ControllerConfigurationValidator",
            judge: unknown_keys,
            problem: "A topic has a config that KRaft does not know. Its next config change would fail.",
            sentence: "Topic {name} sets {key}",
        },
    },
    Check {
        id: "T17",
        severity: Severity::Warning,
        title: "segment.bytes below 1 MiB, which Kafka 4.0 rejects",
        fix: "increase it before you upgrade to 4.0",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::ZooKeeper],
            reference: "KIP-1030",
            judge: segments,
            problem: "Kafka 4.0 rejects segments smaller than 1 MiB.",
            sentence: "Topic {name} sets {evidence}",
        },
    },
    Check {
        id: "T20",
        severity: Severity::Blocker,
        title: "invalid configuration values of topics: brokers that have the topic fail to start",
        fix: "correct or remove the value before you restart a broker",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "LogConfig, ThrottledReplicaListValidator",
            judge: bad_values,
            problem: "A topic's config can keep its brokers from starting again.",
            sentence: "Topic {name} has a config that brokers can reject: {evidence}",
        },
    },
];

/// Result of validating a topic config for Kafka 3.9.
enum Verdict {
    Good,
    Unknown,
    Bad(String),
}

/// Validates a key and its value. Keys that 4.0 removed or restricted have rules of their own here.
fn judge(key: &str, value: &str) -> Verdict {
    let number = || java::parse_long(value.trim());
    let is_boolean = || ["true", "false"].contains(&value.trim().to_lowercase().as_str());
    let bad = |wanted: &str| Verdict::Bad(format!("{key}={value}, which is not {wanted}"));
    match key {
        "segment.bytes" => match number() {
            Some(MIN_SEGMENT_BYTES..=0x7fff_ffff) => Verdict::Good,
            _ => bad("a number from 14 to 2147483647"),
        },
        "message.timestamp.difference.max.ms" if number().is_some_and(|number| number >= 0) => Verdict::Good,
        "message.timestamp.difference.max.ms" => bad("a number of milliseconds"),
        "message.downconversion.enable" | "remote.storage.enable" if is_boolean() => Verdict::Good,
        "message.downconversion.enable" | "remote.storage.enable" => bad("true or false"),
        "message.format.version" if is_version(value) => Verdict::Good,
        "message.format.version" => bad("a release of Kafka"),
        _ => match configs::topic_key(key).map(|known| known.check(value)) {
            None => Verdict::Unknown,
            Some(Ok(())) => Verdict::Good,
            Some(Err(error)) => Verdict::Bad(error.to_string()),
        },
    }
}

/// Returns true for `0.10.2`, `2.8`, `3.0-IV1` and the like.
fn is_version(text: &str) -> bool {
    let (numbers, stage) =
        text.split_once("-IV").map_or((text, None), |(numbers, stage)| (numbers, Some(stage)));
    let parts: Vec<Option<u32>> = numbers.split('.').map(|part| part.parse().ok()).collect();
    let is_stage = stage.is_none_or(|stage| stage.parse::<u32>().is_ok());
    is_stage && (2..=4).contains(&parts.len()) && parts.iter().all(Option::is_some) && parts[0] <= Some(3)
}

/// Keys and values of all topics, with the name of the topic.
fn entries<'a>(facts: &Facts<'a>) -> impl Iterator<Item = (&'a String, &'a String, &'a String)> {
    let topics = facts.model().configs.topics.iter();
    topics.flat_map(|(name, config)| config.iter().flatten().map(move |(key, value)| (name, key, value)))
}

fn unknown_keys(facts: &Facts<'_>) -> Vec<Symptom> {
    let unknown = entries(facts).filter(|(_, key, value)| matches!(judge(key, value), Verdict::Unknown));
    let advice = "remove the config with `kr topic config unset -b BROKER {subject} {key}`";
    let symptom = |name, key| Symptom::of(name, format!("{key} is unknown")).with_value("key", key);
    unknown.map(|(name, key, _)| symptom(name, key).with_advice(advice)).collect()
}

fn bad_values(facts: &Facts<'_>) -> Vec<Symptom> {
    const TIERED: &str = "remote.log.storage.system.enable";
    let mut brokers = facts.broker_files().filter(|node| !node.is_unresolved(TIERED));
    let is_known = brokers.clone().next().is_some();
    let is_tiered = brokers.any(|node| node.is_true(TIERED));

    let mut found = Vec::new();
    for (name, key, value) in entries(facts) {
        if let Verdict::Bad(why) = judge(key, value) {
            found.push(Symptom::of(name, why));
        } else if key == "remote.storage.enable" && value.trim().eq_ignore_ascii_case("true") && !is_tiered {
            let symptom = Symptom::of(name, format!("{key}=true needs {TIERED}=true on the brokers"));
            found.push(if is_known { symptom } else { symptom.at(Severity::Warning) });
        }
    }
    found
}

fn segments(facts: &Facts<'_>) -> Vec<Symptom> {
    let segments = entries(facts).filter(|(_, key, _)| *key == "segment.bytes");
    let small = segments.filter(|(_, _, value)| {
        java::parse_long(value.trim())
            .is_some_and(|bytes| (MIN_SEGMENT_BYTES..MIN_SEGMENT_BYTES_4).contains(&bytes))
    });
    let advice = "run `kr topic config set -b BROKER {subject} segment.bytes=1048576`";
    small
        .map(|(name, _, value)| Symptom::of(name, format!("segment.bytes={value}")).with_advice(advice))
        .collect()
}
