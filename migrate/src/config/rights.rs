//! The right that requests between nodes need, ClusterAction, and the `super.users` that provide it.
//!
//! | requests | are allowed for |
//! |---|---|
//! | to a controller, until the quorum has a leader | super users only: the authorizer has not loaded the log |
//! | to a controller, until the copy | also everyone, with `allow.everyone.if.no.acl.found`: there are no ACLs yet |
//! | to a controller after the copy, and to a broker | super users, and those that the ACLs allow |

use std::collections::BTreeSet;
use std::net::IpAddr;

use kr_kafka::acl::{
    Acl, AclIndex, AclOperation, AclQuestion, AclVerdict, CLUSTER_NAME, PatternType, Permission,
    ResourceType, address_in_acls,
};
use kr_kafka::properties::Properties;

use super::draft::Draft;
use super::principal::{ANONYMOUS, DECLARED_PRINCIPAL, NodeClient, NodeListener, Principal, host_of};
use crate::model::Model;

/// Setting with the principals that may do everything.
pub const SUPER_USERS: &str = "super.users";
/// Setting that opens resources without ACLs.
pub(crate) const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

/// Returns true if a node checks the rights of its clients.
pub fn has_authorizer(node: &Properties) -> bool {
    node.get("authorizer.class.name").is_some_and(|class| !class.is_empty())
}

/// Returns the super users of a node.
pub fn super_users(node: &Properties) -> impl Iterator<Item = &str> {
    node.get(SUPER_USERS).unwrap_or_default().split(';').map(str::trim).filter(|user| !user.is_empty())
}

/// Returns true if a principal is a super user of a node; `None` if a placeholder decides.
pub fn is_super_user(node: &Properties, principal: &str) -> Option<bool> {
    let is_listed = super_users(node).any(|user| user == principal);
    (is_listed || !node.is_unresolved(SUPER_USERS)).then_some(is_listed)
}

/// Like [`is_super_user`], for a principal that may be unknown.
pub(crate) fn may_be_super_user(node: &Properties, principal: Option<&str>) -> Option<bool> {
    match principal {
        Some(name) => is_super_user(node, name),
        None => super_users(node).next().is_none().then_some(false),
    }
}

/// Returns the value of `allow.everyone.if.no.acl.found`; `None` if it has a placeholder.
pub fn allows_everyone(node: &Properties) -> Option<bool> {
    (!node.is_unresolved(ALLOW_EVERYONE)).then(|| node.is_true(ALLOW_EVERYONE))
}

/// The ACLs of the cluster resource.
#[derive(Debug)]
pub struct ClusterAcls(AclIndex);

impl ClusterAcls {
    /// Collects the ACLs. Returns `None` if one of their nodes cannot be parsed.
    pub fn of(model: &Model) -> Option<Self> {
        let mut acls = Vec::new();
        for node in model.acls.iter().filter(|node| node.resource_type == ResourceType::Cluster.to_wire()) {
            acls.extend(node.entries.as_ref().ok()?.bindings.iter().map(|binding| Acl {
                resource_type: ResourceType::Cluster,
                resource_name: node.name.clone(),
                pattern: PatternType::from_wire(node.pattern_type),
                principal: binding.principal.clone(),
                host: binding.host.clone(),
                operation: AclOperation::from_wire(binding.operation),
                permission: Permission::from_wire(binding.permission),
            }));
        }
        Some(Self(AclIndex::new(&acls, false)))
    }

