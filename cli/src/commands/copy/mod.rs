//! `kr copy`: copies topics between clusters and archives with [`kr_copy`]. [`source`] opens the side that is read.
//!
//! The context first selects the source and then the target, so that the safety rules and the journal are the target's.

mod source;

use std::path::{Path, PathBuf};

use kr_client::ProducerOptions;
use kr_client::safety::Operation;
use kr_copy::backup::{ArchiveCopy, ArchivePaths, find_previous};
use kr_copy::target::{ClusterCopy, NOT_CONFIRMED, TOPIC_PLACEHOLDER, TargetOptions};
use kr_copy::{Source, TopicCopy};
use kr_maps::CollectMap;
use kr_ops::observer::Observer;
use kr_ops::topic::partition_set::PartitionSet;
use kr_os::file::FileId;
use kr_records::rate::{Rate, parse_rate};

use crate::args::GlobalArgs;
use crate::change::resource_configs::pairs::{refuse_conflicts, topic_config};
use crate::commands::prelude::*;
use crate::context::cluster_identity::cluster_identity;
use crate::inputs::record_options::compression::Compression;
use crate::inputs::selection::topics::TopicSelection;

declare!("copy", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr copy orders payments --from old --to new --verify --yes
  kr copy orders --from prod --tail 1000 --no-groups
  kr copy orders --as orders-eu --where 'header(\"region\") == \"eu\"'
  kr copy --regex '.*' --to-archive backup.kra
  kr copy --from-archive backup.kra --list";

const SIDES: &str = "Details of the source and target";
const SELECTION: &str = "Selection";

/// Arguments of `kr copy`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CopyArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Cluster to read: a context, or HOST:PORT of a broker [default: the selected cluster]
    #[arg(long, value_name = "CONTEXT", add = Names::Contexts)]
    from: Option<String>,
    /// Cluster to write: a context, or HOST:PORT of a broker [default: the selected cluster]
    #[arg(long, value_name = "CONTEXT", add = Names::Contexts)]
    to: Option<String>,
    /// Read this archive, by default with all its topics; - is standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["from", "tail"])]
    from_archive: Option<PathBuf>,
    /// Write or continue this archive; - is standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ONLY_TO_CLUSTERS)]
    to_archive: Option<PathBuf>,
    /// Report gaps since this earlier archive, or `none` [default: with --verify, the newest one of the same series]
    #[arg(long, value_name = "FILE", requires = "to_archive", conflicts_with_all = ONLY_TO_CLUSTERS, help_heading = SIDES)]
    previous: Option<PathBuf>,
    /// Name of the target topic; {topic} stands for the name of the source
    #[arg(long = "as", value_name = "NAME", help_heading = SIDES)]
    #[arg(add = Names::FreeText)]
    name: Option<String>,
    /// Replicas per partition of new topics [default: as in the source, at most one per broker]
    #[arg(short = 'r', long, value_name = "N", value_parser = clap::value_parser!(i16).range(1..), help_heading = SIDES)]
    replication_factor: Option<i16>,
    /// Give new topics this config instead of the source's; may be repeated
    #[arg(short = 'C', long = "config-entry", value_name = "KEY=VALUE", value_parser = topic_config, help_heading = SIDES)]
    #[arg(add = Names::Pairs(&Names::TopicConfigs))]
    configs: Vec<(String, String)>,
    /// Also copy to topics that have other records
    #[arg(long, help_heading = SIDES)]
    append: bool,
    /// Compress the copies with this codec [default: as in the source]
    #[arg(short = 'z', long, value_name = "CODEC", value_enum, help_heading = SIDES)]
    compression: Option<Compression>,
    /// Allow other schema ids in keys, although producers then choose other partitions
    #[arg(long, conflicts_with_all = ["no_schemas", "to_archive"], help_heading = SIDES)]
    rewrite_keys: bool,
    /// Restore the intact part of a damaged or incomplete archive
    #[arg(long, requires = "from_archive", conflicts_with_all = ["from", "to_archive", "tail"], help_heading = SIDES)]
    salvage: bool,
    /// Leave out these topics; * matches any text; may be repeated
    #[arg(long = "exclude", value_name = "TOPIC", help_heading = SELECTION)]
    #[arg(add = Names::TOPICS)]
    excluded_topics: Vec<String>,
    /// Neither copy nor compare these configs; * matches any text; may be repeated
    #[arg(long = "exclude-config", value_name = "KEY", help_heading = SELECTION)]
    #[arg(add = Names::TopicConfigs)]
    excluded_configs: Vec<String>,
    /// Only copy these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS", help_heading = SELECTION)]
    partitions: Vec<PartitionSet>,
    /// Position to start at: an offset, -N for the last N of each partition, a TIME such as -1h, or FROM:UNTIL
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, help_heading = SELECTION)]
    #[arg(add = Names::Words(&["start", "end"]))]
    offset: Option<String>,
    /// Position to stop at: an offset or a TIME; the record there is not copied [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, help_heading = SELECTION)]
    until: Option<String>,
    /// Only copy the last N records of all partitions together, by timestamp
    #[arg(long, value_name = "N", conflicts_with_all = ["offset", "until"], help_heading = SELECTION)]
    tail: Option<usize>,
    /// Only copy records that match, such as `key == "a" && value.amount > 10`
    #[arg(long = "where", value_name = "EXPR", help_heading = SELECTION)]
    condition: Option<String>,
    /// Only copy the offsets of this group; may be repeated [default: all groups, but none within one cluster]
    #[arg(short = 'g', long = "group", value_name = "GROUP", help_heading = SELECTION)]
    #[arg(add = Names::GROUPS)]
    groups: Vec<String>,
    /// Copy the offsets of all groups, also within one cluster
    #[arg(long, conflicts_with = "groups", help_heading = SELECTION)]
    all_groups: bool,
    /// Copy no offsets of groups
    #[arg(long, conflicts_with_all = ["groups", "all_groups"], help_heading = SELECTION)]
    no_groups: bool,
    /// Copy no schemas, and leave the schema ids in the records as they are
    #[arg(long, help_heading = SELECTION)]
    no_schemas: bool,
    /// Check the archive and list its topics, without a cluster
    #[arg(long, requires = "from_archive", conflicts_with_all = NOT_FOR_LISTS)]
    list: bool,
    /// Compare both sides afterwards, and exit with 3 if something is lost; with --dry-run, only compare
    #[arg(long)]
    verify: bool,
    /// Also exit with 3 for differences without a loss, as before a cut-over
    #[arg(long, requires = "verify")]
    strict: bool,
    /// Maximum rate of reading per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    rate: Option<Rate>,
    /// Directory of the cache with which a copy continues quickly [default: ~/.local/state/kr/copies]
    #[arg(long, value_name = "DIR")]
    progress_dir: Option<PathBuf>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Options that conflict with an archive as the target.
