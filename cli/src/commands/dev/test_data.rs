//! Loads the records and offsets of cluster files and archives into a local cluster.
//!
//! Records go only into topics that never had any, and offsets only where a group has none. So starting a cluster again
//! with the same files changes nothing. Files are [checked](super::record_files) before the start. After a load that was
//! interrupted nonetheless, the next one fails: others may have written to the topic since, so it cannot be repeated.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use kr_client::admin::{NewOffset, OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_copy::archive::Archive;
use kr_devcluster::{ClusterDir, Load, Loads, State, admin_options};
use kr_maps::CollectMap;
use kr_ops::apply::FilePlan;
use kr_ops::apply::positions::{at, file_error};
use kr_ops::manifest::{GroupOffset, OffsetPosition, Origin, RecordFile};
use kr_ops::topic::measure::all_partitions;
use kr_records::schemas::RecordField;
use kr_registry::{Registry, Version};
use kr_text::list::first_few;
use kr_text::message::Level;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::shape_args::RETENTION;
use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::Config;
use crate::config::dev_login::admin_of;
use crate::context::dev_clusters::up_error;
use crate::inputs::cluster_files::NAMES_MAX;
use crate::process::ask::Terminal;
use crate::process::io::{CapturedOutput, Io};

/// Cluster to which the plan of files was applied.
pub(super) struct Destination<'a> {
    pub client: &'a Client,
    pub registry: Option<Registry>,
    pub plan: &'a FilePlan,
}

impl Destination<'_> {
    /// Returns the subjects that the files declare for the keys and values of a topic, with the versions that they mean.
    fn schemas(&self, topic: &str) -> impl Iterator<Item = (RecordField, String, Version)> {
        RecordField::BOTH.into_iter().filter_map(move |field| {
            let subject = format!("{topic}-{field}");
            self.plan.loaded.manifest.schemas.as_ref()?.get(&subject)?;

            let older = self.plan.planned.older_versions.iter().find(|older| older.subject == subject);
            Some((field, subject, older.map_or(Version::Latest, |older| Version::Number(older.version))))
        })
    }
}

/// Writes the records, and then commits the offsets.
pub(super) async fn load(
    destination: &Destination<'_>,
    loads: &mut Loads,
    context: &mut Context,
) -> Result<(), CliError> {
    let client = destination.client;
    let loaded = &destination.plan.loaded;
    let mut topics: BTreeMap<&str, Vec<(&RecordFile, &Origin)>> = BTreeMap::new();
    for (records, origin) in loaded.manifest.records.iter().zip(&loaded.record_origins) {
        topics.entry(&records.topic).or_default().push((records, origin));
    }

    let mut skipped = Vec::new();
    for (name, files) in topics {
        let (_, origin) = files[0];
        let topic = describe(client, name, origin).await?;
        if loads.is_unfinished(&load_of(&topic)) {
            return Err(CliError::failed(incomplete(name)).hint(recovery_hint(name)));
        }
        if never_had_records(client, &topic).await? {
            load_topic(destination, &topic, &files, loads, context).await?;
        } else {
            skipped.extend(files.iter().map(|(records, _)| records.path.display().to_string()));
        }
    }
    if !skipped.is_empty() {
        let files = first_few(&skipped, NAMES_MAX);
        context.status(format!(
            "skipped {files}: records are loaded only into topics that never had any, or with --fresh"
        ));
    }

    let mut groups: BTreeMap<&str, BTreeMap<TopicPartition, NewOffset>> = BTreeMap::new();
    for (wanted, origin) in loaded.manifest.offsets.iter().zip(&loaded.offset_origins) {
        groups.entry(&wanted.group).or_default().extend(resolve(client, wanted, origin).await?);
    }
    for (group, mut offsets) in groups {
        let committed: BTreeSet<TopicPartition> =
            client.committed_offsets(group).await?.into_keys().collect();
        offsets.retain(|partition, _| !committed.contains(partition));
        client.set_group_offsets(group, &offsets).await?.into_iter().try_for_each(|(_, result)| result)?;
    }
    Ok(())
}

