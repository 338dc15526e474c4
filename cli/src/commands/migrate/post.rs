//! `kr migrate post`: lists the remaining tasks after a migration.

use jiff::Timestamp;
use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_migrate::checks::Facts;
use kr_migrate::config::Stage;
use kr_migrate::convert::Settings;
use kr_migrate::folder::of_stages;
use kr_migrate::model::Model;
use kr_migrate::prepared::Reach;
use kr_migrate::runbook::{CleanupStep, Route, left, old_data, without_image_settings};
use kr_migrate::source::kafka::{KafkaNode, Mode};

use super::evidence::EvidenceArgs;
use super::folder::FolderArg;
use super::inputs::InputArgs;
use super::metadata::MetadataArgs;
use super::nodes::request_nodes;
use super::properties::PropertiesArgs;
use super::route::note_route;
use super::source::SourceArgs;
use crate::commands::prelude::*;
use crate::output::severity::severity_cell;

declare!("migrate post", selects: Migration, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate post migration
  kr migrate post --properties 'nodes/*/server.properties' --metadata-dir /var/lib/kafka/__cluster_metadata-0
  kr migrate post --zk-data /var/lib/zookeeper --chroot /kafka
  kr migrate post --logs 'logs/server.log*' 'logs/kafka-request.log*'";

/// Arguments of `kr migrate post`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_arg("jaas", |arg| arg.hide(true)))]
pub struct PostArgs {
    #[command(flatten)]
    folder: FolderArg,
    /// Files of the last phase in the folder.
    #[arg(skip)]
    final_files: Vec<Properties>,
    /// Input files of the folder.
    #[arg(skip)]
    sources: Vec<Properties>,
    /// Places where the scripts of the folder have left data.
    #[arg(skip)]
    old_data: Vec<CleanupStep>,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    properties: PropertiesArgs,
    #[command(flatten)]
    metadata: MetadataArgs,
    #[command(flatten)]
    evidence: EvidenceArgs,
}

impl PostArgs {
    /// Like [`InputArgs::resolve_folder`].
    pub(super) fn resolve_folder(&mut self, context: &mut Context) -> Result<(), CliError> {
        let Some(options) = self.folder.resolve(Reach::Cluster, context)? else { return Ok(()) };
        let files = options
            .inputs
            .open_folder
            .iter()
            .flat_map(|open| of_stages(&open.files, &[Stage::Finalize, Stage::Kraft]));
        self.final_files = files.collect();
        self.sources = options.inputs.open_folder.iter().flat_map(|open| open.sources.clone()).collect();
        self.old_data =
            options.inputs.open_folder.iter().flat_map(|open| old_data(&open.folder.path)).collect();
        InputArgs { source: self.source, metadata: self.metadata, evidence: self.evidence, .. } =
            options.inputs;
        Ok(())
    }
}

impl Item for CleanupStep {
    const KIND: &'static str = "kr.migrate.post/v1";
    const COLUMNS: Columns<Self> = &[
        ("SEVERITY", |row| severity_cell(row.severity, Severity::name)),
        ("WHERE|SUBJECT", |row| Cell::text(&row.subject)),
        ("SEEN|EVIDENCE", |row| Cell::text(&row.evidence)),
        ("WHAT TO DO|FIX", |row| Cell::text(&row.fix)),
    ];
    const IF_EMPTY: &str = "nothing left to do";

    fn name(&self) -> String {
        self.subject.clone()
    }
}

published!(CleanupStep, "migrate post");

/// Combines the rows that differ only in their subject.
fn merged(rows: Vec<CleanupStep>) -> Vec<CleanupStep> {
    let mut merged: Vec<CleanupStep> = Vec::new();
    for row in rows {
        match merged.iter_mut().find(|other| (&other.evidence, &other.fix) == (&row.evidence, &row.fix)) {
            Some(other) => other.subject.extend([", ", &row.subject]),
            None => merged.push(row),
        }
    }
    merged
}

/// Runs `kr migrate post`: lists the remaining tasks, the most severe first. Exits with [`Exit::CONDITION`] for a blocker.
pub async fn run(args: &PostArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.properties.jaas_words().next().is_some() {
        return Err(CliError::usage("--jaas does not apply after the migration"));
    }

    let settings = Settings::default();
    let mut properties = args.properties.read(context)?;
    let evidence = args.evidence.read(context).await?;
    let nodes = request_nodes(context).await?;
    properties.extend(args.final_files.iter().map(|file| current_settings(file, &nodes)));

    let has_no_other_input =
        !args.metadata.is_given() && properties.is_empty() && evidence.is_empty() && nodes.is_empty();
    let needs_zookeeper = args.source.has_tree() || has_no_other_input;
    // The error is kept until the log shows whether ZooKeeper may already be shut down.
    let dump_result = if needs_zookeeper { Some(args.source.tree(context).await) } else { None };
    let log = args.metadata.read_if_given(context).await?;
    let is_over = Facts { metadata_log: log.as_ref(), ..Facts::new(&settings, 0) }.is_migration_over();
    let dump = match dump_result {
        Some(Ok(dump)) => Some(dump),
        Some(Err(error)) if is_over && error.kind == Kind::Unreachable => {
            context.note("ZooKeeper does not answer, so the data that remains in it is not listed");
            None
        }
        Some(Err(error)) => return Err(error),
        None => None,
    };

    let model = dump.as_ref().map(|dump| Model::read(&dump.tree));
    let facts = Facts {
        zookeeper: dump.as_ref().map(|dump| &dump.tree).zip(model.as_ref()),
        metadata_log: log.as_ref(),
        properties: &properties,
        sources: &args.sources,
        nodes: &nodes,
        ..evidence.facts(&settings, Timestamp::now().as_millisecond())
    };
    show_remaining_tasks(&facts, &args.old_data, context)
}

/// Returns the settings with which a broker runs if they are known, and otherwise its file in the folder. After the
/// migration, the operator edits the files on the machines, and no longer those in the folder.
fn current_settings(folder_file: &Properties, nodes: &[KafkaNode]) -> Properties {
    let brokers = nodes.iter().filter(|node| node.mode() == Mode::Broker);
    let mut running_files = brokers.filter_map(|node| Some(&node.running.as_ref()?.file));
    match running_files.find(|file| file.node_id() == folder_file.node_id()) {
        Some(running) => without_image_settings(running, folder_file),
        None => folder_file.clone(),
    }
}

/// Shows the remaining tasks. Unless one is a blocker, also notes the route to Kafka 4.
fn show_remaining_tasks(
    facts: &Facts<'_>,
    old_data: &[CleanupStep],
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut rows = left(facts);
    rows.extend_from_slice(old_data);
    if context.view.format.is_for_people() {
        rows = merged(rows);
    }
    rows.sort_by_key(|row| std::cmp::Reverse(row.severity));

    let is_unfinished = rows.first().is_some_and(|row| row.severity == Severity::Blocker);
    let exit = context.show(&Report::of(rows))?;
    if !is_unfinished {
        note_route(&Route::of(facts), context);
    }
    Ok(if is_unfinished { Exit::CONDITION } else { exit })
}
