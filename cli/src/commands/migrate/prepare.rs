//! `kr migrate prepare`: stores the inputs of a migration in a folder, writes the files of the nodes, the scripts and
//! the brief, and judges the result as `kr migrate check` does with that folder.

use std::path::Path;

use kr_kafka::finding::Severity;
use kr_migrate::checks::Verdict;
use kr_migrate::compose::{ComposeProject, FINAL_FILE, SECRETS_ENDING, phase_file_path};
use kr_migrate::config::{self, Files, Stage};
use kr_migrate::deployment::Deployment;
use kr_migrate::folder::{file_without_phase, fingerprints, has_begun, of_stages};
use kr_migrate::inputs::{Inputs, Obstacle, Readiness, ZooKeeperData};
use kr_migrate::model::Model;
use kr_migrate::prepared::{Folder, Input, OptionValues, PLAN, ROLLBACK, Reach};
use kr_migrate::runbook::{
    Access, Cluster, Route, Runbook, Upgrade, Variables, controller_services, rollback, text,
};
use kr_migrate::secrets::Mask;
use kr_migrate::timeline::Step;
use kr_os::lock::UpdateLock;
use kr_text::list::comma_separated;

use super::brief::Brief;
use super::config::{ControllerLayoutArgs, contents, create_files};
use super::finding::Finding;
use super::folder::{self, FolderOptions, folder_error, select_brokers};
use super::inputs::{InputArgs, note_assumptions};
use super::machines::MachineArgs;
use super::plan::Planner;
use super::properties::{open_node, read_nodes};
use super::readiness::Question;
use super::runbook::{RunbookArgs, without_controllers};
use super::sample;
use super::source::HEADING;
use super::upgrade::{store_sources_and_brokers, upgrade_step, write_copy, write_upgrade};
use crate::commands::prelude::*;
use crate::output::answer::sentence;

declare!("migrate prepare", selects: Migration, needs: []);

const HELP: &str = "The folder contains:
  migration.toml    the inputs, with absolute paths and with secrets only as references
  B-controllers, C-brokers, F-dual-write, G-final    the files with which the nodes reach each phase
  A-zookeeper       the files of the brokers for a rollback
  upgrade.sh        for a Compose file that needs changes first: makes them, one service at a time
  plan.sh           the migration, one step at a time
  rollback.sh       the way back to ZooKeeper
  services          example systemd services for the controllers
  compose.final.yml for a Compose file: its version without ZooKeeper; each phase also has its version, compose.yml
  brief.txt         one page for decision makers
The files of the nodes contain the same secrets as yours, and only you can read them.

Run the command again after an input has changed. Options that you leave out keep their stored values. A file that you
have edited is never overwritten: its new version gets the ending .new. After the migration has begun, the files of the
nodes and the brief stay as they are.

Examples:
  kr migrate prepare --sample
  kr migrate prepare migration --properties 'brokers/*' --zookeeper zk1:2181/kafka --voters 3001@c1:9093,3002@c2:9093,3003@c3:9093
  kr migrate prepare migration -c prod --waivers waivers.toml
  kr migrate prepare migration --service-user cp-kafka --broker-file /opt/kafka/config/server.properties
  kr migrate prepare migration

Exit code 3 means that a problem must be solved first, or that too little was read to decide.";

const FOLDER_HELP: &str = "Folder to create or update [default with --sample: sample-migration]";

const SERVICES: &str = "services";
const BRIEF: &str = "brief.txt";
/// Options that decide the content of the files of the nodes.
const LAYOUT: [Input; 3] = [Input::Voters, Input::ControllerDir, Input::MetadataVersion];

/// Arguments of `kr migrate prepare`.
#[derive(Debug, Args)]
#[command(after_help = HELP, mut_arg("controller_config", without_controllers))]
#[command(mut_arg(folder::ARG, |arg| arg.required_unless_present("sample").help(FOLDER_HELP)))]
pub struct PrepareArgs {
    #[command(flatten)]
    inputs: InputArgs,
    /// Copy a built-in sample cluster to DIR/sample, and use it in place of your own
    #[arg(long, help_heading = HEADING)]
    sample: bool,
    #[command(flatten)]
    layout: ControllerLayoutArgs,
    #[command(flatten)]
    machines: MachineArgs,
}