/// Writes all record files of a topic.
async fn load_topic(
    destination: &Destination<'_>,
    topic: &Topic,
    files: &[(&RecordFile, &Origin)],
    loads: &mut Loads,
    context: &mut Context,
) -> Result<(), CliError> {
    let load = load_of(topic);
    loads.begin(&load).map_err(up_error)?;
    for (records, origin) in files {
        if let Err(error) = write_records(destination, records, context).await {
            // If the offsets cannot be read, the load counts as interrupted.
            if never_had_records(destination.client, topic).await.unwrap_or(false) {
                loads.end(&load).map_err(up_error)?;
            }
            return Err(at(error, origin));
        }
    }
    loads.end(&load).map_err(up_error)
}

fn load_of(topic: &Topic) -> Load {
    Load::Topic { name: topic.name.clone(), id: topic.id.map(|id| id.to_string()).unwrap_or_default() }
}

fn incomplete(topic: &str) -> String {
    format!("topic \"{topic}\" may have only some of its records, because their load did not finish")
}

fn recovery_hint(topic: &str) -> String {
    format!("add --fresh; or run the cluster without --file, and then `kr topic delete {topic}`")
}

/// Warns of topics and archives that lack records, for a start that has no files to load.
pub(super) async fn warn_of_unfinished_loads(dir: &ClusterDir, state: &State, context: &mut Context) {
    // The cluster is usable without these answers. A start with files reports their errors.
    let unfinished = dir.unfinished_loads().unwrap_or_default();
    if unfinished.is_empty() {
        return;
    }
    for load in &unfinished {
        if let Load::Archive(name) = load {
            context.warning(format!("the load of {name} did not finish; repeat --file to complete it"));
        }
    }

    let Ok(options) = admin_options(dir, state) else { return };
    let Ok(client) = Client::connect(options).await else { return };

    for topic in client.list_topics().await.unwrap_or_default() {
        if unfinished.contains(&load_of(&topic)) {
            context.warning(incomplete(&topic.name));
        }
    }
}

async fn describe(client: &Client, name: &str, origin: &Origin) -> Result<Topic, CliError> {
    let (_, topic) = client.describe_topics(&[name]).await?.remove(0);
    topic.map_err(|error| at(error.into(), &origin.key("topic")).hint("list it under topics"))
}

async fn never_had_records(client: &Client, topic: &Topic) -> Result<bool, CliError> {
    Ok(offset_ranges(client, topic).await?.values().all(|(_, end)| end.0 == 0))
}

/// Returns the log start offset and log end offset of each partition of a topic.
async fn offset_ranges(
    client: &Client,
    topic: &Topic,
) -> Result<BTreeMap<TopicPartition, (Offset, Offset)>, CliError> {
    let partitions = all_partitions(std::slice::from_ref(topic));
    let find = async |spec: OffsetSpec| -> Result<Vec<Offset>, CliError> {
        let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
        let found = client.offsets(&wanted, IsolationLevel::ReadUncommitted).await.into_values();
        found.map(|found| Ok(found?.offset.unwrap_or(Offset(0)))).collect()
    };
    let ranges = find(OffsetSpec::Earliest).await?.into_iter().zip(find(OffsetSpec::Latest).await?);
    Ok(partitions.iter().cloned().zip(ranges).collect_map())
}

/// Returns the offsets of an entry. An offset beyond the records is an error, because consumers would silently reset it.
async fn resolve(
    client: &Client,
    wanted: &GroupOffset,
    origin: &Origin,
) -> Result<Vec<(TopicPartition, NewOffset)>, CliError> {
    let mut ranges = offset_ranges(client, &describe(client, &wanted.topic, origin).await?).await?;
    ranges.retain(|partition, _| wanted.partition.is_none_or(|index| index == partition.partition.0));
    if ranges.is_empty() {
        return Err(file_error(
            origin.key("partition").error(format!("topic \"{}\" has no such partition", wanted.topic)),
        ));
    }
    let offset = |(partition, (start, end)): (TopicPartition, (Offset, Offset))| match wanted.position {
        OffsetPosition::Earliest => Ok((partition, NewOffset::of(start))),
        OffsetPosition::Latest => Ok((partition, NewOffset::of(end))),
        OffsetPosition::At(offset) if offset <= end.0 => Ok((partition, NewOffset::of(Offset(offset)))),
        OffsetPosition::At(_) => {
            Err(file_error(origin.key("offset").error(format!("{partition} ends at offset {}", end.0))))
        }
    };
    ranges.into_iter().map(offset).collect()
}

