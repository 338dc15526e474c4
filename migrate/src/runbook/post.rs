//! Cleanup after a migration: leftovers in ZooKeeper, settings without effect, features to upgrade, and settings that
//! 4.0 rejects (KIP-1030, KAFKA-18136).

use kr_kafka::configs;
use kr_kafka::features::{METADATA_VERSION, version_name};
use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_kafka::properties::keys::is_removed;
use kr_metadata::ResourceType;
use kr_text::count::counted;
use kr_text::shell::posix::{operand, word};
use schemars::JsonSchema;
use serde::Serialize;

use super::lost::image;
use super::route::LAST_LEVEL;
use crate::checks::{Answer, Facts, MAX_IDLE_MS, all, locked_out_clients};
use crate::model::Model;
use crate::source::kafka::Mode;
use crate::source::log_facts::{LogFacts, Migration};
use crate::source::metadata_log::MetadataLog;

/// Settings that 4.0 removed, with their replacements.
const REPLACED: [(&str, &str); 6] = [
    ("delegation.token.master.key", "delegation.token.secret.key"),
    ("log.message.timestamp.difference.max.ms", "log.message.timestamp.before.max.ms and …after.max.ms"),
    ("metrics.jmx.blacklist", "metrics.jmx.exclude"),
    ("metrics.jmx.whitelist", "metrics.jmx.include"),
    ("broker.id.generation.enable", "nothing: node.id is set"),
    ("control.plane.listener.name", "nothing: controllers have listeners of their own"),
];
/// Minimum that 4.1 accepts for `log.segment.bytes` and `segment.bytes`; 3.9 accepts 14 bytes.
const MIN_SEGMENT_BYTES: i64 = 1024 * 1024;
/// Settings whose default changes in 4.0, with the old and the new value.
const DEFAULTS: [(&str, &str, &str); 3] = [
    ("num.recovery.threads.per.data.dir", "1", "2"),
    ("log.message.timestamp.after.max.ms", "none", "1 hour, beyond which records are rejected,"),
    ("remote.log.manager.thread.pool.size", "10", "2"),
];

/// Remaining cleanup task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "CleanupStepRow")]
pub struct CleanupStep {
    pub severity: Severity,
    /// Node, key, topic or feature.
    pub subject: String,
    /// Observed values.
    pub evidence: String,
    /// Suggested action.
    pub fix: String,
}

fn to_do(
    severity: Severity,
    subject: impl Into<String>,
    evidence: impl Into<String>,
    fix: impl Into<String>,
) -> CleanupStep {
    CleanupStep { severity, subject: subject.into(), evidence: evidence.into(), fix: fix.into() }
}

/// Returns all cleanup tasks that follow from the given facts.
pub fn left(facts: &Facts<'_>) -> Vec<CleanupStep> {
    let mut found = in_zookeeper(facts);
    facts.properties.iter().for_each(|node| found.extend(of_node(node)));
    found.extend(defaults(facts.properties));
    if let Some(log) = facts.metadata_log {
        found.extend(of_log(log));
    }
    for symptom in locked_out_clients(facts) {
        found.push(to_do(
            Severity::Warning,
            symptom.subject,
            symptom.evidence,
            symptom.fix.unwrap_or_default(),
        ));
    }
    // Clients and Java from the nodes' logs, and the permissions of anonymous clients.
    for check in all().filter(|check| ["S09", "V08", "V10"].contains(&check.id)) {
        if let Answer::Checked(symptoms) = check.rule.run(facts) {
            let severity = |own: Option<Severity>| own.unwrap_or(check.severity);
            found.extend(symptoms.into_iter().map(|symptom| {
                to_do(
                    severity(symptom.severity),
                    symptom.subject,
                    symptom.evidence,
                    symptom.fix.unwrap_or(check.fix),
                )
            }));
        }
    }
    found
}

