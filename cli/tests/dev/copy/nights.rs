//! Plays thirty nights of backups, to an archive and to a cluster, and then restores the archive. Each run has an empty
//! home directory. What consumers see on both sides decides if `--verify` must succeed.
//!
//! Only odd seeds lose data. `KR_TEST_SEEDS=0..200` selects other seeds. Without it, the test ends after eight nights.

#![expect(clippy::print_stdout, reason = "a failure shows its seed")]

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::time::Duration;

use kr_client::produce::Transaction;
use kr_client::{Client, NewRecord, Options, ProducerOptions};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::runtime::Runtime;

use super::{CLEANER, COMPACTED, Clusters};
use crate::{seeds, text, within, words};

const BACKUP: &str = "copy events users --from old --to-archive a.kra";
const MIRROR: &str = "copy events users --from old --to new";

/// All that an application sees of a cluster.
#[derive(Debug, PartialEq)]
struct View {
    /// Decoded records of `events`.
    events: Vec<String>,
    /// Those that the group has not read.
    unread: Vec<String>,
    users: BTreeMap<String, String>,
    config: String,
}

struct Nights {
    clusters: Clusters,
    runtime: Runtime,
    source: Client,
    rng: StdRng,
    loses_data: bool,
    transaction: Option<Transaction>,
    /// Records that retention has deleted from `events`.
    expired: Vec<String>,
    /// Value of the config that changes.
    max_bytes: u32,
}

