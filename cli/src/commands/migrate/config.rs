//! `kr migrate config`: creates the `server.properties` of every node for each phase of a migration.

use std::fs;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{self, Facts, TEMPORARY_LOG, Verdict};
use kr_migrate::config::{self, ConfigError, ConfigOptions, File, Files, JaasFiles, Stage, Voter, files};
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::secrets::Mask;
use kr_migrate::timeline::Step;

use super::properties::PropertiesArgs;
use super::sample;
use super::source::{SourceArgs, TargetArgs};
use crate::commands::prelude::*;
use crate::config::secrets::write_private;

declare!("migrate config", selects: Cluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate config --properties 'brokers/*/server.properties'
  kr migrate config --properties b1.properties b2.properties b3.properties --out migration
  kr migrate config --properties 'brokers/*' --voters 3001@c1:9093,3002@c2:9093,3003@c3:9093 --out migration
  kr migrate config --properties compose.yaml --zookeeper localhost:2181 --out migration

The new directory contains the files with which nodes reach each phase:
  B-controllers/controller-ID.properties   controller, ready for the migration; format its storage first
  C-brokers/broker-ID.properties           broker in migration mode; restarting the last one starts the copy
  F-dual-write/broker-ID.properties        broker in KRaft mode
  G-final/controller-ID.properties         controller without ZooKeeper: no way back after this phase
  A-zookeeper/broker-ID.properties         broker back in ZooKeeper mode; from F-dual-write, go through C-brokers first

Specify ZooKeeper, so that the files get the dynamic configs that KRaft needs at startup. A controller is derived from the
broker on its host, unless --properties includes a file for it. The files contain secrets and are readable only by you.
Blockers that `kr migrate check` finds in them are shown as warnings. A node that is configured by KAFKA_* variables also
gets an env file, such as broker-ID.env.";

/// Arguments of `kr migrate config`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group = super::zookeeper::connection_options())]
pub struct ConfigArgs {
    #[command(flatten)]
    properties: PropertiesArgs,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    layout: ControllerLayoutArgs,
    /// Write the files to this new directory [default: only show them]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// Layout of the new controllers.
#[derive(Debug, Args)]
pub struct ControllerLayoutArgs {
    /// Controllers as ID@HOST:PORT, separated by commas [default: a proposal]
    #[arg(long, value_name = "VOTERS", value_delimiter = ',', add = Names::FreeText)]
    pub(super) voters: Vec<Voter>,
    /// Directory of the controllers' metadata log; {id} is replaced by the node id [default: next to the broker's]
    #[arg(long, value_name = "DIR", value_parser = absolute_directory, add = Names::Paths)]
    controller_dir: Option<String>,
}

/// Parses a directory of another machine. A relative one would depend on where Kafka is started.
fn absolute_directory(text: &str) -> Result<String, &'static str> {
    let has_drive = text.get(1..2) == Some(":");
    if text.starts_with('/') || has_drive { Ok(text.to_owned()) } else { Err("use an absolute path") }
}

impl ControllerLayoutArgs {
    /// Returns the input for the new files besides the existing ones.
    pub(super) fn options<'a>(
        &self,
        target: &TargetArgs,
        settings: &Settings,
        controllers: Vec<Voter>,
        model: Option<&'a Model>,
        jaas: JaasFiles,
    ) -> ConfigOptions<'a> {
        ConfigOptions {
            controllers,
            directory: self.controller_dir.clone(),
            version: target.name().to_owned(),
            model,
            password_secret: settings.password_secret.clone(),
            jaas,
        }
    }
}

/// A changed setting.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ChangedSetting {
    pub(super) key: String,
    /// Old value; null if the key is new. Secrets are replaced by fingerprints, which are equal for equal secrets.
    before: Option<String>,
    /// New value; null if the key was removed.
    after: Option<String>,
    pub(super) why: &'static str,
}

impl ChangedSetting {
    pub(super) fn of(change: &config::Change, mask: &Mask) -> Self {
        let shown =
            |value: &Option<String>| value.as_ref().map(|value| mask.value(&change.key, value).into_owned());
        Self {
            key: change.key.clone(),
            before: shown(&change.before),
            after: shown(&change.after),
            why: change.why,
        }
    }
}

