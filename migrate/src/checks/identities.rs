//! Checks of authentication between nodes and to ZooKeeper: identities, credentials and certificates.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::{Properties, has_placeholder, login_key};

use super::effective::configured_nodes;
use super::properties::{migrating_controllers, resolved};
use super::{Check, Facts, Input, Rule, some};
use crate::config::kerberos_rules::KerberosName;
use crate::config::principal::{NodeClient, NodeListener};
use crate::timeline::Step;
use crate::tree::Node;

/// Permissions to read and to write a node.
const READ_WRITE: i32 = 3;

use Severity::{Blocker, Error, Warning};
use Step::Controllers;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "B06",
        severity: Blocker,
        title: "controllers cannot authenticate to brokers",
        fix: "copy the client settings of the inter-broker listener to the controllers",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ControllerProperties],
            reference: "confluentinc/confluent-kubernetes-examples#386",
            judge: no_credentials,
            problem: "The controllers could not authenticate to the brokers, which would get no updates.",
            sentence: "{subject} has {evidence}",
        },
    },
    Check {
        id: "S03",
        severity: Blocker,
        title: "no identity has access to all nodes: controllers would be rejected",
        fix: "let controllers use the brokers' identity, and give it access to the missing nodes",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ZooKeeper],
            reference: "zookeeper.set.acl",
            judge: unreachable_nodes,
            problem: "No ZooKeeper identity may write to all znodes, so the controllers would be rejected.",
            sentence: "The identity {evidence}: {subject}",
        },
    },
    Check {
        id: "S05",
        severity: Warning,
        title: "ZooKeeper treats each host as a different identity",
        fix: "set kerberos.removeHostFromPrincipal=true and kerberos.removeRealmFromPrincipal=true on ZooKeeper",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ZooKeeper],
            reference: "ZooKeeper's SASL authentication",
            judge: identities_of_hosts,
            problem: "ZooKeeper treats each host as another identity, and may reject the new controllers.",
            sentence: "Its ACLs name {evidence}",
        },
    },
    Check {
        id: "S08",
        severity: Warning,
        title: "certificates of controllers do not allow client authentication, or lack host names",
        fix: "reissue the certificates with client authentication and all host names",
        rule: Rule {
            step: Controllers,
            needs: &[Input::Certificates],
            reference: "ssl.endpoint.identification.algorithm",
            judge: certificates,
            problem: "Other nodes may reject the certificate of a controller.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "S11",
        severity: Error,
        title: "the Kerberos principal of a controller is for another host: other nodes cannot authenticate to it",
        fix: "give the controller a principal and a keytab for its host in controller.quorum.voters; if each \
            broker has its own JAAS file, use --jaas ID=FILE",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ControllerProperties],
            reference: "sasl.kerberos.service.name",
            judge: principals_of_other_hosts,
            problem: "Nodes could not authenticate to a controller whose Kerberos principal is for another host.",
            sentence: "In {subject}, {evidence}",
        },
    },
];

fn no_credentials(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    let nodes = configured_nodes(facts);
    let Some(broker) = nodes.iter().find(|node| node.file.is_broker()) else { return found };
    let broker = &broker.zookeeper.at_start;
    let listener = broker.inter_broker_listener();
    let protocol = broker.protocol(listener).unwrap_or("PLAINTEXT");
    let login = login_key(listener, broker.inter_broker_mechanism());
    let stores = [
        ["ssl.keystore.location", "ssl.keystore.key"],
        ["ssl.truststore.location", "ssl.truststore.certificates"],
    ];
    let has = |node: &Properties, keys: &[&str]| {
        keys.iter().any(|key| node.listener_setting(listener, key).is_some())
    };
    for node in migrating_controllers(facts) {
        // If no broker's properties contain the login, it is in a JAAS file, which is not read here.
        if protocol.starts_with("SASL_") && broker.get(&login).is_some() && node.get(&login).is_none() {
            found.push(Symptom::of(&node.name, format!("no {login}")));
        }
        let missing = stores.iter().filter(|keys| has(broker, &keys[..]) && !has(node, &keys[..]));
        if protocol.ends_with("SSL") {
            found.extend(
                missing.map(|keys| Symptom::of(&node.name, format!("no {} for {listener}", keys[0]))),
            );
        }
    }
    found
}

