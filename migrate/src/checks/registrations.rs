//! Registrations of brokers in ZooKeeper that stop the migration or other brokers.
//!
//! Controllers wait for every node in `/brokers/ids`. A broker in ZooKeeper mode reads all of them when it starts, and
//! exits if it cannot read one or finds its own address there.

use std::collections::BTreeMap;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::java;
use kr_kafka::listener::split_name;
use kr_maps::CollectMap;

use super::{Check, Facts, Input, Rule, is_copied};
use crate::model::{BrokerNode, Read};
use crate::timeline::Step;

const ADVICE: &str = "delete it with `zookeeper-shell.sh ZOOKEEPER_CONNECT delete {subject}`; a \
                      running broker registers again when it restarts";

pub(super) const CHECKS: &[Check] = &[Check {
    id: "B27",
    severity: Severity::Blocker,
    title: "registrations without a running broker, or unreadable ones: the copy waits for them, and brokers may not start",
    fix: "delete the node; a running broker registers again when it restarts",
    rule: Rule {
        step: Step::Migrate,
        needs: &[Input::ZooKeeper],
        reference: "KRaftMigrationDriver, WAIT_FOR_BROKERS; KafkaServer, createBrokerInfo",
        judge: registrations,
        problem: "A broker's registration is stale or damaged. It can block the copy or a restart.",
        sentence: "{znode} {evidence}",
    },
}];

/// Reports the znodes in `/brokers/ids` that stop the copy or the start of a broker. A leftover belongs to no session.
fn registrations(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let is_copied = is_copied(model);
    let live_broker_by_address = addresses(&model.brokers);

    let mut found = Vec::new();
    for (name, node) in model.brokers.iter().chain(&model.leftover_brokers) {
        let is_leftover = model.leftover_brokers.contains_key(name);
        let mut problems = Vec::new();
        if java::parse_int(name).is_none() {
            problems.push("is not named after a broker id: the copy never starts".to_owned());
        }
        match node {
            Err(unreadable) => problems.push(format!("{}: brokers fail to start", unreadable.why)),
            Ok(node) if is_leftover => {
                let taken = node
                    .endpoints
                    .iter()
                    .filter_map(|endpoint| Some((endpoint, live_broker_by_address.get(address(endpoint)?)?)));
                problems.extend(taken.map(|(endpoint, broker)| {
                    format!("has the address {endpoint} of broker {broker}, which fails to start")
                }));
            }
            Ok(_) => {}
        }
        if is_leftover && !is_copied {
            problems.push("belongs to no session: the copy waits for this broker forever".to_owned());
        }

        if !problems.is_empty() {
            found.push(Symptom::of(format!("/brokers/ids/{name}"), problems.join("; ")).with_advice(ADVICE));
        }
    }
    found
}

/// Brokers by the addresses that they registered.
fn addresses(brokers: &BTreeMap<String, Read<BrokerNode>>) -> BTreeMap<&str, &String> {
    let readable = brokers.iter().filter_map(|(name, node)| Some((name, node.as_ref().ok()?)));
    let endpoints =
        readable.flat_map(|(name, node)| node.endpoints.iter().map(move |endpoint| (endpoint, name)));
    endpoints.filter_map(|(endpoint, name)| Some((address(endpoint)?, name))).collect_map()
}

/// `HOST:PORT` of `NAME://HOST:PORT`.
fn address(endpoint: &str) -> Option<&str> {
    split_name(endpoint).map(|(_, address)| address)
}
