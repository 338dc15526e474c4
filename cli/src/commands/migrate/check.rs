//! `kr migrate check`: runs checks for problems that would affect a migration.

use std::collections::BTreeMap;
use std::path::PathBuf;

use jiff::Timestamp;
use kr_migrate::checks::{self, Answer, Check, Facts, Input, Severity};
use kr_migrate::model::Model;
use kr_migrate::source::dump::Dump;

use super::evidence::{Evidence, EvidenceArgs};
use super::finding::{Finding, MigrationCheckRow, Until};
use super::metadata::MetadataArgs;
use super::properties::PropertiesArgs;
use super::report::{self, CheckResult, Form};
use super::source::{SourceArgs, TargetArgs};
use super::waivers;
use crate::commands::prelude::*;

const EXAMPLES: &str = "Examples:
  kr migrate check --zookeeper zk1:2181,zk2:2181/kafka --properties 'nodes/*/server.properties'
  kr migrate check --zk-data /backup/zk1 --chroot /kafka --metadata-dir /backup/c1/__cluster_metadata-0
  kr migrate check --zk-data /backup/zk1 --phase controllers --waivers accepted.toml --report check.xml
  kr migrate check --zk-servers zk1:2181,zk2:2181,zk3:2181 --logs 'logs/server.log*' --scan 'runbooks/*'
  kr migrate check --list

The file of --waivers lists accepted findings, each with a reason:
  [[waiver]]
  id = \"T08\"
  subject = \"scratch-*\"
  reason = \"the topic will be deleted\"
  until = 2027-01-31

Exit code 3 means that a finding has at least the severity of --fail-on.";

/// Input of the checks.
#[derive(Debug, Args)]
pub struct InputArgs {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    properties: PropertiesArgs,
    #[command(flatten)]
    metadata: MetadataArgs,
    #[command(flatten)]
    evidence: EvidenceArgs,
}

impl InputArgs {
    /// Runs checks. Also returns the data read from ZooKeeper, if it was needed.
    pub(super) async fn ask(
        &self,
        wanted: impl Iterator<Item = &'static Check>,
        context: &mut Context,
    ) -> Result<(Vec<CheckResult>, Option<Dump>), CliError> {
        let settings = self.target.settings(&self.source, context)?;
        let properties = self.properties.read()?;
        let evidence = Evidence::gather(&self.evidence, context).await?;
        // The other inputs can also be checked without ZooKeeper.
        let is_alone = !self.metadata.is_given() && properties.is_empty() && evidence.is_empty();
        let needs_tree = self.source.has_tree() || is_alone;
        // Read ZooKeeper first, so that the log is at least as recent.
        let source = if needs_tree { Some(self.source.tree(context).await?) } else { None };
        let log = self.metadata.read_if_given(context).await?;
        let model = source.as_ref().map(|source| Model::read(&source.tree));
        let asked = answers(
            &Facts {
                zookeeper: source.as_ref().map(|source| &source.tree).zip(model.as_ref()),
                metadata_log: log.as_ref(),
                properties: &properties,
                ..evidence.facts(&settings, Timestamp::now().as_millisecond())
            },
            wanted,
        );
        Ok((asked, source))
    }
}

fn answers(facts: &Facts<'_>, wanted: impl Iterator<Item = &'static Check>) -> Vec<CheckResult> {
    let ask = |check: &'static Check| match check.run(facts) {
        Answer::Missing(inputs) => CheckResult { check, missing: inputs, findings: Vec::new() },
        Answer::Checked(symptoms) => {
            let findings = symptoms.into_iter().map(|symptom| Finding::of(check, symptom)).collect();
            CheckResult { check, missing: Vec::new(), findings }
        }
    };
    wanted.map(ask).collect()
}

/// Arguments of `kr migrate check`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CheckArgs {
    #[command(flatten)]
    input: InputArgs,
    /// Exit with code 3 if a finding has at least this severity
    #[arg(long, value_enum, value_name = "SEVERITY", default_value = "blocker")]
    fail_on: Severity,
    /// Only run checks that matter up to this phase
    #[arg(long, value_enum, value_name = "PHASE")]
    phase: Option<Until>,
    /// Only run these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    only: Vec<String>,
    /// Skip these checks
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    skip: Vec<String>,
    /// TOML file with accepted findings
    #[arg(long, value_name = "FILE")]
    waivers: Option<PathBuf>,
    /// Also write a report: FILE.md as Markdown, FILE.xml for JUnit
    #[arg(long, value_name = "FILE", value_parser = report::parse(&[Form::Markdown, Form::Junit]))]
    report: Vec<report::Target>,
    /// List the checks without running them
    #[arg(long)]
    list: bool,
}

impl CheckArgs {
    /// Returns the selected checks.
    ///
    /// Returns a usage error for an unknown id.
    fn wanted(&self) -> Result<Vec<&'static Check>, CliError> {
        let names = |ids: &[String], check: &Check| ids.iter().any(|id| check.id.eq_ignore_ascii_case(id));
        let known = |id: &&String| !checks::all().any(|check| check.id.eq_ignore_ascii_case(id));
        if let Some(unknown) = self.only.iter().chain(&self.skip).find(known) {
            let error = CliError::usage(format!("unknown check {unknown}"));
            return Err(error.hint("list the checks with `kr migrate check --list`"));
        }
        let is_wanted = |check: &&Check| {
            (self.only.is_empty() || names(&self.only, check))
                && !names(&self.skip, check)
                && self.phase.is_none_or(|phase| check.step <= phase.into())
        };
        Ok(checks::all().filter(is_wanted).collect())
    }
}

/// Runs `kr migrate check`.
pub async fn run(args: &CheckArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = args.wanted()?;
    if args.list {
        let rows = wanted.into_iter().map(MigrationCheckRow::from).collect();
        return context.show(&Report::of(rows));
    }
    let waivers = args.waivers.as_deref().map(waivers::read).transpose()?;
    let (mut asked, _) = args.input.ask(wanted.into_iter(), context).await?;
    if let Some(waivers) = waivers {
        waivers.apply(asked.iter_mut().flat_map(|asked| &mut asked.findings), context);
    }
    for target in &args.report {
        target.write(&match target.form {
            Form::Junit => report::junit(&asked, args.fail_on),
            _ => report::markdown(&asked),
        })?;
    }
    let missing = missing(&asked);
    let mut found: Vec<Finding> = asked.into_iter().flat_map(|asked| asked.findings).collect();
    found.sort_by_key(|finding: &Finding| std::cmp::Reverse(finding.severity));
    let worst = found.iter().filter(|finding| finding.waived.is_none()).map(|finding| finding.severity).max();
    let exit = context.show(&Report::of(found))?;
    for (input, ids) in missing {
        let line = format!("skipped without {} ({}): {}", input.name(), input.options(), ids.join(", "));
        context.note(&line);
    }
    Ok(if worst.is_some_and(|worst| worst >= args.fail_on) { Exit::CONDITION } else { exit })
}

/// Returns the checks that could not run, by missing input.
fn missing(asked: &[CheckResult]) -> BTreeMap<Input, Vec<&'static str>> {
    let mut missing: BTreeMap<Input, Vec<&str>> = BTreeMap::new();
    for CheckResult { check, missing: inputs, .. } in asked {
        inputs.iter().for_each(|input| missing.entry(*input).or_default().push(check.id));
    }
    missing
}