/// Writes a record file with `kr produce`.
async fn write_records(
    destination: &Destination<'_>,
    records: &RecordFile,
    context: &mut Context,
) -> Result<(), CliError> {
    let mut words: Vec<OsString> = vec!["kr".into(), "produce".into()];
    words.extend(records.is_json.then(|| OsString::from("--json")));
    words.extend(
        records.key_delimiter.as_ref().map(|delimiter| OsString::from(format!("--key-delim={delimiter}"))),
    );
    words.extend(records.key_field.as_ref().map(|path| OsString::from(format!("--key-field={path}"))));
    let schemas = destination.schemas(&records.topic);
    words.extend(
        schemas.map(|(field, subject, version)| format!("--{field}-schema={subject}@{version}").into()),
    );
    words.extend([OsString::from("--"), records.topic.clone().into(), records.path.clone().into()]);

    // The current context may be that of another cluster, and its rules do not apply to this one.
    let config = context.config.without_rules();
    match run_nested(words, (config, Some(destination)), context).await? {
        Exit::DONE => Ok(()),
        _ => Err(CliError::failed(format!("cannot write all records of {}", records.path.display()))),
    }
}

/// Partitions in which each group has offsets; `None` if they cannot be read.
type GroupPartitions = BTreeMap<String, Option<Vec<TopicPartition>>>;

async fn partitions_of_groups(client: &Client) -> Result<GroupPartitions, CliError> {
    let ids: Vec<String> = client.list_groups().await?.0.into_iter().map(|group| group.id).collect();
    let groups = client.committed_offsets_of(&ids).await.into_iter();
    Ok(groups
        .map(|(id, offsets)| (id, offsets.ok().map(|offsets| offsets.into_keys().collect())))
        .collect_map())
}

/// Returns the options of `kr copy` that leave out the groups whose offsets an archive would replace.
async fn group_options(
    archive: &Path,
    existing: &GroupPartitions,
    context: &mut Context,
) -> Result<Vec<String>, CliError> {
    if existing.is_empty() {
        return Ok(Vec::new());
    }
    let name = archive.display().to_string();
    let file = std::fs::File::open(archive)
        .map_err(|error| CliError::usage(format!("cannot read {name}")).caused_by(error))?;

    let (mut kept, mut options) = (Vec::new(), Vec::new());
    for (id, group) in &Archive::open(file, &name, context).await?.contents().groups {
        let is_archived = |known: &TopicPartition| {
            group.offsets.iter().any(|at| *known.topic == *at.topic && known.partition.0 == at.partition)
        };
        let has_offsets = match existing.get(id) {
            None => false,
            Some(Some(partitions)) if !group.is_share_group => partitions.iter().any(is_archived),
            Some(_) => true,
        };
        if has_offsets {
            kept.push(format!("\"{id}\""));
        } else {
            options.push(format!("--group={id}"));
        }
    }
    if kept.is_empty() {
        return Ok(Vec::new());
    }
    let kept = first_few(&kept, NAMES_MAX);
    context
        .status(format!("skipped the offsets of {kept} in {name}: groups keep the offsets that they have"));
    Ok(if options.is_empty() { vec!["--no-groups".to_owned()] } else { options })
}

