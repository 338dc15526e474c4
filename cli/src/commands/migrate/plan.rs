//! `kr migrate plan`: lists the steps of the migration of this cluster.

use jiff::Timestamp;
use kr_migrate::checks::{Facts, Finding, Severity, Step, findings};
use kr_migrate::config::{Files, Stage};
use kr_migrate::model::Model;
use kr_migrate::runbook::{Cluster, Runbook, plan};
use kr_migrate::secrets::Mask;
use kr_migrate::source::logs::Logs;
use kr_migrate::source::properties::Properties;

use super::config::create_files;
use super::evidence::logs;
use super::runbook::{RunbookArgs, ShowArgs, show};
use crate::commands::prelude::*;

const EXAMPLES: &str = "Examples:
  kr migrate plan --properties 'brokers/*/server.properties' --zk-data /var/lib/zookeeper
  kr migrate plan --properties 'brokers/*' --voters 3001@c1:9093,3002@c2:9093,3003@c3:9093 --report plan.md
  kr migrate plan --properties 'brokers/*' --report plan.sh --report plan.yml

Exit code 3 means that a problem must be solved first.";

/// Arguments of `kr migrate plan`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PlanArgs {
    #[command(flatten)]
    runbook: RunbookArgs,
    #[command(flatten)]
    show: ShowArgs,
}

/// Runs `kr migrate plan`.
pub async fn run(args: &PlanArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (runbook, findings) = planned(&args.runbook, context).await?;
    let exit = show(&runbook, &args.show, context)?;
    let is_blocked = findings.iter().any(|finding| finding.severity() == Severity::Blocker);
    Ok(if is_blocked { Exit::CONDITION } else { exit })
}

/// Returns the steps for a cluster and the findings of the checks.
pub(super) async fn planned(
    args: &RunbookArgs,
    context: &mut Context,
) -> Result<(Runbook, Vec<Finding>), CliError> {
    let source = if args.source.has_tree() { Some(args.source.tree(context).await?) } else { None };
    let model = source.as_ref().map(|source| Model::read(&source.tree));
    let log = args.metadata.read_if_given(context).await?;
    let (voters, mask) = (args.controllers(context).await?, Mask::default());
    let files = create_files(&args.properties, &args.target, &args.layout, voters, model.as_ref(), &mask)?;
    let settings = args.target.settings(&args.source, context)?;
    let (nodes, logs) = (settings_of_copy(&files), logs(&args.logs)?);
    let facts = Facts {
        zookeeper: source.as_ref().map(|source| &source.tree).zip(model.as_ref()),
        metadata_log: log.as_ref(),
        properties: &nodes,
        logs: logs.as_ref(),
        ..Facts::new(&settings, Timestamp::now().as_millisecond())
    };
    let findings = findings(&facts, Step::Later);
    let blockers: Vec<_> = findings
        .iter()
        .filter(|finding| finding.severity() == Severity::Blocker)
        .map(|finding| (finding.check.step, finding.to_string()))
        .collect();
    let cluster = Cluster {
        files: &files,
        directory: &args.files,
        model: model.as_ref(),
        blockers: &blockers,
        has_old_names: args.has_old_names(),
        restart_seconds: logs.as_ref().and_then(Logs::restart_seconds),
    };
    Ok((plan(&cluster), findings))
}

/// Returns the settings in effect during the copy, so that problems that the generated files fix are not blockers.
fn settings_of_copy(files: &Files) -> Vec<Properties> {
    let of_copy = files.files.iter().filter(|file| matches!(file.stage, Stage::Controllers | Stage::Migrate));
    of_copy.map(|file| file.properties.clone()).collect()
}
