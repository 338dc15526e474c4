//! Topics with their configurations and partitions: one batch each, joined with its neighbours.

use kr_wire::ids::{LeaderEpoch, PartitionId, TopicId};
use kr_wire::metadata_records::{LeaderRecoveryState, PartitionRecord, TopicRecord};

use super::batches::Batches;
use super::{Conversion, Settings, configs};
use crate::model::{Assignment, Model, NodeProblem, Topic};

/// First step of the migration: the driver reads all topics. This assumes that all their brokers register.
pub(super) fn wait_for_brokers(model: &Model) -> Result<(), NodeProblem> {
    for (name, topic) in model.copied_topics() {
        let topic = topic.as_ref().map_err(Clone::clone)?;
        if topic.id.is_none() {
            let why = if topic.is_junk { "is not JSON" } else { "has no \"topic_id\"" };
            return Err(NodeProblem { path: format!("/brokers/topics/{name}"), why: why.to_owned() });
        }
    }
    Ok(())
}

pub(super) fn copy(
    model: &Model,
    settings: &Settings,
    batches: &mut Batches,
    conversion: &mut Conversion,
) -> Result<(), NodeProblem> {
    let skipped = |topic: &String| format!("topic {topic:?} is marked for deletion and skipped");
    conversion.warnings.extend(model.deletions.iter().map(skipped));
    for (name, topic) in model.copied_topics() {
        let topic = topic.as_ref().map_err(Clone::clone)?;
        let id = topic.id.expect("the driver does not begin before all topics have ids");
        let mut batch = vec![(
            TopicRecord { name: name.clone(), topic_id: id }.into(),
            format!("/brokers/topics/{name}"),
        )];
        batch.extend(configs::of_topic(model, settings, name)?);
        partitions(name, id, topic, conversion, &mut batch)?;
        batches.accept(batch)?;
    }
    Ok(())
}

/// Adds a record for each partition of a topic to `batch`, with the path of its state. Notes in `conversion` the
/// brokers with replicas, and a warning for each missing state.
fn partitions(
    name: &str,
    id: TopicId,
    topic: &Topic,
    conversion: &mut Conversion,
    batch: &mut Vec<(kr_wire::metadata_records::MetadataRecord, String)>,
) -> Result<(), NodeProblem> {
    for (number, assignment) in &topic.partitions {
        let path = format!("/brokers/topics/{name}/partitions/{number}/state");
        let record = match &assignment.state {
            Some(Err(unreadable)) => return Err(unreadable.clone()),
            Some(Ok(state)) => PartitionRecord {
                isr: state.isr.clone(),
                leader: state.leader,
                leader_epoch: state.leader_epoch,
                partition_epoch: state.version,
                leader_recovery_state: if state.recovering {
                    LeaderRecoveryState::Recovering
                } else {
                    LeaderRecoveryState::Recovered
                },
                ..record(id, *number, assignment)
            },
            None => {
                let Some(leader) = assignment.replicas.first() else {
                    let why = "does not exist, and the partition has no replica that can lead it".to_owned();
                    return Err(NodeProblem { path, why });
                };
                conversion.warnings.insert(format!("{path} does not exist: leader and ISR are guessed"));
                PartitionRecord {
                    isr: assignment.replicas.clone(),
                    leader: Some(*leader),
                    leader_epoch: LeaderEpoch(0),
                    ..record(id, *number, assignment)
                }
            }
        };

        conversion.brokers.extend(record.replicas.iter().chain(&record.adding_replicas));
        batch.push((record.into(), path));
    }
    Ok(())
}

/// Creates a partition record without the partition's state.
fn record(id: TopicId, number: PartitionId, assignment: &Assignment) -> PartitionRecord {
    PartitionRecord {
        partition_id: number,
        topic_id: id,
        replicas: assignment.replicas.clone(),
        adding_replicas: assignment.adding.clone(),
        removing_replicas: assignment.removing.clone(),
        ..PartitionRecord::default()
    }
}
