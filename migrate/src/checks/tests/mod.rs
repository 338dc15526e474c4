//! Runs each check on input that triggers it and on input that does not.
//!
//! Cases are tables: of trees ([`trees`]), of nodes' files ([`files`]) and of everything else ([`others`]).

mod descriptions;
mod files;
mod images;
mod others;
mod promises;
mod trees;

use std::collections::BTreeSet;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;
use others::{level, log, state};
use trees::tree;

use super::*;
use crate::convert::Settings;
use crate::model::Model;
use crate::source::certificates::Certificate;
use crate::source::disks::Disk;
use crate::source::kafka::{KafkaNode, RunningConfig};
use crate::source::logs::Logs;
use crate::source::metadata_log::MetadataLog;
use crate::source::texts::Text;
use crate::source::zk_servers::ZkServer;
use crate::timeline::Step;
use crate::tree::{Acl, Tree};

const NOW_MS: i64 = 5000;

/// All inputs of the checks.
struct World {
    tree: Tree,
    log: MetadataLog,
    files: Vec<Properties>,
    nodes: Vec<KafkaNode>,
    disks: Vec<Disk>,
    mounts: String,
    zk_servers: Vec<ZkServer>,
    logs: Logs,
    texts: Vec<Text>,
    certificates: Vec<Certificate>,
    release: Option<Release>,
    outdated: Vec<Symptom>,
    unfinished: Vec<Symptom>,
    is_finalizing: bool,
    settings: Settings,
}

impl World {
    /// A cluster that can migrate.
    fn healthy() -> Self {
        let mut logs = Logs::default();
        logs.releases.insert("b1.log".to_owned(), Release::new(3, 9, 2));
        logs.java.insert("b1.log".to_owned(), "17.0.9".to_owned());
        Self {
            tree: tree(&[]),
            log: log(1, 0, vec![level(21), state(2)]),
            files: files::files("", "").into(),
            nodes: others::nodes(),
            disks: vec![others::disk()],
            mounts: "/dev/sda / ext4 rw 0 0".to_owned(),
            zk_servers: others::zk_servers(),
            logs,
            texts: vec![others::text()],
            certificates: vec![others::certificate()],
            release: None,
            outdated: Vec::new(),
            unfinished: Vec::new(),
            is_finalizing: true,
            settings: Settings::default(),
        }
    }

    fn with(change: impl FnOnce(&mut Self)) -> Self {
        let mut world = Self::healthy();
        change(&mut world);
        world
    }

    fn ask(&self, id: &str) -> Vec<Symptom> {
        let model = Model::read(&self.tree);
        let facts = Facts {
            zookeeper: Some((&self.tree, &model)),
            metadata_log: Some(&self.log),
            properties: &self.files,
            nodes: &self.nodes,
            disks: &self.disks,
            mounts: Some(&self.mounts),
            zk_servers: &self.zk_servers,
            logs: Some(&self.logs),
            texts: &self.texts,
            certificates: &self.certificates,
            release: self.release,
            outdated: &self.outdated,
            unfinished: &self.unfinished,
            is_finalizing: self.is_finalizing,
            ..Facts::new(&self.settings, NOW_MS)
        };
        match all().find(|check| check.id == id).expect("the check exists").rule.run(&facts) {
            Answer::Checked(symptoms) => symptoms,
            Answer::Missing(inputs) => panic!("{id} misses {inputs:?}"),
        }
    }
}

/// Every case in which a check must find something.
fn failing_cases() -> impl Iterator<Item = (&'static str, String, World)> {
    let trees = trees::FAILING
        .iter()
        .chain(files::FAILING_DYNAMIC)
        .map(|(id, changes)| (*id, format!("{changes:?}"), World::with(|world| world.tree = tree(changes))));
    let files = files::FAILING.iter().map(|(id, broker, controller)| {
        let world = World::with(|world| world.files = files::files(broker, controller).into());
        (*id, format!("{broker:?} and {controller:?}"), world)
    });
    let others = others::FAILING
        .iter()
        .enumerate()
        .map(|(number, (id, change))| (*id, format!("case {number}"), World::with(change)));
    trees.chain(files).chain(others)
}

#[test]
fn each_check_detects_its_problem() {
    for (id, case, world) in failing_cases() {
        let found = world.ask(id);
        assert!(!found.is_empty(), "{id} with {case}");
        assert!(!format!("{found:?}").contains("secret-in"), "{id} shows a secret");
    }
}

#[test]
fn checks_pass_on_a_healthy_cluster() {
    for check in all() {
        let well = others::PASSING.iter().find(|(id, _)| *id == check.id);
        let world = World::with(|world| well.iter().for_each(|(_, change)| change(world)));
        assert_eq!(world.ask(check.id), [], "{}", check.id);
    }
}