/// Folder of a migration, with its verdict.
#[derive(Debug, Serialize, JsonSchema)]
struct PreparedFolder {
    /// Path of the folder.
    folder: String,
    /// Controllers as ID@HOST:PORT, separated by commas.
    voters: String,
    /// Generated files, relative to the folder.
    files: Vec<String>,
    /// True if the migration has begun, so that the files of the nodes were not generated again.
    has_begun: bool,
    /// Reason why the files of the nodes were not generated again.
    #[serde(skip)]
    why_kept: Option<&'static str>,
    verdict: Readiness,
    deployment: Deployment,
    /// Findings in the cluster and in the files of all phases, from warnings upward.
    findings: Vec<Finding>,
    /// Brokers whose running settings were compared with their files.
    compared_brokers: Vec<i32>,
    route: Route,
    /// True if the input is the sample cluster.
    is_sample: bool,
    /// Main reason for the verdict; null if it is `ready`.
    obstacle: Option<Obstacle>,
}

impl PreparedFolder {
    fn new(
        folder: &Folder,
        inputs: &Inputs,
        verdict: &Verdict,
        route: Route,
        obstacle: Option<Obstacle>,
    ) -> Self {
        Self {
            folder: folder.path.display().to_string(),
            voters: String::new(),
            files: folder.stored.files.keys().cloned().collect(),
            has_begun: false,
            why_kept: None,
            verdict: Obstacle::readiness(obstacle),
            deployment: inputs.deployment(),
            findings: Finding::worst_first(verdict.at_least(Severity::Warning, Step::Later)),
            compared_brokers: compared_brokers(inputs),
            route,
            is_sample: inputs.is_sample,
            obstacle,
        }
    }

    fn facts(&self) -> Vec<(&'static str, String)> {
        if self.route.upgrade.is_some() && self.obstacle.is_some() {
            let files =
                format!("{}, and in {} your file after each restart", Upgrade::SCRIPT, Upgrade::VERSIONS);
            return vec![("Folder", format!("{} has {files}", self.folder))];
        }

        let for_deployment = if self.deployment == Deployment::Compose { FINAL_FILE } else { SERVICES };
        let nodes = match self.why_kept {
            Some(why) => format!("; the files of the nodes are unchanged, because {why}"),
            None => " and the files of each phase".to_owned(),
        };

        let files = [PLAN, ROLLBACK, BRIEF, for_deployment].join(", ");
        let mut facts =
            vec![("Voters", self.voters.clone()), ("Folder", format!("{} has {files}{nodes}", self.folder))];
        if !self.compared_brokers.is_empty() {
            facts.push((
                "Compared",
                format!("with the running brokers {}", comma_separated(&self.compared_brokers)),
            ));
        }
        facts
    }
}

impl Item for PreparedFolder {
    const KIND: &'static str = "kr.migrate.prepare/v2";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.fields(item.facts());
            page.gap();
            Finding::write(&item.findings, page);
            page.gap();
            page.line(item.obstacle.map_or("READY", Obstacle::advice));
        }
    }

    fn name(&self) -> String {
        self.folder.clone()
    }
}

published!(PreparedFolder, "migrate prepare");

/// Copies the sample into a folder, and makes the copy its input. Files of an earlier copy stay as they are.
///
/// Returns an error if the folder has other content, or if it cannot be written.
fn copy_sample(folder: &mut Folder) -> Result<(), CliError> {
    let message = format!("cannot write the sample to {}", folder.path.display());
    let has_files = folder.path.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    if has_files && !folder.stored.is_sample {
        return Err(
            CliError::usage(format!("{message}: the folder is not empty")).hint("specify a new folder")
        );
    }
    sample::write_missing_files(&folder.path).map_err(|error| CliError::failed(message).caused_by(error))?;
    for (option, path) in sample::inputs_in(&folder.absolute()) {
        folder.stored.options.set(option, Some(path.display().to_string().as_str()));
    }
    folder.stored.is_sample = true;
    // The next run must recognize the folder, even if the rest of this one fails.
    folder.save().map_err(folder_error)
}

