//! Applies generated files with defaults and variables, and compares the cluster with their [`super::model`].
//!
//! `KR_TEST_SEEDS=FIRST..END` runs other seeds.

use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::Value;

use super::model::{Cluster, Generator, Topic};
use crate::{User, seeds};

const DIFFERENT: i32 = 3;

#[test]
#[expect(clippy::print_stderr, reason = "a failure names its seed")]
fn generated_files_have_the_effect_of_their_model() {
    let user = User::with_cluster_file("topics: []", &["--set", "num.partitions=1"]);
    for seed in seeds(0..8) {
        eprintln!("seed {seed}");
        let case = Generator::generate(StdRng::seed_from_u64(seed), &format!("s{seed}"));
        user.file("c.yaml", &case.file);
        user.file("c.env", &case.env_file);
        let variables: Vec<(&str, &str)> =
            case.environment.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let run = |line: &str, exit| user.document(&variables, line, exit);
        // The review takes some of the hostile names for mistakes.
        let apply = "apply c.yaml --env-file c.env --prune --yes --unsafe";

        run("apply c.yaml --env-file c.env --check", 0);
        run("diff c.yaml --env-file c.env", DIFFERENT);
        run(apply, 0);
        assert_eq!(read_cluster(&user), case.expected, "{}\n{}", case.file, case.env_file);

        run("diff c.yaml --env-file c.env", 0);
        assert_eq!(run(apply, 0)["items"], Value::Array(Vec::new()));

        for format in ["yaml", "json"] {
            user.file("export", &user.done(&["export", "-o", format]));
            run("diff export", 0);
        }
    }
}

/// Reads the topics from an export. The ACLs come from their list, because an export escapes their names.
fn read_cluster(user: &User) -> Cluster {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let mut cluster = Cluster::default();

    for topic in user.document(&[], "export", 0)["topics"].as_array().unwrap() {
        let configs = topic["configs"].as_object().into_iter().flatten();
        let configs = configs.map(|(key, value)| (key.clone(), text(value))).collect();
        let partitions = topic["partitions"].as_u64().unwrap();
        cluster.topics.insert(text(&topic["name"]), Topic { partitions, configs });
    }
    for acl in user.document(&[], "acl list", 0)["items"].as_array().unwrap() {
        cluster.acls.insert((text(&acl["principal"]), text(&acl["resource_name"])));
    }
    cluster
}
