//! Validation of configs: known keys, valid values, and combinations of keys.
//!
//! The controller validates configs of topics, groups and client metrics. Brokers validate their own dynamic configs
//! before they forward the request.

use std::collections::BTreeMap;

use kr_kafka::configs::{
    CLIENT_METRICS_KEYS, GROUP_KEYS, InvalidValue, Key, Kind, Rule, Update, broker_key, list, listener_key,
    topic_key,
};
use kr_wire::error_code::ErrorCode;

use super::Scope;
use crate::refusal::Refusal;

/// Checks a value as Kafka parses it: booleans in any case, and lists without empty elements.
fn check(key: &Key, value: &str) -> Result<(), InvalidValue> {
    let has_gap = !value.trim().is_empty() && value.split(',').any(|element| element.trim().is_empty());
    match (key.kind, key.rule) {
        (Kind::Boolean, _) => key.check(&value.to_ascii_lowercase()),
        (Kind::List, rule) if has_gap && rule != Rule::ThrottledReplicas => {
            Err(InvalidValue::because(format!("the list {} has an empty element", key.name)))
        }
        _ => key.check(value),
    }
}

/// Validates all configs of a topic after a change.
///
/// # Errors
/// The first unknown key or invalid value.
pub fn validate_topic(values: &BTreeMap<String, String>, scope: &Scope<'_>) -> Result<(), InvalidValue> {
    for (name, value) in values {
        let unknown = || InvalidValue::because(format!("Unknown topic config name: {name}"));
        check(topic_key(name).ok_or_else(unknown)?, value)?;
    }

    let effective = |key: &str| match values.get(key) {
        Some(own) => own.trim().parse::<i64>().ok(),
        None => scope.topic_default(key).trim().parse().ok(),
    };
    if let (Some(min), Some(max)) = (effective("min.compaction.lag.ms"), effective("max.compaction.lag.ms"))
        && min > max
    {
        return Err(InvalidValue::because(format!(
            "conflict topic config setting min.compaction.lag.ms ({min}) > max.compaction.lag.ms ({max})"
        )));
    }
    Ok(())
}

/// Validates all configs of a group after a change (Kafka: `GroupConfig.validate`). Most values have limits in the
/// broker configs.
///
/// # Errors
/// The first unknown key or invalid value.
pub fn validate_group(values: &BTreeMap<String, String>, scope: &Scope<'_>) -> Result<(), InvalidValue> {
    for (name, value) in values {
        let unknown = || InvalidValue::because(format!("Unknown group config name: {name}"));
        check(GROUP_KEYS.iter().find(|key| key.name == name).ok_or_else(unknown)?, value)?;
    }

    check_group_limits(values, scope)?;
    check_heartbeat_intervals(values, scope)?;

    let tags: Vec<&str> =
        list(values.get("streams.rack.aware.assignment.tags").map_or("", String::as_str)).collect();
    let has_duplicate = tags.iter().enumerate().any(|(index, tag)| tags[..index].contains(tag));
    if has_duplicate {
        let reason = "streams.rack.aware.assignment.tags must not contain duplicate tag keys.";
        return Err(InvalidValue::because(reason));
    }
    if values.get("errors.deadletterqueue.topic.name").is_some_and(|topic| topic.starts_with("__")) {
        let reason = "errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'";
        return Err(InvalidValue::because(reason));
    }
    Ok(())
}

/// Checks the numeric configs of a group against their limits in the broker configs.
fn check_group_limits(values: &BTreeMap<String, String>, scope: &Scope<'_>) -> Result<(), InvalidValue> {
    for name in BOUNDED {
        let Some(value) = number(values, name) else { continue };
        // For example, the minimum of `consumer.session.timeout.ms` is `group.consumer.min.session.timeout.ms`.
        let (protocol, rest) = name.split_once('.').unwrap_or((name, ""));
        let min = scope.broker_i64(&format!("group.{protocol}.min.{rest}"));
        let max = scope.broker_i64(&format!("group.{protocol}.max.{rest}"));
        if !(min..=max).contains(&value) {
            let reason = format!("{name} must be in the range {min} to {max} inclusive.");
            return Err(InvalidValue::because(reason));
        }
    }

    let max_standbys = scope.broker_i64("group.streams.max.standby.replicas");
    if number(values, "streams.num.standby.replicas").is_some_and(|value| value > max_standbys) {
        let reason = format!("streams.num.standby.replicas must be less than or equal to {max_standbys}");
        return Err(InvalidValue::because(reason));
    }
    Ok(())
}

/// Checks that the heartbeat interval of each protocol is below its session timeout.
fn check_heartbeat_intervals(
    values: &BTreeMap<String, String>,
    scope: &Scope<'_>,
) -> Result<(), InvalidValue> {
    for protocol in ["consumer", "share", "streams"] {
        let session = format!("{protocol}.session.timeout.ms");
        let heartbeat = format!("{protocol}.heartbeat.interval.ms");
        if number(values, &session).is_none() && number(values, &heartbeat).is_none() {
            continue;
        }
        // If the group sets only one of the two, the other has the value of the broker.
        let effective =
            |name: &str| number(values, name).unwrap_or_else(|| scope.broker_i64(&format!("group.{name}")));
        if effective(&session) <= effective(&heartbeat) {
            return Err(InvalidValue::because(format!("{session} must be greater than {heartbeat}")));
        }
    }
    Ok(())
}