/// Runs `kr migrate prepare`: stores the options, writes the files of the nodes, the scripts and the brief, and shows the
/// verdict. Exits with [`Exit::CONDITION`] unless the cluster is ready.
pub async fn run(args: &PrepareArgs, context: &mut Context) -> Result<Exit, CliError> {
    let path = args.inputs.folder.path.as_deref().unwrap_or(Path::new(sample::DEFAULT_FOLDER));
    // If the folder cannot be created, the first write reports that.
    let is_new = !path.exists() && std::fs::create_dir_all(path).is_ok();
    let _lock = UpdateLock::for_dir(path)
        .await
        .map_err(|error| CliError::failed(format!("cannot write to {}", path.display())).caused_by(error))?;

    let outcome = prepare(path, args, context).await;
    if cfg!(windows) && outcome.is_ok() {
        context.warning("the scripts need Linux; to migrate, prepare a new folder with kr in WSL");
    }
    if is_new && outcome.is_err() {
        // This removes only an empty folder.
        let _ = std::fs::remove_dir(path);
    }
    outcome
}

/// Prepares the folder, whose lock the caller holds.
async fn prepare(path: &Path, args: &PrepareArgs, context: &mut Context) -> Result<Exit, CliError> {
    let command_line = folder::lasting(&args.inputs.folder.typed, &context.environment)?;
    let mut folder = open_folder(path, args, context)?;
    folder.forget_upgraded_release(|names| read_nodes(names, path, context).ok());
    let values = with_stored_options(&mut folder, command_line);
    let options = FolderOptions::from_values(&values)?;
    select_brokers(&options.global, context)?;

    let zookeeper = options.inputs.read_zookeeper_if_given(context).await?;
    let model = zookeeper.as_ref().map(|(_, model)| model);
    require_same_cluster(&mut folder, model)?;

    let (mut files, why_kept) = match node_files(&mut folder, &values, &options, model, context) {
        Ok(files) => files,
        Err(error) => return prepare_only_upgrade(folder, values, zookeeper, error, context).await,
    };
    store_options(&mut folder, values, &files, context)?;

    // The scripts use the options as they were just stored.
    let FolderOptions { inputs: input_args, layout, machines, .. } =
        FolderOptions::from_values(&folder.stored.options)?;
    let runbook = RunbookArgs { layout, machines, files: folder.absolute().display().to_string() };
    runbook.adopt_written(&mut files)?;
    // During a migration, only the scripts for a Compose file need the sources.
    let sources = input_args.properties.read_originals(&folder, context);
    let sources = if folder.has_compose_files() { sources? } else { sources.unwrap_or_default() };
    let planner = Planner::new(&input_args, &runbook, files, context).with_folder(&folder, &sources, model);
    // The user's edits may have moved a node.
    require_separate_nodes(&planner.files, &options, model)?;

    // Without the original, as after the last step, the files of the earlier phases cannot be made.
    if why_kept.is_some()
        && !has_begun(&sources, None)
        && let Some(project) = &planner.cluster(model).access.compose
    {
        // The user may have edited the env files.
        write_compose_files(&mut folder, Some(project), context)?;
    }
    write_services(&mut folder, &planner, context)?;
    write_rollback(&mut folder, &planner, model)?;

    let inputs = read_stored_inputs(&folder, zookeeper, context).await?;
    let verdict = inputs.verdict();
    let route = inputs.route();
    let obstacle = Obstacle::of(&inputs, &verdict, &route, Some(&planner.files));
    let plan = planner.plan(&inputs, &verdict);
    folder.write(PLAN, text::script(&plan).as_bytes()).map_err(folder_error)?;
    if why_kept.is_none() {
        folder
            .write(BRIEF, Brief::of(&inputs, &verdict, plan, obstacle).text().as_bytes())
            .map_err(folder_error)?;
    }
    write_upgrade(&mut folder, &inputs, &route, context)?;
    for file in folder.unmerged_files() {
        context.warning(format!("{} {}; {}", file.subject, file.evidence, file.fix.unwrap_or_default()));
    }

    let voters = config::list(&planner.files.voters);
    let prepared = PreparedFolder {
        voters,
        has_begun: why_kept.is_some() && inputs.has_begun(),
        why_kept,
        ..PreparedFolder::new(&folder, &inputs, &verdict, route, obstacle)
    };
    show(prepared, &inputs, &verdict, context)
}

