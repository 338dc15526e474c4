//! Group O: running the migration.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::{Severity, Symptom};
use kr_text::count::counted;
use kr_wire::metadata_records::MetadataRecord;

use super::{Check, Facts, Input, Rule, some};
use crate::folder::PREPARE_AGAIN;
use crate::secrets::Mask;
use crate::source::log_facts::{LogFacts, Migration};
use crate::source::logs::FaultKind;
use crate::timeline::Step;
use crate::tree::Node;
use crate::verify::{Difference, REPAIR, verify};

/// ZooKeeper's default `jute.maxbuffer`, in bytes.
const MAX_BUFFER_BYTES: usize = 1_048_575;
/// Percentage of that limit at which a node is reported.
const NEAR_PERCENT: usize = 75;
/// `ZkMigrationStateRecord` while every change is written to both sides.
const DUAL_WRITE: i8 = 1;
/// Types of resources whose configurations ZooKeeper cannot store: client metrics and groups.
const ONLY_KRAFT: [(i8, &str); 2] = [(16, "client metrics"), (32, "group")];
/// Tools and options that connect to ZooKeeper instead of Kafka.
const OLD_TOOLS: [&str; 6] = [
    "--zookeeper",
    "zookeeper-shell",
    "zookeeper-security-migration",
    "zkCli",
    "ZkSecurityMigrator",
    "kafka.zookeeper.connect",
];
/// Metrics that are gone without ZooKeeper.
const GONE_METRICS: [&str; 14] = [
    "SessionExpireListener",
    "ZooKeeperClientMetrics",
    "ControllerChannelManager",
    "ControllerEventManager",
    "ControllerStats",
    "TopicsToDeleteCount",
    "ReplicasToDeleteCount",
    "TopicsIneligibleToDeleteCount",
    "ReplicasIneligibleToDeleteCount",
    "ControllerState",
    "ControlPlaneNetworkProcessorAvgIdlePercent",
    "ControlPlaneExpiredConnectionsKilledCount",
    "MigratingZkBrokerCount",
    "ZkMigrationState",
];
/// Metrics that only controllers have in KRaft.
const MOVED_METRICS: [&str; 7] = [
    "ActiveControllerCount",
    "OfflinePartitionsCount",
    "PreferredReplicaImbalanceCount",
    "GlobalTopicCount",
    "GlobalPartitionCount",
    "FencedBrokerCount",
    "ActiveBrokerCount",
];

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "O01",
        severity: Severity::Blocker,
        title: "some brokers still run in ZooKeeper mode: finalizing would disconnect them",
        fix: "restart these brokers in KRaft mode first",
        rule: Rule {
            step: Step::Finalize,
            needs: &[Input::ZooKeeper, Input::MetadataLog],
            reference: "KAFKA-20960",
            judge: migrating,
            problem: "Some brokers still run in ZooKeeper mode. Finalizing would disconnect them.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "O03",
        severity: Severity::Warning,
        title: "nodes or child lists close to jute.maxbuffer",
        fix: "increase jute.maxbuffer on the servers, brokers and controllers",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeper],
            reference: "KAFKA-13270",
            judge: large,
            problem: "A znode is near or above ZooKeeper's default size limit, so reading it may fail.",
            sentence: "{znode} has {evidence}",
        },
    },
    Check {
        id: "O04",
        severity: Severity::Warning,
        title: "ZooKeeper sessions of clients other than brokers and controllers",
        fix: "find these clients, and switch them to Kafka's protocol",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeper],
            reference: "ephemeral nodes outside /brokers/ids and /controller",
            judge: foreign_sessions,
            problem: "Other programs seem to use ZooKeeper. After the migration, Kafka no longer updates it.",
            sentence: "{znode} is an ephemeral node {evidence}",
        },
    },
    Check {
        id: "O05",
        severity: Severity::Warning,
        title: "scripts and runbooks that use ZooKeeper",
        fix: "make these commands connect to the brokers with --bootstrap-server",
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::Texts],
            reference: "KIP-500, KIP-604",
            judge: old_tools,
            problem: "Some scripts or runbooks use ZooKeeper, and would stop working.",
            sentence: "{subject} does so in {evidence}",
        },
    },
    Check {
        id: "O06",
        severity: Severity::Warning,
        title: "alerts and dashboards for metrics that disappear or move to the controllers",
        fix: "update these alerts and dashboards before the brokers restart in KRaft mode",
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::Texts],
            reference: "Apache Kafka's documentation, monitoring KRaft",
            judge: old_metrics,
            problem: "Alerts or dashboards use metrics that KRaft brokers do not report.",
            sentence: "{subject} uses metrics that disappear ({evidence})",
        },
    },
    Check {
        id: "O07",
        severity: Severity::Error,
        title: "versions or brokers changed during the migration",
        fix: "do not change versions, or add or remove brokers, until the migration is finished",
        rule: Rule {
            step: Step::Finalize,
            needs: &[Input::MetadataLog],
            reference: "KIP-866",
            judge: changes_during_migration,
            problem: "Versions or brokers changed during the migration, which puts a rollback at risk.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "O09",
        severity: Severity::Information,
        title: "clients will notice: every restart moves leaders, and brokers report changing controller ids",
        fix: "inform the owners of clients about the restarts, and check that no client relies on the controller id",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "KIP-590",
            judge: restarts,
            problem: "Clients will notice that leaders move and that the controller id changes.",
            sentence: "The migration needs at least {evidence}",
        },
    },
    Check {
        id: "O10",
        severity: Severity::Information,
        title: "applications create more than 10,000 partitions in one request, which KRaft rejects",
        fix: "make these clients create at most 10,000 partitions in one request",
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::Logs],
            reference: "KAFKA-17870",
            judge: large_requests,
            problem: "KRaft rejects a request that creates more than 10,000 partitions.",
            sentence: "A request from {subject} asked for {evidence}",
        },
    },
    Check {
        id: "O11",
        severity: Severity::Blocker,
        title: "faults that Kafka only writes to the logs of its nodes",
        fix: "fix the cause, then restart the node; the next active controller writes the lost changes to ZooKeeper",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Logs],
            reference: "LoggingFaultHandler",
            judge: faults,
            problem: "A node has logged a fault that Kafka reports nowhere else.",
            sentence: "{subject} reports: {evidence}",
        },
    },
    Check {
        id: "O12",
        severity: Severity::Error,
        title: "dual write has lost changes: a rollback would bring back the old state",
        fix: REPAIR,
        rule: Rule {
            step: Step::Finalize,
            needs: &[Input::ZooKeeper, Input::MetadataLog],
            reference: "KRaftMigrationZkWriter",
            judge: lost_changes,
            problem: "Some changes did not reach ZooKeeper. A rollback would bring back the old state.",
            sentence: "The two sides differ for {subject} ({evidence})",
        },
    },
    Check {
        id: "O13",
        severity: Severity::Error,
        title: "the files for the migration do not match their inputs",
        fix: PREPARE_AGAIN,
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "kr migrate prepare",
            judge: |facts| facts.outdated.to_vec(),
            problem: "The migration folder is out of date, so its scripts could install old settings.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "O14",
        severity: Severity::Error,
        title: "settings that cannot be derived from the inputs",
        fix: "add these settings to all generated files of the node, or give the node a file of its own in \
              --properties",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::Properties],
            reference: "kr migrate prepare",
            judge: |facts| facts.unfinished.to_vec(),
            problem: "The generated files lack settings that kr cannot derive from your inputs.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "C13",
        severity: Severity::Warning,
        title: "configurations that ZooKeeper cannot store: dual write stops at them",
        fix: "delete these configs, and create them again when the migration is finished",
        rule: Rule {
            step: Step::Finalize,
            needs: &[Input::MetadataLog],
            reference: "KRaftMigrationZkWriter, handleConfigsSnapshot",
            judge: only_kraft,
            problem: "ZooKeeper cannot store some new configs, so the controllers stop updating it.",
            sentence: "The config of {subject} sets {evidence}",
        },
    },
];