/// Returns the value of a config if it is set and is an integer.
fn number(values: &BTreeMap<String, String>, name: &str) -> Option<i64> {
    values.get(name)?.trim().parse().ok()
}

/// Group keys with a minimum and a maximum in the broker configs. For example, `consumer.session.timeout.ms` is limited
/// by `group.consumer.min.session.timeout.ms` and `group.consumer.max.session.timeout.ms`.
const BOUNDED: [&str; 12] = [
    "consumer.heartbeat.interval.ms",
    "consumer.session.timeout.ms",
    "consumer.assignment.interval.ms",
    "share.heartbeat.interval.ms",
    "share.session.timeout.ms",
    "share.record.lock.duration.ms",
    "share.delivery.count.limit",
    "share.partition.max.record.locks",
    "share.assignment.interval.ms",
    "streams.heartbeat.interval.ms",
    "streams.session.timeout.ms",
    "streams.assignment.interval.ms",
];

/// Validates all configs of a client metrics subscription after a change (Kafka: `ClientMetricsConfigs`).
///
/// # Errors
/// INVALID_REQUEST for an unknown key or an interval that is out of range, INVALID_CONFIG for other invalid values.
pub fn validate_client_metrics(values: &BTreeMap<String, String>) -> Result<(), Refusal> {
    const SELECTORS: [&str; 6] = [
        "client_instance_id",
        "client_id",
        "client_software_name",
        "client_software_version",
        "client_source_address",
        "client_source_port",
    ];

    for (name, value) in values {
        let key = CLIENT_METRICS_KEYS.iter().find(|key| key.name == name);
        let unknown = format!("Unknown client metrics configuration: {name}");
        let checked = check(key.ok_or_else(|| Refusal::new(ErrorCode::INVALID_REQUEST, unknown))?, value);
        checked.map_err(|error| Refusal::new(ErrorCode::INVALID_CONFIG, error.to_string()))?;
    }

    let interval = values.get("interval.ms").and_then(|value| value.trim().parse::<i64>().ok());
    if let Some(interval) = interval.filter(|interval| !(100..=3_600_000).contains(interval)) {
        let message = format!(
            "Invalid value {interval} for interval.ms, interval must be between 100 and 3600000 (1 hour)"
        );
        return Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
    }

    for pattern in list(values.get("match").map_or("", String::as_str)) {
        let parts: Vec<&str> = pattern.split('=').map(str::trim).collect();
        if !matches!(parts[..], [selector, value] if SELECTORS.contains(&selector) && !value.is_empty()) {
            return Err(Refusal::new(
                ErrorCode::INVALID_CONFIG,
                format!("Illegal client matching pattern: {pattern}"),
            ));
        }
    }
    Ok(())
}

/// Numbers of threads. One change can at most double or halve them (Kafka: `DynamicThreadPool`).
const THREADS: [&str; 5] = [
    "num.io.threads",
    "num.network.threads",
    "num.replica.fetchers",
    "num.recovery.threads.per.data.dir",
    "background.threads",
];

/// Validates a change of a dynamic broker config, before the request is forwarded. `None` as the value deletes the key.
///
/// `cluster_wide` is true if the change applies to all brokers. `scope` contains the configs as seen by this broker.
/// Unknown keys are accepted, because they may belong to a plugin.
///
/// # Errors
/// The key requires a restart or can only be set for a single broker, or the value is invalid.
pub fn validate_broker_change(
    name: &str,
    value: Option<&str>,
    cluster_wide: bool,
    scope: &Scope<'_>,
) -> Result<(), InvalidValue> {
    let key_after_listener_prefix = listener_key(name);
    let has_listener_prefix = key_after_listener_prefix.is_some();
    let Some(key) = broker_key(key_after_listener_prefix.unwrap_or(name)) else {
        return Ok(());
    };

    let refuse = |reason: &str| Err(InvalidValue::because(format!("{reason}: [{name}]")));
    match key.update {
        Update::ReadOnly => return refuse("Cannot update these configs dynamically"),
        Update::PerBroker if cluster_wide => {
            return refuse(
                "Cannot update these configs at default cluster level, broker id must be specified",
            );
        }
        Update::PerBroker if !has_listener_prefix && SECURITY.iter().any(|part| name.starts_with(part)) => {
            return refuse(
                "These security configs can be dynamically updated only per-listener using the listener prefix",
            );
        }
        Update::PerBroker | Update::ClusterWide => {}
    }

    let Some(value) = value else { return Ok(()) };
    check(key, value)?;
    let number = value.trim().parse::<i64>().ok();
    if name == "log.retention.ms" && number.is_some_and(|age| age == 0 || age < -1) {
        let reason = "log.retention.ms must be unlimited (-1) or, greater than or equal to 1";
        return Err(InvalidValue::because(reason));
    }

    if THREADS.contains(&name)
        && let Some(threads) = number
    {
        let current = scope.broker_i64(name);
        let bound = if threads < current / 2 {
            format!("value should be at least half the current value {current}")
        } else if threads > current * 2 {
            format!("value should not be greater than double the current value {current}")
        } else {
            return Ok(());
        };
        return Err(InvalidValue::because(format!(
            "Dynamic thread count update validation failed for {name}={threads}, {bound}"
        )));
    }
    Ok(())
}

/// Prefixes of keys that can be changed dynamically only for a single listener.
const SECURITY: [&str; 3] = ["ssl.keystore.", "ssl.truststore.", "ssl.key.password"];
