//! Compares the verdict of the checks with that of Apache Kafka 3.9.2 on mutations of a cluster.
//!
//! `testdata/README.md` describes the files in `testdata/mutations` and the programs that record them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kr_client::options::Secret;
use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{self, Facts, Verdict};
use kr_migrate::config::{self, ConfigOptions};
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::secrets::Mask;
use kr_migrate::timeline::Step;
use kr_migrate::tree::{Acl, Stat, Tree};
use kr_test_support::sample::sample_by;
use serde::Deserialize;

/// Number of cases from each file.
const SAMPLED_CASES: usize = 20;

/// Value of a znode without data.
const NULL: &str = "-";

/// A cluster, or changes of it. `None` deletes a file, or a znode with its children.
#[derive(Deserialize)]
struct Case {
    name: String,
    #[serde(default)]
    files: BTreeMap<String, Option<String>>,
    #[serde(default)]
    znodes: BTreeMap<String, Option<String>>,
    /// Value of `--password-encoder-secret`.
    secret: Option<String>,
    kafka: Option<KafkaVerdict>,
    /// Error that Kafka reported.
    #[serde(default)]
    detail: String,
    /// Values of the placeholders that can be resolved outside the nodes.
    #[serde(default)]
    placeholders: BTreeMap<String, String>,
    /// True if the verdict depends on the content of a keystore, so that an error is enough.
    #[serde(default)]
    needs_stores: bool,
    /// Value of `--voters`.
    voters: Option<String>,
    /// Verdict on the files that `kr migrate config` generates from those of the brokers.
    generated: Option<KafkaVerdict>,
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum KafkaVerdict {
    Takes,
    Stumbles,
    /// `kr migrate config` wrote no files that Kafka could judge.
    Refused,
}

fn tree(base: &Case, case: &Case) -> Tree {
    let mut tree = Tree::default();
    for (path, data) in base.znodes.iter().chain(&case.znodes) {
        let Some(data) = data else {
            tree.remove(path);
            continue;
        };
        let parents = path.match_indices('/').skip(1).map(|(end, _)| &path[..end]);
        for path in parents.chain([path.as_str()]) {
            let is_registration =
                path.strip_prefix("/brokers/ids/").is_some_and(|id| id.parse::<i32>().is_ok());
            let ephemeral_owner = i64::from(is_registration || path == "/controller");
            if tree.get(path).is_none() {
                let stat = Stat { czxid: 1, ephemeral_owner, ..Stat::default() };
                tree.create(path, None, Acl::open(), stat).expect("a valid path");
            }
        }
        tree.set_data(path, (data != NULL).then(|| data.as_bytes().into())).expect("the node exists");
    }
    tree
}

fn files(base: &Case, case: &Case) -> Vec<Properties> {
    let files: BTreeMap<_, _> = base.files.iter().chain(&case.files).collect();
    let parse = |(name, text): (&String, &Option<String>)| {
        let mut file = Properties::parse(name, text.as_ref()?.as_bytes());
        file.resolve(|value| base.placeholders.get(value).cloned());
        Some(file)
    };
    files.into_iter().filter_map(parse).collect()
}

/// Returns the unchanged cluster and its mutations.
fn read(path: &Path) -> (Case, Vec<Case>) {
    let text = fs::read_to_string(path).expect("a text file");
    let mut cases = text.lines().map(|line| serde_json::from_str::<Case>(line).expect("a case"));
    (cases.next().expect("the first line is the unchanged cluster"), cases.collect())
}

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/mutations")
}

fn findings(base: &Case, case: &Case, files: &[Properties], severity: Severity) -> Vec<String> {
    let tree = tree(base, case);
    let model = Model::read(&tree);
    let password_secret = case.secret.as_deref().or(base.secret.as_deref()).map(Secret::new);
    let settings = Settings { password_secret, ..Settings::default() };
    let facts = Facts { zookeeper: Some((&tree, &model)), properties: files, ..Facts::new(&settings, 0) };
    // The recorded cases change listeners without registering the brokers again, so B35 does not apply to them.
    Verdict::of_checks(&facts, checks::all().filter(|check| check.id != "B35"))
        .at_least(severity, Step::Later)
        .map(ToString::to_string)
        .collect()
}

#[test]
fn checks_find_a_blocker_exactly_if_kafka_stumbles() {
    let (mut wrong, mut total) = (Vec::new(), 0);
    for file in fs::read_dir(directory()).expect("the directory exists") {
        let (base, cases) = read(&file.expect("an entry").path());
        total += cases.len();
        for case in sample_by("mutations", SAMPLED_CASES, cases, |case| case.name.clone()) {
            let severity = if case.needs_stores { Severity::Error } else { Severity::Blocker };
            let mut found = findings(&base, &case, &files(&base, &case), severity);
            if case.needs_stores {
                let unchanged = findings(&base, &base, &files(&base, &base), severity);
                found.retain(|finding| !unchanged.contains(finding));
            }
            let kafka = case.kafka.expect("Kafka has judged the case");
            if found.is_empty() != (kafka == KafkaVerdict::Takes) {
                wrong.push(format!(
                    "{}: Kafka {kafka:?} ({}), but the blockers are {found:?}",
                    case.name, case.detail
                ));
            }
        }
    }
    assert!(total >= 100, "only {total} cases");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn generated_files_have_a_blocker_exactly_if_kafka_stumbles_with_them() {
    let (base, cases) = read(&directory().join("configs.jsonl"));
    let voter = base.voters.as_deref().and_then(|voter| voter.parse::<config::Voter>().ok());
    let mut wrong = Vec::new();
    for case in sample_by("generated files", SAMPLED_CASES, &cases, |case| case.name.clone()) {
        let model = Model::read(&tree(&base, case));
        let controllers = Vec::from_iter(voter.clone());
        let version = "3.9".to_owned();
        let options = ConfigOptions { controllers, version, model: Some(&model), ..ConfigOptions::default() };
        let mut brokers = files(&base, case);
        brokers.retain(Properties::is_broker);
        let generated = config::files(&brokers, &options, &Mask::default());
        let found = generated.map(|files| findings(&base, case, &files.migrating(), Severity::Blocker));
        let verdict = match &found {
            Ok(blockers) if blockers.is_empty() => KafkaVerdict::Takes,
            Ok(_) => KafkaVerdict::Stumbles,
            Err(_) => KafkaVerdict::Refused,
        };
        if Some(verdict) != case.generated {
            wrong.push(format!(
                "{}: recorded {:?}, but the blockers are {found:?}",
                case.name, case.generated
            ));
        }
    }
    assert!(cases.len() >= 70, "only {} cases", cases.len());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
