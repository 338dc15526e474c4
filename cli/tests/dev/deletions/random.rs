//! Runs random commands of `kr dev` over three clusters, with changing contexts, failed starts and killed processes.
//!
//! A cluster keeps every record, unless a command that deletes data has named it without ambiguity. The same holds for
//! snapshots. After each step the test searches the segment files for the records, and at the end it consumes them.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::lines::{CLUSTER_FILE, CLUSTERS, EXPORT, Line, Lines, SNAPSHOTS};
use super::{HANG_TIMEOUT, kill_cluster, status_field};
use crate::{User, seeds, within, words};

const SEEDS: u64 = if option_env!("KR_TEST_LONG").is_some() { 2 } else { 1 };
const STEPS_PER_SEED: usize = 60;
const RECORDS: u32 = 3;
/// Latest time at which an endless command is killed. The start of a cluster takes a part of it.
const KILL_MAX_MS: u64 = 400;

/// Commands whose help says that they delete data of their cluster, each with the option that it takes for that.
const DELETING: [(&str, Option<&str>); 8] = [
    ("down", Some("delete")),
    ("up", Some("fresh")),
    ("import", Some("replace")),
    ("fixture reset", Some("topic")),
    ("snapshot restore", None),
    ("node remove", None),
    ("node replace-disk", None),
    ("power-off", None),
];

/// Records that a cluster or a snapshot must keep.
#[derive(Clone, Debug)]
struct Promise {
    records: Vec<u32>,
    /// True if the cluster was ephemeral before it got the records.
    is_ephemeral: bool,
}

struct History {
    user: User,
    random: StdRng,
    clusters: BTreeMap<&'static str, Promise>,
    snapshots: BTreeMap<&'static str, Promise>,
    /// Value of the next record. It is too long to appear in a file by chance.
    next_record: u32,
    /// Seed and steps, for the message of a failure.
    steps: Vec<String>,
}

impl History {
    /// Creates all clusters and snapshots, and the files that the commands refer to.
    fn new(seed: u64) -> Self {
        let mut history = Self {
            user: User::new(),
            random: StdRng::seed_from_u64(seed),
            clusters: BTreeMap::new(),
            snapshots: BTreeMap::new(),
            next_record: 1_000_000_000,
            steps: vec![format!("seed {seed}")],
        };
        for name in CLUSTERS {
            history.create(name, false);
        }
        for (snapshot, name) in SNAPSHOTS.into_iter().zip(CLUSTERS) {
            history.run(&format!("dev down --name {name}"));
            history.run(&format!("dev snapshot save {snapshot} --name {name}"));
            history.snapshots.insert(snapshot, history.clusters[name].clone());
        }

        let home = history.user.home.path().to_owned();
        fs::write(home.join(CLUSTER_FILE), "topics: [{name: declared, partitions: 1}]").unwrap();
        history.run(&format!(
            "dev export --name shop --to properties --data --out {}",
            home.join(EXPORT).display()
        ));
        history
    }

    /// Runs a command that must succeed.
    fn run(&mut self, line: &str) {
        self.steps.push(format!("kr {line}"));
        let output = self.user.kr(&words(line));
        assert!(output.status.success(), "{}\n{output:?}", self.steps.join("\n"));
    }

    fn dir(&self, kind: &str, name: &str) -> PathBuf {
        self.user.home.path().join(".local/share/kr").join(kind).join(name)
    }

    fn exists(&self, name: &str) -> bool {
        self.dir("clusters", name).join("cluster.json").exists()
    }

    /// Replaces a cluster by a running one with new records.
    fn create(&mut self, name: &'static str, is_ephemeral: bool) {
        if self.exists(name) {
            self.run(&format!("dev down --delete --yes --name {name}"));
        }
        let option = if is_ephemeral { "--ephemeral" } else { "" };
        self.run(&format!("dev up -d -n 1 --port 0 --topic orders:1 --name {name} {option}"));

        let records = self.next_record..self.next_record + RECORDS;
        self.next_record = records.end;
        self.user.produce_with(&["orders", "-c", name, "--compression", "none"], records.clone());
        self.clusters.insert(name, Promise { records: records.collect(), is_ephemeral });
    }

    fn step(&mut self, lines: &Lines) {
        let name = *CLUSTERS.choose(&mut self.random).unwrap();
        let promise = self.clusters.get(name).cloned();
        match (self.random.random_range(0..100), promise) {
            (0..40, None) => {
                let is_ephemeral = self.random.random_bool(0.2);
                self.create(name, is_ephemeral);
            }
            (0..12, Some(_)) => self.run(&format!("context use {name}")),
            (12..22, Some(promise)) if !promise.is_ephemeral => self.run(&format!("dev down --name {name}")),
            (22..30, Some(promise)) => {
                self.steps.push(format!("kill -9 of {name}"));
                kill_cluster(&self.user, name);
                if promise.is_ephemeral {
                    self.clusters.remove(name);
                }
            }
            _ => {
                let line = lines.random(&mut self.random);
                self.run_random(&line);
            }
        }
        self.check_files();
    }

