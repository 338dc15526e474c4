//! Checks of the properties files of brokers and controllers: group B and parts of group Q.
//!
//! A file whose `process.roles` has `controller` is a controller's, any other is a broker's. Secrets are compared and
//! never shown. A node whose value is unresolved is left out of a comparison.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::{PROTOCOL_MAP, Properties, keys};

use super::effective::configured_nodes;
use super::{Check, Facts, Input, Rule, some};
use crate::config::canonical::canonical_spelling;
use crate::config::kafka2::SIMPLE_AUTHORIZER;
use crate::config::{ACL_AUTHORIZER, FLAG, Voter, normalized_host, without_zookeeper};
use crate::source::kafka::KafkaNode;
use crate::timeline::Step;

const NEEDS: &[Input] = &[Input::Properties];
/// Input of checks that need the file of at least one controller.
const OF_CONTROLLERS: &[Input] = &[Input::ControllerProperties];

use Severity::{Blocker, Error, Warning};
use Step::{Controllers, Kraft, Later, Migrate, Prepare};

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q01",
        severity: Blocker,
        title: "a controller has the id of a broker or replica",
        fix: "use separate ids for controllers, such as 3000 and up",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ControllerProperties, Input::ZooKeeper],
            reference: "bitnami/charts#20496",
            judge: shared_ids,
            problem: "A controller has the id of a broker. In KRaft, every node needs its own id.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "Q02",
        severity: Blocker,
        title: "a node has both roles, broker and controller: it cannot start during a migration",
        fix: "use separate controllers, and combine the roles afterwards",
        rule: Rule {
            step: Controllers,
            needs: OF_CONTROLLERS,
            reference: "bitnami/containers#54066",
            judge: combined,
            problem: "A node that is both broker and controller cannot start during a migration.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "Q03",
        severity: Error,
        title: "fewer than three voters, or an even number",
        fix: "use three or five controllers; one is enough for a single broker",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KIP-595",
            judge: voters,
            problem: "The quorum has too few controllers to tolerate a failure, or an even number.",
            sentence: "The number of controllers in {subject} is {count}",
        },
    },
    Check {
        id: "Q07",
        severity: Blocker,
        title: "a controller without zookeeper.metadata.migration.enable=true",
        fix: "set zookeeper.metadata.migration.enable=true on every controller before its first start",
        rule: Rule {
            step: Controllers,
            needs: &[Input::PropertiesOrControllers],
            reference: "KAFKA-14909, KAFKA-15704",
            judge: unflagged,
            problem: "A controller is not in migration mode, so the migration would not start.",
            sentence: "On {subject}, {evidence}",
        },
    },
    Check {
        id: "Q08",
        severity: Blocker,
        title: "different quorum settings",
        fix: "set the same controller.quorum.voters or bootstrap.servers on every node",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "controller.quorum.voters",
            judge: quorum,
            problem: "The nodes disagree about who the controllers are, and may not find the leader.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "Q09",
        severity: Blocker,
        title: "different zookeeper.connect settings",
        fix: "set the same hosts and chroot on every node",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KafkaZkClient, createTopLevelPaths",
            judge: connect,
            problem: "The nodes have different ZooKeeper addresses, and may read different metadata.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "Q19",
        severity: Warning,
        title: "the controllers lose their majority if one host fails",
        fix: "put each controller on a host of its own with `kr migrate prepare DIR --voters ID@HOST:PORT`",
        rule: Rule {
            step: Controllers,
            needs: OF_CONTROLLERS,
            reference: "KIP-595",
            judge: shared_hosts,
            problem: "The controllers would lose their majority if one host failed.",
            sentence: "The host {subject} {evidence}",
        },
    },
    Check {
        id: "B01",
        severity: Blocker,
        title: "a broker with a generated id",
        fix: "copy broker.id from meta.properties; above reserved.broker.max.id, also set broker.id.generation.enable=false",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-17042, KAFKA-17543",
            judge: generated_ids,
            problem: "A broker needs a fixed id to migrate, because KRaft does not generate ids.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B02",
        severity: Blocker,
        title: "node.id and broker.id differ",
        fix: "set node.id and broker.id to the same value",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KafkaConfig",
            judge: two_ids,
            problem: "A node has two different ids, and would not start.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B03",
        severity: Warning,
        title: "control.plane.listener.name is set, which KRaft rejects",
        fix: "remove control.plane.listener.name before the brokers restart in KRaft mode",
        rule: Rule {
            step: Kraft,
            needs: NEEDS,
            reference: "KAFKA-17788, KAFKA-17790",
            judge: control_plane,
            problem: "KRaft has no control plane listener. A broker with one would not start in KRaft mode.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B04",
        severity: Blocker,
        title: "the controller listener has no security protocol, or is also a broker listener",
        fix: "add the controller listener to listener.security.protocol.map, and remove it from the \
              listeners of brokers",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KafkaConfig",
            judge: controller_listener,
            problem: "The controller listener is set up wrongly, so a node would not start.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "B05",
        severity: Blocker,
        title: "different inter-broker listeners",
        fix: "set the same inter.broker.listener.name on every node, and map it on controllers too",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KAFKA-16468",
            judge: between_brokers,
            problem: "The nodes disagree about the inter-broker listener, which the controllers need too.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "B09",
        severity: Blocker,
        title: "this authorizer cannot be migrated",
        fix: "use AclAuthorizer before and StandardAuthorizer after the migration",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-14621, KAFKA-15098",
            judge: authorizer,
            problem: "The authorizer is too old for the migration.",
            sentence: "{subject} uses {evidence}",
        },
    },
    Check {
        id: "B10",
        severity: Blocker,
        title: "a KRaft node uses AclAuthorizer, which requires ZooKeeper",
        fix: "set authorizer.class.name to org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        rule: Rule {
            step: Kraft,
            needs: NEEDS,
            reference: "confluentinc/cp-ansible#1805",
            judge: kraft_authorizer,
            problem: "A KRaft node would not start, because its authorizer needs ZooKeeper.",
            sentence: "{subject} uses {evidence}",
        },
    },
    Check {
        id: "B11",
        severity: Blocker,
        title: "ACLs may be in another ensemble: only that of zookeeper.connect is read",
        fix: "copy the ACLs to the ensemble of zookeeper.connect, then remove authorizer.zookeeper.url",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "AclAuthorizer",
            judge: other_ensemble,
            problem: "The ACLs may be in another ZooKeeper ensemble, from which nothing is copied.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B12",
        severity: Blocker,
        title: "brokers have an authorizer but controllers do not: ACL changes fail",
        fix: "configure StandardAuthorizer on the controllers",
        rule: Rule {
            step: Controllers,
            needs: OF_CONTROLLERS,
            reference: "bitnami/containers#23237",
            judge: unauthorized,
            problem: "The brokers have an authorizer, but a controller has none. ACL changes would fail.",
            sentence: "{subject} has {evidence}",
        },
    },
    Check {
        id: "B14",
        severity: Warning,
        title: "different values for settings that controllers apply in KRaft",
        fix: "give the controllers the same values as the brokers",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KafkaConfig",
            judge: defaults,
            problem: "The nodes have different defaults. In KRaft, those of the controllers apply.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "B15",
        severity: Warning,
        title: "different policies and plugins, which run on controllers in KRaft",
        fix: "configure the same classes on the controllers, and install their jars there",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KAFKA-19026, KIP-1252",
            judge: plugins,
            problem: "The nodes have different policies or plugins. In KRaft, the controllers run them.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "B18",
        severity: Error,
        title: "different secrets for delegation tokens or passwords",
        fix: "use the same secrets on all nodes",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "delegation.token.secret.key, password.encoder.secret",
            judge: secrets,
            problem: "The nodes have different secrets, so tokens or stored passwords would not work.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "B19",
        severity: Warning,
        title: "settings that Kafka 4.0 does not support",
        fix: "remove these settings after the migration",
        rule: Rule {
            step: Later,
            needs: NEEDS,
            reference: "KIP-1030, KAFKA-18136",
            judge: removed,
            problem: "Some settings no longer exist in Kafka 4.0.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B20",
        severity: Warning,
        title: "several log directories, but metadata.log.dir is not set",
        fix: "set metadata.log.dir to a directory on a reliable disk",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KAFKA-16195",
            judge: metadata_directory,
            problem: "The metadata log would go into the first log directory, whose failure stops the node.",
            sentence: "{subject} has {evidence}, but no metadata.log.dir",
        },
    },
    Check {
        id: "B22",
        severity: Error,
        title: "controllers authenticate with SCRAM, but cannot read the credentials before they join",
        fix: "use PLAIN, mTLS, GSSAPI or OAUTHBEARER, or format with --add-scram",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KIP-900",
            judge: scram,
            problem: "The controllers use SCRAM, but have no credentials before they form a quorum.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B23",
        severity: Warning,
        title: "different values of zookeeper.set.acl",
        fix: "set the same zookeeper.set.acl on every node",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "zookeeper.set.acl",
            judge: set_acl,
            problem: "The nodes protect znodes differently, so new znodes could be open or unreadable.",
            sentence: "{subject} is {evidence}",
        },
    },
];

