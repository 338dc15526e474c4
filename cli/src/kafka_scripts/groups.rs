//! `kafka-consumer-groups`: lists, describes and deletes groups, and resets their offsets.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_wire::ids::PartitionId;
use serde::Deserialize;

use super::call::{Call, ScriptError, joined, words};
use super::cluster::active_brokers;
use super::options::ScriptOptions;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= command-config= list describe delete reset-offsets group= all-groups \
    offsets members state? topic= all-topics to-earliest to-latest to-current to-offset= to-datetime= by-duration= shift-by= \
    from-file= timeout= verbose dry-run execute yes y";

/// Title of a column with its minimum width. The last column is not padded if that is 0.
type Column = (&'static str, usize);

const GROUP: Column = ("GROUP", 15);
const TOPIC: Column = ("TOPIC", 15);
const PARTITION: Column = ("PARTITION", 10);
const MEMBER: Column = ("CONSUMER-ID", 15);
const STATE: Column = ("STATE", 20);
const HOST: Column = ("HOST", 15);

#[derive(Deserialize)]
struct ListedGroup {
    group: String,
    state: Option<String>,
    protocol_type: Option<String>,
}

/// Item of `kr group describe`.
#[derive(Deserialize)]
struct DescribedGroup {
    group: String,
    state: String,
    assignor: Option<String>,
    coordinator: Option<i32>,
    members: Vec<DescribedMember>,
    offsets: Vec<DescribedOffset>,
}

#[derive(Deserialize)]
struct DescribedMember {
    member_id: String,
    host: String,
    client_id: String,
    partitions: Vec<String>,
}

/// Partition that a group reads or has read.
#[derive(Deserialize)]
struct DescribedOffset {
    topic: String,
    partition: i32,
    committed: Option<i64>,
    end: Option<i64>,
    member_id: Option<String>,
    host: Option<String>,
    client_id: Option<String>,
}

#[derive(Deserialize)]
struct ResetOffset {
    group: String,
    topic: String,
    partition: i32,
    new: Option<i64>,
}

/// Runs `kafka-consumer-groups`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    call.context.global.timeout = call.options.millis("timeout")?.or(call.context.global.timeout);
    match call.options.action("list describe delete reset-offsets")? {
        "list" => list(call).await,
        "describe" => describe(call).await,
        "delete" => delete(call).await,
        _ => reset(call).await,
    }
}

