//! Reads the entries of the sections `topics`, `acls`, `quotas` and `users`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use kr_kafka::acl::{Acl, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceType};
use kr_kafka::quota::{CLIENT_KEYS, IP_KEY, QuotaEntity, QuotaValues};
use kr_kafka::scram::ScramMechanism;
use kr_kafka::topic_name::{self, MAX_LENGTH};
use kr_maps::CollectMap;
use kr_text::size::parse_bytes;
use serde_json::Value;

use super::defaults::TopicDefaults;
use super::field::{Field, Parsed};
use super::loaded::Collector;
use crate::manifest::config_value::in_kafkas_unit;
use crate::manifest::model::{ENTITY_KEYS, RESOURCE_KEYS, Topic, User};

/// Numbers of iterations that brokers accept.
const ITERATIONS: RangeInclusive<i32> = 4096..=16384;

pub(super) fn topic(collector: &mut Collector, entry: &Field<'_>, defaults: &TopicDefaults) -> Parsed<()> {
    let known = ["name", "partitions", "replication_factor", "configs", "assign"];
    entry.allow_also(&known, |key| key == "replicas")?;
    entry.refuse_empty_values_except(&["configs"])?;

    let count = ["partitions", "replication_factor", "replicas"].into_iter().find_map(|key| entry.get(key));
    let topic = match (entry.get("assign"), count) {
        (Some(_), Some(count)) => return Err(count.error("assign already defines partitions and replicas")),
        (Some(assign), None) => Topic::assigned(assignment(&assign)?),
        (None, _) => Topic {
            partitions: entry.optional("partitions", partition_count)?,
            replication_factor: replication_factor(entry)?,
            ..Topic::default()
        },
    };
    let topic = Topic { configs: own_configs(entry, "configs")?, ..topic };

    let name = topic_name(&entry.require("name")?)?;
    let topic = defaults.apply(collector, &name, topic, entry)?;
    collector.add_topic(name, topic, entry)
}

/// Reads `replication_factor`, or its alias `replicas`.
pub(super) fn replication_factor(entry: &Field<'_>) -> Parsed<Option<i16>> {
    match (entry.get("replication_factor"), entry.get("replicas")) {
        (Some(_), Some(alias)) => Err(alias.error("replication_factor is given twice")),
        (factor, alias) => factor.or(alias).as_ref().map(replica_count).transpose(),
    }
}

pub(super) fn topic_name(field: &Field<'_>) -> Parsed<String> {
    let name = field.name()?;
    if topic_name::check(&name).is_err() {
        let error = field.error(format!("\"{name}\" is not a valid topic name"));
        return Err(error.hint(format!("use up to {MAX_LENGTH} letters, digits, '.', '_' and '-'")));
    }
    Ok(name)
}

pub(super) fn partition_count(field: &Field<'_>) -> Parsed<i32> {
    field.whole(1..=i32::MAX)
}

pub(super) fn replica_count(field: &Field<'_>) -> Parsed<i16> {
    field.whole(1..=i16::MAX)
}

/// Parses `1:2:3,2:3:1`: partitions are separated by commas, brokers by colons.
pub fn parse_assignment(text: &str) -> Option<Vec<Vec<i32>>> {
    let broker = |id: &str| id.trim().parse().ok().filter(|id: &i32| *id >= 0);
    text.split(',').map(|partition| partition.split(':').map(broker).collect()).collect()
}

fn assignment(field: &Field<'_>) -> Parsed<Vec<Vec<i32>>> {
    let assignment = match field.value {
        Value::String(text) => parse_assignment(text).ok_or_else(|| {
            field.error(format!("`{text}` is not a list of brokers")).hint("use [[1, 2], [2, 3]] or 1:2,2:3")
        })?,
        _ => field
            .one_or_more(|brokers| brokers.list().and(brokers.one_or_more(|id| id.whole(0..=i32::MAX))))?,
    };
    let repeats = |brokers: &Vec<i32>| BTreeSet::from_iter(brokers).len() < brokers.len();
    match assignment.iter().position(repeats) {
        Some(partition) => Err(field.error(format!("partition {partition} has a broker twice"))),
        None => Ok(assignment),
    }
}

/// Reads the configs of a topic. A key without a value lists none: it remains if its last config is deleted.
pub(super) fn own_configs(entry: &Field<'_>, key: &str) -> Parsed<Option<BTreeMap<String, String>>> {
    Ok(entry.optional(key, configs)?.or(entry.value.get(key).map(|_| BTreeMap::new())))
}

