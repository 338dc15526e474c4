//! `kr group reset`: sets committed offsets. It shows which records are read again or skipped in each partition, asks
//! for confirmation, commits the offsets and verifies them.
//!
//! Groups with members are rejected, as by the coordinator, because members would overwrite the offsets. Positions are
//! converted to offsets before anything is committed ([`plan`]).

pub mod apply;
pub mod changes;
pub mod offset_change;
pub mod plan;
mod target;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{Offsets, TopicPartition};
use kr_records::log_position::{PositionError, check_offset};
use kr_text::duration::parse_duration;

use super::changeable::{self, ChangeableGroup};
use super::offsets_file::{self, FileOffsets};
use super::select::GroupSelection;
use super::topics::{self, TopicChoice};
use crate::commands::names::read_text;
use crate::commands::prelude::*;
use crate::spelling;
use apply::Words;
use changes::RequestedPositions;
use offset_change::ResetRow;
use plan::RequestedPosition;
use target::Target;

const EXAMPLES: &str = "\
Examples:
  kr group reset billing --topic orders --to earliest --dry-run
  kr group reset billing --topic orders:0,3 --to -1h
  kr group reset billing --all-topics --to +1 --yes
  kr group reset billing --to group:billing-old
  kr group export billing > offsets.csv; kr group reset billing --to file:offsets.csv
  kr group reset --all-groups --topic orders --to 2026-01-31T12:00:00Z --wait-empty 5m";

/// Arguments of `kr group reset`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ResetArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// New position: earliest, latest, current, OFFSET, +N or -N (relative to the committed offset), TIME, -DURATION,
    /// group:OTHER, file:FILE
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    to: String,
    #[command(flatten)]
    topics: TopicArgs,
    /// Wait up to this long for the members of a group to leave
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait_empty: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Maximum number of groups that a message lists.
const GROUPS_NAMED: usize = 5;

/// Selection of partitions.
#[derive(Clone, Debug, Default, Args)]
pub struct TopicArgs {
    /// Topic, or some of its partitions (orders:0,2-5); may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]", value_parser = topics::parse)]
    pub topics: Vec<TopicChoice>,
    /// All topics in which the group has committed offsets
    #[arg(long, conflicts_with = "topics")]
    pub all_topics: bool,
}

/// Source of the new positions.
enum Source {
    /// Position that applies to all partitions.
    Position(Target),
    /// Offsets of another group.
    Group(Offsets),
    /// Offsets in a file.
    File(FileOffsets),
}

impl Source {
    /// Returns an error if `--topic` selects nothing among the offsets to copy.
    fn check_choices(&self, choices: &[TopicChoice]) -> Result<(), CliError> {
        match self {
            Self::Position(_) => Ok(()),
            Self::Group(offsets) => topics::check_choices(choices, offsets.keys(), "the other group"),
            Self::File(file) => {
                topics::check_choices(choices, file.values().flat_map(BTreeMap::keys), "the file")
            }
        }
    }
}

/// Runs `kr group reset`.
pub async fn run(args: &ResetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let target = parse_target(&args.to)?;
    let needs_topics = !matches!(target, Target::Group(_) | Target::File(_));
    if needs_topics && args.topics.topics.is_empty() && !args.topics.all_topics {
        return Err(CliError::usage("specify a topic")
            .hint("use --topic TOPIC[:PARTITIONS], or --all-topics for all topics with committed offsets"));
    }
    let file = read_file(&target, context)?;
    let names = match named_in(file.as_ref()).filter(|_| args.pick.names.is_empty() && !args.pick.is_many()) {
        Some(names) => names,
        None => args.pick.read(context).await?,
    };
    if let Some(file) = &file {
        check_groups(file, &names, &args.to)?;
        note_unused_groups(file, &names, context);
    }
    let client = context.client().await?;
    let source = source(&client, target, file).await?;
    source.check_choices(&args.topics.topics)?;
    let (standing, mut failures) =
        changeable::find_changeable_groups(&client, &names, "reset the offsets of", args.wait_empty).await;
    let (wanted, more) = requested_positions(&client, &source, &args.topics, standing).await?;
    failures.extend(more);
    let (changes, more) = changes::plan(&client, wanted).await;
    failures.extend(more);
    check_position(&args.to, &changes)?;
    warn_of_new_groups(&client, &changes, context).await;
    if changes.is_empty() && failures.is_empty() {
        let report = Report::<ResetRow> { applied: Some(!args.change.dry_run), ..Report::default() };
        context.note("the groups have no committed offsets for the selected partitions");
        return context.show(&report);
    }
    let words = Words { action: "reset the offsets of", risk: Risk::Lossy };
    apply::run::<ResetRow>(context, &words, changes, failures, &args.change).await
}

