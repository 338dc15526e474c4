//! `kr migrate plan`: lists the steps of the migration of this cluster.

use kr_migrate::checks::{Facts, Verdict};
use kr_migrate::runbook::{Access, Cluster, Runbook, plan};
use kr_migrate::secrets::Mask;
use kr_migrate::source::logs::Logs;
use kr_migrate::timeline::Step;
use kr_text::causes::with_causes;

use super::access::AccessArgs;
use super::config::create_files;
use super::evidence::one_log_at_a_time;
use super::inputs::{InputArgs, Inputs};
use super::nodes::request_nodes;
use super::runbook::{RunbookArgs, ShowArgs, show, without_controllers};
use crate::commands::prelude::*;

const EXAMPLES: &str = "Examples:
  kr migrate plan --properties 'brokers/*/server.properties' --zk-data /var/lib/zookeeper
  kr migrate plan --properties 'brokers/*' --voters 3001@c1:9093,3002@c2:9093,3003@c3:9093 --report plan.md
  kr migrate plan --properties 'brokers/*' --report plan.sh --report plan.yml
  kr migrate plan --properties 'brokers/*' -c prod --zk-jaas jaas.conf --waivers waivers.toml --report plan.sh

The script passes the context, the files with credentials, the waivers and the references to secrets on to its commands.
It contains no secret.

Exit code 3 means that a problem must be solved first.";

/// Arguments of `kr migrate plan`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_arg("controller_config", without_controllers), mut_arg("logs", one_log_at_a_time))]
pub struct PlanArgs {
    #[command(flatten)]
    inputs: InputArgs,
    #[command(flatten)]
    runbook: RunbookArgs,
    #[command(flatten)]
    show: ShowArgs,
}

/// Runs `kr migrate plan`.
pub async fn run(args: &PlanArgs, context: &mut Context) -> Result<Exit, CliError> {
    // The credentials may be meant only for the script, on a machine that reaches the brokers.
    let nodes = request_nodes(context).await.unwrap_or_else(|error| {
        context.warn(&format!("warning: the brokers were not checked: {}", with_causes(&error)));
        Vec::new()
    });
    let inputs = args.inputs.read_with_nodes(nodes, context).await?;
    let runbook = planned(&args.inputs, &args.runbook, &inputs, context).await?;
    let exit = show(&runbook, &args.show, context)?;
    let is_blocked = runbook.steps.iter().any(|step| !step.blockers.is_empty());
    Ok(if is_blocked { Exit::CONDITION } else { exit })
}

/// Returns the steps for a cluster.
pub(super) async fn planned(
    input_args: &InputArgs,
    args: &RunbookArgs,
    inputs: &Inputs,
    context: &mut Context,
) -> Result<Runbook, CliError> {
    let InputArgs { source, target, metadata, evidence, waivers, .. } = input_args;
    let (voters, mask) = (args.controllers(metadata, context).await?, Mask::default());
    let options = args.layout.options(target, &inputs.settings, voters, inputs.model());
    let mut files = create_files(&inputs.properties, &options, &mask)?;
    args.adopt_written(&mut files)?;
    let mut check_options = evidence.words();
    check_options.extend(target.words());
    let access = Access {
        waivers: waivers.as_ref().map(|path| path.display().to_string()),
        check_options,
        ..AccessArgs { source, target, metadata }.access(&files, context)
    };
    // Problems that the generated files solve are not blockers.
    let nodes = files.migrating();
    let facts = Facts { properties: &nodes, ..inputs.facts() };
    let verdict = Verdict::of(&facts);
    let blockers: Vec<_> =
        verdict.blockers(Step::Later).map(|finding| (finding.check.rule.step, finding.to_string())).collect();
    let cluster = Cluster {
        files: &files,
        directory: &args.files,
        model: inputs.model(),
        blockers: &blockers,
        has_old_names: args.has_old_names(),
        restart_seconds: facts.logs.and_then(Logs::restart_seconds),
        access: &access,
    };
    Ok(plan(&cluster))
}