    /// Returns true if the cluster resource has no ACL.
    pub fn is_empty(&self) -> bool {
        !self.0.protects(ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Returns the principals that an ACL allows ClusterAction from some host.
    pub fn allowed_principals(&self) -> BTreeSet<&str> {
        let allows = |acl: &&Acl| matches!(self.decide(&acl.principal, &acl.host), AclVerdict::Allowed(_));
        self.all().into_iter().filter(allows).map(|acl| acl.principal.as_str()).collect()
    }

    /// Returns true if the ACLs give a node ClusterAction on a server. Returns `None` if the answer depends on a
    /// principal, an address or a placeholder that is unknown.
    pub fn allow(&self, principal: Option<&str>, client: &Properties, server: &Properties) -> Option<bool> {
        let address = host_of(client).and_then(|host| host.parse::<IpAddr>().ok()).map(address_in_acls);

        // An unknown value is one of those in the ACLs, or another one, for which the empty text stands.
        let all = self.all();
        let candidates = |known: Option<&str>, field: fn(&Acl) -> &String| -> BTreeSet<String> {
            match known {
                Some(value) => [value.to_owned()].into(),
                None => all.iter().map(|acl| field(acl).clone()).chain([String::new()]).collect(),
            }
        };

        let hosts = candidates(address.as_deref(), |acl| &acl.host);
        let mut answers = BTreeSet::new();
        for principal in candidates(principal, |acl| &acl.principal) {
            answers.extend(
                hosts.iter().map(|host| self.decide(&principal, host).is_allowed(allows_everyone(server))),
            );
        }
        let is_unanimous = answers.len() == 1;
        if is_unanimous { answers.pop_first().flatten() } else { None }
    }

    fn all(&self) -> Vec<&Acl> {
        self.0.about(ResourceType::Cluster, CLUSTER_NAME)
    }

    fn decide(&self, principal: &str, host: &str) -> AclVerdict<'_> {
        self.0.decide(&AclQuestion {
            principal,
            host,
            operation: AclOperation::ClusterAction,
            resource_type: ResourceType::Cluster,
            resource_name: CLUSTER_NAME,
        })
    }
}

/// Returns true if a broker in ZooKeeper mode accepts the requests of a controller; `None` if that is unknown.
pub(crate) fn broker_admits(
    broker: &Properties,
    controller: &Properties,
    principal: Option<&str>,
    acls: Option<&ClusterAcls>,
) -> Option<bool> {
    let is_super = may_be_super_user(broker, principal);
    if is_super == Some(true) {
        return is_super;
    }
    match acls {
        Some(acls) => {
            acls.allow(principal, controller, broker).filter(|is_allowed| *is_allowed || is_super.is_some())
        }
        // The broker works, so its own principal has the right.
        None => {
            let own = NodeClient::new(broker, NodeListener::InterBroker).principal_on(broker);
            (principal.is_some() && principal == own.name()).then_some(true)
        }
    }
}

/// Makes all nodes super users on the controllers, and the controllers super users on brokers that would refuse them.
pub(super) fn grant(controllers: &mut [&mut Draft], brokers: &mut [Draft], model: Option<&Model>) {
    const ON_CONTROLLERS: &str = "controllers have no ACLs at first, and accept only super users";
    const ON_BROKERS: &str =
        "controllers send requests to brokers in ZooKeeper mode, and no ACL is known to allow it";
    // Principals are derived from copies, because the drafts change in the loops.
    let controller_settings: Vec<Properties> =
        controllers.iter().map(|draft| draft.properties.clone()).collect();
    let broker_settings: Vec<Properties> = brokers.iter().map(|draft| draft.properties.clone()).collect();

    let clients: Vec<NodeClient<'_>> = broker_settings
        .iter()
        .chain(&controller_settings)
        .map(|node| NodeClient::new(node, NodeListener::Controller))
        .collect();
    for (draft, server) in
        controllers.iter_mut().zip(&controller_settings).filter(|(_, node)| has_authorizer(node))
    {
        for client in &clients {
            match client.principal_on(server) {
                Principal::Known(name) => add_super_user(draft, &name, ON_CONTROLLERS),
                Principal::Unknown(_) => draft.require(None, format!(
                    "the principals of all nodes to {SUPER_USERS}, or give each node's file a {DECLARED_PRINCIPAL}"
                )),
                Principal::Unmapped(_) => {}
            }
        }
    }

    let acls = model.and_then(ClusterAcls::of);
    let clients: Vec<NodeClient<'_>> =
        controller_settings.iter().map(|node| NodeClient::new(node, NodeListener::InterBroker)).collect();
    for (draft, server) in brokers.iter_mut().zip(&broker_settings).filter(|(_, node)| has_authorizer(node)) {
        for client in &clients {
            let principal = client.principal_on(server);
            // As a super user of a broker, the anonymous principal would open every topic to every client.
            if let Some(name) = principal.name().filter(|name| *name != ANONYMOUS)
                && broker_admits(server, client.node, Some(name), acls.as_ref()) != Some(true)
            {
                add_super_user(draft, name, ON_BROKERS);
            }
        }
    }
}

fn add_super_user(draft: &mut Draft, principal: &str, why: &'static str) {
    // Kafka would split such a name into two other principals.
    if is_super_user(&draft.properties, principal) != Some(true) && !principal.contains(';') {
        draft.append(SUPER_USERS, ';', principal, why);
    }
}
