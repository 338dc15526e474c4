//! Access control lists of Kafka's resources, literal and prefixed.
//!
//! Type names are case-insensitive. Unknown types are skipped, and their ACLs are lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use kr_kafka::acl::{AclOperation, FILTER_ANY, PatternType, Permission, ResourceType};
use kr_kafka::java;
use kr_wire::metadata_records::AccessControlEntryRecord;

use super::json::{Fields, Json, other};
use super::read::{NodeProblem, Read};
use crate::tree::Tree;

/// Stores by pattern type: Kafka's number and the path.
const STORES: [(i8, &str); 2] = [
    (PatternType::Literal.to_wire(), "/kafka-acl"),
    (PatternType::Prefixed.to_wire(), "/kafka-acl-extended/prefixed"),
];

/// Names in ZooKeeper of the resource types, the operations and the permissions, by Kafka's number.
static TYPES: LazyLock<Vec<String>> =
    LazyLock::new(|| names(|code| ResourceType::from_wire(code).name(), ResourceType::User.to_wire()));
static OPERATIONS: LazyLock<Vec<String>> = LazyLock::new(|| {
    names(|code| AclOperation::from_wire(code).name(), AclOperation::DescribeTokens.to_wire())
});
static PERMISSIONS: LazyLock<Vec<String>> =
    LazyLock::new(|| names(|code| Permission::from_wire(code).name(), Permission::Allow.to_wire()));

/// Returns the names of all numbers up to the last one that Kafka 3.9 knows. `cluster-action` becomes `ClusterAction`.
fn names(name: fn(i8) -> &'static str, last: i8) -> Vec<String> {
    let capitalized = |word: &str| word[..1].to_ascii_uppercase() + &word[1..];
    let all = ["unknown", "any"].into_iter().chain((FILTER_ANY + 1..=last).map(name));
    all.map(|name| name.split('-').map(capitalized).collect()).collect()
}

/// One ACL of a resource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AclBinding {
    /// Principal, as "Type:name".
    pub principal: String,
    /// Client host; "*" matches all hosts.
    pub host: String,
    /// Kafka's number of the operation; 0 if unknown.
    pub operation: i8,
    /// 2 DENY, 3 ALLOW; 0 if unknown.
    pub permission: i8,
}

/// The ACLs of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclEntries {
    /// The ACLs, each once, in the order of the node.
    pub bindings: Vec<AclBinding>,
    /// Number of entries that repeat another.
    pub duplicates: usize,
    /// True if the node's data is not JSON, which Kafka treats as no ACLs.
    pub is_junk: bool,
}

/// The ACLs of one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AclNode {
    /// Path of the node.
    pub path: String,
    /// Kafka's number of the resource type.
    pub resource_type: i8,
    /// 3 LITERAL, 4 PREFIXED.
    pub pattern_type: i8,
    /// Name or prefix.
    pub name: String,
    /// Parsed content.
    pub entries: Read<AclEntries>,
}

/// Resources with ACLs that a migration does not see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostAcls {
    /// Path of the node above them.
    pub path: String,
    /// Number of resources.
    pub resources: usize,
}

/// Reads the literal and the prefixed ACLs in the order in which Kafka migrates them. Also returns the folders that
/// Kafka skips, whose ACLs are lost.
pub(super) fn read(tree: &Tree) -> (Vec<AclNode>, Vec<LostAcls>) {
    let mut nodes = BTreeMap::new();
    let mut lost = Vec::new();
    for (pattern_type, store) in STORES {
        for type_name in tree.children(store) {
            // Kafka looks up the canonical type name, regardless of the node's spelling.
            let resource_type = number(&TYPES, type_name);
            let canonical_path = format!("{store}/{}", TYPES[usize::from(resource_type.unsigned_abs())]);
            let written_path = format!("{store}/{type_name}");
            if written_path != canonical_path {
                let resources = tree.children(&written_path).count();
                lost.push(LostAcls { path: written_path, resources });
            }

            for name in tree.children(&canonical_path) {
                let path = format!("{canonical_path}/{name}");
                let node = tree.get(&path).expect("it was listed");
                let read = match resource_type {
                    FILTER_ANY => Err("has the type Any".to_owned()),
                    _ => entries(node.data.as_deref()),
                };
                let entries = read.map_err(|why| NodeProblem { path: path.clone(), why });
                // Two spellings of a type lead to the same znodes. The map keeps each once.
                let resource = (resource_type, pattern_type, name.to_owned());
                let name = name.to_owned();
                nodes.insert(resource, AclNode { path, resource_type, pattern_type, name, entries });
            }
        }
    }

    for pattern in tree.children("/kafka-acl-extended").filter(|name| *name != "prefixed") {
        let path = format!("/kafka-acl-extended/{pattern}");
        let resources =
            tree.children(&path).map(|kind| tree.children(&format!("{path}/{kind}")).count()).sum();
        lost.push(LostAcls { path, resources });
    }

    // Kafka orders by resource type and pattern type, then by name in descending order.
    let mut nodes: Vec<AclNode> = nodes.into_values().collect();
    nodes.sort_by(|a, b| {
        let order = (a.resource_type, a.pattern_type).cmp(&(b.resource_type, b.pattern_type));
        order.then_with(|| java::compare(&b.name, &a.name))
    });
    (nodes, lost)
}

