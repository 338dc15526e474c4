//! Compares topics, configs, ACLs, quotas, users, groups and features of two clusters.
//!
//! Properties that always differ are not compared: ids, addresses, leaders and offsets. [`compared_cluster`] reads a
//! cluster, and this file compares two of them.

pub mod compared_cluster;

use std::collections::BTreeSet;

use kr_client::Client;
use kr_kafka::configs::is_same_value;
use schemars::JsonSchema;
use serde::Serialize;

use self::compared_cluster::{
    ComparedCluster, ComparedTopics, ObjectValues, Objects, Section, SectionContent, confirm_absent,
};
use crate::cluster::unconfirmed::outdated;
use crate::config::entity::Entity;
use crate::observer::Observer;
use crate::report::{Failure, Report};
use crate::review::row::{ACL, ReviewRow, Sign, Subject, describe_value};

/// A difference.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "DifferenceRow")]
pub struct ClusterDifference {
    /// `topics`, `configs`, `acls`, `quotas`, `users`, `groups`, `features` or `schemas`.
    pub section: &'static str,
    /// Name of the object: a topic, `topic/NAME` or `broker/default` for configs, an ACL, a group and so on.
    pub name: String,
    /// Key whose values differ; null if the object exists in only one cluster.
    pub key: Option<String>,
    /// The first cluster, as it was named; `cluster` in a comparison with files.
    pub left: String,
    /// Value in the first cluster; null if it has none.
    pub left_value: Option<String>,
    /// The second cluster, as it was named; `file` in a comparison with files.
    pub right: String,
    /// Value in the second cluster; null if it has none.
    pub right_value: Option<String>,
}

impl ClusterDifference {
    /// Returns the difference as a change from the first cluster to the second.
    pub fn row(&self) -> ReviewRow {
        let (sign, detail) = match (&self.key, &self.left_value) {
            (Some(key), before) => {
                (Sign::Change, describe_value(key, before.as_deref(), self.right_value.as_deref()))
            }
            (None, Some(_)) => (Sign::Delete, format!("only in {}", self.left)),
            (None, None) => (Sign::Create, format!("only in {}", self.right)),
        };
        ReviewRow::new(sign, self.subject(), detail)
    }

    fn subject(&self) -> Subject {
        let noun = match Section::ALL.into_iter().find(|section| section.name() == self.section) {
            Some(Section::Configs) if let Ok(Entity(target)) = self.name.parse() => {
                return Subject::from(&target);
            }
            Some(Section::Topics | Section::Configs) | None => "topic",
            Some(Section::Acls) => ACL,
            Some(Section::Quotas) => "quota",
            Some(Section::Users) => "user",
            Some(Section::Groups) => "group",
            Some(Section::Features) => "feature",
            Some(Section::Schemas) => "subject",
        };
        Subject::new(noun, &self.name)
    }

    /// Returns `SECTION/NAME`, or `SECTION/NAME/KEY` for a key.
    pub fn path(&self) -> String {
        match &self.key {
            Some(key) => format!("{}/{}/{key}", self.section, self.name),
            None => format!("{}/{}", self.section, self.name),
        }
    }
}

/// Returns the differences of two named clusters. Without selected sections, it compares all that both support.
pub async fn compare_clusters(
    names: (&str, &str),
    clients: (&Client, &Client),
    selected: &[Section],
    topics: ComparedTopics<'_>,
    observer: &mut dyn Observer,
) -> Report<ClusterDifference> {
    let sections = if selected.is_empty() { &Section::ALL } else { selected };
    let (left, right) = tokio::join!(
        ComparedCluster::read(clients.0, sections, topics),
        ComparedCluster::read(clients.1, sections, topics),
    );

    let mut report = Report::default();
    for (name, client) in [(names.0, clients.0), (names.1, clients.1)] {
        let of_cluster = |failure: Failure| Failure {
            message: format!("{name}: {}", failure.message),
            target: name.to_owned(),
            ..failure
        };
        report.failures.extend(outdated(client).map(of_cluster));
    }

    for ((section, left), (_, right)) in left.sections.into_iter().zip(right.sections) {
        let mut contents = Vec::new();
        for (name, objects) in [(names.0, left), (names.1, right)] {
            match objects {
                Ok(content) => {
                    let target = format!("{} of {name}", section.name());
                    report.failures.extend(content.gaps.iter().map(|gap| Failure {
                        message: format!("{target} were not all compared: {}", gap.message),
                        target: target.clone(),
                        ..gap.clone()
                    }));
                    contents.push(content);
                }
                Err(error) if selected.is_empty() && error.is_unsupported() => {
                    observer.status(format!("{} were not compared: {name}: {error}", section.name()));
                }
                Err(error) => {
                    report.failures.push(Failure::of(format!("{} of {name}", section.name()), &error));
                }
            }
        }

        // A section is compared only if it was read in both clusters.
        if let [left, right] = contents.as_mut_slice() {
            drop_unknown(&mut left.objects, right, clients.1, section).await;
            drop_unknown(&mut right.objects, left, clients.0, section).await;
            report.items.extend(compare(section, names, &left.objects, &right.objects));
        }
    }
    report
}