#[test]
fn every_check_has_a_case() {
    let cases: BTreeSet<&str> = failing_cases().map(|(id, ..)| id).collect();
    assert_eq!(all().map(|check| check.id).collect::<BTreeSet<_>>(), cases);
}

/// Groups of checks, with the number of checks in each.
#[test]
fn check_ids_are_unique_and_complete() {
    let groups = [("V", 14), ("Q", 19), ("B", 36), ("T", 21), ("C", 18), ("F", 10), ("S", 14), ("O", 15)];
    let wanted =
        groups.into_iter().flat_map(|(letter, last)| (1..=last).map(move |n| format!("{letter}{n:02}")));
    assert_eq!(all().map(|check| check.id.to_owned()).collect::<Vec<_>>(), wanted.collect::<Vec<_>>());
}

#[test]
fn check_reports_missing_inputs() {
    let settings = Settings::default();
    for check in all() {
        let answer = check.rule.run(&Facts::new(&settings, NOW_MS));
        assert!(matches!(answer, Answer::Missing(inputs) if !inputs.is_empty()), "{}", check.id);
    }
}

#[test]
fn controller_versions_are_compared_with_the_plan() {
    let world = World::with(|world| world.log = log(1, 0, vec![level(20)]));
    assert_eq!(world.ask("V03")[0].evidence, "3.8-IV0, but 3.9-IV0 is planned");
}

#[test]
fn leftover_migration_is_distinguished_from_a_running_one() {
    let with = |controller: &str, log: MetadataLog| {
        let nodes = [("/migration", trees::MIGRATION), ("/controller", controller)];
        World::with(|world| (world.tree, world.log) = (tree(&nodes), log))
    };
    let at = |log: MetadataLog| with(trees::KRAFT, log);
    assert!(at(log(1, 0, vec![level(21), state(2)])).ask("Q10")[0].severity.is_none());
    assert_eq!(at(log(5, 90, vec![level(21), state(1)])).ask("Q10"), []);
    // A copy of the log that predates `/migration` proves nothing. A blocker here would lead the user to format the
    // quorum.
    let mut copy = log(5, 10, vec![level(21), state(1)]);
    copy.batches[0].appended_ms = -1;
    assert_eq!(at(copy).ask("Q10")[0].severity, Some(Severity::Warning));
    // A broker is the controller again, so the migration was rolled back, regardless of the log.
    let broker = r#"{"version":2,"brokerid":1,"timestamp":"1","kraftControllerEpoch":-1}"#;
    assert!(with(broker, log(5, 90, vec![level(21), state(1)])).ask("Q10")[0].severity.is_none());
}

/// Deleting `/controller` under a running migration gives the cluster two controllers.
#[test]
fn rollback_is_not_advised_for_a_running_migration() {
    let changes = [("/migration", trees::MIGRATION), ("/controller", trees::KRAFT), ("-/brokers/ids/2", "")];
    let at = |log: MetadataLog| World::with(|world| (world.tree, world.log) = (tree(&changes), log));
    let under_way = at(log(5, 90, vec![level(21), state(1)]));
    assert_eq!((under_way.ask("Q12"), under_way.ask("T04")), (vec![], vec![]));
    assert!(at(log(1, 0, vec![level(21), state(2)])).ask("Q12")[0].severity.is_none());
}

#[test]
fn release_name_equals_its_last_protocol_version() {
    let count_findings = |versions: [&str; 2]| {
        let world = World::with(|world| {
            for (node, version) in world.nodes.iter_mut().zip(versions) {
                let setting = ("inter.broker.protocol.version".to_owned(), version.to_owned());
                node.settings = Some([setting].into());
            }
        });
        world.ask("V02").len()
    };
    assert_eq!((count_findings(["3.9", "3.9-IV0"]), count_findings(["3.9", "3.8-IV0"])), (0, 1));
}

#[test]
fn bugs_that_no_release_has_fixed_are_no_reason_to_upgrade() {
    let world = World::with(|world| world.release = Some(Release::new(3, 6, 1)));
    let found = world.ask("V05");
    assert!(found.iter().any(|symptom| symptom.subject.contains("KAFKA-16171")));
    assert!(found.iter().all(|symptom| symptom.subject != "KAFKA-20488"));
}

