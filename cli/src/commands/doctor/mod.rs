//! `kr doctor`: checks a cluster for problems with [`kr_health`], and suggests fixes.

mod answer;
mod rows;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kr_connect::Connect;
use kr_health::checks::{self, Check, Finding};
use kr_health::{Cause, CauseKind, CheckId, Data};
use kr_ops::advice::diagnose;
use kr_ops::facts::{Configs, Reading, Wanted};

use self::rows::{CheckRow, DoctorSummary, FindingRow};
use crate::commands::prelude::*;
use crate::context::alarm_exit::{AlarmExit, ExitCondition, FailOn};
use crate::context::warnings::{forget_expected_denials, hint_at_denials, leave_denials_to_diagnosis};
use crate::output::Format;
use crate::output::metrics::{Metrics, lower_bound};
use crate::output::rows::cause::CauseRow;

declare!("doctor", selects: Cluster, needs: [Quorum, Records]);

const EXAMPLES: &str = "Examples:
  kr doctor
  kr doctor --fail-on alarm
  kr doctor --fail-on warning -o json
  kr doctor --only P01,P02,Q01
  kr doctor -o prometheus
  kr doctor --list";

/// Arguments of `kr doctor`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DoctorArgs {
    /// Exit with code 3 if a finding or cause has at least this severity; with "alarm", only for an alarm
    #[arg(long, value_parser = FailOn::parser(), value_name = "SEVERITY", default_value = "error")]
    fail_on: FailOn,
    /// Only run these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',', add = Names::DoctorChecks)]
    only: Vec<String>,
    /// Also show the notes, and every finding of each cause
    #[arg(long, conflicts_with = "list")]
    all: bool,
    /// List the checks without running them
    #[arg(long, conflicts_with = "fail_on")]
    list: bool,
}

/// Runs `kr doctor`: selects the checks, reads the data that they need, and reports the result. Exits with
/// [`Exit::CONDITION`] if the condition of `--fail-on` is met.
pub async fn run(args: &DoctorArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut wanted = select(&args.only)?;
    if args.list {
        let rows = wanted.into_iter().map(CheckRow::from).collect();
        return context.show(&Report::of(rows));
    }
    let connect = select_workers(args, &mut wanted, context).await?;
    let client = context.client().await?;
    if client.options().controllers && args.only.is_empty() {
        if !context.wants_answer() {
            context.status("controllers report only the quorum; connect to a broker for the other checks");
        }
        wanted.retain(|check| checks::is_of_quorum(check));
    }

    let facts = Wanted {
        data: needs(&wanted),
        configs: Configs::All,
        expectations: context.config.expectations.clone(),
        connect,
        intended_throttles: change::throttles::intended(context, &client),
        ..Wanted::default()
    };
    let mut reading = Reading::of(&client, &facts).await?;
    forget_expected_denials(&client, context);
    // A check that the user has named must have all its data.
    if args.only.is_empty() && reading.limit_to_own_topics(&client).await {
        leave_denials_to_diagnosis(context);
    }
    let ignored = context.config.expectations.apply(&mut reading.facts);

    let (diagnosis, mut failures) = Diagnosis::of(args, &wanted, &reading, ignored);
    if context.wants_answer() && !context.wants_details() {
        // These are the same failures without the ids of the skipped checks.
        failures = reading.gaps.failures(&diagnosis.needs);
    }
    let report = Report { failures, ..Report::of(diagnosis.rows()) };
    let Diagnosis { findings, skipped, causes, .. } = &diagnosis;
    if context.wants_answer() {
        let answer = diagnosis.answer(args, &reading, &client, context);
        context.show_answer(&report, &answer)?;
    } else if context.view.format == Format::Prometheus {
        context.show_with_metrics(&report, || metrics(&client, &wanted, findings, skipped))?;
    } else {
        let summary =
            DoctorSummary { causes: CauseRow::from_causes(causes), excused: reading.excused.describe() };
        let mut summary = serde_json::to_value(summary).map_err(CliError::json)?;
        context.hint_target().in_item(&mut summary);
        context.show_with_summary(&report, &summary)?;
    }
    hint_at_denials(&reading.gaps.denied(), context);

    let exit = AlarmExit {
        alarms: causes.iter().filter(|cause| cause.is_alarm()).count(),
        condition: diagnosis.exit_condition(args.fail_on),
        otherwise: Exit::of(&report),
        is_complete: report.failures.is_empty() && reading.excused.not_visible.is_empty(),
    };
    if context.wants_answer() {
        return Ok(exit.code());
    }
    note_summary(wanted.len(), &reading, &diagnosis, context);
    Ok(exit.finish(context))
}

/// Result of the checks.
struct Diagnosis {
    findings: Vec<Finding>,
    /// Checks that lack some of their data.
    skipped: BTreeSet<CheckId>,
    /// Causes in the cluster. With `--only`, those that explain a finding.
    causes: Vec<Cause>,
    /// Data that the checks need.
    needs: BTreeSet<Data>,
    /// Message about the objects that the context ignores.
    ignored: Option<String>,
}