/// A node's settings for a phase.
#[derive(Debug, Serialize, JsonSchema)]
struct GeneratedConfig {
    /// Path below the new directory.
    file: String,
    /// Phase that the node reaches with the file.
    phase: Stage,
    /// The node's id.
    node: i32,
    /// Source file.
    from: String,
    changes: Vec<ChangedSetting>,
    /// Unified diff; secrets are masked.
    diff: String,
}

impl GeneratedConfig {
    fn of(file: &File, mask: &Mask) -> Self {
        Self {
            file: file.path(),
            phase: file.stage,
            node: file.id,
            from: file.base.clone(),
            changes: file.changes.iter().map(|change| ChangedSetting::of(change, mask)).collect(),
            diff: file.diff.clone(),
        }
    }
}

/// Returns the title of a phase.
fn title(stage: Stage) -> &'static str {
    match stage {
        Stage::Controllers => "B controllers: controllers, ready for the migration",
        Stage::Migrate => "C brokers: brokers in migration mode",
        Stage::Kraft => "F dual-write: brokers in KRaft mode",
        Stage::Finalize => "G final: controllers without ZooKeeper, no way back after this phase",
        Stage::Rollback => "A zookeeper: brokers back in ZooKeeper mode, for a rollback",
    }
}

impl Item for GeneratedConfig {
    const KIND: &'static str = "kr.migrate.config/v2";

    fn write(items: &[Self], page: &mut Page) {
        for stage in Stage::ALL {
            let of_stage = || items.iter().filter(|made| made.phase == stage);
            if of_stage().next().is_none() {
                continue;
            }
            page.heading(title(stage));
            let mut reasons: Vec<(&str, &str)> = Vec::new();
            for change in of_stage().flat_map(|made| &made.changes) {
                if !reasons.iter().any(|(key, _)| *key == change.key) {
                    reasons.push((&change.key, change.why));
                }
            }
            let table = Table::of_items(
                &reasons,
                &[("CHANGED", |(key, _)| Cell::text(key)), ("WHY", |(_, why)| Cell::text(why))],
            );
            page.table_or(&table, "no changes");
            for made in of_stage().filter(|made| !made.diff.is_empty()) {
                page.gap();
                made.diff.lines().for_each(|line| page.line(line));
            }
        }
    }

    fn name(&self) -> String {
        self.file.clone()
    }
}

published!(GeneratedConfig, "migrate config");

/// Runs `kr migrate config`: creates and shows the files, warns of problems in them, and writes them with `--out`.
pub async fn run(args: &ConfigArgs, context: &mut Context) -> Result<Exit, CliError> {
    let source = if args.source.has_tree() { Some(args.source.tree(context).await?) } else { None };
    let model = source.as_ref().map(|source| Model::read(&source.tree));
    let mask = Mask::default();
    let settings = args.target.settings(&args.source, context)?;
    let jaas = args.properties.jaas_files(args.source.zookeeper.zk_jaas.as_deref())?;
    let options =
        args.layout.options(&args.target, &settings, args.layout.voters.clone(), model.as_ref(), jaas);

    let generated = create_files(&args.properties.read(context)?, &options, &mask)?;
    if let Some(directory) = &args.out {
        write_files(directory, &generated)?;
    }

    let rows = generated.files.iter().map(|file| GeneratedConfig::of(file, &mask)).collect();
    let exit = context.show(&Report::of(rows))?;
    if generated.is_proposed {
        let voters = config::list(&generated.voters);
        context.status(format!("proposed controllers: {voters}; choose others with --voters"));
    }
    for missing in &generated.missing {
        context.warning(format!("add manually {missing}"));
    }

    let zookeeper = source.as_ref().map(|source| &source.tree).zip(model.as_ref());
    let facts =
        Facts { zookeeper, jaas: &options.jaas, ..Facts::new(&settings, Timestamp::now().as_millisecond()) };
    problems_in(&generated, &facts).iter().for_each(|problem| context.warning(problem));
    if model.is_none() {
        context.status(
            "dynamic configs were not read: specify ZooKeeper if brokers have dynamic listeners or secrets",
        );
    }

    match &args.out {
        Some(directory) => context.status(format!(
            "{} written to {}",
            counted(contents(&generated).count(), "file"),
            directory.display()
        )),
        None => context.status("no files were written; use --out DIR to write them"),
    }
    Ok(exit)
}

