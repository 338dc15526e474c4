//! Plays weeks of nightly backups, to a cluster and to a weekly archive, and then restores the last archive. A night must exit
//! with 3 if the independent comparison in [`view`] finds a loss, and otherwise with 0. The nights in [`chain`] have
//! simpler records, and a source that loses records and replaces its topics.
//!
//! Both clusters keep records and segments for Kafka's seven days. The records of `events` have the timestamps of those
//! weeks, and the default retention shrinks by a day each night, as if the clock had advanced.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds, and `KR_TEST_NIGHTS` another length. `KR_TEST_BROKERS=OLD,NEW` names two empty
//! clusters on this machine to use instead of dev clusters, except in [`chain`].

#![expect(clippy::print_stdout, reason = "a failure shows its seed and its nights")]

mod chain;
mod days;
mod view;

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use kr_client::produce::Transaction;
use kr_client::{Client, Options};
use kr_test_support::sample::sample;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::runtime::Runtime;

use self::days::Loss;
use self::view::{History, View};
use super::{CLEANER, COMPACTED, Clusters};
use crate::{User, seeds, words};

const DAY_MS: i64 = 86_400_000;
const RETENTION_DAYS: i64 = 7;
/// Number of nights. The short run also has a night for each kind of loss, as `play` checks.
const NIGHTS: i64 = if option_env!("KR_TEST_LONG").is_some() { 60 } else { 16 };
/// Number of kinds of loss that are planted.
const LOSSES: usize = if option_env!("KR_TEST_LONG").is_some() { Loss::ALL.len() } else { 2 };

const MIRROR: &str = "copy --regex .* --from old --to new";

struct Nights {
    clusters: Clusters,
    runtime: Runtime,
    source: Client,
    rng: StdRng,
    /// Number of the current day, and that of the last one, which is today.
    day: i64,
    last_day: i64,
    started_ms: i64,
    /// Transaction that is open when the next run starts.
    transaction: Option<Transaction>,
    history: History,
    /// Partitions of `orders`, and its own retention in days.
    partitions: u32,
    retention_days: i64,
    /// True if the next runs must use the lasting progress files. Only they show a raised retention or a deleted key.
    needs_progress: bool,
}

/// Returns the number of nights in `KR_TEST_NIGHTS`, or the usual one.
fn night_count(usual: i64) -> i64 {
    std::env::var("KR_TEST_NIGHTS").map_or(usual, |count| count.parse().unwrap())
}

fn start_clusters() -> Clusters {
    let Ok(brokers) = std::env::var("KR_TEST_BROKERS") else {
        return Clusters::up(&format!(
            "--schema-registry {CLEANER} --set log.retention.check.interval.ms=100"
        ));
    };

    let clusters = Clusters(User::new());
    for (name, address) in ["old", "new"].into_iter().zip(brokers.split(',')) {
        clusters.done(&format!("dev up -d -n 1 --port 0 --name registry-{name} --schema-registry"));
        let variables = &clusters.item(&format!("dev env --name registry-{name}"))["variables"];
        let url = variables["SCHEMA_REGISTRY_URL"].as_str().unwrap();
        clusters.done(&format!("context add {name} -b {address} --schema-registry-url {url}"));
    }
    clusters
}

impl Nights {
    fn start(seed: u64, last_day: i64) -> Self {
        let clusters = start_clusters();
        let address = match std::env::var("KR_TEST_BROKERS") {
            Ok(brokers) => brokers.split(',').next().unwrap().to_owned(),
            Err(_) => clusters.address("old"),
        };
        let mut options = Options::unguarded();
        options.set_bootstrap(&[address]).unwrap();
        let runtime = Runtime::new().unwrap();
        let source = runtime.block_on(Client::connect(options)).unwrap();

        clusters.done("topic create events orders -c old -p 1");
        clusters.done(&format!("topic create users -c old {COMPACTED} -C delete.retention.ms=1"));
        clusters.register("orders-value -c old", "n:int");
        clusters.done("schema compatibility set orders-value NONE -c old --yes");
        // This takes the first id, so that the ids differ between the sides.
        clusters.register("other -c new", "other:int");
        clusters.done("group create app -c old -t events -t orders --to earliest --yes");

        Self {
            clusters,
            runtime,
            source,
            rng: StdRng::seed_from_u64(seed),
            day: 0,
            last_day,
            started_ms: jiff::Timestamp::now().as_millisecond(),
            transaction: None,
            history: History::default(),
            partitions: 1,
            retention_days: 100,
            needs_progress: false,
        }
    }

    /// Returns the time of the current night.
    fn night_ms(&self) -> i64 {
        self.started_ms - (self.last_day - self.day) * DAY_MS
    }

    fn begin_day(&mut self) {
        self.day += 1;
        let retention_ms = (self.last_day - self.day + RETENTION_DAYS) * DAY_MS;
        for name in ["old", "new"] {
            self.clusters.done(&format!(
                "broker config set --default log.retention.ms={retention_ms} -c {name} --yes"
            ));
        }
    }

    fn backup(&self) -> String {
        format!("copy --regex .* --from old --to-archive week-{}.kra", (self.day - 1) / 7)
    }

