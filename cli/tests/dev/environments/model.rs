//! Generates a cluster file, its variables, and the cluster that they stand for. It shares no code with `kr`.
//!
//! The generator chooses each resulting value first, and then one way to write it. So it never has to parse a reference.

use std::collections::{BTreeMap, BTreeSet};

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::{Map, Value, json};

/// Parts of names that would change the meaning of YAML, an env file or a reference.
const HOSTILE_PARTS: [&str; 18] = [
    "a", ": ", "\n", " #", "{", "}", "$", "$$", "${V0}", "$V0", "'", "\"", "\\", ", ", "[", "*", "- ", "null",
];

/// Configs, each with a written value and the one that the cluster reports.
const CONFIGS: [(&str, [(&str, &str); 3]); 3] = [
    ("retention.ms", [("14d", "1209600000"), ("-1", "-1"), ("90000001", "90000001")]),
    ("segment.bytes", [("512MiB", "536870912"), ("50MB", "50000000"), ("1048577", "1048577")]),
    ("cleanup.policy", [("compact", "compact"), ("delete", "delete"), ("compact,delete", "compact,delete")]),
];

/// Number of partitions of a topic that specifies none.
const CLUSTER_PARTITIONS: u64 = 1;

/// Content of a cluster.
#[derive(Debug, Default, PartialEq)]
pub struct Cluster {
    pub topics: BTreeMap<String, Topic>,
    /// Principal and group of each ACL.
    pub acls: BTreeSet<(String, String)>,
}

#[derive(Debug, PartialEq)]
pub struct Topic {
    pub partitions: u64,
    pub configs: BTreeMap<String, String>,
}

/// Input of `kr`, and its expected effect on an empty cluster.
#[derive(Debug, Default)]
pub struct Case {
    pub file: String,
    pub env_file: String,
    pub environment: Vec<(String, String)>,
    pub expected: Cluster,
}

/// Fields of a topic or of the defaults, as they are written and as they are meant.
struct Fields {
    written: Map<String, Value>,
    partitions: Option<u64>,
    configs: BTreeMap<String, String>,
}

pub struct Generator {
    random: StdRng,
    case: Case,
    variable_count: usize,
}

impl Generator {
    /// Returns a case whose topics begin with a prefix.
    pub fn generate(random: StdRng, prefix: &str) -> Case {
        let mut generator = Self { random, case: Case::default(), variable_count: 0 };
        let defaults = generator.fields();
        let topics: Vec<Value> = (0..4).map(|index| generator.topic(prefix, index, &defaults)).collect();
        let acls: Vec<Value> = (0..6).map(|_| generator.acl()).collect();

        let scope = json!({"topics": "*", "acls": "*"});
        let file = json!({"scope": scope, "defaults": defaults.written, "topics": topics, "acls": acls});
        Case { file: serde_norway::to_string(&file).unwrap(), ..generator.case }
    }

    fn topic(&mut self, prefix: &str, index: usize, defaults: &Fields) -> Value {
        let Fields { mut written, mut partitions, configs: own_configs } = self.fields();
        written.insert("name".into(), format!("{}.t{index}", self.template(prefix)).into());
        if partitions.is_none() && self.random.random_bool(0.3) {
            written.insert("assign".into(), json!([[self.template("1")]]));
            partitions = Some(1);
        }

        let mut configs = defaults.configs.clone();
        configs.extend(own_configs);
        let partitions = partitions.or(defaults.partitions).unwrap_or(CLUSTER_PARTITIONS);
        self.case.expected.topics.insert(format!("{prefix}.t{index}"), Topic { partitions, configs });
        written.into()
    }

    fn fields(&mut self) -> Fields {
        let mut written = Map::new();
        written.insert("x-note".into(), "${UNSET}".into());

        let partitions = self.random.random_bool(0.5).then(|| self.random.random_range(2..5_u64));
        if let Some(count) = partitions {
            written.insert("partitions".into(), self.template(&count.to_string()).into());
        }

        let mut configs = BTreeMap::new();
        for (key, values) in CONFIGS {
            if self.random.random_bool(0.4) {
                let (text, meant) = values.choose(&mut self.random).unwrap();
                written.entry("configs").or_insert(json!({}))[key] = self.template(text).into();
                configs.insert(key.to_owned(), (*meant).to_owned());
            }
        }
        Fields { written, partitions, configs }
    }

    fn acl(&mut self) -> Value {
        let principal = format!("User:{}", self.hostile_name());
        let group = self.hostile_name();
        let written =
            json!({"principal": self.template(&principal), "allow": "read", "group": self.template(&group)});
        self.case.expected.acls.insert((principal, group));
        written
    }

    fn hostile_name(&mut self) -> String {
        let parts: String = (0..4).map(|_| *HOSTILE_PARTS.choose(&mut self.random).unwrap()).collect();
        format!("n{parts}n")
    }

    /// Returns one way to write a value, and sets the variable that it needs.
    fn template(&mut self, value: &str) -> String {
        let name = format!("V{}", self.variable_count);
        self.variable_count += 1;

        match self.random.random_range(0..6) {
            0 if !value.contains("${") => value.to_owned(),
            1 if !value.contains(['$', '{', '}']) => {
                if self.random.random_bool(0.5) {
                    self.set_in_file(&name, "");
                }
                format!("${{{name}:-{value}}}")
            }
            2 => {
                self.set_in_file(&name, value);
                format!("${{{name}:-unused}}")
            }
            3 => {
                self.set_in_file(&name, value);
                format!("${{UNSET:-${{{name}}}}}")
            }
            _ => {
                self.case.environment.push((name.clone(), value.to_owned()));
                format!("${{{name}}}")
            }
        }
    }

    fn set_in_file(&mut self, name: &str, value: &str) {
        let quoted = value.replace('\\', "\\\\").replace('"', "\\\"").replace('$', "\\$");
        self.case.env_file.push_str(&format!("{name}=\"{quoted}\"\n"));
    }
}
