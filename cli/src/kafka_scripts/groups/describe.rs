//! `kafka-consumer-groups --describe`: the offsets, the members or the state of groups.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_wire::ids::PartitionId;
use serde::Deserialize;

use super::output::{GROUP, HOST, MEMBER, PARTITION, STATE, ScriptTable, TOPIC, aborted, cell};
use super::selection::selected_groups;
use crate::kafka_scripts::call::{Call, ScriptError, joined, words};
use crate::kafka_scripts::cluster::active_brokers;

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

/// Runs `--describe`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let section = match call.options.value("state")?.as_deref() {
        None => call.options.action("offsets members").unwrap_or("offsets"),
        Some("") => "state",
        Some(_) => return Err(call.options.unsupported("a value after --state").into()),
    };
    let is_verbose = call.options.flag("verbose");
    let names = selected_groups(call).await?;
    if names.is_empty() {
        return Ok(());
    }

    let line = [&["group", "describe", "--"], &words(&names)[..]].concat();
    let groups = match call.items::<DescribedGroup>(&line).await {
        Err(ScriptError::Reported(message)) => return Err(aborted(call, message)),
        outcome => outcome?,
    };
    for group in groups {
        if group.members.is_empty() {
            call.context.io.print_stderr("");
            call.context.statement(format!("Consumer group '{}' has no active members.", group.group));
        }
        if section == "offsets" && group.offsets.is_empty() {
            continue;
        }

        call.print("")?;
        match section {
            "members" => print_members(call, group, is_verbose).await?,
            "state" => print_state(call, group, is_verbose).await?,
            _ => print_offsets(call, group, is_verbose).await?,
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
