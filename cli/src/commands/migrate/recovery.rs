//! `kr migrate recovery`: measures the time without a controller and without a partition leader after a node is killed,
//! with ZooKeeper, with KRaft and for `kr dev`.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::RangedU64ValueParser;
use kr_devcluster::{Layout, Spec};
use kr_rehearsal::recovery::{Killed, Options, TestCluster, measure};
use kr_rehearsal::{Distribution, FIRST_PORT};

use super::rehearsal_error::rehearsal_error;
use crate::commands::prelude::*;
use crate::context::dev_clusters::start_temporary;
use kr_os::signal::Signals;

declare!("migrate recovery", selects: Cluster, needs: []);

const HELP: &str = "Three brokers run on this machine for each kind of cluster, one cluster after the other. In each round, the active
controller is killed, then a partition leader. The time without a controller ends when a new topic gets a leader, the
time without a leader when a record is acknowledged by all in-sync replicas.

Without --kafka, only `kr dev` is measured, in seconds. With --kafka, a distribution of Kafka 3.9 also runs with
ZooKeeper and with KRaft. This takes about two minutes per round and 400 MB of memory per node.

Kafka runs with its default timeouts, `kr dev` with much shorter ones. The clusters are small and idle: with ZooKeeper, a
new controller first reads all partitions, so large clusters take longer. Use --partitions to see how much.

Examples:
  kr migrate recovery
  kr migrate recovery --kafka /opt/kafka_2.13-3.9.2
  kr migrate recovery --kafka /opt/kafka_2.13-3.9.2 --rounds 5 --partitions 2000 -o json";

/// Maximum length of a bar in the chart.
const BAR: u64 = 40;

/// Arguments of `kr migrate recovery`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct RecoveryArgs {
    /// Directory of a Kafka 3.9 distribution: also measure it with ZooKeeper and with KRaft
    #[arg(long, value_name = "DIR")]
    kafka: Option<PathBuf>,
    /// Number of times that each kind of node is killed
    #[arg(long, value_name = "COUNT", default_value = "3", value_parser = RangedU64ValueParser::<usize>::new().range(1..=100))]
    rounds: usize,
    /// Number of partitions in each cluster, with three replicas each
    #[arg(long, value_name = "COUNT", default_value = "30", value_parser = RangedU64ValueParser::<usize>::new().range(3..=10_000))]
    partitions: usize,
    /// First port for the nodes of Kafka; the others follow
    #[arg(long, value_name = "PORT", default_value_t = FIRST_PORT, requires = "kafka", value_parser = clap::value_parser!(u16).range(1..=65_000))]
    port: u16,
}

/// Kind of a measured cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum System {
    /// Apache Kafka with ZooKeeper. The controller is one of the brokers.
    #[serde(rename = "zookeeper")]
    ZooKeeper,
    /// Apache Kafka with three KRaft controllers.
    Kraft,
    /// `kr dev` with three separate controllers.
    KrDev,
}

impl System {
    fn name(self) -> &'static str {
        match self {
            Self::ZooKeeper => "ZooKeeper",
            Self::Kraft => "KRaft",
            Self::KrDev => "kr dev",
        }
    }
}

/// Recovery of a cluster after one kind of node was killed.
#[derive(Debug, Serialize, JsonSchema)]
struct Recovery {
    cluster: System,
    /// The killed node.
    killed: Killed,
    /// Time until the cluster had recovered, in milliseconds, for each round.
    rounds_ms: Vec<u64>,
    /// Median of the rounds in milliseconds.
    median_ms: u64,
    /// Longest round in milliseconds.
    worst_ms: u64,
}

impl Recovery {
    fn of(cluster: System, killed: Killed, rounds: &[Duration]) -> Self {
        let rounds_ms: Vec<u64> =
            rounds.iter().map(|round| u64::try_from(round.as_millis()).unwrap_or(u64::MAX)).collect();
        let mut sorted = rounds_ms.clone();
        sorted.sort_unstable();
        // With an even number of rounds, this is the longer of the two in the middle.
        let median_ms = sorted.get(sorted.len() / 2).copied().unwrap_or_default();
        let worst_ms = sorted.last().copied().unwrap_or_default();
        Self { cluster, killed, rounds_ms, median_ms, worst_ms }
    }
}

