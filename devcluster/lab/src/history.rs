//! Committed metadata of a scenario's cluster, with the records that have led to it. Pure.

use kr_metadata::{Image, Partition};
use kr_monitor::snapshot::Time;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionId};
use kr_wire::metadata_records::MetadataRecord;

use crate::cast::TOPIC;
use crate::log_files::{Content, Record};

/// Record of the metadata log that makes a node the active controller, or changes the partition that it leads.
#[derive(Clone, Debug)]
pub(crate) struct Term {
    pub(crate) node: NodeId,
    pub(crate) epoch: LeaderEpoch,
    /// In-sync replicas of a partition, or the voters that have elected a controller.
    pub(crate) supporters: Vec<NodeId>,
    pub(crate) offset: Offset,
    pub(crate) time: Time,
}

/// Replayed records.
#[derive(Debug, Default)]
pub(crate) struct History {
    pub(crate) image: Image,
    /// Offset of the next record.
    pub(crate) end: Offset,
    pub(crate) controllers: Vec<Term>,
    /// States in which the scenario's partition has had a leader.
    pub(crate) leaders: Vec<Term>,
    pub(crate) registrations: Vec<(NodeId, BrokerEpoch)>,
}

impl History {
    /// Replays the next committed record.
    pub(crate) fn add(&mut self, record: &Record) -> Result<(), String> {
        let Record { offset, time, .. } = *record;
        match &record.content {
            Content::Election(node, voters) => {
                self.controllers.push(Term {
                    node: *node,
                    epoch: record.epoch,
                    supporters: voters.clone(),
                    offset,
                    time,
                });
            }
            Content::Metadata(change) => {
                let before = self.partition().cloned();
                self.image
                    .apply(change)
                    .map_err(|error| format!("cannot replay offset {offset}: {error}"))?;

                if let MetadataRecord::RegisterBroker(broker) = &**change {
                    self.registrations.push((broker.broker_id, broker.broker_epoch));
                }
                if let Some(partition) = self.partition().filter(|now| Some(*now) != before.as_ref())
                    && let Some(node) = partition.leader
                {
                    let supporters = partition.isr.to_vec();
                    self.leaders.push(Term { node, epoch: partition.leader_epoch, supporters, offset, time });
                }
            }
            Content::Key(_) | Content::Other => {}
        }
        self.end = Offset(offset.0 + 1);
        Ok(())
    }

    /// Returns the scenario's partition.
    pub(crate) fn partition(&self) -> Option<&Partition> {
        self.image.partition_by_name(TOPIC, PartitionId(0))
    }

    /// Returns the epochs that a broker has had, oldest first.
    pub(crate) fn broker_epochs(&self, id: NodeId) -> Vec<BrokerEpoch> {
        let own = self.registrations.iter().filter(|(broker, _)| *broker == id);
        let mut epochs = Vec::from_iter(own.map(|(_, epoch)| *epoch));
        epochs.dedup();
        epochs
    }
}
