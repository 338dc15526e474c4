//! Opens the source of `kr copy`, and selects its topics, records and groups.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::Listing;
use kr_client::options::service::Service;
use kr_copy::archive::{Archive, starts_like_archive};
use kr_copy::{GroupChoice, MatchedTopics, SCHEMAS_TOPIC, Selection, Source, TopicState};
use kr_kafka::topic_name;
use kr_ops::observer::warn_each;
use kr_ops::report::hidden_failure;
use kr_text::list::comma_separated;
use kr_text::shell::option;
use kr_text::wildcard;

use super::CopyArgs;
use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::ValueSource;
use crate::inputs::record_options::{filter, window};

/// Time for which a copy waits for open transactions, unless `--timeout` sets another. Kafka Streams commits every 100 ms.
const TRANSACTION_WAIT: Duration = Duration::from_secs(10);

/// Opens the source. The context then has its cluster, if it is one.
pub async fn open(args: &CopyArgs, context: &mut Context) -> Result<Source, CliError> {
    let selection = selection(args, context)?;
    if let Some(warning) = window::clock_warning(args.offset.as_deref()) {
        context.warning(warning);
    }
    match &args.from_archive {
        Some(path) => of_archive(args, path, selection, context).await,
        None => of_cluster(args, selection, context).await,
    }
}

/// Returns the directory for large temporary files. The usual one is often in memory.
fn temp_dir(context: &Context) -> PathBuf {
    let directory =
        context.environment.var("TMPDIR").map(Into::into).or_else(|| context.environment.cache_dir());
    directory
        .filter(|directory| std::fs::create_dir_all(directory).is_ok())
        .unwrap_or_else(std::env::temp_dir)
}

/// Returns those of the topics that `--exclude` leaves out, and warns of a pattern that matches none.
fn excluded(args: &CopyArgs, topics: &[&String], context: &mut Context) -> BTreeSet<String> {
    let mut excluded = BTreeSet::new();
    for pattern in &args.excluded_topics {
        let mut matching = topics.iter().filter(|name| wildcard::matches(pattern, name)).peekable();
        if matching.peek().is_none() {
            context
                .warning(format!("{} matches no topic; only * is a wildcard", option("--exclude", pattern)));
        }
        excluded.extend(matching.map(|name| (*name).clone()));
    }
    excluded
}

fn selection(args: &CopyArgs, context: &Context) -> Result<Selection, CliError> {
    let now = Timestamp::now();
    let window = window::of_options(args.offset.as_deref(), args.until.as_deref(), now)?.checked()?;
    let tail = args.tail.map(|count| count.to_string());
    let options = [("--offset", &args.offset), ("--tail", &tail), ("--where", &args.condition)];
    let text: Vec<String> =
        options.iter().filter_map(|(name, value)| Some(option(name, value.as_ref()?))).collect();
    // This only saves reading the groups. The plan compares the identities of clusters with different names.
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
        excluded_configs: args.excluded_configs.clone(),
        has_schemas: !args.no_schemas,
        codec: args.compression.map(|compression| compression.codec()),
        verifies: args.verify,
        is_strict: args.strict,
        transaction_wait: context.global.timeout.unwrap_or(TRANSACTION_WAIT),
        temp_dir: temp_dir(context),
    })
}