/// Reads configs, whose values may have units or be lists.
pub(super) fn configs(mapping: &Field<'_>) -> Parsed<BTreeMap<String, String>> {
    let config = |(key, field): (&str, Field<'_>)| -> Parsed<(String, String)> {
        let text = match field.value {
            Value::Array(_) => {
                field.list()?.map(|element| element.text()).collect::<Parsed<Vec<_>>>()?.join(",")
            }
            _ => field.text()?.to_owned(),
        };
        Ok((key.to_owned(), in_kafkas_unit(key, &as_whole_number(key, &text).unwrap_or(text))))
    };
    mapping.settings()?.into_iter().map(config).collect()
}

/// Converts `6.048e+08`, `5.0` and `0x10`, which templates write for whole numbers and brokers reject.
fn as_whole_number(key: &str, text: &str) -> Option<String> {
    if let Some(digits) = text.strip_prefix("0x") {
        return i64::from_str_radix(digits, 16).ok().map(|number| number.to_string());
    }
    let is_float = text.parse::<i128>().is_err() && !key.ends_with(".version");
    let number = text.parse::<f64>().ok().filter(|number| is_float && number.fract() == 0.0)?;
    (!key.ends_with(".ratio")).then(|| number.to_string())
}

/// Reads an entry that stands for every combination of its principals, operations, resources and hosts.
pub(super) fn acls(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    let resource_keys = RESOURCE_KEYS.map(|(key, _)| key);
    entry.allow(&[&["principal", "allow", "deny", "pattern", "host"][..], &resource_keys].concat())?;
    entry.refuse_empty_values()?;
    let principals = entry.require("principal")?.one_or_more(principal)?;

    let mut rules: Vec<(Permission, AclOperation)> = Vec::new();
    for permission in [Permission::Allow, Permission::Deny] {
        let operations = entry.optional(permission.name(), |list| list.one_or_more(Field::parse))?;
        rules.extend(operations.into_iter().flatten().map(|operation| (permission, operation)));
    }
    if rules.is_empty() {
        return Err(entry
            .error("allow or deny is missing")
            .hint("list the operations: allow: [read, describe]"));
    }

    let resources = resources(entry)?;
    if resources.is_empty() {
        return Err(entry
            .error("the resource is missing")
            .hint(format!("add one of {}", resource_keys.join(", "))));
    }

    let hosts = entry.optional("host", |hosts| hosts.one_or_more(Field::name))?;
    let hosts = hosts.unwrap_or_else(|| vec!["*".to_owned()]);
    for (principal, host) in principals.iter().flat_map(|name| hosts.iter().map(move |host| (name, host))) {
        for (resource_type, name, pattern) in &resources {
            for (permission, operation) in rules.iter().copied() {
                let acl = Acl {
                    resource_type: *resource_type,
                    resource_name: name.clone(),
                    pattern: *pattern,
                    principal: principal.clone(),
                    host: host.clone(),
                    operation,
                    permission,
                };
                collector.add_acl(acl, entry)?;
            }
        }
    }
    Ok(())
}

fn principal(field: &Field<'_>) -> Parsed<String> {
    if field.value.is_object() {
        return Err(field
            .error("expected a principal")
            .hint("write User:NAME without a space after the colon"));
    }
    let name = field.name()?;
    Ok(if name.contains(':') { name } else { format!("User:{name}") })
}

fn resources(entry: &Field<'_>) -> Parsed<Vec<(ResourceType, String, PatternType)>> {
    let pattern = entry.optional("pattern", pattern_type)?.unwrap_or(PatternType::Literal);
    let mut resources = Vec::new();
    for (key, kind) in RESOURCE_KEYS {
        match entry.get(key) {
            None => {}
            Some(cluster) if kind == ResourceType::Cluster && cluster.flag().is_ok() => {
                resources
                    .extend(cluster.flag()?.then(|| (kind, CLUSTER_NAME.to_owned(), PatternType::Literal)));
            }
            Some(names) => {
                resources
                    .extend(names.one_or_more(Field::name)?.into_iter().map(|name| (kind, name, pattern)));
            }
        }
    }
    Ok(resources)
}

/// Reads a pattern type. Strimzi and the options of `kr acl` call a prefixed pattern `prefix`.
pub(super) fn pattern_type(field: &Field<'_>) -> Parsed<PatternType> {
    if field.value == "prefix" { Ok(PatternType::Prefixed) } else { field.parse() }
}