const ONLY_TO_CLUSTERS: [&str; 7] =
    ["to", "from_archive", "name", "replication_factor", "configs", "append", "progress_dir"];

/// Options that have no effect on the list of an archive.
const NOT_FOR_LISTS: [&str; 18] = [
    "from",
    "to",
    "to_archive",
    "name",
    "replication_factor",
    "configs",
    "append",
    "compression",
    "rewrite_keys",
    "excluded_configs",
    "offset",
    "until",
    "tail",
    "condition",
    "verify",
    "strict",
    "rate",
    "progress_dir",
];

impl Item for TopicCopy {
    const KIND: &'static str = "kr.copy/v1";

    const COLUMNS: Columns<Self> = &[
        ("SOURCE", |row| Cell::text(&row.source)),
        ("TARGET", |row| Cell::text(&row.target)),
        ("PARTITIONS", |row| Cell::number(row.partitions)),
        ("RECORDS", |row| Cell::number(row.records)),
        ("SIZE", |row| Cell::maybe(row.bytes.map(kr_text::size::human_bytes))),
        ("GROUPS", |row| Cell::number(row.offsets.chunk_by(|a, b| a.group == b.group).count())),
        ("VERIFIED", |row| Cell::maybe(row.verified)),
        ("OUTCOME", |row| match (row.created, row.records) {
            _ if row.is_listed && row.deleted_in_source => Cell::text("stored, deleted in the source"),
            _ if row.is_listed => Cell::text("stored"),
            (true, _) => Cell::done("created"),
            (false, 0) if row.is_altered => Cell::done("changed"),
            (false, 0) => Cell::text("nothing new"),
            (false, _) => Cell::done("extended"),
        }),
    ];

    fn exceeds_review(&self) -> bool {
        true
    }
}
published!(TopicCopy, "copy");

