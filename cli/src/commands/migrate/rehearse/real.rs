//! The rehearsal with real Kafka. It reports durations, errors in Kafka's logs, and differences afterwards.

use std::collections::BTreeMap;
use std::path::Path;

use kr_migrate::model::Model;
use kr_rehearsal::migration::{self, Options, StepReport};
use kr_rehearsal::{Distribution, FIRST_PORT};

use super::RehearseArgs;
use crate::commands::prelude::*;
use crate::signals::Signals;

/// Maximum number of logged errors per step in the table. JSON documents contain all.
const SHOWN: usize = 8;

/// A step of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
struct Step {
    /// Script that was run: `start.sh`, `plan.sh` or `rollback.sh`.
    script: &'static str,
    /// Its step; empty for the start of the cluster.
    step: &'static str,
    /// Duration in seconds.
    seconds: f64,
    /// True if all its commands succeeded.
    is_done: bool,
    /// Last output of a failed step; null if it succeeded.
    error: Option<String>,
    /// Errors that Kafka logged during the step, with their number.
    #[serde(rename = "complaints")]
    log_errors: BTreeMap<String, usize>,
}

/// Result of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
struct Rehearsal {
    /// True if every step succeeded and nothing differs.
    is_done: bool,
    steps: Vec<Step>,
    /// Metadata that is different after the migration; null if the rehearsal did not finish.
    differences: Option<Vec<String>>,
}

impl Item for Rehearsal {
    const KIND: &'static str = "kr.migrate.rehearsal/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            for step in &item.steps {
                let result = if step.is_done { "done" } else { "FAILED" };
                let name = if step.step.is_empty() { "start of the cluster" } else { step.step };
                page.line(&format!("{result:<7} {:>6.1} s  {} {name}", step.seconds, step.script));
                let error = step.error.iter().flat_map(|error| error.lines());
                error.for_each(|line| page.line(&format!("                   {line}")));
                for (what, times) in step.log_errors.iter().take(SHOWN) {
                    page.line(&format!("                   Kafka, {times} times: {what}"));
                }
                if step.log_errors.len() > SHOWN {
                    page.line(&format!(
                        "                   and {} more; show them with -o json",
                        step.log_errors.len() - SHOWN
                    ));
                }
            }
            page.gap();
            match &item.differences {
                None => page.line("the rehearsal did not finish"),
                Some(none) if none.is_empty() => page.line("all metadata is the same after the migration"),
                Some(some) => {
                    page.heading("Different after the migration");
                    some.iter().for_each(|line| page.line(line));
                }
            }
        }
    }

    fn name(&self) -> String {
        if self.is_done { "done" } else { "failed" }.to_owned()
    }
}

published!(Rehearsal, "migrate rehearse");

impl From<StepReport> for Step {
    fn from(report: StepReport) -> Self {
        let StepReport { script, step, duration, failure, log_errors } = report;
        Self {
            script,
            step,
            seconds: duration.as_secs_f64(),
            is_done: failure.is_none(),
            error: failure,
            log_errors,
        }
    }
}

/// Runs the migration forward, back, and to the end.
pub(super) async fn run(args: &RehearseArgs, kafka: &Path, context: &mut Context) -> Result<Exit, CliError> {
    let kafka = Distribution::open(kafka)?;
    if args.port == Some(0) {
        return Err(CliError::usage("--port 0 cannot be used with --kafka: specify the first port"));
    }
    let settings = args.target.settings(&args.source, context)?;
    let dump = args.source.tree(context).await?;
    let model = Model::read(&dump.tree);
    let rehearsal = migration::Rehearsal::prepare(&Options {
        kafka: &kafka,
        keep: args.keep.as_deref(),
        first_port: args.port.unwrap_or(FIRST_PORT),
        chroot: args.source.chroot(),
        dump: &dump,
        model: &model,
        settings: &settings,
    })?;
    context.note(&rehearsal.describe());
    let mut signals =
        Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
    let report = tokio::select! {
        report = rehearsal.run(|progress| context.note(progress)) => report?,
        () = signals.next() => return Err(CliError::new(Kind::Interrupted, "interrupted")),
    };
    let is_done = report.is_done();
    let steps = report.steps.into_iter().map(Step::from).collect();
    let exit =
        context.show(&Report::of(vec![Rehearsal { is_done, steps, differences: report.differences }]))?;
    Ok(if is_done { exit } else { Exit::CONDITION })
}