/// Returns the nodes whose values for some keys are known.
pub(super) fn resolved<'a>(
    nodes: impl IntoIterator<Item = &'a Properties>,
    keys: &[&str],
) -> std::vec::IntoIter<&'a Properties> {
    let known = nodes.into_iter().filter(|node| !keys.iter().any(|key| node.is_unresolved(key)));
    known.collect::<Vec<_>>().into_iter()
}

/// Returns the files of controllers, without those for the last phase. Such a file has no ZooKeeper settings, and the
/// other input shows that the earlier phases are covered.
pub(super) fn migrating_controllers<'a>(facts: &Facts<'a>) -> impl Iterator<Item = &'a Properties> {
    let all = facts.controller_files();
    let are_brokers_kraft = facts.broker_files().next().is_some()
        && facts.broker_files().all(Properties::is_kraft)
        || facts.zookeeper.is_some_and(|(_, model)| super::is_copied(model) && model.brokers.is_empty());
    all.clone().filter(move |node| {
        let has_earlier = all.clone().any(|other| other.node_id() == node.node_id() && other.is_true(FLAG));
        node.is_true(FLAG) || node.get("zookeeper.connect").is_some() || !(are_brokers_kraft || has_earlier)
    })
}

/// Returns one symptom if a key differs between nodes. An unset key has its default.
pub(super) fn differing<'a>(nodes: impl IntoIterator<Item = &'a Properties>, key: &str) -> Option<Symptom> {
    let unset = if key == "allow.everyone.if.no.acl.found" { "false" } else { "" };
    let mut values: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for node in resolved(nodes, &[key]) {
        values.entry(node.or_default(key).unwrap_or(unset)).or_default().push(&node.name);
    }
    if values.keys().map(|value| canonical_spelling(key, value)).collect::<BTreeSet<_>>().len() < 2 {
        return None;
    }
    let shown = values.into_iter().map(|(value, nodes)| {
        let value = if value.is_empty() { "not set" } else { value };
        format!("{value} on {}", some(nodes))
    });
    Some(Symptom::of(key, shown.collect::<Vec<_>>().join("; ")))
}

