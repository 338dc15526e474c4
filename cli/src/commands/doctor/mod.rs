//! `kr doctor`: checks a cluster for problems with [`kr_ops::doctor`], and suggests fixes.

mod rows;

use std::collections::BTreeSet;

use kr_kafka::finding::Severity;
use kr_ops::doctor::check::{Check, Finding};
use kr_ops::doctor::{self, Diagnosis};

use self::rows::{CheckRow, FindingRow};
use crate::commands::prelude::*;
use crate::output::metrics::{Metrics, lower_bound};
use crate::severity::severity_parser;

const EXAMPLES: &str = "Examples:
  kr doctor
  kr doctor --fail-on warning -o json
  kr doctor --only P01,P02,Q01
  kr doctor -o prometheus
  kr doctor --list";

/// Arguments of `kr doctor`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DoctorArgs {
    /// Exit with code 3 if a finding has at least this severity
    #[arg(long, value_parser = severity_parser(), value_name = "SEVERITY", default_value = "error")]
    fail_on: Severity,
    /// Only run these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    only: Vec<String>,
    /// List the checks without running them
    #[arg(long)]
    list: bool,
}

/// Runs `kr doctor`.
pub async fn run(args: &DoctorArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = doctor::select(&args.only)?;
    if args.list {
        let rows = wanted.into_iter().map(CheckRow::from).collect();
        return context.show(&Report::of(rows));
    }
    let client = context.client().await?;
    let Diagnosis { findings, skipped, failures, brokers, topics } =
        doctor::examine(&client, &wanted).await?;
    let worst = findings.iter().map(Finding::severity).max();
    let report = Report { failures, ..Report::of(findings.iter().map(FindingRow::from).collect()) };
    let exit = context.show_with_metrics(&report, || metrics(&client, &wanted, &findings, &skipped))?;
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
        counted(brokers, "broker"),
        counted(topics, "topic"),
    ));
    Ok(if worst.is_some_and(|worst| worst >= args.fail_on) { Exit::CONDITION } else { exit })
}

/// Counts the findings of each check. A check that was skipped and found nothing has no count.
fn metrics(client: &Client, checks: &[&Check], found: &[Finding], skipped: &BTreeSet<&str>) -> Metrics {
    let mut metrics = Metrics::new("kr_doctor", client.view().cluster_id.clone());
    let mut findings = metrics.gauge("findings", "Findings of a check.");
    for check in checks {
        let count = found.iter().filter(|finding| finding.check.id == check.id).count();
        findings.sample(
            &[("check", &check.id), ("severity", &check.severity.short_name()), ("title", &check.title)],
            lower_bound(count, !skipped.contains(check.id)),
        );
    }
    let mut gauge = metrics.gauge("check_skipped", "1 if data for the check could not be read.");
    for check in checks {
        gauge.sample(&[("check", &check.id)], Some(u8::from(skipped.contains(check.id))));
    }
    metrics
}