fn principals_of_other_hosts(facts: &Facts<'_>) -> Vec<Symptom> {
    let symptom = |node: &Properties| {
        let own = format!("{}@", node.node_id()?);
        let voter =
            node.list("controller.quorum.voters").into_iter().find_map(|voter| voter.strip_prefix(&own))?;
        let host = voter.rsplit_once(':')?.0.trim_matches(['[', ']']).to_ascii_lowercase();
        let principal = NodeClient::new(node, NodeListener::Controller).kerberos_principal()?;
        let instance = KerberosName::parse(&principal).instance?.to_ascii_lowercase();
        // Java looks up the name of an IP address, and the domain of a short name.
        let is_open = host.parse::<IpAddr>().is_ok() || has_placeholder(&host) || has_placeholder(&instance);
        let is_same = instance == host || instance.starts_with(&format!("{host}."));
        (!is_open && !is_same).then(|| Symptom::of(&node.name, format!("{principal} is not for {host}")))
    };
    facts.controller_files().filter_map(symptom).collect()
}

/// Reports the secured znodes that even the identity with the widest access cannot read and write. A controller logs
/// in with one identity, and needs all of them.
fn unreachable_nodes(facts: &Facts<'_>) -> Vec<Symptom> {
    let tree = facts.tree();
    let world_perms = |node: &Node| {
        tree.acl(node).iter().filter(|acl| acl.scheme == "world").fold(0, |all, acl| all | acl.perms)
    };
    let restricted = tree.select(|node| world_perms(node) & READ_WRITE != READ_WRITE);

    let mut paths_by_identity: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut secured: BTreeSet<String> = BTreeSet::new();
    for (path, node) in restricted.filter(|(path, _)| !path.starts_with("/zookeeper")) {
        let perms_of_everyone = world_perms(node);
        for acl in tree.acl(node).iter().filter(|acl| acl.scheme != "world") {
            if (acl.perms | perms_of_everyone) & READ_WRITE == READ_WRITE {
                let identity = format!("{}:{}", acl.scheme, acl.id);
                paths_by_identity.entry(identity).or_default().insert(path.clone());
            }
        }
        secured.insert(path);
    }
    if secured.is_empty() {
        return Vec::new();
    }

    let widest = paths_by_identity.into_iter().max_by_key(|(_, paths)| paths.len());
    let Some((identity, writable)) = widest else {
        let symptom = Symptom::of(some(secured), "no identity may write to them");
        return vec![symptom.with_sentence("Nobody may write to {subject}")];
    };
    let unreachable: Vec<&String> = secured.difference(&writable).collect();
    if unreachable.is_empty() {
        return Vec::new();
    }

    let evidence = format!("{identity} may write to {} secured nodes, but not to these", writable.len());
    vec![Symptom::of(some(unreachable), evidence)]
}

fn identities_of_hosts(facts: &Facts<'_>) -> Vec<Symptom> {
    let tree = facts.tree();
    let acls = tree.nodes().flat_map(|node| tree.acl(node));
    let hosts: BTreeSet<&String> =
        acls.filter(|acl| acl.scheme == "sasl" && acl.id.contains('/')).map(|acl| &acl.id).collect();
    (!hosts.is_empty()).then(|| Symptom::of("identities", some(hosts))).into_iter().collect()
}

fn certificates(facts: &Facts<'_>) -> Vec<Symptom> {
    let voters = resolved(facts.properties, &["controller.quorum.voters"])
        .flat_map(|node| node.list("controller.quorum.voters"));
    let hosts: BTreeSet<&str> =
        voters.filter_map(|voter| Some(voter.split_once('@')?.1.rsplit_once(':')?.0)).collect();
    let mut found = Vec::new();
    for certificate in facts.certificates {
        if !certificate.is_for_clients {
            found.push(Symptom::of(&certificate.file, "does not allow client authentication"));
        }
        if certificate.names.is_empty()
            || !hosts.is_empty() && !hosts.iter().any(|host| certificate.is_valid_for(host))
        {
            let names = some(&certificate.names);
            let names = if names.is_empty() { "no host name".to_owned() } else { names };
            found.push(Symptom::of(&certificate.file, format!("is valid for {names}, not for a controller")));
        }
    }
    found
}