fn shared_ids(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let mut taken = super::registered(model);
    taken.extend(model.replicas().map(|id| id.0));
    taken.extend(facts.broker_files().filter_map(Properties::node_id));
    let shared = facts
        .controller_files()
        .filter_map(|node| Some((node, node.node_id().filter(|id| taken.contains(id))?)));
    shared.map(|(node, id)| Symptom::of(&node.name, format!("node.id={id}"))).collect()
}

fn combined(facts: &Facts<'_>) -> Vec<Symptom> {
    let both = facts.controller_files().filter(|node| node.list("process.roles").contains(&"broker"));
    both.map(|node| Symptom::of(&node.name, "process.roles has broker and controller")).collect()
}

fn voters(facts: &Facts<'_>) -> Vec<Symptom> {
    let lists: BTreeSet<Vec<&str>> = resolved(facts.properties, &["controller.quorum.voters"])
        .map(|node| node.list("controller.quorum.voters"))
        .filter(|voters| !voters.is_empty())
        .collect();

    // A single broker tolerates no failure either.
    let mut brokers: BTreeSet<i32> = facts.broker_files().filter_map(Properties::node_id).collect();
    if let Some((_, model)) = facts.zookeeper {
        brokers.extend(super::registered(model));
        brokers.extend(model.brokers_with_replicas());
    }
    let minimum = if brokers.len() == 1 { 1 } else { 3 };

    let odd = lists.into_iter().filter(|voters| voters.len() < minimum || voters.len() % 2 == 0);
    let symptom =
        |count| Symptom::of("controller.quorum.voters", format!("{count} voters")).with_value("count", count);
    odd.map(|voters| symptom(voters.len())).collect()
}