/// Completion state of the migration.
enum End {
    /// The controllers have left migration mode.
    Final,
    /// The migration is not finished, for this reason.
    Open(String),
    /// The state cannot be determined from ZooKeeper alone.
    Unknown,
}

impl End {
    fn of(facts: &Facts<'_>, model: &Model) -> Self {
        if let Some(log) = facts.metadata_log {
            return match LogFacts::of(log).migration {
                Some(Migration::Post) => Self::Final,
                _ => Self::Open("the metadata log does not show that the migration is over".to_owned()),
            };
        }
        match (&model.controller, &model.migration) {
            (Some(Ok(controller)), _) if controller.kraft_epoch < 0 => {
                Self::Open(format!("broker {} is the controller", controller.id))
            }
            (_, Some(Ok(migration))) if facts.now_ms - migration.modified_ms < MAX_IDLE_MS => {
                Self::Open("ZooKeeper still receives changes".to_owned())
            }
            _ => Self::Unknown,
        }
    }
}

/// Lists the brokers that still run in ZooKeeper mode, and the znodes to delete once the migration is over.
fn in_zookeeper(facts: &Facts<'_>) -> Vec<CleanupStep> {
    let zookeeper_broker = |subject: String| {
        let fix = "restart it in KRaft mode: it is disconnected since the controllers left the migration";
        to_do(Severity::Blocker, subject, "this broker runs in ZooKeeper mode", fix)
    };
    let Some((tree, model)) = facts.zookeeper else {
        let nodes = facts.nodes.iter().filter(|node| node.mode() == Mode::ZooKeeper);
        return nodes.map(|node| zookeeper_broker(node.name())).collect();
    };

    let precondition = match End::of(facts, model) {
        // The data in ZooKeeper is still needed, by the cluster or for a rollback.
        End::Open(why) => {
            let fix = "finish it first; `kr migrate status` shows the next step. Delete nothing in ZooKeeper";
            return vec![to_do(
                Severity::Blocker,
                "migration",
                format!("the migration is not over: {why}"),
                fix,
            )];
        }
        End::Final => "",
        End::Unknown => "when --controllers or --metadata-dir show that the migration is over: ",
    };

    let mut found: Vec<CleanupStep> =
        model.brokers.keys().map(|id| zookeeper_broker(format!("/brokers/ids/{id}"))).collect();
    for path in ["/controller", "/migration"] {
        if tree.get(path).is_some() {
            let fix = format!("{precondition}zookeeper-shell.sh <zookeeper.connect> delete {path}");
            found.push(to_do(Severity::Warning, path, "it is not deleted automatically", fix));
        }
    }
    if tree.get("/brokers").is_some() {
        let fix = format!(
            "{precondition}keep a backup, then delete the chroot, or stop ZooKeeper if no one else uses it and no \
             service requires it"
        );
        found.push(to_do(Severity::Information, "/", format!("{} unused nodes", tree.len()), fix));
    }
    found
}

/// Returns the settings of a running broker without those for ZooKeeper that only its image adds. The operator cannot
/// remove them, and the image of Kafka 4 no longer has them.
pub fn without_image_settings(running: &Properties, file: &Properties) -> Properties {
    let mut own = running.clone();
    if file.variables().is_some() {
        let added =
            running.entries().filter(|(key, _)| key.starts_with("zookeeper.") && file.get(key).is_none());
        added.for_each(|(key, _)| own.remove(key));
    }
    own
}

fn of_node(node: &Properties) -> Vec<CleanupStep> {
    let mut found = Vec::new();
    // Images write a setting without a value for a variable that they only declare.
    for (key, _) in node.entries().filter(|(key, value)| is_removed(key) && !value.is_empty()) {
        let replaced = REPLACED.iter().find(|(old, _)| *old == key);
        let mut fix = replaced.map_or("remove it".to_owned(), |(_, new)| format!("use {new}"));
        if node.get("zookeeper.connect").is_some() && !node.is_kraft() {
            fix.insert_str(0, "first migrate this broker, which still uses ZooKeeper; then ");
        }
        found.push(to_do(Severity::Warning, &node.name, format!("{key} does not exist in 4.0"), fix));
    }
    if let Some(bytes) = node.get("log.segment.bytes").filter(|bytes| is_small_segment(bytes)) {
        let evidence =
            format!("log.segment.bytes={bytes}: brokers of 4.1 or newer do not start with less than 1048576");
        found.push(to_do(Severity::Warning, &node.name, evidence, "set it to 1048576 or more, or remove it"));
    }
    found
}