/// Opens the selected topics of a cluster as the source. With `--from`, switches the context to that cluster first.
async fn of_cluster(
    args: &CopyArgs,
    selection: Selection,
    context: &mut Context,
) -> Result<Source, CliError> {
    if args.topics.is_empty() {
        return Err(CliError::usage("name a topic: `kr copy TOPIC`").hint("--regex '.*' selects all topics"));
    }
    if let Some(from) = &args.from {
        let of_target = args.to.as_deref().or(context.config.context_name());
        let source = context.options_for(from, of_target.filter(|_| args.to_archive.is_none()));
        let is_second_cluster = args.to_archive.is_none() && of_target != Some(from);
        context.switch_cluster(
            GlobalArgs { bootstrap_option: Some("--from"), is_second_cluster, ..source },
            "",
        )?;
    }

    let client = context.client().await?;
    let mut failures = Vec::new();
    let mut hidden = None;
    let with_internal = false;
    let mut topics = args.topics.find_existing(context, with_internal, &mut failures).await?;
    let names: BTreeSet<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    let excluded = excluded(args, &Vec::from_iter(&names), context);
    topics.retain(|topic| !excluded.contains(&topic.name));
    if let Some(topic) = topics.iter().find(|topic| topic.is_internal) {
        return Err(CliError::new(
            Kind::Refused,
            format!("did not copy \"{}\": it is an internal topic of Kafka", topic.name),
        )
        .hint(
            "copy the topics that the groups consume instead; their committed offsets are copied with them",
        ));
    }

    if args.topics.is_pattern() {
        let matched_schemas_topic = topics.extract_if(.., |topic| topic.name == SCHEMAS_TOPIC).count() > 0;
        if matched_schemas_topic {
            context.status(format!(
                "left out {SCHEMAS_TOPIC}: schemas are copied from the registry, not from its topic"
            ));
        }
        warn_of_cluster_state(topics.iter().map(|topic| &topic.name), context);
        // The pattern may also match topics that the user is not allowed to see.
        hidden = client.hidden_so_far(Listing::Topics);
        if topics.is_empty() && failures.is_empty() && hidden.is_none() {
            return Err(no_matches());
        }
    }

    let needs_registry = !args.no_schemas || args.condition.is_some();
    let registry = if needs_registry { context.registry()? } else { None };
    if needs_registry {
        warn_of_replaced_registry(context);
    }
    let mut source = Source::of_cluster((&client, registry), topics, selection, context).await?;
    // With --verify, the source has reported this itself.
    if args.all_groups
        && !args.verify
        && let Some(hidden) = client.hidden(Listing::Groups).await
        && client.sees_only_own_topics().await
    {
        source.add_failures([hidden_failure(&hidden).hint("name the groups with --group")]);
    }
    if hidden.is_none() && !client.are_acls_hidden() {
        source.contents.matched =
            args.topics.typed_patterns().map(|patterns| MatchedTopics { patterns, names });
    }
    source.fail_topics(failures);
    source.add_failures(
        hidden.map(|hidden| hidden_failure(&hidden).hint("name the topics instead of a pattern")),
    );
    Ok(source)
}

/// Warns if a variable replaces the registry of the source's context. The review names only the target.
fn warn_of_replaced_registry(context: &mut Context) {
    let config = &context.config;
    if let Some(name) = config.context_name()
        && let Some(registry) = config.named_server(Some(Service::Registry))
        && matches!(registry.source, Some(ValueSource::Variable(_)))
    {
        context.warning(format!("the schemas of context \"{name}\" are looked up in {registry}"));
    }
}

/// Warns about the topics that Kafka or its tools use for their own state.
fn warn_of_cluster_state<'a>(topics: impl Iterator<Item = &'a String>, context: &mut Context) {
    const TOOL_TOPICS: [&str; 4] = ["_confluent*", "_redpanda*", "mm2-*.internal", "*.checkpoints.internal"];

    let holds_state = |name: &&String| {
        topic_name::is_reserved(name) || TOOL_TOPICS.iter().any(|pattern| wildcard::matches(pattern, name))
    };
    let names = comma_separated(topics.filter(holds_state));
    if !names.is_empty() {
        context.warning(format!("these topics seem to hold the state of the source cluster or its tools: {names}; --exclude leaves them out"));
    }
}

