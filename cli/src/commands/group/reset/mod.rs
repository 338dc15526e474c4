//! `kr group reset`: sets committed offsets. It shows which records are read again or skipped in each partition, asks
//! for confirmation, commits the offsets and verifies them.
//!
//! [`kr_ops::group::reset::request`] plans the reset.

pub mod apply;
pub mod offset_change;
mod target;

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use kr_ops::group::reset::changes;
use kr_ops::group::reset::positions::{FileOffsets, GROUPS_NAMED, Target};
use kr_ops::group::reset::request::{GroupNaming, PlannedReset, ResetRequest};
use kr_ops::group::topics::TopicChoice;
use kr_records::log_position::{PositionError, check_offset};
use kr_text::duration::parse_duration;
use kr_text::list::first_few;
use kr_text::shell;

use super::offsets_file::OffsetsFile;
use super::select::{GroupSelection, with_topic_patterns};
use crate::commands::prelude::*;
use crate::inputs::files::read_text;
use crate::inputs::selection::names::GroupNames;
use crate::inputs::selection::patterns::{PartitionFilter, PatternArgs};
use crate::output::Incomplete;
use apply::PlannedOffsets;
use offset_change::ResetRow;

declare!("group reset" | "offset reset", selects: Cluster, needs: [Records], covers: Visible);
declare!("offset import", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group reset billing --topic orders --to earliest --dry-run
  kr group reset billing --topic orders:0,3 --to -1h
  kr group reset billing --all-topics --to +1 --yes
  kr group reset billing --to group:billing-old
  kr group reset --all-groups --topic orders --to 2026-01-31T12:00:00Z --wait-empty 5m";

const POSITION_NAMES: Names = Names::AnyOf(&[
    Names::Words(&["earliest", "latest", "current", "file:"]),
    Names::After("group:", &Names::GROUPS),
]);

/// Arguments of `kr group reset`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_args = with_topic_patterns)]
#[command(mut_arg("all_topics", |arg| arg.help("All topics in which the group has committed offsets, or all of group:OTHER or file:FILE")))]
pub struct ResetArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// New position: earliest, latest, current, OFFSET, +N or -N (relative to the committed offset), TIME, -DURATION,
    /// group:OTHER, file:FILE
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, add = POSITION_NAMES)]
    to: String,
    #[command(flatten)]
    topics: TopicArgs,
    /// Wait up to this long for the members of a group to leave
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait_empty: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
    /// True for `kr offset import`, which also restores deleted groups.
    #[arg(skip)]
    creates_groups: bool,
    /// Meaning of the topic names in `kr offset import`, whose groups are never patterns.
    #[arg(skip)]
    topic_patterns: Option<PatternArgs>,
}

const IMPORT_EXAMPLES: &str = "\
Examples:
  kr offset import offsets.csv billing --dry-run
  kr offset import all-groups.csv --topic orders";