/// Runs `kr copy`.
pub async fn run(args: &CopyArgs, context: &mut Context) -> Result<Exit, CliError> {
    refuse_conflicts(&args.configs)?;
    check_sides(args, context)?;
    let selected = context.global.clone();
    let source = source::open(args, context).await?;
    if args.list {
        let report = source.list(context);
        return show(args, report, context);
    }
    if let Some(path) = &args.to_archive {
        return to_archive(
            args,
            source,
            Some(path.as_path()).filter(|path| path.as_os_str() != "-"),
            context,
        )
        .await;
    }

    let source_cluster = match args.from_archive {
        Some(_) => source.contents.cluster_id.clone(),
        None => cluster_identity(&context.client().await?, &context.environment),
    };
    if args.from.is_some() || args.to.is_some() {
        let name = args.from.as_deref().unwrap_or("the source");
        let of_source = context.config.context_name().filter(|_| args.from_archive.is_none());
        let target = args.to.as_deref().map_or(selected, |to| GlobalArgs {
            bootstrap_option: Some("--to"),
            is_second_cluster: args.from_archive.is_none() && args.from.as_deref().or(of_source) != Some(to),
            ..context.options_for(to, of_source)
        });
        context
            .switch_cluster(target, name)
            .map_err(|error| error.hint("--to names the target cluster, and --as the target topic"))?;
    }
    to_cluster(args, source, source_cluster, context).await
}

/// Rejects a command line without a target, options that would have no effect, and those that conflict with an archive on
/// standard output.
fn check_sides(args: &CopyArgs, context: &Context) -> Result<(), CliError> {
    let has_source = args.from.is_some() || args.from_archive.is_some();
    let has_target = args.to.is_some() || args.to_archive.is_some();
    if !has_source && !has_target && args.name.is_none() {
        return Err(CliError::usage(
            "specify a target with --to, --to-archive or --as, or a source with --from",
        ));
    }
    if has_source && has_target && context.global.selects_cluster() {
        return Err(CliError::usage(
            "-b, -c, -X and the other connection options have no effect if both a source and a target are specified",
        )
        .hint("leave out --from or --to to use these options for that cluster, or store them in its context"));
    }

    match args.to_archive.as_deref() {
        Some(path) if path.as_os_str() == "-" => check_archive_on_stdout(args, context),
        Some(path) if is_stdout(path) => Err(CliError::usage(format!(
            "{} is also the standard output, so the report would damage the archive",
            path.display()
        ))
        .hint("use `--to-archive -`, or redirect the output to another file")),
        Some(path)
            if args.verify
                && !args.change.dry_run
                && path.metadata().is_ok_and(|it| !it.is_file() && !it.is_dir()) =>
        {
            Err(CliError::usage("--verify needs an archive in a file").hint("use --to-archive FILE"))
        }
        _ => Ok(()),
    }
}

/// Returns true if a path leads to the standard output, and that is not discarded.
fn is_stdout(path: &Path) -> bool {
    let stdout = kr_os::terminal::unbuffered_stdout().and_then(|file| FileId::from_file(&file));
    let is_same =
        |path: &Path| FileId::from_path(path).is_ok_and(|id| stdout.as_ref().is_ok_and(|own| *own == id));
    is_same(path) && !is_same(Path::new("/dev/null"))
}

/// Rejects what conflicts with an archive on standard output.
fn check_archive_on_stdout(args: &CopyArgs, context: &Context) -> Result<(), CliError> {
    let conflict = |problem: &str| Err(CliError::usage(problem).hint("use --to-archive FILE"));
    if args.verify {
        return conflict("--verify needs an archive in a file");
    }

    // A dry run writes no archive.
    if args.change.dry_run {
        return Ok(());
    }
    if context.io.stdout_is_terminal {
        return conflict("an archive is not written to a terminal");
    }
    if context.view.format != crate::output::Format::default() {
        return conflict("-o does not work with an archive on standard output");
    }
    Ok(())
}

