//! `kr diff`: compares topics, configs, ACLs, quotas, users, groups and features of two clusters. [`file`] compares a
//! cluster with files.
//!
//! Properties that always differ are not compared: ids, addresses, leaders and offsets. [`compared_cluster`] reads a
//! cluster; this module compares two of them and is pure.

mod compared_cluster;
mod file;

use std::collections::BTreeSet;
use std::path::Path;

use self::compared_cluster::{ComparedCluster, ObjectValues, Objects, SectionContent, confirm_absent};
use crate::commands::export::cluster_state::is_unsupported;
use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr diff cluster.yaml -c prod
  kr diff prod staging
  kr diff prod staging --section topics,configs
  kr diff prod localhost:9092 -o json

Exit code 3 means that there are differences. If a part cannot be read, the rest is compared and the command fails.";

/// Arguments of `kr diff`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DiffArgs {
    /// Cluster file or folder (- is standard input), or the first of two clusters: a context, or HOST:PORT of a broker
    #[arg(value_name = "FILE|CONTEXT")]
    left: String,
    /// Second cluster, or more files
    #[arg(value_name = "OTHER")]
    others: Vec<String>,
    /// Only compare this part [default: everything that both clusters support]
    #[arg(long, value_enum, value_name = "SECTION", value_delimiter = ',')]
    section: Vec<Section>,
    /// Include Kafka's internal topics
    #[arg(long)]
    include_internal: bool,
}

/// Part of a cluster to compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Section {
    /// Topics with their partitions and replication factors
    Topics,
    /// Configs of topics that exist in both, and cluster-wide broker configs
    Configs,
    /// ACLs, and whether an authorizer is enabled
    Acls,
    /// Quotas of users, client ids and addresses
    Quotas,
    /// Users with SCRAM mechanisms and iterations
    Users,
    /// Groups and their types
    Groups,
    /// Finalized feature levels
    Features,
}

impl Section {
    fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Configs => "configs",
            Self::Acls => "acls",
            Self::Quotas => "quotas",
            Self::Users => "users",
            Self::Groups => "groups",
            Self::Features => "features",
        }
    }
}

/// A difference.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct DifferenceRow {
    /// `topics`, `configs`, `acls`, `quotas`, `users`, `groups` or `features`.
    section: &'static str,
    /// Name of the object: a topic, `topic/NAME` or `broker/default` for configs, an ACL, a group and so on.
    name: String,
    /// Key whose values differ; null if the object exists in only one cluster.
    key: Option<String>,
    /// The first cluster, as it was named; `cluster` in a comparison with files.
    left: String,
    /// Value in the first cluster; null if it has none.
    left_value: Option<String>,
    /// The second cluster, as it was named; `file` in a comparison with files.
    right: String,
    /// Value in the second cluster; null if it has none.
    right_value: Option<String>,
}

impl Item for DifferenceRow {
    const KIND: &'static str = "kr.diff/v1";

    fn write(items: &[Self], page: &mut Page) {
        if items.is_empty() {
            page.line("no differences");
        }
        for rows in items.chunk_by(|a, b| a.section == b.section) {
            page.heading(rows[0].section);
            page.table(&Table::of_items(
                rows,
                &[
                    ("NAME", |row| Cell::text(&row.name)),
                    ("KEY", |row| Cell::text_or_dash(row.key.as_deref())),
                    (&rows[0].left, |row| Cell::text_or_dash(row.left_value.as_deref())),
                    (&rows[0].right, |row| Cell::text_or_dash(row.right_value.as_deref())),
                ],
            ));
        }
    }

    fn name(&self) -> String {
        match &self.key {
            Some(key) => format!("{}/{}/{key}", self.section, self.name),
            None => format!("{}/{}", self.section, self.name),
        }
    }
}

published!(DifferenceRow, "diff");