fn shared_hosts(facts: &Facts<'_>) -> Vec<Symptom> {
    let voters = facts.controller_files().take(1).flat_map(|node| node.list("controller.quorum.voters"));
    let hosts: Vec<String> =
        voters.flat_map(str::parse).map(|voter: Voter| normalized_host(&voter.host)).collect();
    // A cluster on localhost is not meant to survive its machine.
    let crowded = hosts.iter().filter(|host| *host != "localhost").find_map(|host| {
        let count = hosts.iter().filter(|other| *other == host).count();
        (count > 1 && count * 2 >= hosts.len())
            .then(|| Symptom::of(host, format!("has {count} of {} voters", hosts.len())))
    });
    crowded.into_iter().collect()
}

fn unflagged(facts: &Facts<'_>) -> Vec<Symptom> {
    let without = resolved(migrating_controllers(facts), &[FLAG]).filter(|node| !node.is_true(FLAG));
    let files = without.map(|node| node.name.clone());
    let nodes = facts.controllers().filter(|node| !node.is_migration_ready).map(KafkaNode::name);
    files.chain(nodes).map(|name| Symptom::of(name, format!("{FLAG} is not true"))).collect()
}

fn quorum(facts: &Facts<'_>) -> Vec<Symptom> {
    // Brokers that are not configured for the migration yet have no quorum settings.
    ["controller.quorum.voters", "controller.quorum.bootstrap.servers"]
        .into_iter()
        .filter_map(|key| differing(facts.properties.iter().filter(|node| node.get(key).is_some()), key))
        .collect()
}

fn connect(facts: &Facts<'_>) -> Vec<Symptom> {
    let named = || {
        resolved(facts.properties, &["zookeeper.connect"])
            .filter(|node| node.get("zookeeper.connect").is_some())
    };
    let chroot = |node: &Properties| {
        let value = node.get("zookeeper.connect").unwrap_or_default();
        value.find('/').map_or(String::new(), |at| value[at..].trim_end_matches('/').to_owned())
    };
    let chroots: BTreeSet<String> = named().map(chroot).collect();
    let severity = if chroots.len() > 1 { Blocker } else { Warning };
    let differing = differing(named(), "zookeeper.connect");
    differing.map(|symptom| symptom.at(severity)).into_iter().collect()
}

fn generated_ids(facts: &Facts<'_>) -> Vec<Symptom> {
    let generated =
        resolved(facts.broker_files(), &["broker.id", "node.id"]).filter(|node| node.node_id().is_none());
    generated.map(|node| Symptom::of(&node.name, "no broker.id")).collect()
}

fn two_ids(facts: &Facts<'_>) -> Vec<Symptom> {
    let both = resolved(facts.properties, &["broker.id", "node.id"]).filter_map(|node| {
        let node_id = node.get("node.id")?;
        let broker_id = node.get("broker.id")?;
        (node_id != broker_id)
            .then(|| Symptom::of(&node.name, format!("node.id={node_id}, broker.id={broker_id}")))
    });
    both.collect()
}

