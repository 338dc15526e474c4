//! `kr migrate post`: lists the remaining tasks after a migration.

use jiff::Timestamp;
use kr_collections::OrderBy as _;
use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_migrate::checks::Facts;
use kr_migrate::config::Stage;
use kr_migrate::convert::Settings;
use kr_migrate::folder::of_stages;
use kr_migrate::model::Model;
use kr_migrate::runbook::{CleanupStep, left};

use super::evidence::{Evidence, EvidenceArgs};
use super::folder::{FolderArg, Reach};
use super::inputs::InputArgs;
use super::metadata::MetadataArgs;
use super::nodes::request_nodes;
use super::properties::PropertiesArgs;
use super::source::SourceArgs;
use crate::commands::prelude::*;
use crate::severity::severity_cell;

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
        InputArgs { source: self.source, metadata: self.metadata, evidence: self.evidence, .. } =
            options.inputs;
        Ok(())
    }
}

impl Item for CleanupStep {
    const KIND: &'static str = "kr.migrate.post/v1";
    const COLUMNS: Columns<Self> = &[
        ("SEVERITY", |row| severity_cell(row.severity, Severity::name)),
        ("WHERE", |row| Cell::text(&row.subject)),
        ("SEEN", |row| Cell::text(&row.evidence)),
        ("WHAT TO DO", |row| Cell::text(&row.fix)),
    ];
    const IF_EMPTY: &str = "nothing left to do";

    fn name(&self) -> String {
        self.subject.clone()
    }
}

published!(CleanupStep, "migrate post");

/// Runs `kr migrate post`.
pub async fn run(args: &PostArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.properties.jaas_words().next().is_some() {
        return Err(CliError::usage("--jaas does not apply after the migration"));
    }
    let settings = Settings::default();
    let properties = [args.properties.read(context)?, args.final_files.clone()].concat();
    let evidence = Evidence::gather(&args.evidence, context).await?;
    let nodes = request_nodes(context).await?;
    let is_alone =
        !args.metadata.is_given() && properties.is_empty() && evidence.is_empty() && nodes.is_empty();
    let source =
        if args.source.has_tree() || is_alone { Some(args.source.tree(context).await?) } else { None };
    let log = args.metadata.read_if_given(context).await?;
    let model = source.as_ref().map(|source| Model::read(&source.tree));
    let facts = Facts {
        zookeeper: source.as_ref().map(|source| &source.tree).zip(model.as_ref()),
        metadata_log: log.as_ref(),
        properties: &properties,
        nodes: &nodes,
        ..evidence.facts(&settings, Timestamp::now().as_millisecond())
    };
    let mut rows = left(&facts);
    rows.order_by_key(|row| std::cmp::Reverse(row.severity));
    let is_unfinished = rows.first().is_some_and(|row| row.severity == Severity::Blocker);
    let exit = context.show(&Report::of(rows))?;
    Ok(if is_unfinished { Exit::CONDITION } else { exit })
}