fn cell(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Table in the layout of Kafka's tool.
struct ScriptTable {
    columns: Vec<Column>,
    rows: Vec<Vec<String>>,
}

impl ScriptTable {
    fn new<const N: usize>(columns: [Column; N], rows: impl IntoIterator<Item = [String; N]>) -> Self {
        Self { columns: columns.into(), rows: rows.into_iter().map(Vec::from).collect() }
    }

    /// Inserts columns after another one. `cells` has an element for each row.
    fn insert_after<const N: usize>(
        &mut self,
        previous: Column,
        columns: [Column; N],
        cells: impl IntoIterator<Item = [String; N]>,
    ) {
        let index = self.columns.iter().position(|column| *column == previous).map_or(0, |index| index + 1);
        self.columns.splice(index..index, columns);
        for (row, cells) in self.rows.iter_mut().zip(cells) {
            row.splice(index..index, cells);
        }
    }

    fn print(self, call: &mut Call) -> Result<(), ScriptError> {
        let Self { columns, mut rows } = self;
        let width = |index: usize| match columns[index].1 {
            0 => 0,
            least => rows.iter().map(|row| row[index].chars().count()).fold(least, usize::max),
        };
        let widths: Vec<usize> = (0..columns.len()).map(width).collect();

        rows.insert(0, columns.iter().map(|(title, _)| (*title).to_owned()).collect());
        rows.iter().try_for_each(|row| {
            let cells: Vec<String> =
                row.iter().zip(&widths).map(|(text, &width)| format!("{text:width$}")).collect();
            call.print_escaped(&cells.join(" "))
        })
    }
}

async fn consumer_groups(call: &mut Call, filter: &[&str]) -> Result<Vec<ListedGroup>, ScriptError> {
    let mut groups: Vec<ListedGroup> = call.items(&[&["group", "list"], filter].concat()).await?;
    groups.retain(|group| matches!(group.protocol_type.as_deref(), None | Some("" | "consumer")));
    Ok(groups)
}

/// Connects, and returns the groups of `--group` or `--all-groups`.
async fn selected(call: &mut Call) -> Result<Vec<String>, ScriptError> {
    let names = call.options.values("group");
    if names.is_empty() && !call.options.flag("all-groups") {
        return Err(call.options.missing("--group or --all-groups").into());
    }
    call.connect().await?;
    if !names.is_empty() {
        return Ok(names);
    }
    Ok(consumer_groups(call, &[]).await?.into_iter().map(|listed| listed.group).collect())
}

async fn list(call: &mut Call) -> Result<(), ScriptError> {
    let states = call.options.value("state")?;
    call.connect().await?;
    let filter: Vec<&str> = states
        .iter()
        .flat_map(|states| kr_kafka::configs::list(states))
        .flat_map(|state| ["--state", state])
        .collect();
    let groups = consumer_groups(call, &filter).await?;
    if states.is_none() {
        return groups.iter().try_for_each(|listed| call.print_escaped(&listed.group));
    }
    let rows = groups.into_iter().map(|listed| [listed.group, cell(listed.state)]);
    ScriptTable::new([("GROUP", 25), STATE], rows).print(call)
}

async fn describe(call: &mut Call) -> Result<(), ScriptError> {
    let section = call.options.action("offsets members state").unwrap_or("offsets");
    let is_verbose = call.options.flag("verbose");
    for name in selected(call).await? {
        for group in call.items::<DescribedGroup>(&["group", "describe", "--", &name]).await? {
            if group.members.is_empty() {
                call.context.io.print_stderr("");
                call.context.warn(&format!("Consumer group '{name}' has no active members."));
            }
            call.print("")?;
            match section {
                "members" => print_members(call, group, is_verbose).await?,
                "state" => print_state(call, group, is_verbose).await?,
                _ => print_offsets(call, group, is_verbose).await?,
            }
        }
    }
    Ok(())
}

async fn print_offsets(call: &mut Call, group: DescribedGroup, is_verbose: bool) -> Result<(), ScriptError> {
    let name = |row: &DescribedOffset| TopicPartition::new(row.topic.as_str(), PartitionId(row.partition));
    let names: Vec<_> = group.offsets.iter().map(name).collect();
    let row = |row: DescribedOffset| {
        let lag = row.end.zip(row.committed).map(|(end, committed)| end.saturating_sub(committed));
        let [committed, end, lag] = [row.committed, row.end, lag].map(cell);
        let [member, host, client] = [row.member_id, row.host, row.client_id].map(cell);
        [group.group.clone(), row.topic, row.partition.to_string(), committed, end, lag, member, host, client]
    };
    let [committed, end, lag] = ["CURRENT-OFFSET", "LOG-END-OFFSET", "LAG"].map(|title| (title, 15));
    let columns = [GROUP, TOPIC, PARTITION, committed, end, lag, MEMBER, HOST, ("CLIENT-ID", 0)];
    let mut table = ScriptTable::new(columns, group.offsets.into_iter().map(row));

    if is_verbose {
        let offsets = call.context.client().await?.committed_offsets(&group.group).await?;
        let epochs = names.iter().map(|name| Some(offsets.get(name)?.leader_epoch?.0));
        table.insert_after(PARTITION, [("LEADER-EPOCH", 15)], epochs.map(|epoch| [cell(epoch)]));
    }
    table.print(call)
}

async fn print_members(call: &mut Call, group: DescribedGroup, is_verbose: bool) -> Result<(), ScriptError> {
    let ids: Vec<String> = group.members.iter().map(|member| member.member_id.clone()).collect();
    let row = |member: DescribedMember| {
        [
            group.group.clone(),
            member.member_id,
            member.host,
            member.client_id,
            member.partitions.len().to_string(),
        ]
    };
    // A blank follows this column even if it is the last one.
    let count = ("#PARTITIONS", if is_verbose { 15 } else { 16 });
    let columns = [GROUP, MEMBER, HOST, ("CLIENT-ID", 15), count];
    let mut table = ScriptTable::new(columns, group.members.into_iter().map(row));

    if is_verbose {
        let details = call.context.client().await?.describe_group(&group.group).await?;
        let cells = ids.iter().map(|id| {
            let member = details.members.iter().find(|member| member.id == *id).cloned().unwrap_or_default();
            [
                cell(member.epoch),
                assignment_cell(member.assignment),
                cell(details.assignment_epoch),
                assignment_cell(member.target),
            ]
        });
        let columns = [
            ("CURRENT-EPOCH", 15),
            ("CURRENT-ASSIGNMENT", 20),
            ("TARGET-EPOCH", 15),
            ("TARGET-ASSIGNMENT", 20),
        ];
        table.insert_after(count, columns, cells);
    }
    table.print(call)
}

/// Formats partitions as `a:0,1;b:0`.
fn assignment_cell(partitions: Option<Vec<TopicPartition>>) -> String {
    let mut partitions = partitions.unwrap_or_default();
    partitions.sort();
    let mut by_topic: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for name in &partitions {
        by_topic.entry(&name.topic).or_default().push(name.partition.0);
    }

    let topics: Vec<_> =
        by_topic.iter().map(|(topic, numbers)| format!("{topic}:{}", joined(numbers))).collect();
    cell((!topics.is_empty()).then(|| topics.join(";")))
}

async fn print_state(call: &mut Call, group: DescribedGroup, is_verbose: bool) -> Result<(), ScriptError> {
    let coordinator =
        active_brokers(call).await?.into_iter().find(|broker| Some(broker.id) == group.coordinator);
    let coordinator = coordinator.map(|broker| format!("{}  ({})", cell(broker.address), broker.id));
    let row = [
        group.group.clone(),
        cell(coordinator),
        cell(group.assignor),
        group.state,
        group.members.len().to_string(),
    ];
    let columns = [GROUP, ("COORDINATOR (ID)", 25), ("ASSIGNMENT-STRATEGY", 20), STATE, ("#MEMBERS", 0)];
    let mut table = ScriptTable::new(columns, [row]);

    if is_verbose {
        let details = call.context.client().await?.describe_group(&group.group).await?;
        let epochs = [details.epoch, details.assignment_epoch].map(cell);
        table.insert_after(STATE, [("GROUP-EPOCH", 15), ("TARGET-ASSIGNMENT-EPOCH", 25)], [epochs]);
    }
    table.print(call)
}

async fn delete(call: &mut Call) -> Result<(), ScriptError> {
    let names = selected(call).await?;
    if !names.is_empty() {
        call.change(&[&["group", "delete", "--"], &words(&names)[..]].concat()).await?;
    }
    call.print_success(&format!(
        "Deletion of requested consumer groups ('{}') was successful.",
        names.join("', '")
    ))
}

/// Takes the option that selects the new offsets, and returns the value for `--to`.
fn position(options: &mut ScriptOptions) -> Result<String, CliError> {
    Ok(if let Some(offset) = options.number("to-offset")? {
        offset.max(0).to_string()
    } else if let Some(shift) = options.number("shift-by")? {
        format!("{shift:+}")
    } else if let Some(time) = options.value("to-datetime")? {
        let Some((_, clock)) = time.split_once('T') else {
            return Err(options.missing("a time such as 2026-01-31T12:00:00.000 after --to-datetime"));
        };
        // Kafka reads a time without a zone as UTC.
        if clock.contains(['Z', '+', '-']) { time } else { time + "Z" }
    } else if let Some(duration) = options.value("by-duration")? {
        // `kr` would take a plain number for a number of records.
        if duration.trim().parse::<i64>().is_ok() {
            return Err(options.missing("a duration such as PT1H after --by-duration"));
        }
        format!("-{duration}")
    } else if let Some(file) = options.value("from-file")? {
        format!("file:{file}")
    } else {
        options.action("to-earliest to-latest to-current")?.replace("to-", "")
    })
}

async fn reset(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let executes = options.flag("execute");
    if executes && call.consent.is_dry_run {
        return Err(CliError::usage("--dry-run and --execute exclude each other").into());
    }

    let mut line = vec![format!("--to={}", position(options)?)];
    line.push(if executes { "--yes" } else { "--dry-run" }.to_owned());
    line.extend(options.translated("topic", "topic"));
    line.extend(options.flag("all-topics").then(|| "--all-topics".to_owned()));
    let names = selected(call).await?;
    if !executes && !call.consent.is_dry_run {
        call.context.warn("warning: without --execute, the offsets are not changed");
    }
    call.context.global.quiet = true;
    let existing = consumer_groups(call, &[]).await?;
    let (known, new): (Vec<&str>, Vec<&str>) =
        words(&names).into_iter().partition(|name| existing.iter().any(|listed| listed.group == *name));
    let mut commands: Vec<_> = new.into_iter().map(|name| ("create", vec![name])).collect();
    if !known.is_empty() {
        commands.insert(0, ("reset", known));
    }
    call.require_one_command(
        commands.len(),
        "reset each group that does not exist yet in a call of its own",
    )?;

    let mut offsets: Vec<ResetOffset> = Vec::new();
    for (verb, groups) in commands {
        offsets.extend(call.items(&[&["group", verb], &words(&line)[..], &["--"], &groups].concat()).await?);
    }
    call.print("")?;
    let row = |row: ResetOffset| [row.group, row.topic, row.partition.to_string(), cell(row.new)];
    ScriptTable::new([GROUP, TOPIC, PARTITION, ("NEW-OFFSET", 0)], offsets.into_iter().map(row)).print(call)
}