/// Removes the objects that the other cluster did not list but may have.
async fn drop_unknown(objects: &mut Objects, other: &SectionContent, client: &Client, section: Section) {
    let unlisted: Vec<String> =
        objects.keys().filter(|name| !other.objects.contains_key(*name)).cloned().collect();
    if other.gaps.is_empty() || unlisted.is_empty() {
        return;
    }
    let absent = confirm_absent(client, section, unlisted).await;
    objects.retain(|name, _| other.objects.contains_key(name) || absent.contains(name));
}

/// Returns the differences of a section, sorted by name and key.
fn compare(
    section: Section,
    (left_name, right_name): (&str, &str),
    left: &Objects,
    right: &Objects,
) -> Vec<ClusterDifference> {
    let row = |name: &str, key: Option<&str>, left_value, right_value| ClusterDifference {
        section: section.name(),
        name: name.to_owned(),
        key: key.map(str::to_owned),
        left: left_name.to_owned(),
        left_value,
        right: right_name.to_owned(),
        right_value,
    };

    let names: BTreeSet<&String> = left.keys().chain(right.keys()).collect();
    let mut rows = Vec::new();
    for name in names {
        match (left.get(name), right.get(name)) {
            (Some(left_values), Some(right_values)) => {
                let keys: BTreeSet<&String> = left_values.keys().chain(right_values.keys()).collect();
                for key in keys {
                    let left = left_values.get(key);
                    let right = right_values.get(key);
                    // Defaults may differ between versions, so a value is compared only if it is set in one of the
                    // clusters.
                    let is_set =
                        left.is_some_and(|left| left.is_set) || right.is_some_and(|right| right.is_set);
                    let left_value = left.and_then(|left| left.value.as_ref());
                    let right_value = right.and_then(|right| right.value.as_ref());
                    let is_respelled = section == Section::Configs
                        && name.starts_with("topic/")
                        && left_value.zip(right_value).is_some_and(|(one, other)| is_same_value(one, other));
                    if is_set && left_value != right_value && !is_respelled {
                        rows.push(row(name, Some(key), left_value.cloned(), right_value.cloned()));
                    }
                }
            }
            // If a topic exists in only one cluster, its configs are not listed separately.
            _ if section == Section::Configs => {}
            (left, right) => rows.push(row(name, None, left.map(summary), right.map(summary))),
        }
    }
    rows
}

/// Summarizes an object that exists in only one cluster.
fn summary(object: &ObjectValues) -> String {
    let facts: Vec<String> = object
        .iter()
        .filter(|(_, fact)| fact.is_set)
        .map(|(key, fact)| format!("{key}={}", fact.value.as_deref().unwrap_or("(secret)")))
        .collect();
    if facts.is_empty() { "yes".to_owned() } else { facts.join(" ") }
}

#[cfg(test)]
mod tests {
    use super::compared_cluster::ObjectValue;
    use super::*;

    /// Key, value, and true if the value was set.
    type KeyValue<'a> = (&'a str, &'a str, bool);

    fn objects(objects: &[(&str, &[KeyValue<'_>])]) -> Objects {
        let fact = |(key, value, is_set): &KeyValue<'_>| {
            ((*key).to_owned(), ObjectValue { value: Some((*value).to_owned()), is_set: *is_set })
        };
        objects.iter().map(|(name, facts)| ((*name).to_owned(), facts.iter().map(fact).collect())).collect()
    }

    fn differences(section: Section, left: &Objects, right: &Objects) -> Vec<String> {
        let shown = |value: &Option<String>| value.as_deref().unwrap_or("-").to_owned();
        compare(section, ("a", "b"), left, right)
            .iter()
            .map(|row| format!("{} {} {}", row.path(), shown(&row.left_value), shown(&row.right_value)))
            .collect()
    }

    #[test]
    fn missing_object_is_a_single_difference() {
        let left = objects(&[("t", &[("partitions", "6", true), ("replication-factor", "3", true)])]);
        assert_eq!(
            differences(Section::Topics, &left, &Objects::new()),
            ["topics/t partitions=6 replication-factor=3 -"]
        );
        let acl = objects(&[("allow User:a", &[])]);
        assert_eq!(differences(Section::Acls, &Objects::new(), &acl), ["acls/allow User:a - yes"]);
        assert_eq!(differences(Section::Configs, &left, &Objects::new()), [""; 0]);
    }

    #[test]
    fn different_defaults_are_ignored() {
        let left = objects(&[("t", &[("segment.bytes", "1", false), ("retention.ms", "5", true)])]);
        let right = objects(&[("t", &[("segment.bytes", "2", false), ("retention.ms", "7", false)])]);
        assert_eq!(differences(Section::Configs, &left, &right), ["configs/t/retention.ms 5 7"]);
        assert_eq!(differences(Section::Configs, &left, &left), [""; 0]);
    }

    #[test]
    fn missing_key_is_a_difference_only_if_it_is_set() {
        let left = objects(&[("t", &[("new.key", "1", true), ("newer.key", "1", false)])]);
        assert_eq!(differences(Section::Configs, &left, &objects(&[("t", &[])])), ["configs/t/new.key 1 -"]);
    }

    #[test]
    fn order_of_a_list_counts_only_for_brokers() {
        let count = |name, other| {
            let [left, right] = ["a,b", other].map(|list| objects(&[(name, &[("k", list, true)])]));
            differences(Section::Configs, &left, &right).len()
        };
        assert_eq!(
            [count("topic/t", "b,a"), count("topic/t", "a"), count("broker/default", "b,a")],
            [0, 1, 1]
        );
    }
}