/// Prepares a Compose project whose nodes cannot get their files yet: before its upgrade, their ids may be unknown, and during
/// it, their versions differ. Returns the `error` of those files if there is nothing to upgrade.
async fn prepare_only_upgrade(
    mut folder: Folder,
    values: OptionValues,
    zookeeper: Option<ZooKeeperData>,
    error: CliError,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let inputs = FolderOptions::from_values(&values)?.inputs.read_rest(Vec::new(), zookeeper, context).await;
    let Ok(inputs) = inputs else { return Err(error) };
    let route = inputs.route();
    if route.upgrade.is_none() {
        return Err(error);
    }
    let verdict = inputs.verdict();
    let obstacle = Obstacle::of(&inputs, &verdict, &route, None).ok_or(error)?;

    folder.stored.options = values;
    if folder.node_files().next().is_none() {
        store_sources_and_brokers(&mut folder, &inputs, &route, context);
    }
    write_upgrade(&mut folder, &inputs, &route, context)?;
    show(PreparedFolder::new(&folder, &inputs, &verdict, route, Some(obstacle)), &inputs, &verdict, context)
}

/// Stores the options in the folder, with the changes that later runs need.
fn store_options(
    folder: &mut Folder,
    values: OptionValues,
    files: &Files,
    context: &mut Context,
) -> Result<(), CliError> {
    folder.stored.options = values;
    if files.is_proposed {
        context.note("kr has proposed these controllers; choose others with --voters");
        folder.stored.options.remove(Input::Voters);
    }

    // Later runs must not propose other controllers for the same brokers, nor take invented hosts for given ones.
    if files.is_proposed && !files.has_invented_hosts {
        folder.stored.options.set(Input::Voters, Some(&config::list(&files.voters)));
        folder.stored.voters_proposed_from = Some(folder.stored.sources.len());
    }
    use_copy_of_zk_config(folder, files);
    folder.save().map_err(folder_error)
}

/// Returns the ids of the brokers whose running settings were read.
fn compared_brokers(inputs: &Inputs) -> Vec<i32> {
    let running = inputs.nodes.iter().filter(|node| node.running.is_some());
    running.filter_map(|node| Some(node.id?.0)).collect()
}

/// Shows a prepared folder with its notes, and returns the exit code.
fn show(
    prepared: PreparedFolder,
    inputs: &Inputs,
    verdict: &Verdict,
    context: &mut Context,
) -> Result<Exit, CliError> {
    // The verdict itself names a missing fact.
    if prepared.verdict != Readiness::Unknown {
        note_assumptions(inputs, context);
    }

    let mut question =
        Question::new(inputs, verdict, prepared.route.clone(), &OptionValues::default(), context);
    question.obstacle = prepared.obstacle;
    let mut answer = question.answer();
    answer.facts.extend(prepared.facts());
    if let Some(upgrade) = &prepared.route.upgrade {
        answer.next = Some(upgrade_step(Path::new(&prepared.folder), upgrade));
    }
    let is_ready = prepared.verdict == Readiness::Ready;
    if is_ready && !prepared.has_begun {
        answer.remarks.push(sentence(prepared.deployment.coverage()));
    }

    let exit = context.show_answer(&Report::of(vec![prepared]), &answer)?;
    Ok(if is_ready { exit } else { Exit::CONDITION })
}