/// Opens the selected topics of an archive as the source; `-` is standard input. Missing topics become its failures.
async fn of_archive(
    args: &CopyArgs,
    path: &Path,
    selection: Selection,
    context: &mut Context,
) -> Result<Source, CliError> {
    let archive_name =
        if path.as_os_str() == "-" { "standard input".to_owned() } else { path.display().to_string() };
    let archive = open_archive(args, path, &archive_name, context).await?;

    let excluded = excluded(args, &archive.contents().topics.keys().collect::<Vec<_>>(), context);
    let patterns = args.topics.patterns(context)?;
    let mut failures = Vec::new();
    for (topic, pattern) in &patterns {
        if pattern.is_literal() && !archive.contents().topics.contains_key(topic) {
            let failure =
                Failure::new("UNKNOWN_TOPIC", topic, format!("{archive_name} has no topic \"{topic}\""));
            failures.push(failure.hint("--list without a topic shows the topics in the archive"));
        }
    }

    let is_named = |name: &str| patterns.iter().any(|(text, pattern)| pattern.is_literal() && text == name);
    let is_selected = |name: &str| {
        let matches = args.topics.is_empty() || patterns.iter().any(|(_, pattern)| pattern.matches(name));
        matches && !excluded.contains(name)
    };
    // A topic that a later one has replaced is restored only if the user names it.
    let mut replaced = BTreeSet::new();
    if !args.list {
        let is_part_of_named = |name: &str, state| {
            matches!(state, TopicState::Lost | TopicState::Replaced)
                && !excluded.contains(name)
                && name.rsplit_once('.').is_some_and(|(original, _)| is_named(original))
        };
        let unnamed = archive.contents().topics.iter().filter(|(name, topic)| {
            (is_selected(name) || is_part_of_named(name, topic.state)) && !is_named(name)
        });
        replaced = report_deleted(unnamed.map(|(name, topic)| (name, topic.state)), context);
    }

    let is_wanted = |name: &str| is_selected(name) && !replaced.contains(name);
    let mut source = Source::of_archive(archive, &is_wanted, selection).await?;
    // An empty list of names on standard input is not an error.
    let is_empty_list = patterns.is_empty() && !args.topics.is_empty();
    if source.contents.topics.is_empty() && failures.is_empty() && !is_empty_list {
        return Err(no_matches());
    }
    source.add_failures(failures);
    Ok(source)
}

/// Opens an archive, which messages call `name`. With `--salvage` or `--list`, it may be damaged.
async fn open_archive(
    args: &CopyArgs,
    path: &Path,
    name: &str,
    context: &mut Context,
) -> Result<Archive, CliError> {
    if path.as_os_str() == "-" && context.io.stdin_is_terminal {
        return Err(CliError::usage("an archive is not read from a terminal").hint("use --from-archive FILE"));
    }

    let file = regular_file(path, context).await;
    let file = file.map_err(|error| CliError::usage(format!("cannot read {name}")).caused_by(error))?;
    if args.salvage || args.list {
        Ok(Archive::salvage(file, name, context).await?)
    } else {
        Ok(Archive::open(file, name, context).await?)
    }
}

/// Warns of the topics of a restore that their source has deleted. Returns those that a later topic has replaced, which are
/// restored only by their name.
fn report_deleted<'a>(
    topics: impl Iterator<Item = (&'a String, TopicState)>,
    context: &mut Context,
) -> BTreeSet<String> {
    let mut replaced = BTreeSet::new();
    let mut warnings = Vec::new();
    for (name, state) in topics {
        match state {
            TopicState::Live => {}
            TopicState::Deleted => {
                let exclude = option("--exclude", name);
                warnings.push(format!(
                    "the source has deleted topic \"{name}\" since its backup; {exclude} leaves it out"
                ));
            }
            TopicState::Lost => {
                warnings.push(format!(
                    "left out \"{name}\", which has records that the source has lost; name it to restore it"
                ));
                replaced.insert(name.clone());
            }
            TopicState::Replaced => {
                warnings.push(format!(
                    "left out \"{name}\", which the source has created again; name it to restore it"
                ));
                replaced.insert(name.clone());
            }
        }
    }
    warn_each(context, warnings);
    replaced
}

/// Opens an archive. A pipe is first saved to a temporary file, so that it is checked before the target changes.
async fn regular_file(path: &Path, context: &mut Context) -> io::Result<File> {
    let mut pipe: Box<dyn io::Read + Send> = match path.as_os_str() == "-" {
        true => context.io.stdin.take().ok_or_else(|| io::Error::other("it is already in use"))?,
        false if path.metadata()?.is_file() => return File::open(path),
        false => Box::new(File::open(path)?),
    };
    let mut file = tempfile::tempfile_in(temp_dir(context))?;
    let save = move || {
        let mut start = Vec::new();
        pipe.by_ref().take(16).read_to_end(&mut start)?;
        file.write_all(&start)?;
        // The start is enough to refuse any other stream, which may be endless.
        if starts_like_archive(&start) {
            io::copy(&mut pipe, &mut file)?;
        }
        Ok(file)
    };
    tokio::task::spawn_blocking(save).await?
}

fn no_matches() -> CliError {
    CliError::failed("no matching topics")
        .hint("a regular expression must match the whole name, such as `orders-.*`")
}