/// Plans the copy to the selected cluster, runs it after review and confirmation, and verifies it if requested.
async fn to_cluster(
    args: &CopyArgs,
    source: Source,
    source_cluster: Option<String>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let name = args.name.clone().unwrap_or_else(|| TOPIC_PLACEHOLDER.to_owned());
    if source.contents.topics.len() > 1 && !name.contains(TOPIC_PLACEHOLDER) {
        return Err(CliError::usage("--as gives several topics the same name")
            .hint("use a pattern, such as --as 'copy.{topic}'"));
    }
    let default_dir = || Some(context.environment.state_dir()?.join("copies"));
    let progress_dir = args.progress_dir.clone().or_else(default_dir).ok_or_else(|| {
        CliError::usage("cannot save the progress of the copy: there is no home directory")
            .hint("use --progress-dir DIR")
    })?;

    let client = context.client_to_change().await?;
    let registry = if args.no_schemas { None } else { context.registry()? };
    // Changes of existing topics and offsets are planned only if the user can confirm them.
    let allows = |operations: &[Operation]| can_confirm(args, operations, context);
    let options = TargetOptions {
        name,
        replication_factor: args.replication_factor,
        configs: args.configs.iter().cloned().collect_map(),
        appends: args.append,
        rewrites_keys: args.rewrite_keys,
        only_compares: args.verify && args.change.dry_run,
        follows_source: allows(&[Operation::TOPIC_ADD_PARTITIONS, Operation::TOPIC_CONFIG]),
        can_confirm: allows(&[]),
        has_yes: args.change.confirm.yes,
        has_group_option: args.all_groups || !args.groups.is_empty(),
        source_cluster,
        cluster: cluster_identity(&client, &context.environment),
        progress_dir,
        delivery_timeout: context.global.timeout.unwrap_or(ProducerOptions::default().delivery_timeout),
    };

    let mut copy = ClusterCopy::plan(source, (&client, registry), options, context).await?;
    let mut report = copy.report();
    if !report.items.is_empty() {
        context.change.interruption_hints = vec!["run the same command again to resume the copy".to_owned()];
        let reviewed = ChangeRun::review(context, copy.intent(), args.change).await?;
        reviewed
            .write_records(context, &mut report, async |context, report| {
                copy.run(context).await?;
                *report = copy.report();
                Ok(())
            })
            .await?;
        if args.verify {
            copy.verify(context).await?;
        }
    }
    show(args, copy.report(), context)
}

/// Returns true if changes that need a confirmation can get it. A run without one leaves them out, and copies the rest.
fn can_confirm(args: &CopyArgs, operations: &[Operation], context: &Context) -> bool {
    let has_yes = args.change.confirm.yes && !context.config.safety.protects(operations);
    has_yes || args.change.dry_run || context.io.is_interactive()
}

async fn to_archive(
    args: &CopyArgs,
    source: Source,
    path: Option<&Path>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let previous = match &args.previous {
        Some(named) if named.as_os_str() == "none" => None,
        Some(named) => Some(named.clone()),
        None if args.verify => {
            path.and_then(|path| find_previous(path, &source.contents, args.topics.is_pattern(), context))
        }
        None => None,
    };

    let paths = ArchivePaths { path, previous: previous.as_deref() };
    let mut copy = ArchiveCopy::plan(source, paths, context).await?;
    if !args.change.dry_run {
        let mut stdout = std::mem::replace(&mut context.io.stdout, Box::new(std::io::sink()));
        let written = copy.run(&mut stdout, context as &mut dyn Observer).await;
        // The report must not become part of the archive.
        context.io.stdout = if path.is_some() { stdout } else { Box::new(std::io::sink()) };
        written?;
    }
    if args.verify && !copy.report().items.is_empty() {
        copy.verify(context).await?;
    }
    let report = copy.report();
    if path.is_none() && !args.change.dry_run {
        let records = counted(report.items.iter().map(|topic| topic.records).sum::<u64>(), "record");
        context.status(format!("copied {records} of {}", counted(report.items.len(), "topic")));
    }
    show(args, report, context)
}

/// Prints the report. Losses give exit code 3, and groups that are held back give 6.
fn show(args: &CopyArgs, report: Report<TopicCopy>, context: &mut Context) -> Result<Exit, CliError> {
    let report = Report { applied: (!args.list).then_some(!args.change.dry_run), ..report };
    let exit = context.show(&report)?;

    let others: Vec<&Failure> =
        report.failures.iter().filter(|failure| failure.name != NOT_CONFIRMED).collect();
    Ok(if report.failures.is_empty() {
        exit
    } else if others.is_empty() {
        Exit::REFUSED
    } else if others.iter().all(|failure| failure.kind == Kind::Condition) {
        Exit::CONDITION
    } else {
        exit
    })
}
