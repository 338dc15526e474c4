//! Checks of the SASL logins with which nodes connect to each other. Findings never show a password.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::jaas;
use kr_kafka::java::url_decode;
use kr_kafka::properties::image_logins::BITNAMI_PASSWORD;
use kr_kafka::properties::{Properties, has_placeholder, login_key};
use kr_kafka::scram::{Hash, ScramMechanism};

use super::effective::configured_nodes;
use super::{Check, Facts, Input, Rule};
use crate::config::missing_login;
use crate::config::principal::NodeListener;
use crate::convert::scram;
use crate::model::Model;
use crate::timeline::Step;

/// Number of the check for a missing login on the controller listener.
pub const MISSING_LOGIN: &str = "S12";
/// Kafka's maximum for a SCRAM credential.
const MAX_ITERATIONS: u32 = 16_384;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: MISSING_LOGIN,
        severity: Severity::Blocker,
        title: "no credentials for the controller listener: no leader is elected, or brokers cannot register",
        fix: "specify the JAAS file of the brokers with --jaas, and generate the files again; if the credentials are not \
            readable here, add the setting to the generated files",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::Properties],
            reference: "JaasContext",
            judge: |facts| facts.with_logins(missing_logins),
            problem: "Nodes need credentials for the controller listener to elect a leader and register.",
            sentence: "For {subject}, {evidence}",
        },
    },
    Check {
        id: "S13",
        severity: Severity::Blocker,
        title: "the SCRAM password of a node is not the one in ZooKeeper: brokers reject it",
        fix: "use the JAAS file and the settings that the brokers run with, and generate the files again",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::Properties, Input::ZooKeeper],
            reference: "KIP-84",
            judge: |facts| facts.with_logins(wrong_passwords),
            problem: "Brokers reject a node whose SCRAM password is not the one in ZooKeeper.",
            sentence: "In {subject}, the {evidence} does not match",
        },
    },
];

fn missing_logins(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = facts.properties.iter().filter(|node| node.get("controller.listener.names").is_some());
    let symptom = |node: &Properties| {
        let key = missing_login(node, NodeListener::Controller)?;
        let symptom =
            Symptom::of(&node.name, format!("neither {key} nor such an entry in a JAAS file was found"));
        // A JAAS file that was not read probably has a mechanism that the brokers use. Controllers with a log have a login.
        let is_new = NodeListener::Controller.on(node).1 != node.inter_broker_mechanism();
        Some(if is_new && facts.metadata_log.is_none() { symptom } else { symptom.at(Severity::Error) })
    };
    nodes.clone().filter_map(symptom).chain(doubtful_image_logins(nodes)).collect()
}

/// Warns of logins for the controller listener that an image builds with its public password, or that differ between nodes.
fn doubtful_image_logins<'a>(nodes: impl Iterator<Item = &'a Properties>) -> Vec<Symptom> {
    const FIX: &str = "give all brokers the same KAFKA_CONTROLLER_USER and KAFKA_CONTROLLER_PASSWORD, and generate the \
        files again";
    let mut first_login = None;
    let mut found = Vec::new();
    for node in nodes {
        let (listener, mechanism) = NodeListener::Controller.on(node);
        let Some(login) = used_image_login(node, listener, mechanism) else { continue };

        let symptom = if *first_login.get_or_insert(login) != login {
            Symptom::of(&node.name, "its image generates other credentials than on the other nodes")
        } else if jaas::parse(login).is_ok_and(|entry| entry.option("password") == Some(BITNAMI_PASSWORD)) {
            Symptom::of(
                &node.name,
                "has no credentials of its own, so its image generates them with a public password",
            )
            .with_sentence("{subject} {evidence}")
        } else {
            continue;
        };
        found.push(symptom.at(Severity::Warning).with_fix(FIX));
    }
    found
}

/// Returns the login of a node, if that is the one that its image builds.
fn used_image_login<'a>(node: &'a Properties, listener: &str, mechanism: &str) -> Option<&'a str> {
    let built = node.image_login(listener, mechanism)?;
    node.get(&login_key(listener, mechanism)).filter(|login| *login == built)
}

fn wrong_passwords(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = configured_nodes(facts);
    // Hashing is slow, and most nodes have the same login.
    let mut rejected = BTreeMap::new();
    let mut found = Vec::new();
    for node in nodes.iter().map(|node| node.at_start()) {
        let mechanism = node.inter_broker_mechanism();
        let Some(login) = node.get(&login_key(node.inter_broker_listener(), mechanism)) else { continue };
        let user = rejected
            .entry((mechanism, login))
            .or_insert_with(|| rejected_user(facts.model(), mechanism, login));
        let Some(user) = user else { continue };

        let symptom = Symptom::of(&node.name, format!("{mechanism} credentials of {user}"));
        // A mounted JAAS file may replace the login of the image.
        let is_guess = used_image_login(node, node.inter_broker_listener(), mechanism).is_some();
        found.push(if is_guess { symptom.at(Severity::Warning) } else { symptom });
    }
    found
}

/// Returns the user of a SCRAM login if ZooKeeper is known to have another password for it, or no such user.
fn rejected_user(model: &Model, mechanism: &str, login: &str) -> Option<String> {
    let hash = Hash::from_wire(ScramMechanism::named(mechanism)?.to_wire())?;
    let entry = jaas::parse(login)
        .ok()
        .filter(|entry| !has_placeholder(login) && entry.option("tokenauth").is_none())?;
    let user = entry.option("username")?;
    let password = entry.option("password")?;

    let users = &model.configs.users;
    let Some((_, config)) = users.iter().find(|(name, _)| url_decode(name).as_deref() == Some(user)) else {
        // Without any such credential, the users were not read or a plugin stores them.
        return users
            .values()
            .flatten()
            .any(|config| config.contains_key(mechanism))
            .then(|| user.to_owned());
    };

    let credential = scram(config.as_ref().ok()?.get(mechanism)?)?;
    let iterations = u32::try_from(credential.iterations).ok().filter(|count| *count <= MAX_ITERATIONS)?;
    let key =
        hash.server_key(&hash.salted_password(password, &credential.salt, NonZeroU32::new(iterations)?));
    (key[..] != credential.server_key[..]).then(|| user.to_owned())
}