/// Returns the existing folder or a new one. With `--sample`, it copies the sample into it.
fn open_folder(path: &Path, args: &PrepareArgs, context: &mut Context) -> Result<Folder, CliError> {
    context.ui.migration_folder = Some(path.to_owned());
    let mut folder = Folder::open(path)
        .map_err(folder_error)?
        .unwrap_or_else(|| Folder { path: path.to_owned(), stored: Default::default() });
    if args.sample || folder.stored.is_sample {
        sample::select(args.inputs.folder.typed.names(), context)?;
    }
    if args.sample {
        copy_sample(&mut folder)?;
    }
    Ok(folder)
}

/// Returns the typed options, completed by the stored ones.
fn with_stored_options(folder: &mut Folder, mut typed: OptionValues) -> OptionValues {
    if typed.has(Input::Voters) {
        folder.stored.voters_proposed_from = None;
    }

    let is_migrated =
        |path: &String| open_node(Path::new(path)).is_ok_and(|node| node.is_kraft() && node.is_broker());
    if typed.get(Input::ZkConfig).iter().any(is_migrated) && folder.stored.options.has(Input::ZkConfig) {
        typed.remove(Input::ZkConfig);
    }
    folder.stored.options.overridden_by(&typed)
}

/// Replaces a broker's file in `--zk-config` by the one for its rollback, which keeps the settings for ZooKeeper.
fn use_copy_of_zk_config(folder: &mut Folder, files: &Files) {
    let given =
        folder.stored.options.get(Input::ZkConfig).first().and_then(|path| open_node(Path::new(path)).ok());
    let id =
        given.filter(|node| folder.stored.sources.contains_key(&node.name)).and_then(|node| node.node_id());
    let copy = files.files.iter().find(|file| file.stage == Stage::Rollback && Some(file.id) == id);
    let path = copy.map(|file| folder.absolute().join(file.path()).display().to_string());
    folder.stored.options.set(Input::ZkConfig, path.as_deref());
}

/// Writes the final Compose file or the example services, and removes those of an earlier layout.
fn write_services(folder: &mut Folder, planner: &Planner<'_>, context: &mut Context) -> Result<(), CliError> {
    let names = folder.stored.files.keys();
    let mut unused: Vec<String> = names.filter(|name| name.starts_with(SERVICES)).cloned().collect();
    let cluster = planner.cluster(None);
    if let Some(project) = &cluster.access.compose {
        let directory = folder.absolute();
        let file = project.final_file(&directory).map_err(unreadable_env_file)?;
        folder.write(FINAL_FILE, file.text.as_bytes()).map_err(folder_error)?;
        for edit in &file.unreported_edits {
            context.warning(format!("after the migration, {FINAL_FILE} needs an edit by hand: {edit}"));
        }
        return unused.iter().try_for_each(|name| folder.retire(name)).map_err(folder_error);
    }

    for (name, content) in controller_services(&cluster) {
        let path = format!("{SERVICES}/{name}");
        unused.retain(|other| *other != path);
        folder.write(&path, content.as_bytes()).map_err(folder_error)?;
    }
    unused.iter().try_for_each(|name| folder.retire(name)).map_err(folder_error)
}

/// Writes the env files with the secrets that the Compose files refer to.
fn write_secrets(
    folder: &mut Folder,
    project: &ComposeProject,
    context: &mut Context,
) -> Result<(), CliError> {
    let files = project.secret_files(&folder.absolute()).map_err(unreadable_env_file)?;
    let names = folder.stored.files.keys();
    let unused: Vec<String> =
        names.filter(|name| name.ends_with(SECRETS_ENDING) && !files.contains_key(*name)).cloned().collect();
    // Your present file may still refer to those of an earlier run.
    if !folder.has_changed_nodes() {
        unused.iter().try_for_each(|name| folder.retire(name)).map_err(folder_error)?;
    }

    if !files.is_empty() {
        context.note(format!("your Compose file will need the secrets in *{SECRETS_ENDING}; keep these files, but not in version control"));
    }
    files.iter().try_for_each(|(name, content)| folder.write(name, content.as_bytes())).map_err(folder_error)
}

fn unreadable_env_file(error: std::io::Error) -> CliError {
    CliError::failed("cannot read the env files of the migration").caused_by(error)
}