fn migrating(facts: &Facts<'_>) -> Vec<Symptom> {
    let log = LogFacts::of(facts.log());
    // Until the last step begins, brokers are in ZooKeeper mode as planned.
    let has_begun =
        log.migration == Some(Migration::Post) || log.controllers.values().any(|has_flag| !has_flag);
    if !has_begun && !facts.is_finalizing {
        return Vec::new();
    }
    let registered = log.brokers.into_iter();
    let mut found: Vec<Symptom> = registered
        .filter(|(_, broker)| broker.is_migrating)
        .map(|(id, _)| Symptom::of(format!("broker {id}"), "registered as a migrating ZooKeeper broker"))
        .collect();
    let ids: Vec<&String> = facts.model().brokers.keys().collect();
    if !ids.is_empty() {
        let symptom = Symptom::of("/brokers/ids", some(ids));
        found.push(symptom.with_sentence("ZooKeeper still lists the broker ids [{evidence}]"));
    }
    found
}

fn large(facts: &Facts<'_>) -> Vec<Symptom> {
    let tree = facts.tree();
    let near = MAX_BUFFER_BYTES * NEAR_PERCENT / 100;
    let mut found = Vec::new();
    let sizes = |node: &Node| {
        let names = tree.children_of(node).map(|(name, _)| name.len() + 4).sum();
        [(node.data.as_ref().map_or(0, |data| data.len()), "data"), (names, "child names")]
    };
    for (path, node) in tree.select(|node| sizes(node).iter().any(|(bytes, _)| *bytes > near)) {
        let large = sizes(node).into_iter().filter(|(bytes, _)| *bytes > near);
        found.extend(large.map(|(bytes, what)| Symptom::of(&path, format!("{bytes} bytes of {what}"))));
    }
    found
}