impl Item for Recovery {
    const KIND: &'static str = "kr.migrate.recovery/v1";

    fn write(items: &[Self], page: &mut Page) {
        // All bars have the same scale.
        let longest = items.iter().map(|item| item.worst_ms).max().unwrap_or_default().max(1);
        for (killed, title) in [
            (Killed::Controller, "Time without a controller"),
            (Killed::Leader, "Time without a partition leader"),
        ] {
            page.heading(title);
            let bar = |item: &&Self| {
                let length = (item.median_ms * BAR).div_ceil(longest);
                Cell::text("#".repeat(usize::try_from(length).unwrap_or(0)))
            };
            let rows: Vec<&Self> = items.iter().filter(|item| item.killed == killed).collect();
            let mut table = Table::of_items(
                &rows,
                &[
                    ("CLUSTER", |item| Cell::text(item.cluster.name())),
                    ("MEDIAN", |item| Cell::number(seconds(item.median_ms))),
                    ("WORST", |item| Cell::number(seconds(item.worst_ms))),
                ],
            );
            table.add_column("MEDIAN AS A BAR", rows.iter().map(bar).collect());
            page.table(&table);
        }
    }

    fn name(&self) -> String {
        format!("{} {}", self.cluster.name(), self.killed.name())
    }
}

published!(Recovery, "migrate recovery");

fn seconds(ms: u64) -> String {
    format!("{}.{:02} s", ms / 1000, ms % 1000 / 10)
}

/// Runs `kr migrate recovery`.
pub async fn run(args: &RecoveryArgs, context: &mut Context) -> Result<Exit, CliError> {
    // The quickest cluster is first, so that a mistake shows early.
    let mut systems = vec![System::KrDev];
    let kafka = args.kafka.as_deref().map(Distribution::open).transpose().map_err(rehearsal_error)?;
    if kafka.is_some() {
        systems.extend([System::Kraft, System::ZooKeeper]);
    }

    let mut signals =
        Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
    let mut rows = Vec::new();
    for system in systems {
        let mut cluster = match &kafka {
            Some(kafka) if system != System::KrDev => {
                TestCluster::kafka(kafka, system == System::Kraft, args.port).map_err(rehearsal_error)?
            }
            _ => {
                let spec = Spec { layout: Some(Layout::Separate), ..Spec::default() };
                TestCluster::Dev(start_temporary(spec, context).await?)
            }
        };

        let options = Options { name: system.name(), rounds: args.rounds, partitions: args.partitions };
        let measured = tokio::select! {
            measured = measure(&mut cluster, options, |progress| context.status(progress)) => measured.map_err(rehearsal_error),
            () = signals.next() => Err(CliError::new(Kind::Interrupted, "interrupted")),
        };
        cluster.end().await;
        // The report lists the systems in the reverse order of their runs.
        rows.splice(0..0, measured?.map(|(killed, rounds)| Recovery::of(system, killed, &rounds)));
    }

    let exit = context.show(&Report::of(rows))?;
    if args.kafka.is_none() {
        context.status("to measure Kafka with ZooKeeper and KRaft too, specify a Kafka 3.9 distribution with --kafka DIR");
    }
    Ok(exit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn median_and_worst_round_are_reported() {
        let rounds = [300, 100, 20_050].map(Duration::from_millis);
        let recovery = Recovery::of(System::Kraft, Killed::Leader, &rounds);
        assert_eq!((recovery.median_ms, recovery.worst_ms), (300, 20_050));
        assert_eq!(recovery.rounds_ms, [300, 100, 20_050]);
        assert_eq!(seconds(recovery.worst_ms), "20.05 s");
    }

    #[test]
    fn bars_of_all_tables_have_the_same_scale() {
        let row = |killed, ms| Recovery::of(System::KrDev, killed, &[Duration::from_millis(ms)]);
        let mut page = Page::new(false);
        Recovery::write(&[row(Killed::Controller, 1_000), row(Killed::Leader, 250)], &mut page);
        let text = page.into_text();
        let bars: Vec<usize> =
            text.lines().map(|line| line.matches('#').count()).filter(|bar| *bar > 0).collect();
        assert_eq!(bars, [40, 10], "{text}");
    }
}