/// Writes the script of the rollback, and stores the addresses that it uses.
fn write_rollback(folder: &mut Folder, planner: &Planner<'_>, model: Option<&Model>) -> Result<(), CliError> {
    let cluster = planner.cluster(model);
    let back: Runbook = rollback(&cluster, Stage::Kraft).expect("there is a way back from dual write");
    folder.write(ROLLBACK, text::script(&back).as_bytes()).map_err(folder_error)?;
    folder.stored.addresses = addresses(&back.variables);
    if let Some(project) = cluster.access.compose.as_ref().filter(|project| !project.address_map.is_empty()) {
        let rules = [folder.stored.options.get(Input::AddressMap), &[project.address_rules()]].concat();
        folder.stored.addresses.set(Input::AddressMap, Some(&rules.join(",")));
    }
    folder.save().map_err(folder_error)
}

/// Reads the inputs of the folder as other commands do, but does not read ZooKeeper again.
async fn read_stored_inputs(
    folder: &Folder,
    zookeeper: Option<ZooKeeperData>,
    context: &mut Context,
) -> Result<Inputs, CliError> {
    let resolved = folder::resolve(folder, &OptionValues::default(), Reach::AsPrepared, context)?;
    resolved.inputs.read_besides(zookeeper, context).await
}

/// Returns the options with which the scripts reach the nodes.
fn addresses(variables: &Variables) -> OptionValues {
    let Variables { zookeeper, controllers, brokers, access, .. } = variables;
    let mut options = OptionValues::default();
    for (input, value) in [
        (Input::ZooKeeper, Some(zookeeper)),
        (Input::Controllers, Some(controllers)),
        (Input::BootstrapServer, Some(brokers)),
        (Input::Context, access.brokers.context.as_ref()),
        (Input::ControllerConfig, access.controller_config.as_ref()),
        (Input::ZkConfig, access.zookeeper.config.as_ref()),
        (Input::PasswordEncoderSecret, access.encoder_secret.as_ref()),
    ] {
        options.set(input, value.map(String::as_str).filter(|value| !value.is_empty()));
    }
    options
}

/// Returns the files of the nodes, and the reason if those in the folder are kept. Until the migration begins, creates them from
/// the given properties and writes them. Afterwards, creates them from the folder's originals, and refuses another layout.
fn node_files(
    folder: &mut Folder,
    values: &OptionValues,
    options: &FolderOptions,
    model: Option<&Model>,
    context: &mut Context,
) -> Result<(Files, Option<&'static str>), CliError> {
    let InputArgs { source, target, properties, .. } = &options.inputs;
    let settings = target.settings(source, context)?;
    let jaas = properties.jaas_files(source.zookeeper.zk_jaas.as_deref())?;
    let mut config = options.layout.options(target, &settings, options.layout.voters.clone(), model, jaas);
    // An error here matters only if the migration has not begun.
    let sources = properties.read_originals(folder, context);

    // The files of the phases may have edits that an older file lacks.
    let outdated = model
        .zip(sources.as_ref().ok())
        .and_then(|(model, sources)| file_without_phase(model, sources, &folder.path));
    if let Some(file) = outdated {
        let error = CliError::new(Kind::Condition, format!("{} {}", file.subject, file.evidence));
        return Err(error.hint(file.fix.unwrap_or_default()));
    }

    let is_prepared = folder.node_files().next().is_some();
    let why_kept = if has_begun(sources.as_deref().unwrap_or_default(), model) {
        Some("the migration has begun")
    } else if !source.is_live() && folder.has_changed_nodes() {
        // Exports and copies of files may be older than the migration.
        Some("plan.sh has changed nodes, and only --zookeeper shows a rollback")
    } else {
        // After the clean-up, ZooKeeper looks as if all brokers were stopped.
        let has_no_brokers = source.is_live() && model.is_some_and(|model| model.brokers.is_empty());
        has_no_brokers.then_some("no broker is registered in ZooKeeper")
    };
    if let Some(why) = why_kept.filter(|_| is_prepared) {
        if let Some(name) = LAYOUT
            .into_iter()
            .find(|input| values.get(*input) != folder.stored.options.get(*input))
            .map(Input::name)
        {
            let error = CliError::new(Kind::Condition, format!("cannot change --{name}: {why}"));
            return Err(error.hint("leave the option out, or first roll all brokers back to ZooKeeper mode"));
        }
        let originals = of_stages(
            &folder.phase_files(open_node).map_err(folder_error)?,
            &[Stage::Rollback, Stage::Controllers],
        );
        let files = create_files(&originals, &config, &Mask::default())?;
        require_separate_nodes(&files, options, model)?;
        return Ok((files, Some(why)));
    }

    let sources = sources?;
    if folder.stored.voters_proposed_from.is_some_and(|count| count != sources.len()) {
        config.controllers.clear();
    }
    let files = create_files(&sources, &config, &Mask::default())?;
    require_separate_nodes(&files, options, model)?;
    write_node_files(folder, &files)?;
    let is_compose = Deployment::from_nodes(&sources) == Deployment::Compose;
    let project = ComposeProject::new(&sources, &files, model).filter(|_| is_compose);
    write_compose_files(folder, project.as_ref(), context)?;
    folder.stored.sources = fingerprints(&sources);
    Ok((files, None))
}