/// Reads an entry of the section `quotas`: its entity and its values.
pub(super) fn quota(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    let entity_keys = ENTITY_KEYS.iter().flat_map(|(name, default, _)| [*name, *default]);
    let known: Vec<&str> = entity_keys.chain(CLIENT_KEYS).chain([IP_KEY]).collect();
    // Other brokers have more quotas, so any rate is allowed. They reject those that they do not know.
    entry.allow_also(&known, |key| key.ends_with("_rate"))?;
    entry.refuse_empty_values()?;

    let entity = quota_entity(entry)?;
    let is_ip = entity.0.contains_key("ip");

    // The other keys of the entry name its entity.
    let is_quota = |key: &str| key.ends_with("rate") || key.ends_with("percentage");
    let mut values = QuotaValues::new();
    for (key, field) in entry.settings()?.into_iter().filter(|(key, _)| is_quota(key)) {
        let key = key.replace('-', "_");
        let is_misplaced = if is_ip { CLIENT_KEYS.contains(&key.as_str()) } else { key == IP_KEY };
        if is_misplaced {
            return Err(field.error(format!("this is not a quota for {entity}")));
        }
        let value = quota_value(&key, &field)?;
        values.insert(key, value);
    }

    if values.is_empty() {
        return Err(entry.error("the entry has no quota").hint("add one, such as producer_byte_rate: 10MiB"));
    }
    collector.add_quota(entity, values, entry)
}

/// Reads the entity of a quota: a user, a client id, both of them, or an IP address.
fn quota_entity(entry: &Field<'_>) -> Parsed<QuotaEntity> {
    let mut entity = QuotaEntity::default();
    for (name_key, default_key, kind) in ENTITY_KEYS {
        let name = entry.optional(name_key, Field::text)?;
        let is_default = entry.optional(default_key, Field::flag)? == Some(true);
        if name.is_some() && is_default {
            return Err(entry.error(format!("use either {name_key} or {default_key}")));
        }
        // The default entity of a kind has no name.
        if name.is_some() || is_default {
            entity.0.insert(kind.to_owned(), name.map(str::to_owned));
        }
    }

    let combines_ip = entity.0.contains_key("ip") && entity.0.len() > 1;
    if entity.0.is_empty() || combines_ip {
        return Err(entry.error("a quota needs either user and client_id, one of them, or ip"));
    }
    Ok(entity)
}

/// Reads a positive number. Byte rates may have a unit.
pub(super) fn quota_value(key: &str, field: &Field<'_>) -> Parsed<f64> {
    let text = field.text()?.trim();
    let number = match text.parse::<f64>() {
        Err(_) if key.ends_with("_byte_rate") => {
            Some(parse_bytes(text).map_err(|why| field.error(why))? as f64)
        }
        number => number.ok(),
    };
    let positive = number.filter(|number| number.is_finite() && *number > 0.0);
    positive.ok_or_else(|| field.error(format!("`{text}` is not a positive number")))
}

pub(super) fn user(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    entry.allow(&["name", "password", "mechanisms", "iterations"])?;
    entry.refuse_empty_values()?;
    let mechanism = |name: &str, at: &Field<'_>| {
        ScramMechanism::named(name)
            .ok_or_else(|| at.error(format!("`{name}` is neither SCRAM-SHA-256 nor SCRAM-SHA-512")))
    };
    let mechanisms =
        entry.optional("mechanisms", |list| list.one_or_more(|one| mechanism(one.text()?, one)))?;
    let mechanisms = mechanisms.unwrap_or_else(|| vec![ScramMechanism::Sha512]);
    let mut credentials = mechanisms.into_iter().map(|mechanism| (mechanism, None)).collect_map();
    match entry.get("iterations") {
        Some(each) if each.value.is_object() => {
            for (name, count) in each.settings()? {
                let listed = credentials.get_mut(&mechanism(name, &count)?);
                *listed.ok_or_else(|| count.error("the user does not have this mechanism"))? =
                    Some(count.whole(ITERATIONS)?);
            }
        }
        Some(count) => {
            let count = count.whole(ITERATIONS)?;
            credentials.values_mut().for_each(|iterations| *iterations = Some(count));
        }
        None => {}
    }
    let user = User { credentials, password: entry.optional("password", Field::name)? };
    // The shell of a command replaces its own variables.
    if user.password.as_ref().is_some_and(|it| it.contains("${") && !it.starts_with("cmd:")) {
        return Err(entry
            .origin
            .key("password")
            .error("a password cannot have a variable")
            .hint("write env:NAME"));
    }
    collector.add_user(entry.require("name")?.name()?, user, entry)
}
