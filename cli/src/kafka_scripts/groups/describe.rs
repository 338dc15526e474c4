//! `kafka-consumer-groups --describe`: the offsets, the members or the state of groups.

use std::collections::BTreeMap;

use kr_client::admin::{Bounds, ClusterNode, GroupDescription, GroupMember, Positions, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::report::successes;

use super::output::{GROUP, HOST, MEMBER, PARTITION, STATE, ScriptTable, TOPIC, aborted, cell};
use super::selection::selected_groups;
use crate::kafka_scripts::call::{Call, ScriptError, joined};
use crate::kafka_scripts::cluster::nodes;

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

    let client = call.context.client().await?;
    let (described, consumed) = client.describe_consumers(&names).await?;
    let mut failures = Vec::new();
    let groups = successes(described, &mut failures);
    let consumed = successes(consumed, &mut failures);
    if let Err(ScriptError::Reported(message)) = call.report(&failures) {
        return Err(aborted(call, message));
    }

    let mut positions = match section {
        "offsets" => client.positions(consumed.into_iter().collect_map(), Bounds::OfLag).await,
        _ => BTreeMap::new(),
    };
    let brokers = if section == "state" { nodes(call, false).await? } else { Vec::new() };
    for (name, group) in groups {
        if group.members.is_empty() {
            call.context.io.print_stderr("");
            call.context.statement(format!("Consumer group '{name}' has no active members."));
        }
        let table = match section {
            "members" => Some(members(&group, is_verbose)),
            "state" => Some(state(&group, &brokers, is_verbose)),
            _ => offsets(&group, &positions.remove(&name).unwrap_or_default(), is_verbose),
        };
        if let Some(table) = table {
            call.print("")?;
            table.print(call)?;
        }
    }
    call.report(&[])
}

/// Returns a table of the partitions that have a committed offset or a member, if there are any.
fn offsets(group: &GroupDescription, positions: &Positions, is_verbose: bool) -> Option<ScriptTable> {
    let mut owners: BTreeMap<&TopicPartition, &GroupMember> = BTreeMap::new();
    for member in &group.members {
        owners.extend(member.assignment.iter().flatten().map(|partition| (partition, member)));
    }
    let listed =
        positions.iter().filter(|(name, position)| position.committed.is_some() || owners.contains_key(name));
    let listed = Vec::from_iter(listed);

    let rows = listed.iter().map(|(name, position)| {
        let [committed, end] =
            [position.offset(), position.log.end].map(|offset| offset.map(|offset| offset.0));
        let lag = end.zip(committed).map(|(end, committed)| end.saturating_sub(committed));
        let [committed, end, lag] = [committed, end, lag].map(cell);
        let owner =
            owners.get(name).map_or([None; 3], |owner| [&owner.id, &owner.host, &owner.client_id].map(Some));
        let [member, host, client] = owner.map(cell);
        let (topic, partition) = (name.topic.to_string(), name.partition.to_string());
        [group.id.clone(), topic, partition, committed, end, lag, member, host, client]
    });
    let [committed, end, lag] = ["CURRENT-OFFSET", "LOG-END-OFFSET", "LAG"].map(|title| (title, 15));
    let columns = [GROUP, TOPIC, PARTITION, committed, end, lag, MEMBER, HOST, ("CLIENT-ID", 0)];
    let mut table = ScriptTable::new(columns, rows);

    if is_verbose {
        let epochs = listed.iter().map(|(_, position)| Some(position.committed.as_ref()?.leader_epoch?.0));
        table.insert_after(PARTITION, [("LEADER-EPOCH", 15)], epochs.map(|epoch| [cell(epoch)]));
    }
    (!listed.is_empty()).then_some(table)
}

fn members(group: &GroupDescription, is_verbose: bool) -> ScriptTable {
    let row = |member: &GroupMember| {
        let count = member.assignment.as_ref().map_or(0, Vec::len);
        [
            group.id.clone(),
            member.id.clone(),
            member.host.clone(),
            member.client_id.clone(),
            count.to_string(),
        ]
    };
    // A blank follows this column even if it is the last one.
    let count = ("#PARTITIONS", if is_verbose { 15 } else { 16 });
    let columns = [GROUP, MEMBER, HOST, ("CLIENT-ID", 15), count];
    let mut table = ScriptTable::new(columns, group.members.iter().map(row));

    if is_verbose {
        let cells = group.members.iter().map(|member| {
            [
                cell(member.epoch),
                assignment_cell(member.assignment.clone()),
                cell(group.assignment_epoch),
                assignment_cell(member.target.clone()),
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
    table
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

fn state(group: &GroupDescription, brokers: &[ClusterNode], is_verbose: bool) -> ScriptTable {
    let coordinator = brokers.iter().find(|broker| Some(broker.id) == group.coordinator);
    let row = [
        group.id.clone(),
        cell(coordinator.map(|broker| format!("{}  ({})", broker.address, broker.id))),
        cell(group.assignor.as_ref()),
        group.state.clone(),
        group.members.len().to_string(),
    ];
    let columns = [GROUP, ("COORDINATOR (ID)", 25), ("ASSIGNMENT-STRATEGY", 20), STATE, ("#MEMBERS", 0)];
    let mut table = ScriptTable::new(columns, [row]);

    if is_verbose {
        let epochs = [group.epoch, group.assignment_epoch].map(cell);
        table.insert_after(STATE, [("GROUP-EPOCH", 15), ("TARGET-ASSIGNMENT-EPOCH", 25)], [epochs]);
    }
    table
}
