//! `kr migrate check`: runs checks for problems that would affect a migration.

use kr_kafka::finding::Severity;
use kr_migrate::checks::{self, Check, Threshold};
use kr_migrate::phase::PROGRESS_CHECKS;
use kr_migrate::timeline::Step;

use super::finding::{Finding, MigrationCheckRow, Until, note_skipped};
use super::folder;
use super::inputs::{InputArgs, note_assumptions, use_live_properties};
use super::readiness::Question;
use super::report::{self, Form};
use super::route::note_route;
use super::source::HEADING;
use crate::commands::prelude::*;
use crate::output::severity::severity_parser;

declare!("migrate check", selects: Migration, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate check --sample
  kr migrate check migration
  kr migrate check --zookeeper zk1:2181,zk2:2181/kafka --properties 'nodes/*/server.properties'
  kr migrate check --zk-data /backup/zk1 --phase controllers --waivers accepted.toml --report check.xml
  kr migrate check --zk-servers zk1:2181,zk2:2181,zk3:2181 --logs 'logs/server.log*' --scan 'runbooks/*'

The file of --waivers lists accepted findings, each with a reason:
  [[waiver]]
  id = \"T08\"
  subject = \"scratch-*\"
  reason = \"the topic will be deleted\"
  until = 2027-01-31

Without --properties, the checks use the settings that the brokers of -b or -c report.
With a folder, the checks judge the files of all phases. -v lists the notes, and the checks that were skipped for lack of input.
dry-run, status, gate, plan and rehearse take the same inputs and waivers.

Exit code 3 means that the cluster is NOT READY, or that a finding has at least the severity of --fail-on.";

/// Arguments of `kr migrate check`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group = super::zookeeper::connection_options())]
pub struct CheckArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    #[command(flatten)]
    pub(super) more: folder::MoreFiles,
    /// Use a built-in sample cluster in place of your own
    #[arg(long, help_heading = HEADING, conflicts_with_all = [folder::ARG, "list"])]
    pub(super) sample: bool,
    /// Exit with code 3 if a finding has at least this severity [default: error; blocker with --only]
    #[arg(long, value_parser = severity_parser(), value_name = "SEVERITY")]
    fail_on: Option<Severity>,
    /// Only run checks that matter up to this phase
    #[arg(long, value_enum, value_name = "PHASE")]
    phase: Option<Until>,
    /// Only run these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',', add = Names::MigrationChecks)]
    only: Vec<String>,
    /// Skip these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',', add = Names::MigrationChecks)]
    skip: Vec<String>,
    /// Also write a report: FILE.md as Markdown, FILE.xml for JUnit
    #[arg(long, value_name = "FILE", value_parser = report::parse(&[Form::Markdown, Form::Junit]))]
    #[arg(add = Names::Paths)]
    report: Vec<report::Target>,
    /// List the checks without running them
    #[arg(long, conflicts_with = "fail_on")]
    list: bool,
}

impl CheckArgs {
    /// Returns a usage error if `--only` or `--skip` names a check that this run cannot select.
    fn validate_numbers(&self) -> Result<(), CliError> {
        for id in self.only.iter().chain(&self.skip) {
            let is_progress = PROGRESS_CHECKS.iter().any(|check| check.id.eq_ignore_ascii_case(id));
            if is_progress && !self.list {
                let error = CliError::usage(format!("{id} checks a running migration"));
                return Err(error.hint("use `kr migrate status` or `kr migrate gate`"));
            }
            if !is_progress && !checks::all().any(|check| check.id.eq_ignore_ascii_case(id)) {
                let error = CliError::usage(format!("unknown check {id}"));
                return Err(error.hint("list the checks with `kr migrate check --list`"));
            }
        }
        Ok(())
    }

    fn selects(&self, number: &str, step: Step) -> bool {
        let is_in = |ids: &[String]| ids.iter().any(|id| number.eq_ignore_ascii_case(id));
        (self.only.is_empty() || is_in(&self.only))
            && !is_in(&self.skip)
            && self.phase.is_none_or(|phase| step <= phase.into())
    }

    /// Returns the findings that fail the command. Single checks give no verdict, and the scripts run them during a migration.
    fn threshold(&self) -> Threshold {
        let default = (!self.only.is_empty()).then_some(Severity::Blocker);
        let requested =
            self.fail_on.or(default).map(|severity| Threshold { severity, last_step: Step::Later });
        requested.unwrap_or(Threshold::NOT_READY)
    }

    fn selected(&self) -> impl Iterator<Item = &'static Check> {
        checks::all().filter(|check| self.selects(check.id, check.rule.step))
    }
}

/// Runs `kr migrate check`: prints the findings, and writes the report files. Exits with [`Exit::CONDITION`] if a finding
/// reaches `--fail-on`.
pub async fn run(args: &CheckArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.validate_numbers()?;
    if args.list {
        let progress = PROGRESS_CHECKS.iter().filter(|check| args.selects(check.id, check.rule.step));
        let rows = args.selected().map(MigrationCheckRow::from).chain(progress.map(MigrationCheckRow::from));
        return context.show(&Report::of(rows.collect()));
    }

    let mut inputs = args.inputs.read(context).await?;
    use_live_properties(&mut inputs, context);
    // Check O01 would report the planned state of the earlier phases, so `--only` or `--phase` must ask for it.
    inputs.is_finalizing =
        !args.only.is_empty() || args.phase.is_some_and(|phase| Step::Finalize <= phase.into());
    let verdict = inputs.verdict_of(&args.selected().collect::<Vec<_>>(), None);

    let threshold = args.threshold();
    report::write_checks(&args.report, args.selected(), &verdict, threshold, None)?;

    let route = inputs.route();
    let mut question = Question::new(&inputs, &verdict, route.clone(), &args.inputs.folder.typed, context);
    question.shown_from =
        if args.only.is_empty() { threshold.severity.min(Severity::Warning) } else { Severity::Information };
    let selected = args.selected().count();
    let answer =
        if selected == checks::all().count() { question.answer() } else { question.partial_answer(selected) };

    let exit = context.show_answer(&Report::of(Finding::worst_first(verdict.findings.iter())), &answer)?;
    if !context.wants_answer() {
        note_skipped(&verdict, context);
        if args.only.is_empty() {
            note_assumptions(&inputs, context);
            note_route(&route, context);
        }
    }

    if verdict.reaching(threshold).next().is_some() {
        return Ok(Exit::CONDITION);
    }
    // The scripts of a folder ask for checks whose input exists only in some phases.
    let has_run_none = inputs.folder.is_none() && verdict.skipped.len() == selected;
    Ok(if has_run_none || !verdict.unread.is_empty() { Exit::FAILED } else { exit })
}
