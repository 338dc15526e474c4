//! Output of `kr migrate plan` and `kr migrate rollback plan`.

use std::fs;
use std::path::{Path, PathBuf};

use kr_kafka::properties::Properties;
use kr_migrate::config::{Files, Stage, Voter};
use kr_migrate::runbook::{Runbook, Step, has_only_old_folders, playbook, text};
use kr_migrate::state::NODE_WAIT;
use kr_text::settings_file::SettingsFile;

use super::config::ControllerLayoutArgs;
use super::machines::MachineArgs;
use super::metadata::MetadataArgs;
use super::properties::open_node;
use super::report::{self, Form};
use crate::commands::prelude::*;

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
    const KIND: &'static str = "kr.migrate.plan/v1";

    fn write(items: &[Self], page: &mut Page) {
        for row in items {
            let time = row.minutes.map_or(String::new(), |minutes| format!(" (estimate: {minutes} min)"));
            page.heading(&format!("{}: {}{time}", row.label, row.title));
            row.blockers.iter().for_each(|blocker| page.line(&format!("  ! {blocker}")));
            for action in &row.actions {
                match (&action.note, &action.command) {
                    (Some(note), _) => page.line(&format!("  - {note}")),
                    (None, command) => page.line(&format!("  $ {}", command.as_deref().unwrap_or_default())),
                }
            }
            row.signals.iter().for_each(|signal| page.line(&format!("  see: {signal}")));
            row.gate.iter().for_each(|command| page.line(&format!("  before the next step: $ {command}")));
            page.line(&format!("  rollback: {}", row.way_back));
        }
    }

    fn name(&self) -> String {
        self.step.clone()
    }
}

published!(Step, "migrate plan", "migrate rollback plan");

/// Prints a runbook and writes the reports that were asked for.
pub(super) fn show(runbook: &Runbook, args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    for target in &args.report {
        target.write(&match target.form {
            Form::Script => text::script(runbook),
            Form::Playbook => playbook(runbook),
            _ => text::markdown(runbook),
        })?;
    }
    let exit = context.show(&Report::of(runbook.steps.clone()))?;
    runbook.notes.iter().for_each(|note| context.note(&format!("note: {note}")));
    if args.report.is_empty() && context.view.format.is_for_people() {
        context.note(
            "hint: --report plan.md shows the changes of every file, --report plan.sh writes the commands as a script",
        );
    }
    Ok(exit)
}
