//! Rights of the identity that the rehearsal generates for nodes: only those that all the replaced identities have.
//!
//! An unknown principal stays unknown for the files of the phases, so that they lack the same super users as the real ones.

use std::collections::BTreeSet;

use kr_kafka::properties::{Properties, login_key};
use kr_migrate::config::principal::{ANONYMOUS, DECLARED_PRINCIPAL, NodeClient, NodeListener};
use kr_migrate::config::rights::{ClusterAcls, allows_everyone, has_authorizer, is_super_user};
use kr_migrate::model::Model;
use kr_migrate::tree::Tree;

use super::node::{NODE_USER, Node, Replacements};
use super::zookeeper;
use crate::error::Error;

/// Returns the principal of each node among its peers; `None` if it is unknown.
pub(super) fn principals(nodes: &[Node], files: &[Properties]) -> Vec<Option<String>> {
    let principal = |node: &Node| {
        // The file itself shows whether its keystore is in a container.
        let file = files.iter().find(|file| file.name == node.file.source && node.dynamic.values.is_empty());
        let settings = file.cloned().unwrap_or_else(|| node.effective());
        let client = NodeClient::new(&settings, NodeListener::of(&settings));
        client.principal_on(&settings).name().map(str::to_owned)
    };
    nodes.iter().map(principal).collect()
}

/// Gives the generated identity its rights. `principals` are those that the nodes had before they were adapted.
pub(super) fn transfer(
    nodes: &mut [Node],
    principals: &[Option<String>],
    model: &Model,
    tree: &mut Tree,
    replacements: &mut Replacements,
) -> Result<(), Error> {
    let generated = format!("User:{NODE_USER}");
    let replaced = replaced_principals(nodes, principals);
    let knows_all_principals = principals.iter().all(Option::is_some);
    let acls = ClusterAcls::of(model);
    let rights = OriginalRights {
        allowed: acls.as_ref().map(ClusterAcls::allowed_principals).unwrap_or_default(),
        has_no_acls: acls.as_ref().is_some_and(ClusterAcls::is_empty),
    };

    let mut needs_acl = false;
    for (node, principal) in nodes.iter_mut().zip(principals) {
        let settings = node.effective();
        if !has_authorizer(&settings) {
            continue;
        }

        // The generated identity gets only a right that all the replaced principals had.
        if !replaced.is_empty() {
            let was_super = |name: &Option<&str>| rights.was_super_user(*name, &settings);
            if replaced.iter().all(was_super) {
                node.add_super_user(
                    &generated,
                    "also contains the generated identity, as it did the replaced ones",
                );
            } else if !rights.has_no_acls && !node.is_controller {
                needs_acl |= replaced.iter().all(|name| was_super(name) || rights.had_acl(*name));
            }
        }

        if principal.is_none() || (!knows_all_principals && has_generated_identity(node)) {
            let change = "unknown, so the files of the phases do not make the node a super user";
            node.file.set(DECLARED_PRINCIPAL, "unknown", change);
        } else if principal.as_deref() != Some(ANONYMOUS) && has_generated_identity(node) {
            node.file.set(DECLARED_PRINCIPAL, &generated, "the generated identity");
        }
    }

    if needs_acl { zookeeper::allow_cluster_action(tree, &generated, replacements) } else { Ok(()) }
}

/// Returns the original principals that the generated identity stands for; `None` for an unknown one.
///
/// Planned controllers share the identity of the brokers, which need their own rights from the start. So the principals
/// of controllers count only if no broker has the generated identity.
fn replaced_principals<'a>(nodes: &[Node], principals: &'a [Option<String>]) -> Vec<Option<&'a str>> {
    let mut of_brokers = Vec::new();
    let mut of_controllers = Vec::new();
    for (node, principal) in nodes.iter().zip(principals).filter(|(node, _)| has_generated_identity(node)) {
        let replaced = if node.is_controller { &mut of_controllers } else { &mut of_brokers };
        replaced.push(principal.as_deref());
    }
    if of_brokers.is_empty() { of_controllers } else { of_brokers }
}

/// Rights in the original cluster. Those of an unknown principal (`None`) are inferred from the fact that it works.
struct OriginalRights<'a> {
    /// Principals that an ACL allows `ClusterAction`.
    allowed: BTreeSet<&'a str>,
    /// True if the cluster resource is known to have no ACLs.
    has_no_acls: bool,
}

impl OriginalRights<'_> {
    fn was_super_user(&self, principal: Option<&str>, node: &Properties) -> bool {
        let is_super = |name: &str| is_super_user(node, name) == Some(true);
        if let Some(name) = principal {
            return is_super(name);
        }

        // A broker that works without an ACL and without the default for everyone must be a super user.
        let is_open_to_everyone = self.has_no_acls && allows_everyone(node) == Some(true);
        self.allowed.iter().all(|name| is_super(name)) && !is_open_to_everyone
    }

    fn had_acl(&self, principal: Option<&str>) -> bool {
        match principal {
            Some(name) => self.allowed.contains(name) || self.allowed.contains("User:*"),
            None => !self.allowed.is_empty(),
        }
    }
}

/// Returns true if a node authenticates to other nodes with a generated login or certificate.
fn has_generated_identity(node: &Node) -> bool {
    let settings = node.effective();
    let (listener, mechanism) = NodeListener::of(&settings).on(&settings);
    let is_generated = |key: &str| {
        let changes = [&node.file, &node.dynamic].map(|layer| layer.changes.get(key));
        changes.into_iter().flatten().any(|change| change.starts_with("generated"))
    };
    match settings.protocol(listener) {
        Some("SSL") => {
            settings.listener_setting(listener, "ssl.client.auth").is_some_and(|auth| auth != "none")
                && ["ssl.keystore.location", "ssl.keystore.key"]
                    .iter()
                    .any(|key| is_generated(&settings.listener_key(listener, key)))
        }
        Some("SASL_SSL" | "SASL_PLAINTEXT") => is_generated(&login_key(listener, mechanism)),
        _ => false,
    }
}
