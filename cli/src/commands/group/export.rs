//! `kr offset export`: writes committed offsets to a file for `kr offset import` or Apache's
//! `kafka-consumer-groups --from-file`. Only reads.

use std::collections::BTreeMap;

use kr_client::ErrorCode;
use kr_client::admin::{GroupType, Offsets, TopicPartition};
use kr_ops::group::hidden_offsets::note_if_all_hidden;
use kr_ops::topic::lookup::missing_topics;
use kr_text::spreadsheet::is_formula;

use super::offsets_file;
use super::select::{GroupSelection, with_topic_patterns};
use crate::commands::prelude::*;
use crate::context::warnings::hidden_subjects;
use crate::output::escape::escape;
use crate::output::{Format, ViewOptions};

declare!("offset export", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr offset export billing > offsets.csv
  kr offset export --all-groups > offsets.csv
  kr offset export billing -o json";

/// Arguments of `kr offset export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_args = with_topic_patterns)]
pub struct ExportArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Only this topic, or some of its partitions; `-` reads them from standard input; may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]")]
    #[arg(add = Names::TOPICS, add = Dash::PipedNames)]
    topics: Vec<String>,
    /// Write CSV as Kafka's own tools do (the default)
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Write one JSON document; same as -o json
    #[arg(long)]
    json: bool,
}

impl ExportArgs {
    /// Returns a usage error if the output options contradict the format that these arguments select.
    fn check_view(&self, view: &ViewOptions) -> Result<(), CliError> {
        let is_default = view.format == Format::Table;
        if self.csv && !is_default && view.format != Format::Csv {
            return Err(CliError::usage("--csv and -o select different formats"));
        }
        if self.json && !is_default && view.format != Format::Json {
            return Err(CliError::usage("--json and -o select different formats"));
        }
        if is_default && !self.json && view.arranges_table() {
            return Err(CliError::usage(
                "--columns and --sort-by do not work with the file format of Kafka's tools",
            )
            .hint("use -o csv"));
        }
        Ok(())
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct ExportedOffsetRow {
    group: String,
    topic: String,
    partition: i32,
    offset: i64,
    leader_epoch: Option<i32>,
    /// Metadata that was committed with the offset.
    metadata: String,
    /// `Share` for a share group, so that an import can recreate it; absent for all other groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    group_type: Option<&'static str>,
}

impl Item for ExportedOffsetRow {
    const KIND: &'static str = "kr.group.export/v1";
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("COMMITTED|OFFSET", |row| Cell::number(row.offset)),
    ];
    const IF_EMPTY: &str = "no committed offsets";

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(ExportedOffsetRow, "offset export");

/// Runs `kr offset export`.
pub async fn run(args: &ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.check_view(&context.view)?;

    let (pick, patterns) = args.pick.share_patterns(&args.topics);
    let topics = patterns.choices(&args.topics, context).await?;
    let names = pick.read(context).await?;
    let client = context.client().await?;
    let mut report = Report::default();
    let mut types = BTreeMap::new();
    let groups = client.describe_groups(&names).await;
    if topics.is_empty() {
        client.check_subscriptions(&groups).await?;
    }
    for (name, described) in groups {
        match described {
            Ok(group) => drop(types.insert(name, group.group_type)),
            // With --all-groups, a group may be deleted after it was listed.
            Err(error) if pick.is_pattern() && error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => {}
            Err(error) => report.failures.push(Failure::of(name, &error)),
        }
    }

    let mut exported: BTreeMap<String, Offsets> = BTreeMap::new();
    for (group, mut offsets) in successes(client.offsets_of_groups(&types).await, &mut report.failures) {
        note_if_all_hidden(&client, &offsets).await;
        let wants = |topic_partition: &TopicPartition| {
            topics.is_empty() || topics.iter().any(|choice| choice.includes(topic_partition))
        };
        offsets.retain(|topic_partition, _| wants(topic_partition));
        exported.insert(group, offsets);
    }

    let filter: Vec<&str> = topics.iter().map(|choice| choice.topic.as_str()).collect();
    let matched: Vec<_> = exported.values().flat_map(Offsets::keys).collect();
    report.failures.extend(missing_topics(&client, &filter, matched).await?);

    if pick.is_pattern() && !hidden_subjects(context).is_empty() {
        context.incomplete("the export may lack groups or offsets that this user cannot see");
        context.hint("to export only some groups, name them");
    }

    let is_share_group = |group: &String| types.get(group) == Some(&GroupType::Share);

    // The default output is the CSV file of `kafka-consumer-groups`, not a table.
    if !args.json && context.view.format == Format::Table {
        if let Some(group) = exported.keys().find(|group| is_share_group(group)) {
            context.warning(format!("this format does not record that \"{group}\" is a share group"));
            context.hint("use -o json, so that an import can recreate the group with its type");
        }
        return write_lines(context, &exported, args.pick.is_many(), &report.failures);
    }
    for (group, offsets) in exported {
        report.items.extend(offsets.into_iter().map(|(topic_partition, committed)| ExportedOffsetRow {
            group: group.clone(),
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            offset: committed.offset.0,
            leader_epoch: committed.leader_epoch.map(|epoch| epoch.0),
            metadata: committed.metadata,
            group_type: is_share_group(&group).then(|| GroupType::Share.name()),
        }));
    }
    if args.json {
        context.view.format = Format::Json;
    }
    context.show(&report)
}

/// Prints the offsets as CSV, and then the failures. `with_group` adds the group as the first column. Warns of a name that
/// a spreadsheet would run as a formula.
fn write_lines(
    context: &mut Context,
    exported: &BTreeMap<String, Offsets>,
    with_group: bool,
    failures: &[Failure],
) -> Result<Exit, CliError> {
    let lines = exported.iter().flat_map(|(group, offsets)| {
        offsets.iter().map(move |(partition, committed)| (group.as_str(), partition, committed.offset.0))
    });
    let escapes_names = with_group
        && offsets_file::needs_escaping(&Vec::from_iter(lines.clone()), context.io.stdout_is_terminal);
    // A file with escaped names marks formulas as text.
    let formula = if escapes_names { None } else { first_formula(exported, with_group) };

    let bytes = offsets_file::write_csv(lines, with_group, escapes_names)
        .map_err(|error| CliError::internal("cannot write the offsets").caused_by(error))?;
    // Names come from a broker, so a terminal must not get their control characters.
    if context.io.stdout_is_terminal {
        let text = String::from_utf8_lossy(&bytes).into_owned();
        for line in text.lines() {
            context.io.print_result(format!("{}\n", escape(line)))?;
        }
    } else {
        context.io.print_result(bytes)?;
    }

    if let Some(name) = formula {
        context.warning(format!("a spreadsheet would run the name \"{name}\" as a formula"));
        context.hint("for a spreadsheet, use -o csv, which marks such names as text");
    }
    context.print_failures(failures);
    Ok(Exit::of(&Report::<ExportedOffsetRow> { failures: failures.to_vec(), ..Report::default() }))
}

/// Returns the first name in the CSV file that a spreadsheet would run as a formula.
fn first_formula(exported: &BTreeMap<String, Offsets>, with_group: bool) -> Option<&str> {
    for (group, offsets) in exported {
        for partition in offsets.keys() {
            if with_group && is_formula(group) {
                return Some(group);
            }
            if is_formula(&partition.topic) {
                return Some(&partition.topic);
            }
        }
    }
    None
}
