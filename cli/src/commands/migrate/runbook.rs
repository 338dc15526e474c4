//! Output of `kr migrate plan` and `kr migrate rollback plan`.

use std::fs;
use std::path::{Path, PathBuf};

use kr_kafka::properties::Properties;
use kr_migrate::config::{Files, Stage, Voter};
use kr_migrate::phase::Goal;
use kr_migrate::prepared::{PLAN, ROLLBACK};
use kr_migrate::runbook::{GuideLine, Runbook, Step, has_only_old_folders, playbook, text};
use kr_migrate::state::NODE_WAIT;
use kr_text::settings_file::SettingsFile;
use kr_text::shell::operand;

use super::config::ControllerLayoutArgs;
use super::machines::MachineArgs;
use super::metadata::MetadataArgs;
use super::properties::open_node;
use super::report::{self, Form};
use crate::commands::prelude::*;
use crate::output::answer::{Answer, Block, sentence};

/// Controllers and files of a runbook. Without `--voters`, the controllers of the files or of the running cluster are
/// used.
#[derive(Debug, Args)]
pub struct RunbookArgs {
    #[command(flatten)]
    pub(super) layout: ControllerLayoutArgs,
    /// Directory that `kr migrate config --out` wrote
    #[arg(long, value_name = "DIR", default_value = "migration", add = Names::Paths)]
    pub(super) files: String,
    /// Layout of the machines, which only a folder has.
    #[arg(skip)]
    pub(super) machines: MachineArgs,
}

/// Output options for a runbook.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Also write the runbook to a file: FILE.md as Markdown with all file changes, FILE.sh as a script,
    /// FILE.yml as a playbook for Ansible
    #[arg(long, value_name = "FILE", value_parser = report::parse(&[Form::Markdown, Form::Script, Form::Playbook]))]
    #[arg(add = Names::Paths)]
    report: Vec<report::Target>,
}

impl RunbookArgs {
    /// Returns true if the files were written by release 0.1, which numbered the folders.
    pub(super) fn has_old_names(&self) -> bool {
        has_only_old_folders(Path::new(&self.files))
    }

    fn folder(&self, stage: Stage) -> PathBuf {
        let name = if self.has_old_names() { stage.old_directory().to_owned() } else { stage.directory() };
        Path::new(&self.files).join(name)
    }

    /// Replaces the generated settings by those in the directory, which the script installs. They may have been edited,
    /// or written with other options.
    ///
    /// Returns an error if a file exists and cannot be read.
    pub(super) fn adopt_written(&self, files: &mut Files) -> Result<(), CliError> {
        for file in &mut files.files {
            let path = self.folder(file.stage).join(file.name());
            if path.exists() {
                let failed =
                    |error| CliError::failed("cannot read the files of the migration").caused_by(error);
                file.properties = open_node(&path).map_err(failed)?;
            }
        }
        Ok(())
    }

    /// Returns the specified controllers, or else those in the generated files, or else the running ones.
    ///
    /// Returns an error if the options for a connection are invalid. Unresponsive controllers are not an error.
    pub(super) async fn controllers(
        &self,
        metadata: &MetadataArgs,
        context: &mut Context,
    ) -> Result<Vec<Voter>, CliError> {
        if !self.layout.voters.is_empty() {
            return Ok(self.layout.voters.clone());
        }
        if let Some(voters) = self.voters_in_files() {
            return Ok(voters);
        }

        let Some(client) = metadata.client(context)? else { return Ok(Vec::new()) };
        let answer = tokio::time::timeout(client.patience(NODE_WAIT), client.describe_quorum()).await;
        let Ok(Ok(quorum)) = answer else { return Ok(Vec::new()) };
        let running = quorum.nodes.into_iter().filter_map(|node| {
            let (_, address) = node.listeners.into_iter().next()?;
            Some(Voter { id: node.id.0, host: address.host, port: address.port })
        });
        Ok(running.collect())
    }

    /// Returns the voters in the first generated file of a controller that lists some. A directory, file or voter that
    /// cannot be read is skipped.
    fn voters_in_files(&self) -> Option<Vec<Voter>> {
        for entry in fs::read_dir(self.folder(Stage::Controllers)).ok()?.flatten() {
            let Ok(file) = SettingsFile::read(&entry.path()).and_then(Properties::of_file) else { continue };
            let listed = file.list("controller.quorum.voters");
            let voters: Vec<Voter> = listed.into_iter().filter_map(|voter| voter.parse().ok()).collect();
            if !voters.is_empty() {
                return Some(voters);
            }
        }
        None
    }
}

/// Lets `--controller-config` stand alone, because a runbook is written before the controllers run.
pub(super) fn without_controllers(controller_config: clap::Arg) -> clap::Arg {
    controller_config.requires(clap::builder::Resettable::<clap::Id>::Reset)
}

impl Item for Step {
    const KIND: &'static str = "kr.migrate.plan/v2";

