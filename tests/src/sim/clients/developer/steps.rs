//! Steps of the developer, and the order in which they are drawn.

use std::collections::VecDeque;

use crate::sim::agenda::Outage;
use crate::sim::chance::Chance;

/// Action on the developer's topic, group or transactional id, or on the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    CreateTopic,
    DeleteTopic,
    AddPartition,
    Produce,
    Trim,
    Reassign,
    MoveToLogDir,
    ElectPreferredLeaders,
    CommitOffset,
    DeleteOffset,
    DeleteGroup,
    InitProducer,
    ProduceInTransaction,
    EndTransaction,
    Cause(Outage),
}

/// Sequences of steps that can happen at any time while the topic exists.
const ACTIVITIES: [&[Step]; 10] = [
    &[Step::AddPartition, Step::Produce],
    &[Step::Reassign, Step::Produce],
    &[Step::MoveToLogDir, Step::Produce],
    &[Step::Trim, Step::MoveToLogDir],
    &[Step::ElectPreferredLeaders],
    &[Step::CommitOffset],
    &[Step::CommitOffset, Step::DeleteOffset],
    &[Step::CommitOffset, Step::DeleteGroup],
    &[Step::InitProducer, Step::ProduceInTransaction, Step::EndTransaction],
    // The transaction is left open, often until the topic has been recreated.
    &[Step::InitProducer, Step::ProduceInTransaction],
];

/// Draws the steps from the creation of the topic to its deletion.
pub(super) fn draw_topic_life(chance: &mut Chance) -> VecDeque<Step> {
    let mut steps = VecDeque::from([Step::CreateTopic, Step::Produce]);
    // Checkpoints and metadata snapshots may still describe the deleted topic at this point.
    if chance.percent(35) {
        steps.extend([draw_restart(chance), Step::Produce]);
    }

    for _ in 0..chance.below(4) {
        steps.extend(*chance.pick(&ACTIVITIES).expect("there are some"));
    }
    if chance.percent(70) {
        steps.extend([Step::Produce, Step::Trim]);
    }

    match chance.below(10) {
        0 | 1 => steps.extend([draw_restart(chance), Step::Produce]),
        2 | 3 => steps.push_back(Step::Cause(Outage::StopOne)),
        // The group may have no coordinator when the topic is deleted.
        4 => steps.extend([Step::CommitOffset, draw_restart(chance)]),
        _ => {}
    }
    steps.push_back(Step::DeleteTopic);
    if chance.percent(10) {
        steps.push_back(draw_restart(chance));
    }
    steps
}

fn draw_restart(chance: &mut Chance) -> Step {
    Step::Cause(if chance.percent(60) { Outage::KillAll } else { Outage::StopAll })
}