/// Arguments of `kr offset import`, which is a reset to the offsets in a file.
#[derive(Debug, Args)]
#[command(after_help = IMPORT_EXAMPLES)]
pub struct ImportArgs {
    /// File with the offsets; `-` is standard input
    #[arg(value_name = "FILE", add = Names::Paths, add = Dash::AsTyped)]
    file: String,
    #[command(flatten)]
    names: GroupNames,
    #[command(flatten)]
    topics: PartitionFilter,
    /// Wait up to this long for the members of a group to leave
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait_empty: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ResetArgs {
    fn naming(&self, pick: &GroupSelection) -> GroupNaming {
        if pick.is_pattern() {
            GroupNaming::Pattern
        } else if self.creates_groups {
            GroupNaming::AnyName
        } else {
            GroupNaming::ExistingNames
        }
    }
}

impl From<ImportArgs> for ResetArgs {
    fn from(ImportArgs { file, names, topics, wait_empty, change }: ImportArgs) -> Self {
        let PartitionFilter { topics, patterns } = topics;
        let topics = TopicArgs { topics, all_topics: false };
        Self {
            pick: GroupSelection::of(names),
            to: format!("file:{file}"),
            topics,
            wait_empty,
            change,
            creates_groups: true,
            topic_patterns: Some(patterns),
        }
    }
}

/// Selection of partitions.
#[derive(Clone, Debug, Default, Args)]
pub struct TopicArgs {
    /// Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]")]
    #[arg(add = Names::TOPICS, add = Dash::PipedNames)]
    pub topics: Vec<String>,
    /// All topics in which the group has committed offsets
    #[arg(long, conflicts_with = "topics")]
    pub all_topics: bool,
}

/// Runs `kr group reset`.
pub async fn run(args: &ResetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let now = Timestamp::now();
    let target = parse_target(&args.to, now)?;
    let needs_topics = !matches!(target, Target::Group(_) | Target::File(_));
    if needs_topics && args.topics.topics.is_empty() && !args.topics.all_topics {
        return Err(CliError::usage("specify a topic")
            .hint("use --topic TOPIC[:PARTITIONS], or --all-topics for all topics with committed offsets"));
    }

    let (file, saved_types) = read_file(&target, context)?.map(|file| (file.offsets, file.types)).unzip();
    let (pick, patterns) = args.pick.share_patterns(&args.topics.topics);
    let patterns = args.topic_patterns.unwrap_or(patterns);
    let topics = selected_topics(&args.topics.topics, patterns, file.as_ref(), context).await?;
    let groups = selected_groups(args, &pick, file.as_ref(), context).await?;
    let preview = context.change.preview.clone();
    let request = ResetRequest {
        groups,
        naming: args.naming(&pick),
        target: &target,
        position: &args.to,
        file,
        saved_types: saved_types.unwrap_or_default(),
        topics: &topics,
        are_topics_matched: patterns.is_set(),
        all_topics: args.topics.all_topics,
        wait_empty: args.wait_empty,
        shown: preview.as_ref().and_then(|preview| preview.review.get()),
        now,
    };
    let PlannedReset { changes, failures, findings, gap } =
        request.plan(&context.client().await?, context).await?;

    check_position(&args.to, &target, &changes)?;
    if let Some(message) = gap {
        context.note_incomplete(Incomplete { subject: "groups".to_owned(), needs: None, message });
    }
    let planned =
        PlannedOffsets { action: "reset the offsets of", step: Change::SetOffsets, changes, findings };
    apply::run::<ResetRow>(context, planned, failures, &args.change).await
}

/// Returns the topics of `--topic`. With a file, a pattern selects among the topics in it.
async fn selected_topics(
    values: &[String],
    patterns: PatternArgs,
    file: Option<&FileOffsets>,
    context: &mut Context,
) -> Result<Vec<TopicChoice>, CliError> {
    match file {
        Some(file) => {
            patterns.choices_among(values, file.values().flatten().map(|(partition, _)| &*partition.topic))
        }
        None => patterns.choices(values, context).await,
    }
}

/// Returns the groups that the arguments select, or otherwise those in the file.
async fn selected_groups(
    args: &ResetArgs,
    pick: &GroupSelection,
    file: Option<&FileOffsets>,
    context: &mut Context,
) -> Result<Vec<String>, CliError> {
    let Some(file) = file else { return pick.read(context).await };
    if pick.names.is_empty() && !pick.is_many() {
        return groups_in_file(file, args);
    }

    let names = pick.read(context).await?;
    check_groups(file, &names, &args.to)?;
    note_unused_groups(file, &names, context);
    Ok(names)
}

/// Returns an error if `--to` is a number that is probably meant as a time. The form `offset:N` is explicit.
pub fn check_position(to: &str, target: &Target, changes: &[changes::GroupChange]) -> Result<(), CliError> {
    match *target {
        Target::Offset(offset) if !to.starts_with("offset:") => {
            let ends = changes.iter().flat_map(|change| &change.rows).map(|row| row.end);
            check_offset(offset, ends).map_err(|error| CliError::usage(format!("--to {error}")))
        }
        _ => Ok(()),
    }
}

/// Parses `--to`.
pub fn parse_target(text: &str, now: Timestamp) -> Result<Target, CliError> {
    target::parse(text, now).map_err(|error| match error {
        PositionError::Ambiguous(why) => CliError::usage(format!("--to {why}")),
        PositionError::Unknown(_) => CliError::usage(format!("--to {text} is not a position")).hint(
            "use earliest, latest, current, an offset, +N, -N, a time such as -1h, 2026-01-31 or @1700000000, group:OTHER or file:FILE",
        ),
    })
}

fn read_file(target: &Target, context: &mut Context) -> Result<Option<OffsetsFile>, CliError> {
    let Target::File(path) = target else { return Ok(None) };
    let text = read_text(&path.to_string_lossy(), context)
        .map_err(|error| error.hint("name the file before the group: `kr offset import FILE GROUP`"))?;
    let parsed = OffsetsFile::parse(&text).map_err(|error| {
        CliError::usage(format!("cannot use the offsets in {}", path.display())).caused_by(error)
    });
    parsed.map(Some)
}

/// Returns an error if the file contains only offsets of other groups.
fn check_groups(file: &FileOffsets, names: &[String], to: &str) -> Result<(), CliError> {
    let has = |name: &String| file.contains_key(&None) || file.contains_key(&Some(name.clone()));
    let Some(missing) = names.iter().find(|name| !has(name)) else { return Ok(()) };
    let others: Vec<&str> = file.keys().flatten().map(String::as_str).take(GROUPS_NAMED).collect();
    let name = if to == "file:-" { "standard input" } else { to.trim_start_matches("file:") };
    let message = format!("{name} has no offsets of group \"{missing}\"");
    Err(CliError::usage(message)
        .hint(format!("it contains those of {}", others.join(", ")))
        .hint("to give them to another group, export that group alone as CSV: `kr offset export GROUP`"))
}

/// Lists the groups whose offsets in the file are not used, because their names may differ in case.
fn note_unused_groups(file: &FileOffsets, names: &[String], context: &mut Context) {
    let names: BTreeSet<&String> = names.iter().collect();
    let unused = file.keys().flatten().filter(|name| !names.contains(name)).map(String::as_str);
    let unused: Vec<&str> = unused.collect();
    if !unused.is_empty() {
        let named = first_few(unused, GROUPS_NAMED);
        context.status(format!("the file also has offsets of other groups, which are not used: {named}"));
    }
}

/// Returns the groups in a file. Fails if an offset has none, because it may belong to any group.
fn groups_in_file(file: &FileOffsets, args: &ResetArgs) -> Result<Vec<String>, CliError> {
    if !file.contains_key(&None) {
        return Ok(file.keys().flatten().cloned().collect());
    }

    let line = match args.to.strip_prefix("file:") {
        Some("-") if args.creates_groups => "offset import - GROUP".to_owned(),
        Some(path) if args.creates_groups => format!("offset import {} GROUP", shell::operand(path)),
        _ => format!("group reset GROUP {}", shell::option("--to", &args.to)),
    };
    let dry_run = if args.change.dry_run { " --dry-run" } else { "" };
    let topics: String =
        args.topics.topics.iter().map(|topic| format!(" {}", shell::option("--topic", topic))).collect();
    Err(CliError::usage("specify a group: the file has offsets without one")
        .hint(format!("name the group that gets them: `kr {line}{topics}{dry_run}`")))
}
