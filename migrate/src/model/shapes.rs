//! The nodes that Kafka 3.9 keeps in ZooKeeper, as a table of paths. Any other node below them is unknown.
//!
//! The table covers only the layout; the other files of the model read the contents. Top-level nodes that are not in
//! the table belong to other applications, or to consumers older than 0.9.

use kr_kafka::java;

use super::DEFAULT_ENTITY;
use crate::tree::{Node, Tree};

/// Effect of an unknown child on Kafka.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Kafka never reads the child.
    Ignored,
    /// Controllers fail when they have to delete the parent, because they do not delete recursively.
    KeepsParent,
    /// As [`Effect::KeepsParent`]. The child is an ACL of a resource with a slash in its name, which is not copied.
    LostAcl,
    /// The name is not URL-encoded. The copy reads the node, and the controllers write it under the encoded name.
    Renamed,
    /// Brokers in ZooKeeper mode stop at the child when they read the notifications in alphabetical order.
    HidesNotifications,
    /// The ZooKeeper controller cuts a prefix of this length from each name when it is elected.
    ReadAtElection(usize),
    /// A check of the content reports the child.
    ReportedElsewhere,
}
use Effect::{HidesNotifications, Ignored, KeepsParent, LostAcl, ReadAtElection, Renamed, ReportedElsewhere};

/// Known nodes, each with the effect of a child that no other row describes. Parents of a row are known, too, and
/// ignore such children unless they have a row of their own.
///
/// In a path, `*` is any name, `%` a URL-encoded name, `#` a number, and `PREFIX#` the name of a sequential node.
const SHAPES: &[(&str, Effect)] = &[
    ("/admin/delete_topics/*", KeepsParent),
    ("/admin/preferred_replica_election", Ignored),
    ("/admin/reassign_partitions", Ignored),
    ("/brokers/ids/*", Ignored),
    ("/brokers/seqid", Ignored),
    ("/brokers/topics/*/partitions/#/state", Ignored),
    ("/cluster/id", Ignored),
    ("/config/brokers/*", KeepsParent),
    ("/config/changes", HidesNotifications),
    ("/config/changes/config_change_#", Ignored),
    ("/config/client-metrics", Ignored),
    ("/config/clients", Renamed),
    ("/config/clients/%", Ignored),
    ("/config/ips/*", Ignored),
    ("/config/topics/*", KeepsParent),
    ("/config/users", Renamed),
    ("/config/users/%", ReportedElsewhere),
    ("/config/users/%/clients", Renamed),
    ("/config/users/%/clients/%", Ignored),
    ("/controller", KeepsParent),
    ("/controller_epoch", Ignored),
    ("/delegation_token/token_changes", HidesNotifications),
    ("/delegation_token/token_changes/token_change_#", Ignored),
    ("/delegation_token/tokens/*", KeepsParent),
    ("/feature", Ignored),
    ("/isr_change_notification", ReadAtElection("isr_change_".len())),
    ("/isr_change_notification/isr_change_#", Ignored),
    ("/kafka-acl/*/*", LostAcl),
    ("/kafka-acl-changes", HidesNotifications),
    ("/kafka-acl-changes/acl_changes_#", Ignored),
    ("/kafka-acl-extended/*/*/*", LostAcl),
    ("/kafka-acl-extended-changes", HidesNotifications),
    ("/kafka-acl-extended-changes/acl_changes_#", Ignored),
    ("/latest_producer_id_block", Ignored),
    ("/log_dir_event_notification", ReadAtElection("log_dir_event_".len())),
    ("/log_dir_event_notification/log_dir_event_#", Ignored),
    ("/migration", Ignored),
];

/// A node that is not part of Kafka's layout. Nodes below it are not listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownNode {
    /// Path of its parent.
    pub parent: String,
    /// Its name.
    pub name: String,
    /// Its effect on Kafka.
    pub effect: Effect,
}

impl UnknownNode {
    /// Path of the node.
    pub fn path(&self) -> String {
        format!("{}/{}", self.parent, self.name)
    }
}

/// The part of a row's path below some node, and the row's effect.
type Remainder<'a> = (&'a [&'static str], Effect);

/// Returns the unknown nodes of a tree, in the order of their paths.
pub(super) fn unknown_nodes(tree: &Tree) -> Vec<UnknownNode> {
    let paths: Vec<Vec<&str>> = SHAPES.iter().map(|(path, _)| path.split('/').skip(1).collect()).collect();
    let rows: Vec<Remainder<'_>> =
        paths.iter().zip(SHAPES).map(|(path, (_, effect))| (&path[..], *effect)).collect();
    let mut found = Vec::new();
    visit(tree, tree.get("/").expect("the root always exists"), &mut Vec::new(), &rows, &mut found);
    found
}

fn visit<'a>(
    tree: &'a Tree,
    node: &'a Node,
    path: &mut Vec<&'a str>,
    rows: &[Remainder<'_>],
    found: &mut Vec<UnknownNode>,
) {
    for (name, child) in tree.children_of(node) {
        let of_child = below(rows, name);
        if !of_child.is_empty() {
            path.push(name);
            visit(tree, child, path, &of_child, found);
            path.pop();
        } else if !path.is_empty() {
            let effect = rows.iter().find(|(rest, _)| rest.is_empty()).map_or(Ignored, |(_, effect)| *effect);
            found.push(UnknownNode { parent: format!("/{}", path.join("/")), name: name.to_owned(), effect });
        }
    }
}

/// Returns the rows that continue with a name.
fn below<'a>(rows: &[Remainder<'a>], name: &str) -> Vec<Remainder<'a>> {
    let step = |(path, effect): &Remainder<'a>| {
        let (first, rest) = path.split_first()?;
        is_match(first, name).then_some((rest, *effect))
    };
    rows.iter().filter_map(step).collect()
}

fn is_match(pattern: &str, name: &str) -> bool {
    match pattern {
        "*" => true,
        "%" => {
            name == DEFAULT_ENTITY || name.chars().all(|c| c.is_ascii_alphanumeric() || "%-._".contains(c))
        }
        "#" => java::parse_int(name).is_some_and(|number| number.to_string() == name),
        _ => match pattern.strip_suffix('#') {
            Some(prefix) => name.strip_prefix(prefix).and_then(java::parse_long).is_some(),
            None => pattern == name,
        },
    }
}