impl Nights {
    fn start(seed: u64) -> Self {
        let (clusters, runtime) =
            (Clusters::up(&format!("--schema-registry {CLEANER}")), Runtime::new().unwrap());
        let (mut options, loses_data) = (Options::default(), seed % 2 == 1);
        options.set_bootstrap(&[clusters.address("old")]).unwrap();
        let source = runtime.block_on(Client::connect(options)).unwrap();
        clusters.done("topic create events -c old -p 1");
        clusters.done(&format!(
            "topic create users -c old {COMPACTED} -C delete.retention.ms={}",
            if loses_data { 1 } else { 86_400_000 }
        ));
        clusters.register("events-value -c old", "n:int");
        clusters.done("schema compatibility set events-value NONE -c old --yes");
        clusters.register("other -c new", "other:int");
        clusters.send("events -c old --encode", r#"{"n":0}"#);
        clusters.done("group create app -c old -t events --to earliest --yes");
        let rng = StdRng::seed_from_u64(seed);
        Self {
            clusters,
            runtime,
            source,
            rng,
            loses_data,
            transaction: None,
            expired: Vec::new(),
            max_bytes: 1_048_588,
        }
    }

    fn events(&self, options: &str) -> Vec<String> {
        self.clusters
            .done(&format!("consume events {options} --decode -f %T|%k|%v|%h\\n"))
            .lines()
            .map(str::to_owned)
            .collect()
    }

    fn view(&self, name: &str) -> View {
        let records = self.clusters.done(&format!("consume users -c {name} -f %k:%v\\n"));
        let pairs = records.lines().filter_map(|line| line.split_once(':'));
        let mut users: BTreeMap<_, _> =
            pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        users.retain(|_, value| value.parse::<u32>().is_ok());
        let config = self
            .clusters
            .done(&format!("topic config get events -c {name} -k max.message.bytes --columns value"));
        View {
            events: self.events(&format!("-c {name}")),
            unread: self.events(&format!("-c {name} -g app")),
            users,
            config,
        }
    }

    fn day(&mut self, day: u32) {
        self.end_transaction();
        let (clusters, rng) = (&self.clusters, &mut self.rng);
        let codec = ["none", "lz4", "zstd"][rng.random_range(0..3)];
        let events: String =
            (0..rng.random_range(3..20)).map(|index| format!("{{\"n\":{}}}\n", day * 100 + index)).collect();
        clusters
            .send(&format!("events -c old --value-schema events-value@1 -z {codec} -H day={day}"), events);
        let mut change = |_| {
            format!(
                "k{}:{}\n",
                rng.random_range(0..12),
                if rng.random_bool(0.2) { String::new() } else { day.to_string() }
            )
        };
        clusters.send("users -c old -K : -Z", (0..6).map(&mut change).collect::<String>());
        match rng.random_range(0..8) {
            0 => {
                clusters.register("events-value -c old", &format!("day{day}:string"));
                clusters.send("events -c old --encode", format!(r#"{{"day{day}":"new"}}"#));
            }
            1 => {
                self.max_bytes += 1;
                clusters.done(&format!(
                    "topic config set events max.message.bytes={} -c old --yes",
                    self.max_bytes
                ));
            }
            2 => drop(clusters.done("consume events -c old -g app --commit -n 3")),
            3 if self.loses_data => clusters.erase(&format!("k{}", rng.random_range(0..12))),
            4 if self.loses_data && rng.random_bool(0.3) => self.expire(),
            5 => self.begin_transaction(day),
            _ => {}
        }
    }

    /// Deletes all records of `events` but the last one, after the group has read them.
    fn expire(&mut self) {
        let mut events = self.events("-c old");
        let offsets = self.clusters.done("consume events -c old -f %o\\n");
        let last = offsets.lines().last().unwrap();
        self.clusters.done("consume events -c old -g app --commit");
        self.clusters.done(&format!("topic trim events -c old --to offset:{last} --yes"));
        events.pop();
        self.expired.extend(events);
    }

    /// Leaves a transaction open, with an acknowledged record behind it.
    fn begin_transaction(&mut self, day: u32) {
        self.transaction = Some(self.runtime.block_on(async {
            let transaction = self.source.begin_transaction("app", Duration::from_secs(900)).await.unwrap();
            let record = NewRecord {
                topic: "events".into(),
                value: Some(format!("in-{day}").into()),
                ..NewRecord::default()
            };
            let producer = transaction.producer(ProducerOptions::default());
            producer.send(record).await.unwrap().await.unwrap();
            transaction
        }));
        self.clusters.send("events -c old", format!("behind-{day}"));
    }

    fn end_transaction(&mut self) {
        let Some(transaction) = self.transaction.take() else { return };
        let commits = self.rng.random_bool(0.5);
        self.runtime
            .block_on(async { if commits { transaction.commit().await } else { transaction.abort().await } })
            .unwrap();
        assert!(within(Duration::from_secs(60), || self.events("-c old").last()
            == self.events("-c old --uncommitted").last()));
    }

    /// Returns a command that knows the contexts, and nothing of earlier runs.
    fn command(&self, line: &str) -> Command {
        let (home, mut command) = (self.clusters.0.home.path(), self.clusters.0.command(&words(line)));
        command.current_dir(home).env("HOME", tempfile::tempdir_in(home).unwrap().keep());
        command.env("KR_CONFIG", home.join(".config/kr/config.toml"));
        command
    }

    /// Runs a command with `--verify`, and returns true if it finds the sides equal.
    fn verifies(&self, line: &str) -> bool {
        let output = self.command(&format!("{line} --verify")).output().unwrap();
        println!("{line}: {}\n{}", output.status, text(&output.stderr));
        assert!(matches!(output.status.code(), Some(0 | 3)));
        output.status.success()
    }

    fn kill(&mut self, line: &str) {
        let mut child = self
            .command(&format!("{line} --rate 200"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        // This pause only selects the moment of the kill.
        std::thread::sleep(Duration::from_millis(self.rng.random_range(30..400)));
        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// Copies to the cluster. A cluster has no place for its gaps, so only the run that meets one reports it.
    fn mirror(&self) {
        let before = self.events("-c new");
        let is_verified = self.verifies(MIRROR);
        let (source, mut target) = (self.view("old"), self.view("new"));
        let has_new_gap = !before.contains(&source.events[0]);
        let mut expired = self.expired.iter();
        target.events.retain(|event| !expired.any(|known| known == event));
        assert_eq!((&source.events, &source.unread), (&target.events, &target.unread));
        assert_eq!(
            is_verified,
            source == target && !has_new_gap && self.transaction.is_none(),
            "{source:?}\n{target:?}"
        );
        if source.config != target.config {
            self.clusters
                .done(&format!("topic config set events max.message.bytes={} -c new --yes", self.max_bytes));
        }
    }

    fn play(mut self, nights: u32) {
        assert!(self.verifies(BACKUP) && self.verifies(MIRROR));
        for day in 1..=nights {
            self.day(day);
            match self.rng.random_range(0..6) {
                0 => {}
                1 => [BACKUP, MIRROR].into_iter().for_each(|line| self.kill(line)),
                2 | 3 => {
                    self.verifies(BACKUP);
                    self.mirror();
                    if self.transaction.is_none() && self.rng.random_bool(0.4) {
                        self.expire();
                    }
                }
                4 => drop(self.command(BACKUP).output().unwrap()),
                _ => assert!(self.verifies(BACKUP) || self.loses_data || self.transaction.is_some()),
            }
        }
        if !self.loses_data {
            self.end_transaction();
        }
        self.clusters.done("dev up -d -n 1 --port 0 --name third --schema-registry");
        let verdicts = [BACKUP, "copy --from-archive a.kra --to third"].map(|line| self.verifies(line));
        let (mut source, restored) = (self.view("old"), self.view("third"));
        source.events.splice(..0, self.expired);
        let is_equal = source == restored && self.transaction.is_none();
        println!("restored equal: {is_equal}");
        assert!(verdicts == [is_equal; 2] && (is_equal || self.loses_data), "{source:?}\n{restored:?}");
    }
}

#[test]
fn verify_succeeds_exactly_if_applications_see_the_same_on_both_sides() {
    for seed in seeds(1..2) {
        println!("seed {seed}");
        Nights::start(seed).play(if std::env::var_os("KR_TEST_SEEDS").is_some() { 30 } else { 8 });
    }
}