impl Diagnosis {
    /// Runs the checks. Also returns the failures to read their data.
    fn of(
        args: &DoctorArgs,
        wanted: &[&'static Check],
        reading: &Reading,
        ignored: Option<String>,
    ) -> (Self, Vec<Failure>) {
        let findings = checks::run(&reading.facts, wanted);

        let (mut skipped, failures) = reading.gaps.skipped(wanted);
        // Data that the cluster does not offer, or denies as the context expects, is missing without a failure.
        for check in wanted {
            if check.rule.needs.iter().any(|data| reading.excused.contains(*data)) {
                skipped.insert(check.id);
            }
        }

        let mut causes = diagnose(&reading.facts);
        if !args.only.is_empty() {
            causes.retain(|cause| findings.iter().any(|finding| explains(cause, finding)));
        }
        (Self { findings, skipped, causes, needs: needs(wanted), ignored }, failures)
    }

    fn exit_condition(&self, fail_on: FailOn) -> ExitCondition {
        let FailOn::Finding(severity) = fail_on else { return ExitCondition::Alarm };
        let failing = self.findings.iter().filter(|finding| finding.severity() >= severity);
        let Some(worst) = failing.min_by_key(|finding| Reverse(finding.severity())) else {
            // A cause can be worse than its findings, such as a lost voter that leaves no further one to lose.
            let cause = self.causes.iter().find(|cause| cause.severity >= severity);
            return cause.map_or(ExitCondition::NotMet, |cause| ExitCondition::Met(cause.title.clone()));
        };

        // Scripts run this command to decide whether they can restart the next broker.
        if self.causes.iter().any(|cause| cause.kind == CauseKind::BrokerDown && explains(cause, worst)) {
            return ExitCondition::Met("the checks fail until every broker is back".to_owned());
        }
        ExitCondition::Met(format!("check {} fails: {}", worst.check.id, worst.check.title))
    }

    /// Returns a row for each finding, with the first cause that explains it.
    fn rows(&self) -> Vec<FindingRow> {
        let row =
            |finding| FindingRow::of(finding, self.causes.iter().find(|cause| explains(cause, finding)));
        self.findings.iter().map(row).collect()
    }
}

/// Notes the data that was not checked, and then the result in one line.
fn note_summary(check_count: usize, reading: &Reading, diagnosis: &Diagnosis, context: &mut Context) {
    reading.excused.describe().iter().for_each(|sentence| context.status(sentence));

    let ignored = diagnosis.ignored.as_ref().map(|ignored| format!("; {ignored}")).unwrap_or_default();
    let result = describe_result(diagnosis);
    context.status(format!(
        "{} over {} and {}: {result}{ignored}",
        counted(check_count, "check"),
        counted(reading.facts.brokers.len(), "broker"),
        counted(reading.facts.topics.len(), "topic"),
    ));
}

/// Returns the workers that the checks need. Without workers, their checks are left out, unless the user has named them.
async fn select_workers(
    args: &DoctorArgs,
    wanted: &mut Vec<&Check>,
    context: &mut Context,
) -> Result<Option<Connect>, CliError> {
    let is_of_connect = |check: &&Check| check.rule.needs.contains(&Data::Connectors);
    if !wanted.iter().any(is_of_connect) {
        return Ok(None);
    }
    if !args.only.is_empty() {
        return context.required_connect().await.map(Some);
    }

    let connect = context.connect()?;
    if connect.is_none() {
        wanted.retain(|check| !is_of_connect(check));
    }
    Ok(connect)
}

fn describe_result(diagnosis: &Diagnosis) -> String {
    let Diagnosis { findings, skipped, causes, .. } = diagnosis;
    match (findings.len(), skipped.len()) {
        (0, 0) if causes.iter().any(Cause::is_alarm) => "no check fails".to_owned(),
        (0, 0) => "no problems found".to_owned(),
        (found, 0) => counted(found, "finding"),
        (found, skipped) => {
            format!("{}, {} skipped or incomplete", counted(found, "finding"), counted(skipped, "check"))
        }
    }
}

/// Returns the checks with these ids, ignoring case, or all checks without ids.
fn select(ids: &[String]) -> Result<Vec<&'static Check>, CliError> {
    if let Some(unknown) =
        ids.iter().find(|id| !checks::checks().any(|check| check.id.name().eq_ignore_ascii_case(id)))
    {
        return Err(CliError::usage(format!("unknown check {unknown}"))
            .hint("list the checks with `kr doctor --list`"));
    }
    Ok(checks::checks()
        .filter(|check| ids.is_empty() || ids.iter().any(|id| check.id.name().eq_ignore_ascii_case(id)))
        .collect())
}

fn explains(cause: &Cause, finding: &Finding) -> bool {
    cause.explains(finding.check.id, &finding.symptom.subject)
}

fn needs(checks: &[&Check]) -> BTreeSet<Data> {
    checks.iter().flat_map(|check| check.rule.needs).copied().collect()
}

/// Counts the findings of each check. A check that was skipped and found nothing has no count.
fn metrics(client: &Client, checks: &[&Check], found: &[Finding], skipped: &BTreeSet<CheckId>) -> Metrics {
    let mut metrics = Metrics::new("kr_doctor", client.view().cluster_id.clone());
    let mut findings = metrics.gauge("findings", "Findings of a check.");
    for check in checks {
        let count = found.iter().filter(|finding| finding.check.id == check.id).count();
        findings.sample(
            &[("check", &check.id), ("severity", &check.severity.short_name()), ("title", &check.title)],
            lower_bound(count, !skipped.contains(&check.id)),
        );
    }
    let mut gauge = metrics.gauge("check_skipped", "1 if data for the check could not be read.");
    for check in checks {
        gauge.sample(&[("check", &check.id)], Some(u8::from(skipped.contains(&check.id))));
    }
    metrics
}