/// Describes the blockers in the new files, without those that the other facts have on their own, and a directory in which
/// the controllers would lose their log.
fn problems_in(made: &Files, facts: &Facts<'_>) -> Vec<String> {
    let problems = |verdict: Verdict| -> Vec<String> {
        let blockers = verdict
            .blockers(Step::Later)
            .map(|finding| ("the new files do not pass `kr migrate check`: ", finding));
        let directories =
            verdict.open().filter(|finding| finding.check.id == TEMPORARY_LOG).map(|finding| ("", finding));
        blockers
            .chain(directories)
            .map(|(start, finding)| format!("{start}{finding}; {}", finding.fix()))
            .collect()
    };
    let others = problems(Verdict::of(facts));
    let mut found =
        problems(Verdict::of_phases(facts, &made.phase_files(), &checks::all().collect::<Vec<_>>()));
    found.retain(|problem| !others.contains(problem));
    found
}

/// Creates the files of all phases, or returns an error with the preconditions.
pub(super) fn create_files(
    given: &[Properties],
    options: &ConfigOptions<'_>,
    mask: &Mask,
) -> Result<Files, CliError> {
    if given.is_empty() {
        return Err(CliError::usage("no settings to convert")
            .hint("specify the server.properties of every broker with --properties FILES")
            .hint(sample::HINT));
    }
    files(given, options, mask).map_err(|error| {
        let hint = hint_for_error(&error);
        CliError::failed("cannot create the files for the migration").caused_by(error).hint(hint)
    })
}

fn hint_for_error(error: &ConfigError) -> &'static str {
    match error {
        ConfigError::NoBroker => "specify the server.properties of every broker with --properties FILES",
        ConfigError::NoId(_) => {
            "copy broker.id from the broker's meta.properties into the file, or specify the ZooKeeper that the broker is registered in; \
            before you change a container, set log.dirs to the directory of that file, in a volume"
        }
        ConfigError::SameId(..) => "specify each broker's file only once",
        ConfigError::IsKraft(_) => {
            "use the file from before the migration: the files of all phases, including the rollback, are derived from it"
        }
        ConfigError::NoZooKeeper(_) => "use the files that the brokers run with now",
        ConfigError::TakenId(_) => "controllers need ids that no broker uses, such as 3001 and up",
        ConfigError::Versions(_) => "upgrade all brokers to the same version before the migration",
        ConfigError::Unresolved(..) => "write the value into a copy of the file, and specify the copy",
        ConfigError::SameAddress(_) => "choose another port for the controller with --voters",
        ConfigError::SameDirectory(..) => "use {id} in --controller-dir",
    }
}

/// Returns the relative path and the content of each file to write.
pub(super) fn contents(made: &Files) -> impl Iterator<Item = (PathBuf, Vec<u8>)> {
    made.files.iter().flat_map(|file| {
        let path = PathBuf::from(file.path());
        let variables =
            file.properties.env_file().map(|text| (path.with_extension("env"), text.into_bytes()));
        std::iter::once((path, file.properties.text())).chain(variables)
    })
}

/// Writes the files to a new or empty directory. Only their owner can read them, because they may contain passwords.
pub(super) fn write_files(directory: &Path, made: &Files) -> Result<(), CliError> {
    let failed = |path: &Path| {
        let message = format!("cannot write {}", path.display());
        move |error| CliError::failed(message).caused_by(error)
    };
    if fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(CliError::usage(format!("{} is not empty", directory.display()))
            .hint("specify a new directory: existing files are never overwritten"));
    }
    for (path, content) in contents(made) {
        let path = directory.join(path);
        let parent = path.parent().expect("every file is in the directory of its phase");
        fs::create_dir_all(parent).map_err(failed(parent))?;
        write_private(&path, content).map_err(failed(&path))?;
    }
    Ok(())
}
