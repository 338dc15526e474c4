//! Group S: access control of the ZooKeeper nodes.

use kr_kafka::finding::{Severity, Symptom};

use super::{Check, Facts, Input, Rule, some};
use crate::timeline::Step;
use crate::tree::Node;

/// Paths whose nodes hold credentials.
const CREDENTIALS: [&str; 3] = ["/config/users/", "/config/brokers/", "/delegation_token/tokens/"];
/// Bit of the permission to read.
const READ: i32 = 1;

pub(super) const CHECKS: &[Check] = &[Check {
    id: "S04",
    severity: Severity::Warning,
    title: "some nodes are secured and others open, or everyone can read credentials",
    fix: "run zookeeper-security-migration.sh with --zookeeper.acl secure and --enable.path.check",
    rule: Rule {
        step: Step::Prepare,
        needs: &[Input::ZooKeeper],
        reference: "KAFKA-19480",
        judge: mixed,
        problem: "ZooKeeper is only partly secured.",
        sentence: "Everyone can read the credentials in {subject}",
    },
}];

/// Reports, in a tree with secured znodes, those that everyone can change and credentials that everyone can read.
fn mixed(facts: &Facts<'_>) -> Vec<Symptom> {
    const ANY_CHANGE: i32 = !READ;
    let tree = facts.tree();
    let allows_everyone = |node: &Node, perms: i32| {
        tree.acl(node).iter().any(|acl| acl.scheme == "world" && acl.perms & perms != 0)
    };
    let is_of_kafka = |(path, _): &(String, &Node)| path != "/" && !path.starts_with("/zookeeper");
    let secured = tree.select(|node| !allows_everyone(node, ANY_CHANGE)).filter(is_of_kafka).count();
    if secured == 0 {
        // zookeeper.set.acl is off: everything is open on purpose.
        return Vec::new();
    }

    let mut open = Vec::new();
    let mut readable = Vec::new();
    for (path, node) in tree.walk().filter(is_of_kafka) {
        let holds_data = node.data.as_ref().is_some_and(|data| !data.is_empty());
        if allows_everyone(node, READ)
            && holds_data
            && CREDENTIALS.iter().any(|prefix| path.starts_with(prefix))
        {
            readable.push(path.clone());
        }
        // Kafka never secures /consumers.
        if allows_everyone(node, ANY_CHANGE) && !path.starts_with("/consumers") {
            open.push(path);
        }
    }

    let mut found = Vec::new();
    if !open.is_empty() {
        let symptom = Symptom::of(some(&open), format!("open, while {secured} nodes are secured"));
        found.push(symptom.with_sentence("Everyone can change {subject}"));
    }
    if !readable.is_empty() {
        found.push(Symptom::of(some(&readable), "credentials that everyone can read"));
    }
    found
}
