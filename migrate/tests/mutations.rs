//! Compares the verdict of the checks with that of Apache Kafka 3.9.2 on mutations of a cluster.
//!
//! `testdata/README.md` describes the files in `testdata/mutations` and the programs that record them.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kr_client::options::Secret;
use kr_migrate::checks::{Facts, Step, Verdict};
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::source::properties::Properties;
use kr_migrate::tree::{Acl, Stat, Tree};
use serde::Deserialize;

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
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum KafkaVerdict {
    Takes,
    Stumbles,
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
    files
        .into_iter()
        .filter_map(|(name, text)| Some(Properties::parse(name, text.as_ref()?.as_bytes())))
        .collect()
}

fn blockers(base: &Case, case: &Case) -> Vec<String> {
    let (tree, files) = (tree(base, case), files(base, case));
    let model = Model::read(&tree);
    let password_secret = case.secret.as_deref().or(base.secret.as_deref()).map(Secret::new);
    let settings = Settings { password_secret, ..Settings::default() };
    let facts = Facts { zookeeper: Some((&tree, &model)), properties: &files, ..Facts::new(&settings, 0) };
    Verdict::of(&facts).blockers(Step::Later).map(ToString::to_string).collect()
}

#[test]
fn checks_find_a_blocker_exactly_if_kafka_stumbles() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/mutations");
    let (mut wrong, mut judged) = (Vec::new(), 0);
    for file in fs::read_dir(directory).expect("the directory exists") {
        let text = fs::read_to_string(file.expect("an entry").path()).expect("a text file");
        let mut cases = text.lines().map(|line| serde_json::from_str::<Case>(line).expect("a case"));
        let base = cases.next().expect("the first line is the unchanged cluster");
        for case in cases {
            let (found, kafka) = (blockers(&base, &case), case.kafka.expect("Kafka has judged the case"));
            if found.is_empty() != (kafka == KafkaVerdict::Takes) {
                wrong.push(format!(
                    "{}: Kafka {kafka:?} ({}), but the blockers are {found:?}",
                    case.name, case.detail
                ));
            }
            judged += 1;
        }
    }
    assert!(judged >= 100, "only {judged} cases");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