    /// Runs a line, and gives up the promises that it may break.
    fn run_random(&mut self, line: &Line) {
        let mut command = self.user.command(&[]);
        command.args(line.words()).current_dir(self.user.home.path());
        let mut variables = BTreeMap::new();
        for variable in ["KR_DEV_NAME", "KR_CONTEXT"] {
            if self.random.random_bool(0.15) {
                variables.insert(variable, *CLUSTERS.choose(&mut self.random).unwrap());
            }
        }
        let named = self.named_clusters(line, &variables);
        self.steps.push(format!("{variables:?} kr {}", line.words().join(" ")));

        command.envs(&variables).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.spawn().unwrap();
        let kill_after = Duration::from_millis(self.random.random_range(0..KILL_MAX_MS));
        let limit = if line.is_endless { kill_after } else { HANG_TIMEOUT };
        let has_ended = within(limit, || child.try_wait().unwrap().is_some());
        child.kill().unwrap();
        let status = child.wait().unwrap();
        self.steps.push(format!("    {status}"));
        assert!(has_ended || line.is_endless, "{}\nthe command hangs", self.steps.join("\n"));

        let is_deleting = DELETING
            .iter()
            .any(|(verb, option)| line.verb == *verb && option.is_none_or(|name| line.has(name)));
        self.clusters.retain(|name, promise| {
            let may_delete = is_deleting || (promise.is_ephemeral && line.verb == "down");
            !(may_delete && named.contains(name))
        });
        if ["snapshot save", "snapshot delete"].contains(&line.verb.as_str()) {
            self.snapshots.retain(|name, _| !line.operands.iter().any(|operand| operand == name));
        }
    }

    /// Returns the clusters that a line names without ambiguity.
    fn named_clusters(&self, line: &Line, variables: &BTreeMap<&str, &str>) -> Vec<&'static str> {
        if !line.takes_name {
            return Vec::new();
        }
        if line.has("all") {
            return CLUSTERS.into();
        }
        let explicit = line.value("name").or(line.value("context")).or(variables.get("KR_DEV_NAME").copied());
        if let Some(explicit) = explicit {
            return CLUSTERS.into_iter().filter(|name| *name == explicit).collect();
        }

        let config = fs::read_to_string(self.user.home.path().join(".config/kr/config.toml")).unwrap();
        let is_current = |name: &str| match variables.get("KR_CONTEXT") {
            Some(context) => *context == name,
            None => config.contains(&format!("current = \"{name}\"")),
        };
        let candidates =
            CLUSTERS.into_iter().filter(|name| (*name == "dev" || is_current(name)) && self.exists(name));
        let mut candidates: Vec<_> = candidates.collect();
        // These commands make no sense for a stopped cluster.
        if ["down", "power-off", "fixture reset"].contains(&line.verb.as_str()) && !line.has("delete") {
            candidates.retain(|name| status_field(&self.user, name, "state") != "down");
        }
        if candidates.len() == 1 { candidates } else { Vec::new() }
    }

    fn check_files(&self) {
        for (kind, promises) in [("clusters", &self.clusters), ("snapshots", &self.snapshots)] {
            for (name, promise) in promises {
                let pattern = self.dir(kind, name).join("node-*/orders-0/*.log");
                let segments = glob::glob(&pattern.to_string_lossy()).unwrap().flatten();
                let bytes: Vec<u8> = segments.flat_map(|path| fs::read(path).unwrap()).collect();
                let text = String::from_utf8_lossy(&bytes);
                let is_whole = promise.records.iter().all(|record| text.contains(&record.to_string()));
                assert!(is_whole, "{}\n{kind}/{name} has lost records", self.steps.join("\n"));
            }
        }
    }

    /// Starts the kept clusters again, which ends their faults, and consumes their records.
    fn check_records(&mut self) {
        self.run("dev down --all");
        for (name, promise) in self.clusters.clone().into_iter().filter(|(_, promise)| !promise.is_ephemeral)
        {
            self.run(&format!("dev up -d --port 0 --name {name}"));
            let text = self.user.done(&["consume", "orders", "-c", name]);
            let records: Vec<u32> = text.lines().map(|line| line.parse().unwrap()).collect();
            assert_eq!(records, promise.records, "{}", self.steps.join("\n"));
        }
    }
}

#[test]
fn cluster_that_no_deletion_has_named_keeps_its_records() {
    let other_program = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let lines = Lines::new(other_program.local_addr().unwrap().port());
    for seed in seeds(0..SEEDS) {
        let mut history = History::new(seed);
        for _ in 0..STEPS_PER_SEED {
            history.step(&lines);
        }
        history.check_records();
    }
}
