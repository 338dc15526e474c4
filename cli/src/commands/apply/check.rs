//! `kr apply --check`: validates cluster files without a cluster, and lists their topics with defaults and variables
//! resolved.

use std::collections::BTreeMap;

use kr_ops::apply::count_objects;
use kr_ops::apply::positions::POSITIONS_MAX;
use kr_ops::manifest::check::OfflineCheck;
use kr_ops::manifest::{FileError, Loaded, Topic};
use kr_text::list::first_few;
use kr_text::shell;

use super::ApplyArgs;
use crate::commands::prelude::*;
use crate::inputs::cluster_files::{NAMES_MAX, parse, select_sections};
use crate::inputs::dev_options::section::DeclaredCluster;
use crate::output::answer::{Answer, Block};

/// A topic of the files, with its defaults and variables resolved.
#[derive(Debug, Serialize, JsonSchema)]
struct ResolvedTopicRow {
    name: String,
    /// Number of partitions; null if the files leave it to the cluster.
    partitions: Option<i32>,
    /// Replicas per partition; null if the files leave it to the cluster, or if `assign` has different numbers.
    replication_factor: Option<i16>,
    /// Brokers of each partition; null if the files leave them to the cluster.
    assign: Option<Vec<Vec<i32>>>,
    /// Configs in Kafka's units; null if the files do not manage them.
    configs: Option<BTreeMap<String, String>>,
}

impl ResolvedTopicRow {
    fn new(name: String, topic: Topic) -> Self {
        let Topic { partitions, replication_factor, assignment, configs } = topic;
        let assign = (!assignment.is_empty()).then_some(assignment);
        Self { name, partitions, replication_factor, assign, configs }
    }
}

impl Item for ResolvedTopicRow {
    const KIND: &'static str = "kr.apply.check/v1";
    const NEEDS_OPTION: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC|NAME", |row| Cell::text(&row.name)),
        ("PARTITIONS", |row| Cell::maybe(row.partitions)),
        ("REPLICATION FACTOR", |row| Cell::maybe(row.replication_factor)),
    ];
}

published!(ResolvedTopicRow, "apply");

/// Runs `kr apply --check`.
pub(super) fn run(args: &ApplyArgs, context: &mut Context) -> Result<Exit, CliError> {
    if context.global.selects_cluster() || context.global.timeout.is_some() {
        return Err(CliError::usage("-b, -c and the other connection options have no effect with --check")
            .hint("to validate the files against a cluster, use --dry-run instead of --check"));
    }

    let mut loaded = match parse(&args.files, &args.variables, context)? {
        Ok(loaded) => loaded,
        Err(mistakes) => return show_mistakes(&mistakes, context),
    };
    select_sections(&mut loaded, |section| args.sections.contains(section), args.prune, context)?;

    let mut check = OfflineCheck::new(&loaded);
    check.mistakes.extend(DeclaredCluster::from_files(&loaded).err().into_iter().flatten());
    if args.prune {
        check.mistakes.extend(loaded.truncated.iter().chain(&loaded.incomplete).cloned());
    }
    if !check.mistakes.is_empty() {
        return show_mistakes(&check.mistakes, context);
    }

    let answer = valid_answer(args, &loaded, check);
    let topics = loaded.manifest.topics.into_iter().flatten();
    let items = topics.map(|(name, topic)| ResolvedTopicRow::new(name, topic)).collect();
    context.show_answer(&Report { items, ..Report::default() }, &answer)
}

fn valid_answer(args: &ApplyArgs, loaded: &Loaded, check: OfflineCheck) -> Answer {
    let objects = loaded.origins.keys().filter(|object| loaded.manifest.has(object.section()));
    let mut counts = count_objects(&objects.cloned().collect());
    if loaded.dev.is_some() {
        counts += if counts.is_empty() { "a dev cluster" } else { ", a dev cluster" };
    }
    let content = if counts.is_empty() { "the files declare nothing" } else { &counts };
    let mut answer = Answer::new(TextStyle::Good, format!("Valid: {content}"));

    if !check.unchecked_keys.is_empty() {
        let keys = first_few(check.unchecked_keys, NAMES_MAX);
        answer.not_checked.push(format!("{keys}, which Apache Kafka 4 rejects but other brokers may accept"));
    }

    answer.next = diff_command(args);
    answer
}

/// Returns the command that compares the same files with a cluster. Standard input cannot be read again.
fn diff_command(args: &ApplyArgs) -> Option<String> {
    let mut words: Vec<String> = args.files.iter().map(|path| shell::word(&path.to_string_lossy())).collect();
    if words.iter().any(|word| word.starts_with('-')) {
        return None;
    }

    words.extend(args.variables.options());
    Some(format!("`kr diff {}`", words.join(" ")))
}

/// Prints the first mistakes: in the answer for people, or else as the errors of the document.
fn show_mistakes(mistakes: &[FileError], context: &mut Context) -> Result<Exit, CliError> {
    let mut answer =
        Answer::new(TextStyle::Bad, format!("Not valid: {}", counted(mistakes.len(), "mistake")));
    let mut report = Report::<ResolvedTopicRow>::default();
    for mistake in mistakes.iter().take(POSITIONS_MAX) {
        if context.wants_answer() {
            let mut block = Block::new("Error", TextStyle::Bad, &mistake.to_string(), None);
            mistake.hint.iter().for_each(|hint| block.push_sentence(hint));
            answer.blocks.push(block);
        } else {
            let failure = Failure::new("INVALID_FILE", mistake.file(), mistake.to_string());
            report.failures.push(Failure { hint: mistake.hint.clone(), kind: Kind::Usage, ..failure });
        }
    }
    if mistakes.len() > POSITIONS_MAX {
        answer.remarks.push(format!("Only the first {POSITIONS_MAX} are shown."));
    }

    context.show_answer(&report, &answer)?;
    Ok(Exit::USAGE)
}
