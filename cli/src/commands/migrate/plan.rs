//! `kr migrate plan`: lists the steps of the migration of this cluster.

use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{self, Finding, Threshold, Verdict};
use kr_migrate::compose::ComposeProject;
use kr_migrate::config::Files;
use kr_migrate::inputs::Inputs;
use kr_migrate::model::Model;
use kr_migrate::prepared::Folder;
use kr_migrate::runbook::{Access, Cluster, Runbook, plan, reached};
use kr_migrate::secrets::Mask;
use kr_migrate::source::logs::Logs;
use kr_text::shell::operand;

use super::access::AccessArgs;
use super::answer::{finding_blocks, route_blocks};
use super::config::create_files;
use super::folder::without_folder;
use super::inputs::InputArgs;
use super::nodes::request_nodes_or_warn;
use super::runbook::{Circumstances, RunbookArgs, ShowArgs, show, without_controllers};
use super::upgrade::prepared_upgrade_step;
use crate::commands::prelude::*;

declare!("migrate plan", selects: Migration, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate plan migration --report plan.md --report plan.yml
  kr migrate plan --properties 'brokers/*/server.properties' --zk-data /var/lib/zookeeper
  kr migrate plan --properties 'brokers/*' --voters 3001@c1:9093,3002@c2:9093,3003@c3:9093 --report plan.md
  kr migrate plan --properties 'brokers/*' --report plan.sh --report plan.yml
  kr migrate plan --properties 'brokers/*' -c prod --zk-jaas jaas.conf --waivers waivers.toml --report plan.sh

The script passes the context, the files with credentials, the waivers and the references to secrets on to its commands.
It contains no secret.

Exit code 3 means that a problem must be solved first.";

/// Arguments of `kr migrate plan`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_arg("controller_config", without_controllers))]
#[command(mut_arg("files", without_folder))]
pub struct PlanArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    #[command(flatten)]
    pub(super) runbook: RunbookArgs,
    #[command(flatten)]
    show: ShowArgs,
}

/// Runs `kr migrate plan`.
pub async fn run(args: &PlanArgs, context: &mut Context) -> Result<Exit, CliError> {
    // The credentials may be meant only for the script, on a machine that reaches the brokers.
    let nodes = request_nodes_or_warn(context).await;
    let inputs = args.inputs.read_rest(nodes, None, context).await?;
    let planner = Planner::derive(&args.inputs, &args.runbook, &inputs, context).await?;
    let verdict = match inputs.folder {
        Some(_) => inputs.verdict(),
        // Problems that the generated files solve are not blockers.
        None => Verdict::of_phases(
            &inputs.facts(),
            &planner.files.phase_files(),
            &checks::all().collect::<Vec<_>>(),
        ),
    };
    let runbook = planner.plan(&inputs, &verdict);
    let is_blocked = runbook.steps.iter().any(|step| !step.blockers.is_empty());

    let route = inputs.route();
    let mut obstacles = finding_blocks(to_solve_first(&inputs, &verdict), context.wants_details());
    obstacles.extend(route_blocks(&route));
    let folder = inputs.folder.as_ref().map(|folder| folder.path.as_path());
    let next = prepared_upgrade_step(&route, &inputs).or_else(|| next_instead_of_start(&inputs, is_blocked));
    let circumstances = Circumstances { folder, obstacles, next };

    let exit = show(runbook, circumstances, &args.show, context)?;
    if !context.wants_answer() {
        route.lines().iter().for_each(|line| context.status(line));
    }
    if is_blocked {
        return Ok(Exit::CONDITION);
    }
    Ok(if verdict.unread.is_empty() { exit } else { Exit::FAILED })
}

/// Returns the findings that close a gate.
fn to_solve_first<'a>(inputs: &Inputs, verdict: &'a Verdict) -> impl Iterator<Item = &'a Finding> + use<'a> {
    let under_way = Threshold { severity: Severity::Blocker, ..Threshold::NOT_READY };
    verdict.reaching(if inputs.has_begun() { under_way } else { Threshold::NOT_READY })
}