/// Formats the resource and entry of an ACL with the names used in ZooKeeper: `Topic orders`, `User:a Allow Read from
/// *`.
pub(crate) fn describe(acl: &AccessControlEntryRecord) -> (String, String) {
    let name = |table: &'static [String], number: i8| {
        let name = usize::try_from(number).ok().and_then(|number| table.get(number));
        name.map_or("Unknown", String::as_str)
    };
    let any = if acl.pattern_type == PatternType::Prefixed.to_wire() { "*" } else { "" };
    let resource = format!("{} {}{any}", name(&TYPES, acl.resource_type), acl.resource_name);
    let permission = name(&PERMISSIONS, acl.permission_type);
    let operation = name(&OPERATIONS, acl.operation);
    (resource, format!("{} {permission} {operation} from {}", acl.principal, acl.host))
}

/// Parses the ACLs of one resource, and counts duplicates. Data that is not JSON has no ACLs and is marked as junk.
fn entries(data: Option<&[u8]>) -> Result<AclEntries, String> {
    let object = match Json::read(data) {
        Json::Null => return Ok(AclEntries::default()),
        Json::Empty if data.is_some_and(<[u8]>::is_empty) => return Ok(AclEntries::default()),
        json => json.object()?,
    };
    let Some(object) = object else { return Ok(AclEntries { is_junk: true, ..AclEntries::default() }) };
    match object.int("version")? {
        1 => {}
        version => return Err(format!("has version {version}, but only 1 is supported")),
    }

    let mut seen = BTreeSet::new();
    let mut entries = AclEntries::default();
    for value in object.array("acls")? {
        let entry = value.as_object().ok_or_else(|| other("acls", value, "a list of objects"))?;
        let binding = AclBinding {
            principal: principal(entry.text("principal")?)?,
            permission: number(&PERMISSIONS, entry.text("permissionType")?),
            host: entry.text("host")?.to_owned(),
            operation: number(&OPERATIONS, entry.text("operation")?),
        };
        if binding.operation == FILTER_ANY || binding.permission == FILTER_ANY {
            return Err("has an entry with the operation or permission Any".to_owned());
        }

        if seen.insert(binding.clone()) {
            entries.bindings.push(binding);
        } else {
            entries.duplicates += 1;
        }
    }
    Ok(entries)
}

/// A principal: a type, a colon, a name.
pub(super) fn principal(text: &str) -> Result<String, String> {
    if text.contains(':') {
        return Ok(text.to_owned());
    }
    Err(format!("has a principal {text:?}, which is not \"Type:name\""))
}

/// Returns the index of a name in a table, ignoring case; 0 if it is not found.
fn number(table: &[String], name: &str) -> i8 {
    let found = table.iter().position(|known| *known == name || known.to_uppercase() == name.to_uppercase());
    i8::try_from(found.unwrap_or(0)).expect("tables are short")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_the_spelling_of_zookeeper_and_end_with_kafka_3_9() {
        assert_eq!(TYPES.join(" "), "Unknown Any Topic Group Cluster TransactionalId DelegationToken User");
        assert_eq!(*PERMISSIONS, ["Unknown", "Any", "Deny", "Allow"]);
        assert_eq!(
            ["clusteraction", "DescribeTokens", "TwoPhaseCommit"].map(|name| number(&OPERATIONS, name)),
            [9, 14, 0]
        );
    }
}
