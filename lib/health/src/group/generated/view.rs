//! Shows a workload to the product, with the steps of a running view or of a command.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{
    CommittedOffset, GroupDescription, GroupMember, GroupType, LogRange, Position, Positions, RecordTime,
    TopicPartition,
};
use kr_wire::ids::{Offset, PartitionId};

use super::workload::{Phase, Setup, Variation, Workload};
use crate::expectations::Expectations;
use crate::group::{GroupEvidence, GroupHistory, GroupObservation, GroupSummary, NextRecord};

const TOPIC: &str = "orders";

/// Start of each workload in milliseconds since 1970.
const START_MS: i64 = 1_800_000_000_000;

pub(super) struct RunningView {
    history: GroupHistory,
    expectations: Arc<Expectations>,
}

impl RunningView {
    pub fn new(setup: Setup) -> Self {
        Self { history: GroupHistory::default(), expectations: expectations(setup) }
    }

    pub fn poll(&mut self, workload: &Workload) -> (GroupEvidence, Arc<GroupSummary>) {
        let mut seen = self.history.observe(to_ms(workload.now), describe(workload), positions(workload));
        read_next_records(workload, &mut seen);

        let case = self.history.add(seen, &self.expectations);
        let summary = self.history.summarize(&case);
        (case, summary)
    }
}

/// Command that looks at the group a few times, and knows nothing of its past.
#[derive(Default)]
pub(super) struct SingleCommand(Option<GroupEvidence>);

impl SingleCommand {
    pub fn look(&mut self, workload: &Workload) {
        let previous = self.0.as_ref().map(|case| &case.second);
        let seen =
            GroupObservation::new(to_ms(workload.now), describe(workload), positions(workload), previous);
        let first = self.0.take().map_or_else(|| seen.clone(), |case| case.first);
        self.0 = Some(GroupEvidence {
            expectations: expectations(workload.setup),
            ..GroupEvidence::of(first, seen)
        });
    }

    /// Takes the last look, and judges the group.
    pub fn finish(mut self, workload: &Workload) -> GroupSummary {
        self.look(workload);
        let mut case = self.0.expect("the command has looked");
        read_next_records(workload, &mut case.second);
        case.conclude_backlog();
        case.summary()
    }
}

pub(super) fn expectations(setup: Setup) -> Arc<Expectations> {
    let pattern = if setup.is_console_consumer { "*" } else { "billing" };
    let declared = setup.max_lag.map(|limit| (pattern.to_owned(), Duration::from_secs(limit.unsigned_abs())));
    Arc::new(Expectations { max_lag: declared.into_iter().collect(), ..Expectations::default() })
}

fn to_ms(time: i64) -> i64 {
    START_MS + time * 1_000
}

fn name(workload: &Workload, partition: usize) -> TopicPartition {
    let has_own_topic =
        partition == 0 && matches!(workload.setup.variation, Some(Variation::DroppedTopic(_)));
    TopicPartition::new(if has_own_topic { "refunds" } else { TOPIC }, PartitionId(partition as i32))
}

fn describe(workload: &Workload) -> GroupDescription {
    let is_rebalancing = workload.phase == Phase::Rebalancing;
    let read = (0..workload.logs.len()).filter(|index| !workload.is_dropped(*index));
    let member = workload.member.map(|number| GroupMember {
        id: format!("member-{number}"),
        client_id: workload.setup.client_id.to_owned(),
        topics: (!is_rebalancing).then(|| vec![TOPIC.to_owned()]),
        assignment: (!is_rebalancing).then(|| read.map(|index| name(workload, index)).collect()),
        ..GroupMember::default()
    });
    let state = match member {
        None => "Empty",
        Some(_) if is_rebalancing => "PreparingRebalance",
        Some(_) => "Stable",
    };

    GroupDescription {
        id: if workload.setup.is_console_consumer { "console-consumer-7" } else { "billing" }.to_owned(),
        group_type: GroupType::Classic,
        state: state.to_owned(),
        members: member.into_iter().collect(),
        ..GroupDescription::default()
    }
}

fn positions(workload: &Workload) -> Positions {
    (0..workload.logs.len()).map(|index| (name(workload, index), position(workload, index))).collect()
}

fn position(workload: &Workload, partition: usize) -> Position {
    let log = &workload.logs[partition];
    let offset = Offset(log.committed as i64);
    let committed = Some(CommittedOffset { offset, leader_epoch: None, metadata: String::new(), lag: None });
    if !workload.has_leader(partition) {
        return Position { committed, log: LogRange::default() };
    }

    let end = Some(Offset(log.entries.len() as i64));
    Position { committed, log: LogRange { start: Some(Offset(0)), end, stable_end: end } }
}

/// Reads the records that `kr-collect` would read.
fn read_next_records(workload: &Workload, seen: &mut GroupObservation) {
    for (partition, log) in workload.logs.iter().enumerate() {
        let has_lag = seen.lag(&name(workload, partition)) > Some(0);
        let times =
            seen.times.partitions.get_mut(&name(workload, partition)).expect("each position has times");
        if !has_lag || !times.needs_next_record(seen.at_ms) {
            continue;
        }

        times.set_next(match log.remaining_from(log.committed) {
            _ if workload.setup.is_read_denied => {
                NextRecord::Denied { at_ms: seen.at_ms, reason: "denied".to_owned() }
            }
            Some(offset) => NextRecord::Found(RecordTime {
                offset: Offset(offset as i64),
                timestamp_ms: log.entries[offset].timestamp.map(to_ms),
                fetched_bytes: 0,
                bytes_per_offset: 100,
            }),
            None => NextRecord::Missing,
        });
    }
}
