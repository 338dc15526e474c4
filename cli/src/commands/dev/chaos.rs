//! Options and messages of `kr dev run --chaos`. All messages go to stderr, because stdout belongs to the command.

use clap::builder::PossibleValuesParser;
use kr_devcluster::{Chaos, ChaosEvent, ChaosKind, ChaosSummary, Cluster, Schedule, Step};
use kr_text::duration::show_duration;

use crate::commands::prelude::*;
use kr_text::message::{Level, Message};

/// Value of `--faults` that selects every kind.
const ALL: &str = "all";
/// Value of `--faults` that leaves only the restarts.
const NONE: &str = "none";

// Heading in the help.
const FAULTS: &str = "Random faults";

/// Options for a random schedule of faults.
#[derive(Debug, Args)]
pub(super) struct ChaosArgs {
    /// Inject random faults that a correct application survives, and print their seed and schedule
    #[arg(long, help_heading = FAULTS)]
    chaos: bool,

    /// Repeat the schedule of this seed [default: random]
    #[arg(long, value_name = "NUMBER", requires = "chaos", help_heading = FAULTS)]
    seed: Option<u64>,

    /// Only inject these kinds of faults; `reject` fails a write with an error that clients do not retry [default: all
    /// but reject]
    #[arg(long, value_name = "KINDS", value_delimiter = ',', requires = "chaos", add = Names::ChaosFaults)]
    #[arg(value_parser = PossibleValuesParser::new(ChaosKind::of_cluster().map(ChaosKind::name).chain([ALL, NONE])))]
    #[arg(help_heading = FAULTS)]
    faults: Vec<String>,

    /// Also kill the command and all its processes with SIGKILL, and start it again, up to this many times
    #[arg(long, value_name = "NUMBER", requires = "chaos", help_heading = FAULTS)]
    restarts: Option<u16>,
}

/// Running schedule, with its seed.
pub(super) struct ChaosRun {
    chaos: Chaos,
    seed: u64,
    /// Number of restarts so far.
    restarts: u64,
}

impl ChaosArgs {
    /// Prints the first round of the schedule and starts it. Returns `None` without `--chaos`.
    pub(super) async fn start(&self, cluster: &Cluster, context: &mut Context) -> Option<ChaosRun> {
        if !self.chaos {
            return None;
        }

        let is_selected = |kind: &ChaosKind| {
            if self.faults.is_empty() {
                kind.is_default()
            } else {
                self.faults.iter().any(|name| name == ALL || name == kind.name())
            }
        };
        let seed = self.seed.unwrap_or_else(Schedule::random_seed);
        let state = cluster.state();
        let schedule = Schedule {
            seed,
            kinds: ChaosKind::of_cluster().filter(is_selected).collect(),
            restarts: self.restarts.unwrap_or(0),
            brokers: state.nodes.iter().filter(|node| node.roles.is_broker()).map(|node| node.id).collect(),
            nodes: state.nodes.len(),
        };

        context.statement(format!(
            "chaos: seed {seed}; the schedule starts when the command first produces or consumes"
        ));
        print_steps(&schedule.round(0), context);
        Some(ChaosRun { chaos: Chaos::start(cluster.clone(), schedule).await, seed, restarts: 0 })
    }
}

impl ChaosRun {
    /// Waits for the next event of a schedule, or for ever if there is none.
    pub(super) async fn next_event(run: Option<&mut Self>) -> ChaosEvent {
        match run {
            Some(run) => run.chaos.next_event().await,
            None => std::future::pending().await,
        }
    }

    /// Reports that the command was killed.
    pub(super) fn note_restart(&mut self, context: &mut Context) {
        self.restarts += 1;
        context.statement("chaos: killed the command; starting it again");
    }

    /// Stops the schedule and prints what it has hit.
    pub(super) async fn finish(self, exit: Exit, context: &mut Context) {
        let mut summary = self.chaos.stop().await;
        summary.hits.insert(ChaosKind::Restart, self.restarts);
        context.print(&describe(&summary));
        if exit != Exit::DONE {
            context.statement(format!(
                "chaos: the command failed; repeat the schedule with --seed {}",
                self.seed
            ));
        }
    }
}

/// Prints an event of a running schedule.
pub(super) fn print_event(event: &ChaosEvent, context: &mut Context) {
    match event {
        ChaosEvent::Round(steps) => print_steps(steps, context),
        ChaosEvent::Skipped(step, reason) => context.status(format!("chaos: {step} is skipped: {reason}")),
        ChaosEvent::Restart => {}
    }
}

fn print_steps(steps: &[Step], context: &mut Context) {
    for step in steps {
        context.status(format!("chaos: {step}"));
    }
}

fn describe(summary: &ChaosSummary) -> Message {
    let Some(elapsed) = summary.elapsed.map(show_duration) else {
        return Level::Warning
            .message("no fault was injected, because the command neither produced nor consumed");
    };
    let hits = summary.hits.iter().filter(|(_, hits)| **hits > 0);
    let hits: Vec<String> = hits.map(|(kind, hits)| format!("{} {hits}", kind.name())).collect();
    match hits.is_empty() {
        true => Level::Warning.message(format!("no fault hit the command, which ended after {elapsed}")),
        false => Level::Statement.message(format!("chaos: hits in {elapsed}: {}", hits.join(", "))),
    }
}