fn control_plane(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "control.plane.listener.name";
    let set = facts.broker_files().filter_map(|node| Some((node, node.get(key)?)));
    set.map(|(node, value)| {
        let symptom = Symptom::of(&node.name, format!("{key}={value}"));
        if node.get("process.roles").is_some() { symptom.at(Blocker) } else { symptom }
    })
    .collect()
}

fn controller_listener(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for node in resolved(facts.properties, &["controller.listener.names", PROTOCOL_MAP]) {
        for listener in node.list("controller.listener.names") {
            if node.protocol(listener).is_none() {
                found.push(Symptom::of(&node.name, format!("{listener} has no security protocol")));
            }
            let is_own = ["listeners", "advertised.listeners"]
                .into_iter()
                .any(|key| node.listeners(key).iter().any(|own| own.is_named(listener)));
            if is_own && !node.is_controller() {
                found.push(Symptom::of(&node.name, format!("{listener} is a broker listener")));
            }
        }
    }
    found
}

fn between_brokers(facts: &Facts<'_>) -> Vec<Symptom> {
    const NAME: &str = "inter.broker.listener.name";
    // The listener name takes precedence over the protocol.
    let is_named = facts.properties.iter().any(|node| node.get(NAME).is_some());
    let key = if is_named { NAME } else { "security.inter.broker.protocol" };
    let used: BTreeSet<String> =
        facts.properties.iter().map(|node| node.inter_broker_listener().to_uppercase()).collect();

    let mut found = Vec::new();
    if used.len() > 1 {
        found.extend(differing(facts.properties, key));
    }

    let names: BTreeSet<&str> =
        resolved(facts.broker_files(), &[NAME]).filter_map(|node| node.get(NAME)).collect();
    for node in resolved(facts.controller_files(), &[PROTOCOL_MAP]) {
        let unmapped = names.iter().filter(|name| node.protocol(name).is_none());
        found.extend(unmapped.map(|name| {
            Symptom::of(&node.name, format!("{name} has no security protocol"))
                .with_sentence("In {subject}, {evidence}")
        }));
    }
    found
}

fn authorizer(facts: &Facts<'_>) -> Vec<Symptom> {
    let simple =
        facts.properties.iter().filter(|node| node.get("authorizer.class.name") == Some(SIMPLE_AUTHORIZER));
    simple.map(|node| Symptom::of(&node.name, SIMPLE_AUTHORIZER)).collect()
}

fn kraft_authorizer(facts: &Facts<'_>) -> Vec<Symptom> {
    let kraft = facts.properties.iter().filter(|node| node.get("process.roles").is_some());
    let wrong = kraft.filter(|node| node.get("authorizer.class.name") == Some(ACL_AUTHORIZER));
    wrong.map(|node| Symptom::of(&node.name, ACL_AUTHORIZER)).collect()
}

fn other_ensemble(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "authorizer.zookeeper.url";
    let set = resolved(facts.properties, &[key, "zookeeper.connect"])
        .filter_map(|node| Some((node, node.get(key)?)));
    let other = set.filter(|(node, url)| node.get("zookeeper.connect") != Some(url));
    other.map(|(node, url)| Symptom::of(&node.name, format!("{key}={url}"))).collect()
}

fn unauthorized(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "authorizer.class.name";
    if facts.broker_files().all(|node| node.get(key).is_none()) {
        return Vec::new();
    }
    let without = facts.controller_files().filter(|node| node.get(key).is_none());
    without.map(|node| Symptom::of(&node.name, format!("no {key}"))).collect()
}

