//! Opens the source of `kr copy`, and selects its topics, records and groups.

use std::fs::File;
use std::io;
use std::path::Path;

use jiff::Timestamp;
use kr_client::admin::Listing;
use kr_copy::archive::Archive;
use kr_copy::{GroupChoice, Selection, Source};
use kr_ops::report::hidden_failure;
use kr_text::shell::option;

use super::CopyArgs;
use crate::commands::prelude::*;
use crate::record_options::{filter, window};

/// Topic in which a schema registry keeps its state.
const SCHEMAS_TOPIC: &str = "_schemas";

/// Opens the source. The context then has its cluster, if it is one.
pub async fn open(args: &CopyArgs, context: &mut Context) -> Result<Source, CliError> {
    let selection = selection(args)?;
    let mut source = match &args.from_archive {
        Some(path) => of_archive(args, path, selection, context).await?,
        None => of_cluster(args, selection, context).await?,
    };
    if args.no_schemas {
        source.leave_out_schemas();
    }
    Ok(source)
}

fn selection(args: &CopyArgs) -> Result<Selection, CliError> {
    let now = Timestamp::now();
    let window = window::of_options(args.offset.as_deref(), args.until.as_deref(), now)?.checked()?;
    let tail = args.tail.map(|count| count.to_string());
    let options = [("--offset", &args.offset), ("--tail", &tail), ("--where", &args.condition)];
    let text: Vec<String> =
        options.iter().filter_map(|(name, value)| Some(option(name, value.as_ref()?))).collect();
    let is_one_cluster = [&args.from, &args.to].iter().all(|side| side.is_none()) || args.from == args.to;
    let has_archive = args.from_archive.is_some() || args.to_archive.is_some();
    let wants_all =
        args.all_groups || args.groups.is_empty() && !args.no_groups && (has_archive || !is_one_cluster);
    Ok(Selection {
        start: window.start,
        stop: window.stop(),
        partitions: args.partitions.clone(),
        filter: filter::parse(args.condition.as_deref(), now)?,
        tail: args.tail,
        groups: if wants_all { GroupChoice::All } else { GroupChoice::Named(args.groups.clone()) },
        rate: args.rate,
        text: text.join(" "),
    })
}

async fn of_cluster(
    args: &CopyArgs,
    selection: Selection,
    context: &mut Context,
) -> Result<Source, CliError> {
    if args.topics.is_empty() {
        return Err(CliError::usage("name a topic: `kr copy TOPIC`").hint("--regex '.*' selects all topics"));
    }
    if let Some(from) = &args.from {
        context.switch_cluster(context.options_for(from), "")?;
    }
    let client = context.client().await?;
    let mut failures = Vec::new();
    let mut topics = args.topics.find_existing(context, false, &mut failures).await?;
    if let Some(topic) = topics.iter().find(|topic| topic.is_internal) {
        return Err(CliError::new(
            Kind::Refused,
            format!("did not copy \"{}\": it is an internal topic of Kafka", topic.name),
        )
        .hint("the offsets of groups are copied with the topics that they read"));
    }
    if args.topics.is_pattern() {
        if topics.extract_if(.., |topic| topic.name == SCHEMAS_TOPIC).count() > 0 {
            context.note(&format!("left out {SCHEMAS_TOPIC}: schemas are copied through the registries"));
        }
        let hidden = client.hidden(Listing::Topics).await;
        failures.extend(
            hidden.map(|hidden| hidden_failure(&hidden).hint("name the topics instead of a pattern")),
        );
        if topics.is_empty() && failures.is_empty() {
            return Err(no_matches());
        }
    }
    let needs_registry = !args.no_schemas || args.condition.is_some();
    let registry = if needs_registry { context.registry()? } else { None };
    let mut source = Source::of_cluster((&client, registry), topics, selection, context).await?;
    source.failures.splice(0..0, failures);
    Ok(source)
}

async fn of_archive(
    args: &CopyArgs,
    path: &Path,
    selection: Selection,
    context: &mut Context,
) -> Result<Source, CliError> {
    if path == "-" && context.io.stdin_is_terminal {
        return Err(CliError::usage("an archive is not read from a terminal").hint("use --from-archive FILE"));
    }
    let name = if path == "-" { "standard input".to_owned() } else { path.display().to_string() };
    let file = regular_file(path, context).await;
    let file = file.map_err(|error| CliError::usage(format!("cannot read {name}")).caused_by(error))?;
    let archive = Archive::open(file, &name, context).await?;
    let patterns = args.topics.patterns(context)?;
    let has = |name: &str| archive.contents.topics.contains_key(name);
    let missing =
        patterns.iter().filter(|(text, pattern)| pattern.is_literal() && !has(text)).map(|(topic, _)| {
            Failure::new("UNKNOWN_TOPIC", topic, format!("{name} has no topic \"{topic}\""))
                .hint("--dry-run without a topic lists those that it has")
        });
    let failures: Vec<Failure> = missing.collect();
    let is_wanted =
        |name: &str| args.topics.is_empty() || patterns.iter().any(|(_, pattern)| pattern.matches(name));
    let mut source = Source::of_archive(archive, &is_wanted, selection, context).await?;
    let is_empty_list = patterns.is_empty() && !args.topics.is_empty();
    if source.contents.topics.is_empty() && failures.is_empty() && !is_empty_list {
        return Err(no_matches());
    }
    source.failures.splice(0..0, failures);
    Ok(source)
}

/// Opens an archive. A pipe is first saved to a temporary file, so that it is checked before the target changes.
async fn regular_file(path: &Path, context: &mut Context) -> io::Result<File> {
    let mut pipe: Box<dyn io::Read + Send> = match path == "-" {
        true => context.io.stdin.take().ok_or_else(|| io::Error::other("it is already in use"))?,
        false if path.metadata()?.is_file() => return File::open(path),
        false => Box::new(File::open(path)?),
    };
    // The usual directory for temporary files is often in memory.
    let directory =
        context.environment.var("TMPDIR").map(Into::into).or_else(|| context.environment.cache_dir());
    let directory = directory.filter(|directory| std::fs::create_dir_all(directory).is_ok());
    let mut file = tempfile::tempfile_in(directory.unwrap_or_else(std::env::temp_dir))?;
    tokio::task::spawn_blocking(move || io::copy(&mut pipe, &mut file).map(|_| file)).await?
}

fn no_matches() -> CliError {
    CliError::failed("no matching topics")
        .hint("a regular expression must match the whole name, such as `orders-.*`")
}
