//! `kr doctor`: checks a cluster for problems. The data is read once, and each check is a pure function of
//! [`evidence::Evidence`] that returns its observations with a suggested fix. A check whose data could not be
//! read counts as skipped, not as passed.

mod activity;
mod brokers;
pub(super) mod evidence;
mod finding;
mod gaps;
mod partitions;
mod quorum;
mod settings;

use std::collections::BTreeSet;

use crate::commands::prelude::*;
use crate::output::metrics::{Metrics, lower_bound};

use evidence::Evidence;
use finding::{Check, CheckRow, Finding, Severity};

const EXAMPLES: &str = "Examples:
  kr doctor
  kr doctor --fail-on warning -o json
  kr doctor --only P01,P02,Q01
  kr doctor -o prometheus
  kr doctor --list

Checks whose data cannot be read are listed as skipped, with the missing permission, and the command fails.
While a group is rebalancing, the command watches it for up to 8 seconds.";

/// Arguments of `kr doctor`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DoctorArgs {
    /// Exit with code 3 if a finding has at least this severity
    #[arg(long, value_enum, value_name = "SEVERITY", default_value = "error")]
    fail_on: Severity,
    /// Only run these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    only: Vec<String>,
    /// List the checks without running them
    #[arg(long)]
    list: bool,
}

/// Returns all checks in the order of the output.
pub(super) fn checks() -> impl Iterator<Item = &'static Check> {
    [partitions::CHECKS, brokers::CHECKS, settings::CHECKS, quorum::CHECKS, activity::CHECKS]
        .into_iter()
        .flatten()
}

/// Runs `kr doctor`.
pub async fn run(args: &DoctorArgs, context: &mut Context) -> Result<Exit, CliError> {
    let is_wanted =
        |check: &&Check| args.only.is_empty() || args.only.iter().any(|id| check.id.eq_ignore_ascii_case(id));
    if let Some(unknown) =
        args.only.iter().find(|id| !checks().any(|check| check.id.eq_ignore_ascii_case(id)))
    {
        return Err(CliError::usage(format!("unknown check {unknown}"))
            .hint("list the checks with `kr doctor --list`"));
    }
    if args.list {
        let rows = checks().filter(is_wanted).map(CheckRow::from).collect();
        return context.show(&Report::of(rows));
    }
    let client = context.client().await?;
    let wanted: Vec<&Check> = checks().filter(is_wanted).collect();
    let needs = wanted.iter().flat_map(|check| check.needs).copied().collect();
    let evidence = Evidence::gather(&client, &needs).await?;
    let mut found: Vec<Finding> = wanted
        .iter()
        .flat_map(|check| (check.judge)(&evidence).into_iter().map(|symptom| Finding::of(check, symptom)))
        .collect();
    found.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    let worst = found.iter().map(|finding| finding.severity).max();
    let (skipped, failures) = evidence.gaps.skipped(&wanted);
    let report = Report { failures, ..Report::of(found) };
    let exit = context.show_with_metrics(&report, || metrics(&client, &wanted, &report.items, &skipped))?;
    let result = match (report.items.len(), skipped.len()) {
        (0, 0) => "no problems found".to_owned(),
        (found, 0) => counted(found, "finding"),
        (found, skipped) => {
            format!("{}, {} skipped or incomplete", counted(found, "finding"), counted(skipped, "check"))
        }
    };
    context.note(&format!(
        "{} over {} and {}: {result}",
        counted(wanted.len(), "check"),
        counted(evidence.brokers.len(), "broker"),
        counted(evidence.topics.len(), "topic"),
    ));
    Ok(if worst.is_some_and(|worst| worst >= args.fail_on) { Exit::CONDITION } else { exit })
}

/// Counts the findings of each check. A check that was skipped and found nothing has no count.
fn metrics(client: &Client, checks: &[&Check], found: &[Finding], skipped: &BTreeSet<&str>) -> Metrics {
    let mut metrics = Metrics::new("kr_doctor", client.view().cluster_id.clone());
    let mut findings = metrics.gauge("findings", "Findings of a check.");
    for check in checks {
        let count = found.iter().filter(|finding| finding.check == check.id).count();
        findings.sample(
            &[("check", &check.id), ("severity", &check.severity.name()), ("title", &check.title)],
            lower_bound(count, !skipped.contains(check.id)),
        );
    }
    let mut gauge = metrics.gauge("check_skipped", "1 if data for the check could not be read.");
    for check in checks {
        gauge.sample(&[("check", &check.id)], Some(u8::from(skipped.contains(check.id))));
    }
    metrics
}

#[cfg(test)]
mod tests;
