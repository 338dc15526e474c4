//! Reads what other commands print with `-o json` or `-o yaml`: topics and ACLs. Fields that describe the state of the
//! source cluster, such as ids, leaders and offsets, are ignored.

use std::collections::BTreeMap;

use kr_kafka::acl::Acl;

use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::{partition_count, replica_count, topic_name};
use crate::manifest::config_value::is_throttle;
use crate::manifest::model::{KIND, Topic};

/// Reads the items of a document. Those of a document without a kind are ACLs.
pub(super) fn listing(collector: &mut Collector, document: &Field<'_>, kind: Option<&str>) -> Parsed<()> {
    for gaps in ["errors", "incomplete"].into_iter().filter_map(|key| document.get(key)) {
        if gaps.list().is_ok_and(|mut gaps| gaps.next().is_some()) {
            let error = gaps.error("the command that wrote this list could not read everything");
            collector
                .loaded
                .incomplete
                .push(error.hint("create the list again, as a user with permission to read everything"));
        }
    }
    match kind {
        Some("kr.topic.describe/v1" | "kr.topic.list/v1") => {
            collector.loaded.manifest.topics.get_or_insert_default();
            collector.each(&document.require("items")?, topic);
        }
        Some("kr.acl.list/v1" | "kr.acl.add/v1" | "kr.acl.remove/v1" | "kr.dev.acls/v1") | None => {
            collector.loaded.manifest.acls.get_or_insert_default();
            collector.each(&document.require("items")?, acl);
        }
        Some(other) => {
            let error = document.origin.key("kind").error(format!("this version cannot read `{other}`"));
            return Err(error.hint(format!("the kind of a cluster file is {KIND}")));
        }
    }
    Ok(())
}

fn topic(collector: &mut Collector, item: &Field<'_>) -> Parsed<()> {
    if item.is("internal", "true") {
        return Ok(());
    }
    let partitions = item.require("partitions")?;
    let mut configs = match item.get("overrides") {
        Some(overrides) => Some(listed_configs(&overrides)?),
        None => item.optional("configs", described_configs)?,
    };
    configs.iter_mut().for_each(|configs| configs.retain(|key, _| !is_throttle(key)));
    let topic = Topic {
        partitions: match partitions.value.as_array() {
            Some(list) => i32::try_from(list.len()).ok(),
            None => Some(partition_count(&partitions)?),
        },
        replication_factor: replication_factor(collector, item)?,
        assignment: Vec::new(),
        configs,
    };
    collector.add_topic(topic_name(&item.require("name")?)?, topic, item)
}

/// Reads the factor of a topic. A mixed one counts as its highest, so that no partition loses replicas.
fn replication_factor(collector: &mut Collector, item: &Field<'_>) -> Parsed<Option<i16>> {
    const REMEDY: &str = "remove highest_replication_factor to use it";
    let factor = item.optional("replication_factor", replica_count)?;
    let highest = item.optional("highest_replication_factor", replica_count)?;
    if let Some((factor, highest)) = factor.zip(highest) {
        let origin = item.origin.key("replication_factor");
        if factor > highest {
            let message = format!("{factor} is more than the highest_replication_factor {highest}");
            return Err(origin.error(message).hint(REMEDY));
        }
        if factor < highest {
            let message = format!("the topic gets {highest} replicas instead of {factor}; {REMEDY}");
            collector.loaded.skipped.push(origin.error(message));
        }
    }
    Ok(highest.or(factor))
}

/// Reads the overrides of `kr topic list`. Secret ones have no value.
fn listed_configs(overrides: &Field<'_>) -> Parsed<BTreeMap<String, String>> {
    let known = overrides.entries()?.into_iter().filter(|(_, field)| !field.value.is_null());
    known.map(|(key, field)| Ok((key.to_owned(), field.text()?.to_owned()))).collect()
}

/// Reads the configs of `kr topic describe` that are set on the topic itself.
fn described_configs(rows: &Field<'_>) -> Parsed<BTreeMap<String, String>> {
    let own = rows.list()?.filter(|row| row.is("source", "topic") && row.get("value").is_some());
    own.map(|row| Ok((row.require("name")?.name()?, row.require("value")?.text()?.to_owned()))).collect()
}

fn acl(collector: &mut Collector, item: &Field<'_>) -> Parsed<()> {
    let acl = Acl {
        resource_type: item.require("resource_type")?.parse()?,
        resource_name: item.require("resource_name")?.name()?,
        pattern: item.require("pattern")?.parse()?,
        principal: item.require("principal")?.name()?,
        host: item.require("host")?.name()?,
        operation: item.require("operation")?.parse()?,
        permission: item.require("permission")?.parse()?,
    };
    collector.add_acl(acl, item)
}