#[test]
fn a_password_is_tried_with_the_secret_of_each_controller() {
    let encoded = include_str!("../../../testdata/passwords.txt").lines().next().expect("three lines");
    let config = format!(r#"{{"config":{{"ssl.key.password":"{encoded}"}}}}"#);
    let with = |secret: &str| {
        let line = format!("password.encoder.secret={secret}");
        World::with(|world| {
            world.tree = tree(&[("/config/brokers/1", &config)]);
            world.files = files::files(&line, &line).into();
        })
    };
    assert_eq!(with("encoder-secret").ask("B13"), []);
    let found = with("another").ask("B13");
    assert!(found[0].evidence.contains("cannot decrypt ssl.key.password"), "{found:?}");
    // Without controller files, the check uses the brokers' secret, which controllers inherit, or the specified one.
    let mut world = with("encoder-secret");
    world.files.retain(|file| !file.is_controller());
    assert!(!world.files.is_empty());
    assert_eq!(world.ask("B13"), []);
    let mut world = with("another");
    world.files.clear();
    assert_eq!(world.ask("B13")[0].severity, Some(Severity::Warning), "the controllers may have a secret");
    world.settings.password_secret = Some(kr_client::options::Secret::new("encoder-secret"));
    assert_eq!(world.ask("B13"), []);
}

#[test]
fn acl_sessions_of_brokers_are_not_reported() {
    let mut tree = Tree::default();
    trees::put(&mut tree, "/brokers/ids/1", "{}", Acl::open(), 5);
    let ask = |tree: &Tree| {
        let mut world = World::with(|world| world.tree = tree.clone());
        world.zk_servers[0].sessions = Some([5, 6, 7].map(|id| (id, "10.0.0.1".to_owned())).into());
        world.ask("O04").pop().map(|symptom| symptom.evidence)
    };
    assert_eq!(ask(&tree).as_deref(), Some("sessions without a broker: 0x6, 0x7"));
    trees::put(&mut tree, "/kafka-acl", "", Acl::open(), 0);
    assert_eq!(ask(&tree).as_deref(), Some("sessions without a broker: 0x7"));
}

#[test]
fn open_nodes_among_secured_ones_are_reported() {
    let mut tree = Tree::default();
    let mut secured = Acl::open();
    secured[0].perms = 1;
    trees::put(&mut tree, "/config/users/alice", "{}", secured.clone(), 0);
    trees::put(&mut tree, "/brokers/topics/t", "{}", secured, 0);
    let mut world = World::with(|world| world.tree = tree);
    assert_eq!(world.ask("S04").len(), 1, "a credential that anyone may read");
    trees::put(&mut world.tree, "/admin", "{}", Acl::open(), 0);
    assert_eq!(world.ask("S04").len(), 2, "and an open node");
}

/// `kr migrate dry-run`, `status`, `plan` and the gates take their verdict from [`Verdict`].
#[test]
fn metadata_that_kafka_accepts_is_not_a_blocker() {
    let blockers = |changes: &[(&str, &str)]| {
        let (tree, settings) = (tree(changes), Settings::default());
        let model = Model::read(&tree);
        let facts = Facts { zookeeper: Some((&tree, &model)), ..Facts::new(&settings, NOW_MS) };
        Verdict::of(&facts).blockers(Step::Migrate).map(|finding| finding.check.id).collect::<Vec<_>>()
    };
    let broker_3 = r#"{"version":3,"partitions":{"0":[3]}}"#;
    let with_id = r#"{"version":3,"partitions":{"0":[3]},"topic_id":"AAAAAAAAAAAAAAAAAAAAZQ"}"#;
    for changes in [
        &[][..],
        &[("/config/topics/t", r#"{"config":{"message.format.version":"2.0","segment.bytes":"524288"}}"#)],
        &[("/config/topics/t", r#"{"config":{"remote.storage.enable":"true","no.such.key":"1"}}"#)],
        &[("-/controller", "")],
        &[("/config/brokers/1", trees::PASSWORD)],
        &[("/config/ips/10.0.0.7", r#"{"config":{"connection_creation_rate":"3"}}"#)],
        // A topic marked for deletion is not migrated, so its brokers do not matter.
        &[("/brokers/topics/going", with_id), ("/admin/delete_topics/going", "")],
    ] {
        assert_eq!(blockers(changes), [""; 0], "{changes:?}");
    }
    assert_eq!(blockers(&[("/brokers/topics/stays", broker_3)]), ["T01", "T04"]);
}

#[test]
fn a_migration_node_without_data_stops_old_controllers_only() {
    let mut world = World::healthy();
    trees::put(&mut world.tree, "/migration", "", Acl::open(), 0);
    world.tree.set_data("/migration", None).expect("it exists");
    assert_eq!(world.ask("Q11"), []);
    world.release = Some(Release::new(3, 9, 1));
    assert_eq!(world.ask("Q11").len(), 1);
}

#[test]
fn waiver_accepts_only_findings_of_its_check_and_subject() {
    let without_id = r#"{"version":2,"partitions":{"0":[1]}}"#;
    let tree = tree(&[("/brokers/topics/scratch-1", without_id), ("/brokers/topics/orders", without_id)]);
    let (model, settings) = (Model::read(&tree), Settings::default());
    let blockers = |check, subject: Option<&str>| {
        let subject = subject.map(|subject| glob::Pattern::new(subject).expect("a valid pattern"));
        let waivers = [Waiver { check, subject, reason: "accepted".to_owned() }];
        let facts =
            Facts { zookeeper: Some((&tree, &model)), waivers: &waivers, ..Facts::new(&settings, NOW_MS) };
        let verdict = Verdict::of(&facts);
        verdict.blockers(Step::Later).map(|finding| finding.symptom.subject.clone()).collect::<Vec<_>>()
    };
    assert_eq!(blockers("T02", None), ["orders", "scratch-1"]);
    assert_eq!(blockers("T01", Some("scratch-*")), ["orders"]);
    assert_eq!(blockers("T01", None), [""; 0]);
}

#[test]
fn unknown_node_has_the_severity_of_its_effect() {
    for (path, check, severity) in [
        ("/kafka-acl/Group/team/app", "C16", Severity::Blocker),
        ("/admin/delete_topics/gone/note", "C16", Severity::Blocker),
        ("/isr_change_notification/note", "Q18", Severity::Blocker),
        ("/kafka-acl/Topic/t/eu", "C17", Severity::Error),
        ("/config/topics/t/backup", "C17", Severity::Warning),
        ("/config/clients/a b", "C17", Severity::Warning),
        ("/config/changes/note", "C17", Severity::Warning),
        ("/brokers/topics/t/partitions/00", "C17", Severity::Warning),
        ("/brokers/topics/t/partitions/0/state/note", "C17", Severity::Warning),
        ("/config/users/alice/note", "C05", Severity::Warning),
    ] {
        let (tree, settings) = (tree(&[(path, "")]), Settings::default());
        let model = Model::read(&tree);
        let verdict =
            Verdict::of(&Facts { zookeeper: Some((&tree, &model)), ..Facts::new(&settings, NOW_MS) });
        let of_node = verdict.findings.iter().filter(|finding| finding.symptom.subject == path);
        let found: Vec<_> = of_node.map(|finding| (finding.check.id, finding.severity())).collect();
        assert_eq!(found, [(check, severity)], "{path}");
    }
}

#[test]
fn nodes_of_kafka_and_of_other_applications_are_not_unknown() {
    let paths = [
        "/burrow/lock",
        "/consumers/old/offsets/t/0",
        "/config/users/CN%3Dbob/clients/<default>",
        "/config/changes/config_change_0000000007",
        "/isr_change_notification/isr_change_0000000001",
        "/kafka-acl-extended/prefixed/Topic/team-",
    ];
    assert_eq!(Model::read(&tree(&paths.map(|path| (path, "")))).unknown_nodes, []);
}

#[test]
fn brokers_in_zookeeper_mode_are_no_blocker_before_the_last_step() {
    let mut world = World::with(|world| world.is_finalizing = false);
    assert_eq!(world.ask("O01"), []);
    world.log = log(1, 0, vec![level(21), state(3)]);
    assert_eq!(world.ask("O01").len(), 1);
}

#[test]
fn broker_with_only_replicas_of_deleted_topics_is_not_awaited() {
    let topic = ("/brokers/topics/going", r#"{"version":3,"partitions":{"0":[3]}}"#);
    let is_awaited =
        |changes: &[(&str, &str)]| Model::read(&tree(changes)).brokers_with_replicas().contains(&3);
    assert!(is_awaited(&[topic]) && !is_awaited(&[topic, ("/admin/delete_topics/going", "")]));
}

#[test]
fn upgrades_after_the_migration_are_no_blockers() {
    let mut world = World::with(|world| world.files[0].set("broker.rack", "new", None));
    for (migration, is_reported) in [(1, true), (3, false)] {
        world.log = log(1, 0, vec![level(27), state(migration)]);
        assert_eq!(["V03", "B35"].map(|id| !world.ask(id).is_empty()), [is_reported; 2]);
    }
}

#[test]
fn listener_without_a_host_matches_any_registered_host() {
    let files = files::files("authorizer.class.name=x\nlisteners=PLAINTEXT://:9092", "");
    assert_eq!(World::with(|world| world.files = files.into()).ask("B35"), []);
}

#[test]
fn running_release_is_compared_with_the_files_for_the_migration() {
    let mut world = World::with(|world| world.files[0].set("inter.broker.protocol.version", "3.9", None));
    for (version, is_rejected) in [("3.8-IV0", true), ("3.9-IV0", false)] {
        let (file, default_protocol) = (world.files[0].clone(), Some(version.to_owned()));
        world.nodes[0].running = Some(RunningConfig { file, dynamic: Default::default(), default_protocol });
        assert_eq!(["V02", "B21"].map(|id| !world.ask(id).is_empty()), [is_rejected; 2]);
    }
}