/// Copies archives with `kr copy`. Its progress stays with the cluster. Groups get their offsets only until the first load has
/// ended, and only if they had none in these partitions.
pub(super) async fn load_archives(
    client: &Client,
    archives: &[PathBuf],
    (dir, state): (&ClusterDir, &State),
    loads: &mut Loads,
    context: &mut Context,
) -> Result<(), CliError> {
    if archives.is_empty() {
        return Ok(());
    }
    // This is read once, so that a later archive can continue an earlier one.
    let existing = partitions_of_groups(client).await?;
    // Archives with one file name share their progress, so they are one load.
    let is_loaded =
        |archive: &PathBuf| has_progress(dir, archive) && !loads.is_unfinished(&load_of_archive(archive));
    let mut new: Vec<&PathBuf> = archives.iter().filter(|archive| !is_loaded(archive)).collect();

    for archive in archives {
        let load = load_of_archive(archive);
        if !new.contains(&archive) {
            copy_archive(archive, vec!["--no-groups".to_owned()], (dir, state), context).await?;
            continue;
        }

        let options = group_options(archive, &existing, context).await?;
        loads.begin(&load).map_err(up_error)?;
        let outcome = copy_archive(archive, options, (dir, state), context).await;
        new.retain(|other| *other != archive);

        let is_whole = outcome.is_ok() && new.iter().all(|other| load_of_archive(other) != load);
        // A copy without progress has written no record.
        if is_whole || !has_progress(dir, archive) {
            loads.end(&load).map_err(up_error)?;
        }
        outcome?;
    }
    Ok(())
}

fn load_of_archive(archive: &Path) -> Load {
    Load::Archive(archive.file_name().unwrap_or_default().to_string_lossy().into_owned())
}

fn has_progress(dir: &ClusterDir, archive: &Path) -> bool {
    std::fs::read_dir(dir.progress_dir(archive)).is_ok_and(|mut files| files.next().is_some())
}

async fn copy_archive(
    archive: &Path,
    group_options: Vec<String>,
    (dir, state): (&ClusterDir, &State),
    context: &mut Context,
) -> Result<(), CliError> {
    let mut words: Vec<OsString> = ["kr", "copy", "--yes"].map(OsString::from).into();
    words.extend(group_options.into_iter().map(OsString::from));
    if state.properties.get(RETENTION).is_some_and(|ms| ms == "-1") {
        words.push("--exclude-config=retention.ms".into());
    }
    if state.registry_url().is_none() {
        words.push("--no-schemas".into());
    }
    let path = std::path::absolute(archive).unwrap_or_else(|_| archive.to_owned());
    words.extend([
        "--from-archive".into(),
        path.into(),
        "--progress-dir".into(),
        dir.progress_dir(archive).into(),
    ]);
    let admin = admin_of(&state.name, &context.global, &context.config.store, &context.environment);
    let config = context
        .config
        .select(&GlobalArgs { schema_registry_url: state.registry_url(), ..admin }, &context.environment)?;

    dir.begin_progress(archive).map_err(up_error)?;
    let outcome = run_nested(words, (config, None), context).await;
    dir.end_progress(archive).map_err(up_error)?;
    match outcome? {
        Exit::DONE => Ok(()),
        _ => Err(CliError::failed(format!("cannot load all of {}", archive.display()))),
    }
}

/// Runs a command in this process, and prints only its warnings and errors.
async fn run_nested(
    words: Vec<OsString>,
    (config, destination): (Config, Option<&Destination<'_>>),
    context: &mut Context,
) -> Result<Exit, CliError> {
    let messages = CapturedOutput::default();
    let io = Io {
        stdin: None,
        stdout: Box::new(std::io::sink()),
        stderr: Box::new(messages.clone()),
        ask: Box::new(Terminal::new(false)),
        stdin_is_terminal: false,
        stdout_is_terminal: false,
        stderr_is_terminal: false,
        measure: || None,
    };
    let global = GlobalArgs { quiet: true, ..GlobalArgs::default() };
    let mut inner = Context::new(context.program, global, config, context.environment.clone(), io);
    if let Some(destination) = destination {
        inner.connections.known_options = Some(destination.client.options().clone());
        inner.use_registry(destination.registry.clone());
    }
    // `kr dev` handles signals itself.
    crate::process::signals::stop_handling();
    inner.ui.collected = Some(Vec::new());
    let outcome = (context.program.run_nested)(words, &mut inner).await;

    messages.text().lines().for_each(|line| context.statement(line));
    // Its hints name options that `kr dev` lacks, and commands that would reach another cluster.
    for message in
        inner.ui.collected.take().into_iter().flatten().filter(|message| message.level != Level::Hint)
    {
        context.print(&message);
    }
    outcome
}