/// Returns an error if `--to` is a number that is probably meant as a time. The form `offset:N` is explicit.
pub fn check_position(to: &str, changes: &[changes::GroupChange]) -> Result<(), CliError> {
    match parse_target(to)? {
        Target::Offset(offset) if !to.starts_with("offset:") => {
            let ends = changes.iter().flat_map(|change| &change.rows).map(|row| row.end);
            check_offset(offset, ends).map_err(|error| CliError::usage(format!("--to {error}")))
        }
        _ => Ok(()),
    }
}

/// Parses `--to`.
fn parse_target(text: &str) -> Result<Target, CliError> {
    target::parse(text, Timestamp::now()).map_err(|error| match error {
        PositionError::Ambiguous(why) => CliError::usage(format!("--to {why}")),
        PositionError::Unknown(_) => CliError::usage(format!("--to {text} is not a position")).hint(
            "use earliest, latest, current, an offset, +N, -N, a time such as -1h, 2026-01-31 or @1700000000, group:OTHER or file:FILE",
        ),
    })
}

fn read_file(target: &Target, context: &mut Context) -> Result<Option<FileOffsets>, CliError> {
    let Target::File(path) = target else { return Ok(None) };
    let text = read_text(&path.to_string_lossy(), context)?;
    let parsed = offsets_file::read(&text).map_err(|error| {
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
    Err(CliError::usage(message).hint(format!("it contains those of {}", others.join(", "))))
}

/// Lists the groups whose offsets in the file are not used, because their names may differ in case.
fn note_unused_groups(file: &FileOffsets, names: &[String], context: &mut Context) {
    let names: BTreeSet<&String> = names.iter().collect();
    let unused = file.keys().flatten().filter(|name| !names.contains(name)).map(String::as_str);
    let unused: Vec<&str> = unused.collect();
    if !unused.is_empty() {
        let more = match unused.len().saturating_sub(GROUPS_NAMED) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let named = unused[..unused.len().min(GROUPS_NAMED)].join(", ");
        context
            .note(&format!("the file also has offsets of other groups, which are not used: {named}{more}"));
    }
}

/// Warns about groups that do not exist and will be created, because their names may be misspelled.
async fn warn_of_new_groups(client: &Client, changes: &[changes::GroupChange], context: &mut Context) {
    let created = changes.iter().filter(|change| change.state.is_none()).map(|change| change.group.as_str());
    let created: Vec<&str> = created.collect();
    if created.is_empty() {
        return;
    }
    // Without the list of groups, only the suggestion is missing.
    let known = client.list_groups().await.map(|(groups, _)| groups).unwrap_or_default();
    for name in created.iter().take(GROUPS_NAMED) {
        context.warn(&format!("warning: group \"{name}\" does not exist: it will be created"));
        if let Some(near) = spelling::nearest(name, known.iter().map(|group| group.id.as_str())) {
            context.warn(&format!("hint: did you mean \"{near}\"?"));
        }
    }
    if created.len() > GROUPS_NAMED {
        let more = counted(created.len() - GROUPS_NAMED, "more group");
        context.warn(&format!("warning: {more} will be created"));
    }
}

/// Returns the groups in a file.
fn named_in(file: Option<&FileOffsets>) -> Option<Vec<String>> {
    let names: Vec<String> = file?.keys().flatten().cloned().collect();
    (!names.is_empty()).then_some(names)
}

async fn source(client: &Client, target: Target, file: Option<FileOffsets>) -> Result<Source, CliError> {
    if let Some(file) = file {
        return Ok(Source::File(file));
    }
    match target {
        Target::Group(other) => offsets_of_other(client, &other).await.map(Source::Group),
        position => Ok(Source::Position(position)),
    }
}

/// Returns the offsets of another group to copy.
pub async fn offsets_of_other(client: &Client, other: &str) -> Result<Offsets, CliError> {
    let group_type = client.describe_group(other).await?.group_type;
    let standing = BTreeMap::from([(other.to_owned(), ChangeableGroup { group_type, state: None })]);
    let (mut offsets, failures) = changes::offsets_of(client, &standing).await;
    if let Some(failure) = failures.into_iter().next() {
        return Err(CliError::new(failure.kind, failure.message));
    }
    let offsets = offsets.remove(other).unwrap_or_default();
    if offsets.is_empty() {
        return Err(CliError::new(Kind::Failed, format!("group \"{other}\" has no offsets")));
    }
    Ok(offsets)
}

/// Combines the requested positions with the committed offsets of each group.
async fn requested_positions(
    client: &Client,
    source: &Source,
    args: &TopicArgs,
    standing: BTreeMap<String, ChangeableGroup>,
) -> Result<(BTreeMap<String, RequestedPositions>, Vec<Failure>), CliError> {
    let (offsets, mut failures) = changes::offsets_of(client, &standing).await;
    let (named, more) = topics::resolve(client, &args.topics).await?;
    failures.extend(more);
    // Positions are looked up once for all groups.
    let mut of_all = BTreeMap::new();
    if let Source::Position(target) = source {
        let committed = offsets.values().flat_map(Offsets::keys).filter(|_| args.all_topics);
        let (positions, more) =
            positions_in(client, target, &committed.chain(&named).cloned().collect()).await;
        failures.extend(more);
        of_all = positions;
    }
    let mut wanted = BTreeMap::new();
    for (group, offsets) in offsets {
        let Some(standing) = standing.get(&group).cloned() else { continue };
        let positions = match source {
            Source::Position(_) if args.all_topics => offsets
                .keys()
                .filter_map(|partition| Some((partition.clone(), *of_all.get(partition)?)))
                .collect(),
            Source::Position(_) => of_all.clone(),
            Source::Group(others) => {
                let exactly = others.iter().map(|(partition, other)| (partition.clone(), other.offset.0));
                chosen(exactly, args)
            }
            Source::File(file) => {
                let own = file.get(&Some(group.clone())).into_iter().chain(file.get(&None)).flatten();
                chosen(own.map(|(partition, offset)| (partition.clone(), *offset)), args)
            }
        };
        wanted.insert(group, RequestedPositions { standing, positions, offsets });
    }
    Ok((wanted, failures))
}

/// Returns the offsets of the selected partitions.
fn chosen(
    offsets: impl Iterator<Item = (TopicPartition, i64)>,
    args: &TopicArgs,
) -> BTreeMap<TopicPartition, RequestedPosition> {
    let is_chosen = |partition: &TopicPartition| {
        args.topics.is_empty() || args.topics.iter().any(|choice| choice.includes(partition))
    };
    offsets
        .filter(|(partition, _)| is_chosen(partition))
        .map(|(partition, offset)| (partition, RequestedPosition::Exactly(offset)))
        .collect()
}

/// Requests the same position in each partition.
pub async fn positions_for_target(
    client: &Client,
    text: &str,
    partitions: &BTreeSet<TopicPartition>,
) -> Result<(BTreeMap<TopicPartition, RequestedPosition>, Vec<Failure>), CliError> {
    match parse_target(text)? {
        Target::Group(_) | Target::File(_) | Target::Current | Target::Shift(_) => {
            Err(CliError::usage(format!("\"{text}\" does not work for a new group"))
                .hint("use earliest, latest, an offset or a time; see also `kr group clone`"))
        }
        target => Ok(positions_in(client, &target, partitions).await),
    }
}

async fn positions_in(
    client: &Client,
    target: &Target,
    partitions: &BTreeSet<TopicPartition>,
) -> (BTreeMap<TopicPartition, RequestedPosition>, Vec<Failure>) {
    let position = match target {
        Target::Timestamp(ms) => return changes::at_time(client, partitions, *ms).await,
        Target::Earliest => RequestedPosition::Earliest,
        Target::Latest => RequestedPosition::Latest,
        Target::Offset(offset) => RequestedPosition::Exactly(*offset),
        Target::Shift(by) => RequestedPosition::Shift(*by),
        // Groups and files come with offsets of their own.
        Target::Current | Target::Group(_) | Target::File(_) => RequestedPosition::Current,
    };
    (partitions.iter().map(|partition| (partition.clone(), position)).collect(), Vec::new())
}
