//! Checks of the rights that nodes have on each other. [`crate::config::rights`] has the rules.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::acl::ResourceType;
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::Properties;

use super::effective::{ConfiguredNode, configured_nodes};
use super::properties::{differing, migrating_controllers, resolved};
use super::{Check, Facts, Input, Rule, is_copied, some};
use crate::config::principal::{ANONYMOUS, NodeClient, NodeListener, Principal};
use crate::config::rights::{
    ALLOW_EVERYONE, ClusterAcls, SUPER_USERS, allows_everyone, broker_admits, has_authorizer, is_super_user,
    may_be_super_user, super_users,
};
use crate::folder::has_begun;
use crate::timeline::Step::Controllers;

use Severity::{Blocker, Error, Warning};

const NEEDS: &[Input] = &[Input::ControllerProperties];
const DECLARE: &str = "specify the JAAS file with --jaas, make the keystore readable here, or add \
    kr.node.principal=User:NAME to the node's file; then generate the files again";
const AUTHENTICATE_LATER: &str = "use mTLS or SASL on the controller listener, and then remove User:ANONYMOUS from the controllers' super.users";
const MAP: &str = "add a rule for it to ssl.principal.mapping.rules or sasl.kerberos.principal.to.local.rules, or end the rules \
    with DEFAULT";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "S01",
        severity: Blocker,
        title: "nodes lack permissions on the controllers: no leader is elected, or brokers cannot register",
        fix: "add the principals of all nodes to the controllers' super.users",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "StandardAuthorizer",
            judge: |facts| facts.with_logins(on_controllers),
            problem: "Nodes need permissions on the controllers, or they cannot elect a leader or register.",
            sentence: "On {subject}, {evidence}",
        },
    },
    Check {
        id: "S02",
        severity: Blocker,
        title: "controllers lack permissions on the brokers: their requests are rejected",
        fix: "allow the controllers' principal ClusterAction with an ACL, or add it to the brokers' super.users",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "AclAuthorizer",
            judge: |facts| facts.with_logins(on_brokers),
            problem: "The controllers need permissions on the brokers, or the brokers reject their updates.",
            sentence: "On {subject}, {evidence}",
        },
    },
    Check {
        id: "S06",
        severity: Warning,
        title: "different super users, or different defaults without an ACL",
        fix: "set the same super.users and allow.everyone.if.no.acl.found on every node",
        rule: Rule {
            step: Controllers,
            needs: &[Input::Properties],
            reference: "StandardAuthorizer",
            judge: |facts| facts.with_logins(different_rights),
            problem: "The nodes grant different permissions, so a request may pass on one and fail on another.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "S09",
        severity: Blocker,
        title: "anonymous clients gain permissions: brokers forward their changes of topics and ACLs to the controllers",
        fix: "give the brokers an inter-broker listener with SASL or mTLS, and put its user into super.users; the controllers \
            then authenticate in the same way, and clients can keep their listener",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KIP-590",
            judge: anonymous_super_user,
            problem: "Anonymous clients could change topics and ACLs, because the controllers trust them.",
            sentence: "{evidence}",
        },
    },
    Check {
        id: "S14",
        severity: Error,
        title: "every client could delete every topic: KRaft also accepts the permission Delete on the cluster",
        fix: "add ACLs on the cluster resource for the nodes, the administrators and the clients that need them",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ZooKeeper, Input::Properties],
            reference: "ControllerApis.handleDeleteTopics",
            judge: open_cluster,
            problem: "With KRaft, every client could delete topics that ACLs protect today.",
            sentence: "{evidence}",
        },
    },
];

/// Lack of a right, or of the knowledge about it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Refusal {
    is_certain: bool,
    /// The reason and its effect, as a predicate of the principals.
    why: Reason,
}

/// Reason for a refusal.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    UnresolvedPlaceholder,
    /// State of the principal, such as "not in super.users".
    PrincipalIs(&'static str),
}

impl Refusal {
    /// Returns a refusal unless the right is known to exist.
    fn unless(is_allowed: Option<bool>, refused: &'static str, unknown: Reason) -> Option<Self> {
        let is_certain = is_allowed.is_some();
        (is_allowed != Some(true)).then_some(Self {
            is_certain,
            why: if is_certain { Reason::PrincipalIs(refused) } else { unknown },
        })
    }
}

/// Decision about a client, with its principal if that is known, at a server.
type RefusalRule<'a> = &'a dyn Fn(&Properties, Option<&str>, &Properties) -> Option<Refusal>;

