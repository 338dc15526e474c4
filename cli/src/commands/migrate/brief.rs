//! `kr migrate brief`: one page for the people who decide about a migration.

use std::collections::BTreeMap;

use kr_migrate::checks::{Finding, Severity, Step};

use super::inputs::InputArgs;
use super::plan::planned;
use super::runbook::RunbookArgs;
use crate::commands::prelude::*;

const HELP: &str =
    "Durations are estimates. With --logs, they are based on restarts of the brokers that the logs contain.

Examples:
  kr migrate brief --properties 'brokers/*/server.properties' --zookeeper zk1:2181 --logs 'logs/server.log*'

Exit code 3 means that a problem must be solved first.";

/// Arguments of `kr migrate brief`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct BriefArgs {
    #[command(flatten)]
    inputs: InputArgs,
    #[command(flatten)]
    runbook: RunbookArgs,
}

/// A phase of the migration.
#[derive(Debug, Serialize, JsonSchema)]
struct Phase {
    /// Its letter and name.
    phase: String,
    title: String,
    /// Estimated duration; null if it depends on the operator.
    minutes: Option<usize>,
    /// Rollback from this phase.
    way_back: String,
}

/// Findings of a check.
#[derive(Debug, Serialize, JsonSchema)]
struct Risk {
    check: &'static str,
    title: &'static str,
    /// Suggested fix.
    fix: &'static str,
    /// Number of affected objects.
    count: usize,
}

/// One-page summary of a migration.
#[derive(Debug, Serialize, JsonSchema)]
struct Brief {
    /// True if no check found something that makes the migration fail.
    is_ready: bool,
    /// Estimated duration of all phases, without the time between them.
    minutes: usize,
    /// True if the duration is based on measured restarts.
    is_measured: bool,
    phases: Vec<Phase>,
    /// Problems that must be solved first.
    blockers: Vec<Risk>,
    /// Problems that the migration can cause.
    risks: Vec<Risk>,
}

impl Item for Brief {
    const KIND: &'static str = "kr.migrate.brief/v1";

    fn write(items: &[Self], page: &mut Page) {
        for brief in items {
            page.line(if brief.is_ready {
                "READY: no check found an obstacle"
            } else {
                "NOT READY: solve the problems below first"
            });
            let basis =
                if brief.is_measured { "from measured restarts" } else { "an estimate; measure with --logs" };
            page.line(&format!("{} minutes of work in all phases ({basis})", brief.minutes));
            page.gap();
            let table = Table::of_items(
                &brief.phases,
                &[
                    ("PHASE", |row| Cell::text(&row.phase)),
                    ("MINUTES", |row| {
                        Cell::text(row.minutes.map_or_else(|| "-".to_owned(), |minutes| minutes.to_string()))
                    }),
                    ("WAY BACK", |row| Cell::text(&row.way_back)),
                ],
            );
            page.table(&table);
            for (title, risks) in [("Solve first", &brief.blockers), ("Risks", &brief.risks)] {
                if !risks.is_empty() {
                    page.heading(title);
                }
                for Risk { check, title, fix, count } in risks {
                    page.line(&format!("{check}  {title} ({count})"));
                    page.line(&format!("     {fix}"));
                }
            }
        }
    }

    fn name(&self) -> String {
        if self.is_ready { "ready" } else { "not-ready" }.to_owned()
    }
}

published!(Brief, "migrate brief");

/// Runs `kr migrate brief`.
pub async fn run(args: &BriefArgs, context: &mut Context) -> Result<Exit, CliError> {
    let inputs = args.inputs.read(context).await?;
    let runbook = planned(&args.inputs, &args.runbook, &inputs, context).await?;
    let findings: Vec<Finding> = inputs.verdict().open().cloned().collect();
    let is_measured = runbook.is_measured;
    let phases: Vec<Phase> = runbook
        .steps
        .into_iter()
        .map(|step| Phase {
            phase: step.label,
            title: step.title,
            minutes: step.minutes,
            way_back: step.way_back,
        })
        .collect();
    let blockers = risks(&findings, |finding| finding.severity() == Severity::Blocker);
    // Findings that only apply after the migration do not count against it.
    let risks = risks(&findings, |finding| {
        matches!(finding.severity(), Severity::Warning | Severity::Error) && finding.check.step < Step::Later
    });
    let minutes = phases.iter().filter_map(|phase| phase.minutes).sum();
    let is_ready = blockers.is_empty();
    let brief = Brief { is_ready, minutes, is_measured, phases, blockers, risks };
    let exit = context.show(&Report::of(vec![brief]))?;
    Ok(if is_ready { exit } else { Exit::CONDITION })
}

/// Groups the relevant findings by check.
fn risks(findings: &[Finding], matters: impl Fn(&Finding) -> bool) -> Vec<Risk> {
    let mut risks: BTreeMap<&str, Risk> = BTreeMap::new();
    for finding in findings.iter().filter(|finding| matters(finding)) {
        let check = finding.check;
        let new = Risk { check: check.id, title: check.title, fix: check.fix, count: 0 };
        risks.entry(check.id).or_insert(new).count += 1;
    }
    risks.into_values().collect()
}