/// Reports ephemeral znodes and ZooKeeper sessions that belong to clients other than Kafka's nodes.
fn foreign_sessions(facts: &Facts<'_>) -> Vec<Symptom> {
    let tree = facts.tree();
    let ephemeral: Vec<_> = tree.select(|node| node.stat.ephemeral_owner != 0).collect();
    let is_of_kafka = |path: &str| path == "/controller" || path.starts_with("/brokers/ids/");
    let mut found: Vec<Symptom> = ephemeral
        .iter()
        .filter(|(path, _)| !is_of_kafka(path))
        .map(|(path, node)| Symptom::of(path, format!("of session 0x{:x}", node.stat.ephemeral_owner)))
        .collect();

    let owners: BTreeSet<i64> = ephemeral.iter().map(|(_, node)| node.stat.ephemeral_owner).collect();
    // A broker whose ACLs are in ZooKeeper has a second session for them, which owns no znode.
    let mut expected_by_host: BTreeMap<&str, usize> = BTreeMap::new();
    if tree.get("/kafka-acl").is_some() {
        let sessions = facts.zk_servers.iter().flat_map(|server| server.sessions.iter().flatten());
        for (_, host) in sessions.filter(|(session, _)| owners.contains(session)) {
            *expected_by_host.entry(host).or_default() += 1;
        }
    }

    for server in facts.zk_servers {
        let mut foreign = Vec::new();
        for (session, host) in server.sessions.iter().flatten().filter(|(id, _)| !owners.contains(id)) {
            match expected_by_host.get_mut(host.as_str()) {
                Some(expected) if *expected > 0 => *expected -= 1,
                _ => foreign.push(format!("0x{session:x}")),
            }
        }
        if !foreign.is_empty() {
            let evidence = format!("sessions without a broker: {}", some(foreign));
            let symptom = Symptom::of(&server.address, evidence);
            found.push(symptom.with_sentence("The server {subject} has {evidence}"));
        }
    }
    found
}

/// Finds the first occurrence of each word. Returns one symptom per text.
fn words(facts: &Facts<'_>, words: &[&str]) -> Vec<Symptom> {
    let found = facts.texts.iter().map(|text| (text, text.find(words)));
    let some_found = found.filter(|(_, matches)| !matches.is_empty());
    some_found
        .map(|(text, matches)| {
            let matches = matches.into_iter().map(|(line, word)| format!("line {line}: {word}"));
            Symptom::of(&text.name, some(matches))
        })
        .collect()
}

fn old_tools(facts: &Facts<'_>) -> Vec<Symptom> {
    words(facts, &OLD_TOOLS)
}

fn old_metrics(facts: &Facts<'_>) -> Vec<Symptom> {
    let moved = words(facts, &MOVED_METRICS).into_iter().map(|symptom| {
        let lines = symptom.evidence;
        Symptom::of(symptom.subject, format!("{lines}; on controllers only"))
            .with_sentence("{subject} uses metrics that move to the controllers ({lines})")
            .with_value("lines", lines)
    });
    words(facts, &GONE_METRICS).into_iter().chain(moved).collect()
}