    fn write(items: &[Self], page: &mut Page) {
        let mut answer = Answer::new(TextStyle::Heading, "Steps");
        answer.blocks.extend(items.iter().map(|step| step_block(step, true)));
        answer.write(page);
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(Step, "migrate plan", "migrate rollback plan");

/// Circumstances in which a runbook is shown.
#[derive(Default)]
pub(super) struct Circumstances<'a> {
    /// Prepared folder, as the user has named it.
    pub(super) folder: Option<&'a Path>,
    /// Blockers and upgrades that come before the steps.
    pub(super) obstacles: Vec<Block>,
    /// Advice that replaces the command of the first step.
    pub(super) next: Option<String>,
}

/// Prints a runbook and writes the reports that were asked for.
pub(super) fn show(
    mut runbook: Runbook,
    mut circumstances: Circumstances<'_>,
    args: &ShowArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let name = runbook.script_name;
    let script = args.report.iter().find(|target| target.form == Form::Script);
    let way_to_script = match (circumstances.folder, script) {
        (Some(folder), _) if folder.join(name).exists() => None,
        (Some(folder), _) => Some(format!("run `kr migrate prepare {}`", operand(&folder.to_string_lossy()))),
        (None, Some(script)) => {
            runbook.use_script(&script.path.to_string_lossy());
            None
        }
        (None, None) => Some(format!("create this plan again with --report {name}")),
    };
    if let Some(advice) = way_to_script {
        runbook.cautions.push(format!("to get the script {name}, {advice}"));
        circumstances.next.get_or_insert(advice);
    }

    for target in &args.report {
        target.write(&match target.form {
            Form::Script => text::script(&runbook),
            Form::Playbook => playbook(&runbook),
            _ => text::markdown(&runbook),
        })?;
    }

    // Reports keep the absolute path, because they are read in other directories.
    if let Some(folder) = circumstances.folder {
        runbook.use_folder(&folder.to_string_lossy());
    }
    let mut answer = runbook_answer(&runbook, circumstances, context.wants_details());
    if args.report.is_empty() {
        answer
            .remarks
            .push("For a checklist with the changes of every file, add --report plan.md.".to_owned());
    }

    let exit = context.show_answer(&Report::of(runbook.steps), &answer)?;
    if !context.wants_answer() {
        for note in runbook.cautions.iter().chain(&runbook.notes) {
            context.note(note);
        }
    }
    Ok(exit)
}

fn runbook_answer(runbook: &Runbook, circumstances: Circumstances<'_>, is_detailed: bool) -> Answer {
    let mut answer = if runbook.steps.iter().all(|step| step.blockers.is_empty()) {
        Answer::new(TextStyle::Heading, runbook.summary())
    } else {
        Answer::new(TextStyle::Bad, format!("NOT READY. After these problems: {}", runbook.summary()))
    };

    answer.blocks = circumstances.obstacles;
    if let Some((first, others)) = runbook.cautions.split_first() {
        let mut block = Block::new("Note", TextStyle::Warning, &sentence(first), None);
        others.iter().for_each(|caution| block.push_sentence(caution));
        answer.blocks.push(block);
    }
    answer.blocks.extend(runbook.steps.iter().map(|step| step_block(step, is_detailed)));

    answer.remarks.extend(runbook.notes.iter().map(|note| sentence(note)));
    let first_command = runbook.steps.first().map(|step| format!("`{}`", step.command()));
    answer.next = circumstances.next.or(first_command);
    answer
}

fn step_block(step: &Step, is_detailed: bool) -> Block {
    let mut block = Block::new(step.position(), TextStyle::Heading, &step.heading(), None);
    if is_detailed {
        step.blockers.iter().for_each(|blocker| block.push_field("Blocked", blocker));
    } else if !step.blockers.is_empty() {
        block.push_field("Blocked", "solve the problems above first");
    }

    for line in step.guide_lines(is_detailed) {
        match line {
            GuideLine::Fact(name, message) | GuideLine::Task(name, message) => {
                block.push_field(name, &message)
            }
            GuideLine::Command(command) => block.push_command(command),
        }
    }
    block
}

/// Returns the advice to take a step with the scripts of a folder.
pub(super) fn script_step(folder: &Path, goal: Goal) -> String {
    let [plan, rollback] = [PLAN, ROLLBACK].map(|name| operand(&folder.join(name).to_string_lossy()));
    match goal {
        Goal::Controllers => format!("run `sh {plan} zookeeper`, then `sh {plan} controllers`"),
        Goal::Brokers | Goal::DualWrite | Goal::CleanUp => format!("run `sh {plan} {}`", goal.name()),
        Goal::Final => {
            format!("after some days without problems, run `sh {plan} final`: there is no way back")
        }
        Goal::BackToHybrid => format!("run `sh {rollback} 1`"),
        Goal::Handover => format!("run `sh {rollback} 2`"),
        Goal::BackToZooKeeper => format!("finish the rollback: run `sh {rollback} 3`"),
    }
}
