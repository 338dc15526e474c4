//! Runbooks of a small cluster.

use std::sync::LazyLock;

use kr_kafka::properties::Properties;
use kr_wire::ids::{NodeId, Offset, TopicId, Uuid};
use kr_wire::metadata_records::{
    AccessControlEntryRecord, ConfigRecord, MetadataRecord, PartitionRecord, TopicRecord,
};

use super::*;
use crate::config::{ConfigOptions, files};
use crate::convert::{Settings, convert};
use crate::secrets::Mask;
use crate::source::metadata_log::MetadataLog;
use crate::tree::{Acl, Stat, Tree};

mod cluster;
mod every_step;
mod script;
mod units;

fn made(text: &str) -> Files {
    let broker =
        "broker.id=1\nadvertised.listeners=PLAINTEXT://north:9092\nzookeeper.connect=zk:2181/kafka\n";
    let broker = Properties::parse("b1.properties", format!("{broker}{text}").as_bytes());
    let options = ConfigOptions { version: "3.9".to_owned(), ..ConfigOptions::default() };
    files(&[broker], &options, &Mask::default()).expect("files")
}

/// Nodes of a migration in dual write whose partitions were written in epoch 9.
fn model(changes: &[(&str, &str)]) -> Model {
    let nodes = [
        ("/brokers", ""),
        ("/brokers/ids", ""),
        ("/brokers/ids/1", r#"{"version":5,"endpoints":["PLAINTEXT://north:9092"],"jmx_port":-1}"#),
        ("/brokers/topics", ""),
        ("/brokers/topics/t", r#"{"version":3,"partitions":{"0":[1]},"topic_id":"AAAAAAAAAAAAAAAAAAAAZA"}"#),
        ("/brokers/topics/t/partitions", ""),
        ("/brokers/topics/t/partitions/0", ""),
        (
            "/brokers/topics/t/partitions/0/state",
            r#"{"controller_epoch":9,"leader":1,"version":1,"leader_epoch":3,"isr":[1]}"#,
        ),
        ("/controller", r#"{"version":2,"brokerid":3001,"timestamp":"1","kraftControllerEpoch":4}"#),
        ("/controller_epoch", "7"),
        (
            "/migration",
            concat!(
                r#"{"version":0,"kraft_controller_id":3001,"kraft_controller_epoch":4,"#,
                r#""kraft_metadata_offset":90,"kraft_metadata_epoch":4}"#
            ),
        ),
    ];
    let mut tree = Tree::default();
    for (path, data) in nodes {
        let data = changes.iter().find(|(changed, _)| *changed == path).map_or(data, |(_, data)| data);
        if data != "-" {
            tree.create(path, Some(data.as_bytes().into()), Acl::open(), Stat::default()).expect("in order");
        }
    }
    Model::read(&tree)
}

fn cluster_of<'a>(files: &'a Files, model: Option<&'a Model>) -> Cluster<'a> {
    static NO_ACCESS: LazyLock<Access> = LazyLock::new(Access::default);
    let access = &NO_ACCESS;
    Cluster {
        files,
        directory: "m",
        model,
        blockers: &[],
        has_old_names: false,
        restart_seconds: None,
        access,
    }
}

fn commands(runbook: &Runbook) -> Vec<&str> {
    let actions = runbook.steps.iter().flat_map(|step| &step.actions);
    actions.filter_map(|action| action.command.as_deref()).collect()
}

/// A partition has epoch 9, the controllers have epoch 4.
#[test]
fn a_controller_needs_the_highest_epoch_of_the_partitions() {
    assert_eq!(needed_epoch(&model(&[("/controller_epoch", "7")])), Some(9));
    assert_eq!(needed_epoch(&model(&[("/controller_epoch", "9")])), None);
}

#[test]
fn reached_phase_is_detected_from_zookeeper() {
    assert_eq!(reached(&model(&[("/migration", "-")]), None), None);
    assert_eq!(reached(&model(&[]), None), Some(Stage::Migrate));
    let zookeeper = r#"{"version":2,"brokerid":1,"timestamp":"1","kraftControllerEpoch":-1}"#;
    let mut early = model(&[("/controller", zookeeper)]);
    if let Some(Ok(controller)) = &mut early.controller {
        controller.is_ephemeral = true;
    }
    assert_eq!(reached(&early, None), Some(Stage::Controllers));
    assert_eq!(reached(&model(&[("/brokers/ids/1", "-")]), None), Some(Stage::Kraft));
}

/// Kafka's own example has `listeners=PLAINTEXT://:9092`.
#[test]
fn a_broker_whose_file_names_no_host_is_found_in_zookeeper() {
    let broker = "broker.id=1\nlisteners=PLAINTEXT://:9092\nzookeeper.connect=zk:2181/kafka\n";
    let broker = Properties::parse("b1.properties", broker.as_bytes());
    let options = ConfigOptions { version: "3.9".to_owned(), ..ConfigOptions::default() };
    let files = files(&[broker], &options, &Mask::default()).expect("files");
    let model = model(&[]);
    let restart = |model| {
        let cluster = cluster_of(&files, model);
        let runbook = plan(&cluster);
        let found = commands(&runbook).into_iter().find(|command| command.starts_with("roll brokers"));
        (found.and_then(|command| command.split(' ').nth(3)).map(str::to_owned), runbook.variables.brokers)
    };
    assert_eq!(restart(Some(&model)), (Some("north".to_owned()), "north:9092".to_owned()));
    assert_eq!(restart(None), (Some("broker-1".to_owned()), "broker-1:9092".to_owned()));
}

#[test]
fn rollback_is_impossible_after_finalizing() {
    let files = made("");
    let cluster = cluster_of(&files, None);
    assert_eq!(rollback(&cluster, Stage::Finalize), Err(Impossible));
}

#[test]
fn script_quotes_names_as_single_words() {
    let files = made("advertised.listeners=PLAINTEXT://$(reboot):9092\n");
    let cluster = Cluster { directory: "it's here", ..cluster_of(&files, None) };
    let script = text::script(&plan(&cluster));
    assert!(
        script.contains(
            r"roll dual-write broker-1 '$(reboot)' 'it'\''s here/F-dual-write/broker-1.properties'"
        ),
        "{script}"
    );
    for line in script.lines().filter(|line| line.contains("$(reboot)") && !line.starts_with('#')) {
        assert!(line.matches('\'').count() >= 2, "{line}");
    }
}

#[test]
fn a_plan_has_every_file_with_its_changes_and_no_secret() {
    let files = made("password.encoder.secret=hidden\n");
    let plan = plan(&cluster_of(&files, None));
    let text = text::markdown(&plan);
    for file in files.files.iter().filter(|file| file.stage != Stage::Rollback) {
        assert!(text.contains(&format!("m/{}`", file.path())), "{}", file.path());
    }
    assert!(text.contains("+process.roles=broker") && !text.contains("hidden"));
}

#[test]
fn estimate_is_the_total_of_the_steps() {
    let (files, model) = (made(""), model(&[]));
    let steps = plan(&cluster_of(&files, Some(&model))).steps;
    let total: usize = steps.iter().filter_map(|step| step.minutes).sum();
    assert_eq!(estimated_minutes(1, files.voters.len(), 2, Some(&model)), total);
}

#[test]
fn short_rollback_uses_the_numbers_of_its_script() {
    let files = made("");
    let mut runbook = rollback(&cluster_of(&files, None), Stage::Migrate).unwrap();
    assert_eq!((runbook.steps[0].position(), runbook.steps[0].command()), ("1", "sh rollback.sh 1"));

    runbook.use_folder("m/");
    assert_eq!((runbook.steps[0].position(), runbook.steps[0].command()), ("2", "sh m/rollback.sh 2"));
}

#[test]
fn metadata_missing_from_zookeeper_is_reported_as_lost() {
    let (model, settings) = (model(&[]), Settings::default());
    let mut records: Vec<MetadataRecord> = convert(&model, &settings).batches.into_iter().flatten().collect();
    let lost = |records: &[MetadataRecord]| {
        let snapshot = Some((Offset(91), records.to_vec()));
        let log = MetadataLog { snapshot, batches: Vec::new(), end: Offset(91) };
        let lost = only_in_kraft(&log, &model, &settings);
        assert_eq!(lost.open, Vec::<String>::new());
        lost.things
    };
    assert_eq!(lost(&records), Vec::<String>::new());
    let id = TopicId(Uuid::from_u64_pair(7, 7));
    let config = |resource_name: &str| ConfigRecord {
        resource_type: 2,
        resource_name: resource_name.to_owned(),
        name: "retention.ms".to_owned(),
        value: Some("5".to_owned()),
    };
    let acl = AccessControlEntryRecord {
        resource_type: 2,
        resource_name: "t".to_owned(),
        pattern_type: 3,
        principal: "User:a".to_owned(),
        host: "*".to_owned(),
        operation: 3,
        permission_type: 3,
        ..AccessControlEntryRecord::default()
    };
    let replicas = vec![NodeId(1)];
    let partition = PartitionRecord { topic_id: id, replicas, ..PartitionRecord::default() };
    records.push(TopicRecord { name: "new".to_owned(), topic_id: id }.into());
    records.push(partition.into());
    records.extend([config("new").into(), config("t").into(), acl.into()]);
    assert_eq!(
        lost(&records),
        ["acl Topic t: User:a Allow Read from *", "topic new", "topic config t: retention.ms"]
    );
}

#[test]
fn files_of_release_0_1_keep_their_folders() {
    let files = made("");
    let plan = plan(&Cluster { has_old_names: true, ..cluster_of(&files, None) });
    assert!(commands(&plan).contains(&"roll brokers broker-1 north m/2-migrate/broker-1.properties"));
}