    /// Returns a command that has the progress of some earlier runs, or of none, as in a new container.
    fn command(&mut self, line: &str) -> Command {
        let home = self.clusters.0.home.path();
        let state = if self.rng.random_bool(0.5) || self.needs_progress {
            home.join("state")
        } else {
            home.join(format!("state-{}", self.rng.random::<u64>()))
        };

        let mut command = self.clusters.0.command(&words(line));
        command.current_dir(home).env("XDG_STATE_HOME", state).stdout(Stdio::null());
        command
    }

    /// Runs a command with `--verify`, and returns its exit code. The open transaction ends once the command waits for it.
    fn verify(&mut self, line: &str) -> i32 {
        println!("night {}: {line}", self.day);
        let mut child = self.command(&format!("{line} --verify")).stderr(Stdio::piped()).spawn().unwrap();
        for message in BufReader::new(child.stderr.take().unwrap()).lines() {
            let message = message.unwrap();
            println!("  {message}");
            if message.contains("waiting for an open transaction") {
                self.end_transaction();
            }
        }
        child.wait().unwrap().code().unwrap()
    }

    fn kill(&mut self, line: &str) {
        let mut child = self.command(&format!("{line} --rate 200")).stderr(Stdio::null()).spawn().unwrap();
        // This pause only selects the moment of the kill.
        std::thread::sleep(Duration::from_millis(self.rng.random_range(30..400)));
        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// Returns what a cluster has lost, compared with all that the source has had.
    fn losses_in(&mut self, name: &str) -> Vec<String> {
        let source = View::of(&self.clusters, "old");
        let target = View::of(&self.clusters, name);
        self.history.add(&source);
        self.history.losses(&source, &target, self.night_ms() - RETENTION_DAYS * DAY_MS)
    }

    fn healthy_night(&mut self) {
        let mut lines = [format!("{MIRROR} --yes"), self.backup()];
        if self.rng.random_bool(0.15) {
            lines.iter().for_each(|line| self.kill(line));
        }
        if self.rng.random_bool(0.5) {
            lines.reverse();
        }

        for line in lines {
            assert_eq!(self.verify(&line), 0);
        }
        assert_eq!(self.losses_in("new"), [""; 0]);
        self.needs_progress = false;
    }

    fn night_with(&mut self, loss: Loss) {
        println!("planting {loss:?}");
        let hanging = self.plant(loss);

        // A full run would repair the others before it compares.
        let is_permanent = matches!(
            loss,
            Loss::Gap | Loss::HangingTransaction | Loss::Foreign | Loss::Doubled | Loss::Missing
        );
        let mode = if is_permanent { "--yes" } else { "--dry-run" };
        // The limit only shortens the wait for a transaction that never ends.
        let wait = if hanging.is_some() { "--timeout 5s" } else { "" };
        assert_eq!(self.verify(&format!("{MIRROR} {mode} {wait}")), 3);
        assert_ne!(self.losses_in("new"), [""; 0]);
        if loss == Loss::Gap {
            assert_eq!(self.verify(&self.backup()), 3);
        }

        self.transaction = hanging;
        self.end_transaction();
        self.clusters.done("topic delete orders -c new --yes");
        self.history.forget("orders");
        self.healthy_night();
    }

    fn play(&mut self, planted: &[Loss]) {
        // The last week stays without a gap, because its archive is restored.
        let with_losses = (self.last_day - 1) / 7 * 7;
        let losses_until = |day: i64| day.min(with_losses) * Loss::ALL.len() as i64 / with_losses;
        let mut losses = Loss::ALL.into_iter();
        while self.day < self.last_day {
            self.begin_day();
            self.live_through_day();
            let has_loss = losses_until(self.day) > losses_until(self.day - 1);
            // A day later, the shrinking default would look as if the target had lowered its retention.
            let needs_run = has_loss || self.needs_progress;
            // After a night without a run, the target merges the batches of two days.
            if !needs_run && self.day % 7 != 1 && self.day < self.last_day && self.rng.random_bool(0.15) {
                continue;
            }

            if self.rng.random_bool(0.2) {
                self.transaction = Some(self.begin_transaction());
            }
            self.healthy_night();
            self.read_in_target();
            if has_loss
                && let Some(loss) = losses.next()
                && planted.contains(&loss)
            {
                self.night_with(loss);
            }
        }
        assert!(losses.next().is_none(), "the nights are too few for all losses");

        self.clusters.done("dev up -d -n 1 --port 0 --name third --schema-registry");
        let archive = format!("week-{}.kra", (self.day - 1) / 7);
        assert_eq!(self.verify(&format!("copy --from-archive {archive} --to third")), 0);
        assert_eq!(self.losses_in("third"), [""; 0]);
    }
}

#[test]
fn night_exits_with_3_exactly_if_something_is_lost() {
    let planted = sample("losses", LOSSES, Loss::ALL);
    let mut target_has_expired_first = false;
    for seed in seeds(0..1) {
        println!("seed {seed}");
        let mut nights = Nights::start(seed, night_count(NIGHTS));
        nights.play(&planted);
        target_has_expired_first |= nights.history.target_has_expired_first;
    }

    // Each loss draws random numbers, so a sample plays other nights than those for which the seed was chosen.
    if planted == Loss::ALL {
        assert!(
            target_has_expired_first,
            "some seed must end the segments of both sides at different records"
        );
    }
}