fn changes_during_migration(facts: &Facts<'_>) -> Vec<Symptom> {
    let log = facts.log();
    let mut brokers: BTreeSet<i32> = BTreeSet::new();
    let mut is_dual = false;
    let mut found = Vec::new();
    let snapshot = log.snapshot.iter().flat_map(|(_, records)| records.iter().map(|record| (record, true)));
    let batches = log.batches.iter().flat_map(|batch| batch.records.iter().map(|record| (record, false)));
    for (record, is_old) in snapshot.chain(batches) {
        let is_change = is_dual && !is_old;
        match record {
            MetadataRecord::ZkMigrationState(state) => is_dual = state.zk_migration_state == DUAL_WRITE,
            MetadataRecord::FeatureLevel(feature) if is_change => {
                found.push(Symptom::of(&feature.name, format!("changed to level {}", feature.feature_level)));
            }
            MetadataRecord::RegisterBroker(broker) if brokers.insert(broker.broker_id.0) && is_change => {
                found.push(Symptom::of(format!("broker {}", broker.broker_id), "was added"));
            }
            MetadataRecord::UnregisterBroker(broker) if is_change => {
                found.push(Symptom::of(format!("broker {}", broker.broker_id), "was removed"));
            }
            _ => {}
        }
    }
    found
}

fn restarts(facts: &Facts<'_>) -> Vec<Symptom> {
    let count = facts.model().brokers.len();
    let evidence = format!("two restarts for {}, and one for each controller", counted(count, "broker"));
    (count > 0).then(|| Symptom::of("clients", evidence)).into_iter().collect()
}

fn faults(facts: &Facts<'_>) -> Vec<Symptom> {
    let files = facts.logs.iter().flat_map(|logs| &logs.faults);
    let symptom = |file: &String, (kind, text): &(FaultKind, String)| {
        match kind {
        FaultKind::Handled => Symptom::of(file, text),
        FaultKind::ConfigsNotApplied => Symptom::of(file, text).with_fix(
            "correct or delete the dynamic config that the node rejects, then restart it; until then it may ignore \
            cluster defaults such as the retention",
        ),
        FaultKind::DeadThread => Symptom::of(file, text).with_fix(
            "restart this node with its current file, even if replicas are out of sync: only a restart brings the \
            thread back",
        ),
        FaultKind::RetryLoop => Symptom::of(file, text).with_fix(
            "repair the ZooKeeper node that another finding names; if there is none, check the health of ZooKeeper",
        ),
    }
    };
    files.flat_map(|(file, faults)| faults.iter().map(move |fault| symptom(file, fault))).collect()
}

/// The same comparison as `kr migrate verify`, once.
fn lost_changes(facts: &Facts<'_>) -> Vec<Symptom> {
    if LogFacts::of(facts.log()).migration != Some(Migration::Under) {
        return Vec::new();
    }
    // If no comparison is possible, other checks report the reason.
    let compared = verify(facts.model(), facts.log(), facts.settings, &Mask::default());
    let differences = compared.into_iter().flat_map(|comparison| comparison.differences);
    let symptom = |difference: Difference| {
        let Difference { kind, name, field, other, kraft } = difference;
        let shown = |side: Option<String>| side.unwrap_or_else(|| "nothing".to_owned());
        let evidence =
            format!("{field}: {} in ZooKeeper, {} in the metadata log", shown(other), shown(kraft));
        Symptom::of(format!("{kind} {name}"), evidence.trim_start_matches(": "))
    };
    differences.map(symptom).collect()
}

fn large_requests(facts: &Facts<'_>) -> Vec<Symptom> {
    let clients = facts.logs.iter().flat_map(|logs| &logs.large);
    clients.map(|(client, count)| Symptom::of(client, counted(*count, "partition"))).collect()
}

fn only_kraft(facts: &Facts<'_>) -> Vec<Symptom> {
    if LogFacts::of(facts.log()).migration != Some(Migration::Under) {
        return Vec::new();
    }
    let mut set: BTreeMap<(&str, &String), BTreeSet<&String>> = BTreeMap::new();
    for record in facts.log().records_until(facts.log().end) {
        let MetadataRecord::Config(config) = record else { continue };
        let kind = ONLY_KRAFT.into_iter().find(|(number, _)| *number == config.resource_type);
        let Some((_, kind)) = kind else { continue };
        let keys = set.entry((kind, &config.resource_name)).or_default();
        match config.value {
            Some(_) => keys.insert(&config.name),
            None => keys.remove(&config.name),
        };
    }
    let left = set.into_iter().filter(|(_, keys)| !keys.is_empty());
    left.map(|((kind, name), keys)| Symptom::of(format!("{kind} {name}"), some(keys))).collect()
}