/// Judges every pair of a client and a server with `rule`. Refused and unmapped principals are reported per server,
/// unknown ones once per client. A refusal that is not certain is only an error. The ACLs serve only for a hint.
fn refusals(
    clients: &[NodeClient<'_>],
    servers: &[&Properties],
    acls: Option<&ClusterAcls>,
    rule: RefusalRule<'_>,
) -> Vec<Symptom> {
    let mut found = Vec::new();
    let mut unknown: BTreeMap<&str, UnknownPrincipal> = BTreeMap::new();
    for server in servers {
        let mut refused: BTreeMap<Refusal, BTreeSet<String>> = BTreeMap::new();
        let mut unmapped = BTreeSet::new();
        for client in clients {
            let principal = client.principal_on(server);
            let refusal =
                if has_authorizer(server) { rule(client.node, principal.name(), server) } else { None };
            match (principal, refusal) {
                // Authentication fails, with or without an authorizer.
                (Principal::Unmapped(subject), _) => {
                    unmapped.insert(subject);
                }
                (Principal::Unknown(why), Some(refusal)) => {
                    let entry = unknown
                        .entry(&client.node.name)
                        .or_insert(UnknownPrincipal { why, is_refused: false });
                    entry.is_refused |= refusal.is_certain;
                }
                (Principal::Known(name), Some(refusal)) => {
                    refused.entry(refusal).or_default().insert(name);
                }
                (_, None) => {}
            }
        }

        let symptom = |evidence| Symptom::of(&server.name, evidence);
        found.extend(
            unmapped.iter().map(|name| symptom(format!("no mapping rule matches {name}")).with_fix(MAP)),
        );
        for (Refusal { is_certain, why }, names) in refused {
            let (why, sentence) = match why {
                Reason::UnresolvedPlaceholder => {
                    ("may not be a super user: a placeholder is not resolved", "On {subject}, {names} {why}")
                }
                Reason::PrincipalIs(state) => (state, "On {subject}, {names} is {why}"),
            };
            let symptom = symptom(format!("{}: {why}", some(&names)))
                .with_sentence(sentence)
                .with_value("names", some(names))
                .with_value("why", why);
            found.push(if is_certain { symptom } else { symptom.at(Error) });
        }
    }

    found.extend(unknown_principals(unknown, acls));
    found
}

/// Principal of a client that the files do not show.
struct UnknownPrincipal {
    /// Reason why it is unknown.
    why: String,
    /// True if some server refuses the client for certain.
    is_refused: bool,
}

/// Reports each node whose principal is unknown, and names the principals that the ACLs allow.
fn unknown_principals(by_node: BTreeMap<&str, UnknownPrincipal>, acls: Option<&ClusterAcls>) -> Vec<Symptom> {
    let candidates = acls.map(ClusterAcls::allowed_principals).filter(|names| !names.is_empty());
    let hint =
        candidates.map(|names| format!(". ACLs allow ClusterAction for {}", some(names))).unwrap_or_default();

    let mut found = Vec::new();
    for (node, UnknownPrincipal { why, is_refused }) in by_node {
        let symptom = Symptom::of(node, format!("its principal is unknown: {why}{hint}"))
            .with_sentence("The principal of {subject} is unknown: {why}")
            .with_value("why", why + &hint)
            .with_fix(DECLARE);
        found.push(if is_refused { symptom } else { symptom.at(Error) });
    }
    found
}

/// Returns the ACLs of the cluster, if ZooKeeper was read.
fn cluster_acls(facts: &Facts<'_>) -> Option<ClusterAcls> {
    ClusterAcls::of(facts.zookeeper?.1)
}

/// Reports the nodes that a controller would refuse: when they vote, before the ACLs are copied, or afterwards.
fn on_controllers(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = configured_nodes(facts);
    let acls = cluster_acls(facts);
    let nodes: Vec<&Properties> = nodes.iter().map(ConfiguredNode::at_start).collect();
    let clients: Vec<NodeClient<'_>> =
        nodes.iter().map(|node| NodeClient::new(node, NodeListener::Controller)).collect();
    let servers: Vec<&Properties> = nodes.iter().copied().filter(|node| node.is_controller()).collect();
    let is_migrating = migrating_controllers(facts).next().is_some();
    let controllers_have_acls = facts.zookeeper.is_some_and(|(_, model)| is_copied(model)) || !is_migrating;

    refusals(&clients, &servers, acls.as_ref(), &|client, principal, server| {
        let is_super = may_be_super_user(server, principal);
        if is_super == Some(true) {
            return None;
        }
        // Rights are `None` if they are unknown. A denial becomes unknown if the client may be a super user.
        let or_super = |is_allowed: Option<bool>| match (is_allowed, is_super) {
            (Some(false), None) => None,
            _ => is_allowed,
        };

        // Until a leader is elected, only super users are allowed. A single voter needs no votes.
        let needs_votes = client.is_controller() && server.list("controller.quorum.voters").len() != 1;
        if needs_votes {
            let why = "not in super.users, so the controllers reject each other's votes and elect no leader";
            return Refusal::unless(is_super, why, Reason::UnresolvedPlaceholder);
        }

        // Until the ACLs are copied, only allow.everyone.if.no.acl.found admits others.
        let why = "not in super.users, so the node cannot register before the ACLs are copied";
        if !controllers_have_acls
            && let Some(refusal) =
                Refusal::unless(or_super(allows_everyone(server)), why, Reason::UnresolvedPlaceholder)
        {
            return Some(refusal);
        }

        Refusal::unless(
            or_super(acls.as_ref().and_then(|acls| acls.allow(principal, client, server))),
            "not in super.users, and the copied ACLs do not allow ClusterAction",
            Reason::PrincipalIs(
                "not in super.users, and it is unknown whether the copied ACLs allow \
                 ClusterAction from its address",
            ),
        )
    })
}

fn on_brokers(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = configured_nodes(facts);
    let acls = cluster_acls(facts);
    let clients: Vec<NodeClient<'_>> =
        migrating_controllers(facts).map(|node| NodeClient::new(node, NodeListener::InterBroker)).collect();
    let servers: Vec<&Properties> =
        nodes.iter().map(ConfiguredNode::at_start).filter(|node| !node.is_kraft()).collect();
    refusals(&clients, &servers, acls.as_ref(), &|client, principal, server| {
        Refusal::unless(
            broker_admits(server, client, principal, acls.as_ref()),
            "not in super.users, and the ACLs do not allow ClusterAction",
            Reason::PrincipalIs(
                "not known to be a super user, and it is unknown whether the ACLs allow \
                 ClusterAction from its address",
            ),
        )
    })
}

/// Compares the super users apart from the nodes themselves, whose rights have their own checks.
fn different_rights(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut nodes: Vec<Properties> = resolved(facts.properties, &[SUPER_USERS]).cloned().collect();
    let lists: BTreeSet<BTreeSet<&str>> = nodes.iter().map(|node| super_users(node).collect()).collect();
    let mut of_nodes = BTreeSet::new();
    if lists.len() > 1 {
        let servers = [facts.broker_files().next(), facts.controller_files().next()];
        for server in servers.into_iter().flatten().filter(|server| has_authorizer(server)) {
            let clients = facts.properties.iter().map(|node| NodeClient::new(node, NodeListener::of(server)));
            of_nodes
                .extend(clients.filter_map(|client| Some(client.principal_on(server).name()?.to_owned())));
        }
    }
    for node in &mut nodes {
        let others: BTreeSet<&str> = super_users(node).filter(|user| !of_nodes.contains(*user)).collect();
        node.set(SUPER_USERS, &Vec::from_iter(others).join(";"), None);
    }
    differing(&nodes, SUPER_USERS).into_iter().chain(differing(facts.properties, ALLOW_EVERYONE)).collect()
}

fn open_cluster(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let is_open =
        facts.broker_files().any(|node| has_authorizer(node) && allows_everyone(node) == Some(true))
            && ClusterAcls::of(model).is_some_and(|acls| acls.is_empty());
    let protects_topics = model.acls.iter().any(|node| {
        node.resource_type == ResourceType::Topic.to_wire()
            && node.entries.as_ref().is_ok_and(|entries| !entries.bindings.is_empty())
    });

    let evidence = format!("the cluster resource has no ACL, and {ALLOW_EVERYONE} is true");
    Vec::from_iter((is_open && protects_topics).then(|| Symptom::of(ALLOW_EVERYONE, evidence)))
}

fn anonymous_super_user(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes_where = |nodes: &mut dyn Iterator<Item = &Properties>, is_super| -> Vec<String> {
        let nodes =
            nodes.filter(|node| has_authorizer(node) && is_super_user(node, ANONYMOUS) == Some(is_super));
        nodes.map(|node| node.name.clone()).collect()
    };
    let open = nodes_where(&mut facts.controller_files(), true);
    let closed = nodes_where(&mut facts.broker_files(), false);
    if open.is_empty() || closed.is_empty() {
        return Vec::new();
    }

    let evidence = format!("{ANONYMOUS} is a super user on the controllers, but not on the brokers");
    // Stopping halfway would not take the permissions back.
    let is_under_way =
        facts.metadata_log.is_some() || has_begun(facts.sources, facts.zookeeper.map(|(_, model)| model));
    let symptom = Symptom::of(SUPER_USERS, evidence);
    vec![if is_under_way { symptom.at(Warning).with_fix(AUTHENTICATE_LATER) } else { symptom }]
}