/// Runs `kr diff`.
pub async fn run(args: &DiffArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names: Vec<&str> = std::iter::once(&args.left).chain(&args.others).map(String::as_str).collect();
    let is_context = |name: &str| context.config.store.contexts.contains_key(name);
    let is_file = |name: &str| name == "-" || Path::new(name).exists() && !is_context(name);
    let report = match names[..] {
        [one] if is_context(one) && !Path::new(one).exists() => {
            return Err(CliError::usage(format!("specify a second cluster to compare with \"{one}\"")));
        }
        [one, other] if is_file(one) != is_file(other) && (is_context(one) || is_context(other)) => {
            return Err(CliError::usage("specify either files or two clusters")
                .hint("to compare a file with a context, use `kr diff FILE -c CONTEXT`"));
        }
        [left, right] if !is_file(left) && !is_file(right) => {
            compare_clusters((left, right), args, context).await?
        }
        _ => file::compare(&names, args, context).await?,
    };
    let differs = !report.items.is_empty();
    let exit = context.show(&report)?;
    Ok(if differs && exit == Exit::DONE { Exit::CONDITION } else { exit })
}

async fn compare_clusters(
    names: (&str, &str),
    args: &DiffArgs,
    context: &mut Context,
) -> Result<Report<DifferenceRow>, CliError> {
    let clients = (context.client_of(names.0).await?, context.client_of(names.1).await?);
    let sections = if args.section.is_empty() { Section::value_variants() } else { &args.section };
    let (left, right) = tokio::join!(
        ComparedCluster::read(&clients.0, sections, args.include_internal),
        ComparedCluster::read(&clients.1, sections, args.include_internal),
    );
    let mut report = Report::default();
    for ((section, left), (_, right)) in left.sections.into_iter().zip(right.sections) {
        let mut seen = Vec::new();
        for (name, objects) in [(names.0, left), (names.1, right)] {
            match objects {
                Ok(content) => {
                    report.failures.extend(content.gaps.iter().map(|gap| Failure {
                        message: format!(
                            "{} of {name} were not all compared: {}",
                            section.name(),
                            gap.message
                        ),
                        target: format!("{} of {name}", section.name()),
                        ..gap.clone()
                    }));
                    seen.push(content);
                }
                Err(error) if args.section.is_empty() && is_unsupported(&error) => {
                    context.note(&format!("{} were not compared: {name}: {error}", section.name()));
                }
                Err(error) => {
                    report.failures.push(Failure::of(format!("{} of {name}", section.name()), &error));
                }
            }
        }
        if let [left, right] = seen.as_mut_slice() {
            drop_unknown(&mut left.objects, right, &clients.1, section).await;
            drop_unknown(&mut right.objects, left, &clients.0, section).await;
            report.items.extend(compare(section, names, &left.objects, &right.objects));
        }
    }
    Ok(report)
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
) -> Vec<DifferenceRow> {
    let row = |name: &str, key: Option<&str>, left_value, right_value| DifferenceRow {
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
            (Some(ours), Some(theirs)) => {
                let keys: BTreeSet<&String> = ours.keys().chain(theirs.keys()).collect();
                for key in keys {
                    let (our, their) = (ours.get(key), theirs.get(key));
                    // Defaults may differ between versions, so a value is compared only if it is set in one of the
                    // clusters.
                    let is_set = [our, their].into_iter().flatten().any(|fact| fact.is_set);
                    let value = |fact: Option<&compared_cluster::ObjectValue>| {
                        fact.and_then(|fact| fact.value.clone())
                    };
                    if is_set && value(our) != value(their) {
                        rows.push(row(name, Some(key), value(our), value(their)));
                    }
                }
            }
            // If a topic exists in only one cluster, its configs are not listed separately.
            _ if section == Section::Configs => {}
            (ours, theirs) => rows.push(row(name, None, ours.map(summary), theirs.map(summary))),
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
            .map(|row| format!("{} {} {}", row.name(), shown(&row.left_value), shown(&row.right_value)))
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
}