fn defaults(facts: &Facts<'_>) -> Vec<Symptom> {
    let keys = [
        "default.replication.factor",
        "num.partitions",
        "min.insync.replicas",
        "unclean.leader.election.enable",
        "auto.leader.rebalance.enable",
        "leader.imbalance.check.interval.seconds",
        "delete.topic.enable",
    ];
    let nodes = configured_nodes(facts);
    keys.into_iter().filter_map(|key| differing(nodes.iter().map(|node| node.running()), key)).collect()
}

fn plugins(facts: &Facts<'_>) -> Vec<Symptom> {
    let keys = [
        "create.topic.policy.class.name",
        "alter.config.policy.class.name",
        "client.quota.callback.class",
        "principal.builder.class",
    ];
    keys.into_iter().filter_map(|key| differing(facts.properties, key)).collect()
}

fn secrets(facts: &Facts<'_>) -> Vec<Symptom> {
    let token = ["delegation.token.secret.key", "delegation.token.master.key"];
    let mut found = Vec::new();
    // Only nodes that read passwords from ZooKeeper need the password encoder.
    let all = |_: &&Properties| true;
    let with_zookeeper =
        |node: &&Properties| node.get("zookeeper.connect").is_some() || node.get("process.roles").is_none();
    let encoder = "password.encoder.secret";
    type Needs = fn(&&Properties) -> bool;
    let rows: [(&[&str], Needs); 2] = [(&token, all), (&[encoder], with_zookeeper)];
    for (keys, needs_it) in rows {
        let what = keys[0];
        let value = |node: &'_ Properties| keys.iter().find_map(|key| node.get(key)).map(str::to_owned);
        let nodes = || resolved(facts.properties, keys).filter(needs_it);
        let values: BTreeSet<Option<String>> = nodes().map(value).collect();
        if values.len() > 1 {
            let without = nodes().filter(|node| value(node).is_none());
            let without = some(without.map(|node| &node.name));
            found.push(if without.is_empty() {
                Symptom::of(what, "different values").with_sentence("{subject} has {evidence}")
            } else {
                Symptom::of(what, format!("not set on {without}"))
            });
        }
    }
    found
}

fn removed(facts: &Facts<'_>) -> Vec<Symptom> {
    // V09 reports the message format.
    let is_removed = |key: &&str| {
        keys::is_removed(key) && *key != "log.message.format.version"
            || key.starts_with("authorizer.zookeeper.")
    };

    let found = facts.properties.iter().filter_map(|node| {
        // The migration itself removes the settings for ZooKeeper.
        let last = if node.is_kraft() && !node.is_true(FLAG) { node } else { &without_zookeeper(node) };
        let symptom = |file: &Properties| {
            let keys: BTreeSet<&str> = file.entries().map(|(key, _)| key).filter(is_removed).collect();
            (!keys.is_empty()).then(|| Symptom::of(&node.name, some(keys)))
        };

        // A team that writes the new files itself has to remove them too.
        let is_original = !node.is_kraft() && !node.is_true(FLAG);
        let of_original = || if is_original { symptom(node) } else { None };
        symptom(last).or_else(|| Some(of_original()?.at(Severity::Information)))
    });
    found.collect()
}

fn metadata_directory(facts: &Facts<'_>) -> Vec<Symptom> {
    let several = facts.properties.iter().filter(|node| node.list("log.dirs").len() > 1);
    let unnamed = several.filter(|node| node.get("metadata.log.dir").is_none());
    unnamed.map(|node| Symptom::of(&node.name, format!("{} log.dirs", node.list("log.dirs").len()))).collect()
}

fn scram(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "sasl.mechanism.controller.protocol";
    let scram = facts.properties.iter().filter_map(|node| {
        let mechanism = node.get(key).filter(|value| value.starts_with("SCRAM-"))?;
        Some(Symptom::of(&node.name, format!("{key}={mechanism}")))
    });
    scram.collect()
}

fn set_acl(facts: &Facts<'_>) -> Vec<Symptom> {
    let with_zookeeper = facts.properties.iter().filter(|node| node.get("zookeeper.connect").is_some());
    differing(with_zookeeper, "zookeeper.set.acl").into_iter().collect()
}