/// Returns an error if a controller would share its file or its service with the broker on its host.
fn require_separate_nodes(
    files: &Files,
    options: &FolderOptions,
    model: Option<&Model>,
) -> Result<(), CliError> {
    let cluster = Cluster {
        files,
        directory: "",
        model,
        blockers: &[],
        has_old_names: false,
        restart_seconds: None,
        access: &Access { machines: options.machines.machines(), ..Access::default() },
    };
    let hint =
        "give the controllers their own file and service, with --controller-file and --controller-service";
    cluster.shared_by_two_nodes().map_or(Ok(()), |conflict| Err(CliError::usage(conflict).hint(hint)))
}

fn write_node_files(folder: &mut Folder, files: &Files) -> Result<(), CliError> {
    let mut unused: Vec<String> = folder.node_files().map(|(_, name)| name.clone()).collect();
    for (path, content) in contents(files) {
        unused.retain(|name| Path::new(name) != path);
        folder.write(&path.display().to_string(), &content).map_err(folder_error)?;
    }
    unused.iter().try_for_each(|name| folder.retire(name)).map_err(folder_error)
}

/// Writes the Compose file of each phase. Without a project, removes the Compose files of an earlier run.
fn write_compose_files(
    folder: &mut Folder,
    project: Option<&ComposeProject>,
    context: &mut Context,
) -> Result<(), CliError> {
    folder.stored.applied.clear();
    if let Some(project) = project {
        write_secrets(folder, project, context)?;
        for stage in Stage::ALL {
            let name = phase_file_path(stage);
            let file = project.phase_file(stage, &folder.absolute()).map_err(unreadable_env_file)?;
            folder.write(&name, file.text.as_bytes()).map_err(folder_error)?;
            for edit in &file.manual_edits {
                context.warning(format!("before the migration, {name} needs an edit by hand: {edit}"));
            }
        }
        // The original in the folder now has the edits of this version.
        write_copy(folder, &project.document.path)?;
        folder.record_applied_files().map_err(folder_error)?;
    } else if folder.has_compose_files() {
        Stage::ALL
            .into_iter()
            .try_for_each(|stage| folder.retire(&phase_file_path(stage)))
            .map_err(folder_error)?;
        folder.retire(FINAL_FILE).map_err(folder_error)?;
    }
    Ok(())
}

/// Records the id of the cluster. Returns an error if the folder belongs to another one.
fn require_same_cluster(folder: &mut Folder, model: Option<&Model>) -> Result<(), CliError> {
    folder.require_cluster(model).map_err(folder_error)?;
    let id = model.and_then(|model| model.cluster_id.clone()?.ok());
    folder.stored.cluster_id = id.or(folder.stored.cluster_id.take());
    Ok(())
}