fn is_small_segment(bytes: &str) -> bool {
    bytes.trim().parse().is_ok_and(|bytes: i64| bytes < MIN_SEGMENT_BYTES)
}

/// Finds settings that are unset and whose default changes in 4.0.
fn defaults(nodes: &[Properties]) -> impl Iterator<Item = CleanupStep> {
    DEFAULTS.into_iter().filter_map(move |(key, before, then)| {
        let unset = nodes.iter().filter(|node| node.get(key).is_none()).count();
        let evidence = format!(
            "has a new default in 4.0: {then} instead of {before}; not set on {}",
            counted(unset, "node")
        );
        let fix = "set it if you need the old value";
        (unset > 0).then(|| to_do(Severity::Information, key, evidence, fix))
    })
}

/// Lists what the metadata log shows to be left: an old metadata version, and topic configs that Kafka 4 rejects.
fn of_log(log: &MetadataLog) -> Vec<CleanupStep> {
    let image = image(log);
    let mut found = Vec::new();
    if let Some(level) = image.metadata_version().filter(|level| *level < LAST_LEVEL) {
        let name = |level: i16| version_name(level).map_or_else(|| level.to_string(), str::to_owned);
        let evidence = format!("{}, the latest of 3.9 is {}", name(level), name(LAST_LEVEL));
        found.push(to_do(
            Severity::Warning,
            METADATA_VERSION,
            evidence,
            "run `kr feature upgrade --release 3.9`",
        ));
    }

    for topic in image.configs().names(ResourceType::Topic) {
        for (key, value) in image.configs().resource(ResourceType::Topic, topic).into_iter().flatten() {
            let why = match configs::topic_key(key) {
                None => Some(format!("{key} does not exist in 4.0")),
                Some(_) if key == "segment.bytes" && is_small_segment(value) => {
                    Some(format!("segment.bytes={value} is less than 1048576, the minimum in 4.1"))
                }
                Some(known) => known.check(value).err().map(|bad| bad.to_string()),
            };
            let fix = format!(
                "run `kr topic config unset {} {}`, or set a value that 4.0 accepts",
                operand(topic),
                word(key)
            );
            found.extend(why.map(|why| to_do(Severity::Warning, format!("topic {topic}"), why, fix)));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, Offset};
    use kr_wire::metadata_records::ZkMigrationStateRecord;

    use super::*;
    use crate::config::inner_listener::tests::container;
    use crate::convert::Settings;
    use crate::source::kafka::KafkaNode;
    use crate::tree::{Acl, Stat, Tree};

    #[test]
    fn brokers_still_in_zookeeper_mode_are_reported() {
        // LeaderAndIsr, which only brokers with ZooKeeper serve, and Fetch.
        let node = |id, apis: &[i16]| KafkaNode {
            id: Some(NodeId(id)),
            apis: apis.iter().map(|key| (*key, 0)).collect(),
            ..KafkaNode::default()
        };
        let nodes = [node(1, &[1, 4]), node(2, &[1])];
        let settings = Settings::default();
        let found = left(&Facts { nodes: &nodes, ..Facts::new(&settings, 0) });
        let found: Vec<_> = found.iter().map(|left| (left.severity, &*left.subject)).collect();
        assert_eq!(found, [(Severity::Blocker, "broker 1")]);
    }

    #[test]
    fn broker_keeps_its_settings_for_zookeeper_until_it_has_migrated() {
        let fix = |text: &str| of_node(&Properties::parse("b1", text.as_bytes())).remove(0).fix;
        assert!(fix("zookeeper.connect=zk:2181").starts_with("first migrate"));
        assert_eq!(fix("zookeeper.connect=zk:2181\nprocess.roles=broker"), "remove it");
    }

    #[test]
    fn segment_sizes_too_small_for_4_1_are_reported() {
        let node = |name: &str, bytes: &str| {
            Properties::parse(name, format!("log.segment.bytes={bytes}\n").as_bytes())
        };
        let nodes = [node("b1", "1048575"), node("b2", "1048576"), node("b3", "1073741824")];
        let settings = Settings::default();
        let found = left(&Facts { properties: &nodes, ..Facts::new(&settings, 0) });
        let warned = found.iter().filter(|left| left.severity == Severity::Warning);
        assert_eq!(warned.map(|left| &*left.subject).collect::<Vec<_>>(), ["b1"]);
        assert!(found.iter().any(|left| left.evidence.starts_with("log.segment.bytes=1048575")));
    }

    #[test]
    fn setting_that_only_the_image_adds_is_not_reported() {
        let running = Properties::parse("broker 1", b"zookeeper.connect=localhost:2181");
        let count = |file: &Properties| of_node(&without_image_settings(&running, file)).len();
        let mut in_container = container("bitnami/kafka:3.9", "", "KAFKA_CFG_NODE_ID=1");
        assert_eq!(count(&in_container), 1);

        in_container.remove("zookeeper.connect");

        assert_eq!(count(&in_container), 0);
        assert_eq!(count(&Properties::parse("on a machine", b"")), 1);
    }

    /// Deleting the nodes earlier would remove the controller or prevent a rollback.
    #[test]
    fn zookeeper_cleanup_is_not_advised_before_the_migration_is_over() {
        const WRITTEN_MS: i64 = 1_000_000;
        let shown = |kraft_epoch: i32, state: Option<i8>, now_ms: i64| {
            let mut tree = Tree::default();
            let stat = Stat { mtime_ms: WRITTEN_MS, ..Stat::default() };
            let controller = format!(
                r#"{{"version":2,"brokerid":9,"timestamp":"1","kraftControllerEpoch":{kraft_epoch}}}"#
            );
            let migration = r#"{"version":0,"kraft_controller_id":9,"kraft_controller_epoch":4,"kraft_metadata_offset":90,"kraft_metadata_epoch":4}"#;
            for (path, data) in [("/brokers", ""), ("/controller", &controller), ("/migration", migration)] {
                tree.create(path, Some(data.as_bytes().into()), Acl::open(), stat).expect("in order");
            }
            let record = state.map(|state| ZkMigrationStateRecord { zk_migration_state: state }.into());
            let snapshot = Some((Offset(91), record.into_iter().collect::<Vec<_>>()));
            let log = MetadataLog { snapshot, batches: Vec::new(), end: Offset(91) };
            let (model, settings) = (Model::read(&tree), Settings::default());
            let facts = Facts {
                zookeeper: Some((&tree, &model)),
                metadata_log: state.is_some().then_some(&log),
                ..Facts::new(&settings, now_ms)
            };
            let found = left(&facts);
            let deleted = found.iter().filter(|left| left.fix.contains("delete /")).count();
            (deleted, found.iter().any(|left| left.severity == Severity::Blocker))
        };
        let later = WRITTEN_MS + 3_600_000;
        // Cases: a broker is the controller, dual write (from the log, from the last write), finalized, unknown.
        assert_eq!(shown(-1, None, later), (0, true));
        assert_eq!(shown(4, Some(1), later), (0, true));
        assert_eq!(shown(4, None, WRITTEN_MS + 500), (0, true));
        assert_eq!(shown(4, Some(3), WRITTEN_MS + 500), (2, false));
        assert_eq!(shown(4, None, later), (2, false));
    }
}