/// Returns the advice for a migration that cannot begin yet, or that has begun.
fn next_instead_of_start(inputs: &Inputs, is_blocked: bool) -> Option<String> {
    let folder = inputs.folder.as_ref().map(|folder| operand(&folder.path.to_string_lossy()));
    let has_begun = inputs.model().and_then(|model| reached(model, inputs.log.as_ref())).is_some();
    match folder {
        Some(folder) if has_begun => Some(format!("`kr migrate status {folder}` names the step that is due")),
        Some(folder) if is_blocked => {
            Some(format!("solve these problems, then run `kr migrate prepare {folder}`"))
        }
        None if is_blocked => Some("solve these problems, then run this command again".to_owned()),
        None if has_begun => {
            Some("`kr migrate status` with these inputs names the step that is due".to_owned())
        }
        _ => None,
    }
}

/// Files and credentials from which the runbooks of a cluster are made.
pub(super) struct Planner<'a> {
    /// Files of all phases, as the scripts install them.
    pub(super) files: Files,
    args: &'a RunbookArgs,
    access: Access,
}

impl<'a> Planner<'a> {
    /// Derives the files from the inputs.
    ///
    /// Returns an error if the inputs do not allow a migration.
    pub(super) async fn derive(
        input_args: &InputArgs,
        args: &'a RunbookArgs,
        inputs: &Inputs,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let voters = args.controllers(&input_args.metadata, context).await?;
        let options = args.layout.options(
            &input_args.target,
            &inputs.settings,
            voters,
            inputs.model(),
            inputs.jaas.clone(),
        );
        let mut files = create_files(&inputs.properties, &options, &Mask::default())?;
        args.adopt_written(&mut files)?;
        let planner = Self::new(input_args, args, files, context);
        Ok(match &input_args.open_folder {
            Some(open) => planner.with_folder(&open.folder, &open.sources, inputs.model()),
            None => planner,
        })
    }

    /// Creates a planner for existing files.
    pub(super) fn new(
        input_args: &InputArgs,
        args: &'a RunbookArgs,
        files: Files,
        context: &mut Context,
    ) -> Self {
        let InputArgs { source, target, metadata, evidence, waivers, .. } = input_args;
        let mut check_options = evidence.words();
        check_options.extend(target.words());
        check_options.extend(input_args.properties.jaas_words());
        let access = Access {
            waivers: waivers.as_ref().map(|path| path.display().to_string()),
            check_options,
            machines: args.machines.machines(),
            ..AccessArgs { source, target, metadata }.access(&files, context)
        };
        Self { files, args, access }
    }

    /// Makes the scripts judge the cluster with the folder that contains the files, and use its Compose files.
    pub(super) fn with_folder(
        mut self,
        folder: &Folder,
        sources: &[Properties],
        model: Option<&Model>,
    ) -> Self {
        if folder.has_compose_files() {
            self.access.compose = ComposeProject::new(sources, &self.files, model);
        }
        self.access.folder = Some(self.args.files.clone());
        self.access.cluster_id.clone_from(&folder.stored.cluster_id);
        self
    }

    /// Returns the cluster without findings and measurements.
    pub(super) fn cluster<'c>(&'c self, model: Option<&'c Model>) -> Cluster<'c> {
        Cluster {
            files: &self.files,
            directory: &self.args.files,
            model,
            blockers: &[],
            has_old_names: self.args.has_old_names(),
            restart_seconds: None,
            access: &self.access,
        }
    }

    /// Returns the steps of the migration, with the blockers of a verdict.
    pub(super) fn plan(&self, inputs: &Inputs, verdict: &Verdict) -> Runbook {
        let blockers = to_solve_first(inputs, verdict);
        let blockers: Vec<_> =
            blockers.map(|finding| (finding.check.rule.step, finding.to_string())).collect();
        let restart_seconds = inputs.facts().logs.and_then(Logs::restart_seconds);
        plan(&Cluster { blockers: &blockers, restart_seconds, ..self.cluster(inputs.model()) })
    }
}
