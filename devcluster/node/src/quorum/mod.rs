//! Raft state machine of a node with the metadata log, its files, and the metadata that results from committed records.
//!
//! The rules for elections and commits are in `kr_raft`. [`driver`] passes events to the state machine.

use std::collections::VecDeque;

use bytes::Bytes;
use kr_log::{Log, Origin as AppendOrigin};
use kr_metadata::loader::Loader;
use kr_metadata::{Delta, Image};
use kr_raft::{CallId, Raft};
use kr_wire::batch::{BatchBuilder, Batches};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Now;

use self::snapshots::Snapshots;
use self::store::QuorumStore;
use crate::env::Env;
use crate::view::ClusterView;

pub(crate) mod driver;
pub(crate) mod raft_fetch;
pub(crate) mod raft_messages;
pub(crate) mod snapshots;
pub(crate) mod store;
pub(crate) mod voter_records;

/// Change of the quorum that concerns other parts of the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuorumChange {
    /// The leader or the epoch has changed.
    Leader,
    /// This node no longer leads the quorum.
    LostLeadership,
    /// The raft state machine has completed its shutdown.
    Stopped,
}

/// Raft state machine with its log and files.
pub(crate) struct Quorum {
    pub(crate) raft: Raft,
    pub(crate) log: Log,
    pub(crate) store: QuorumStore,
    loader: Loader,
    /// All records below this offset are applied to the image.
    applied: Offset,
    /// All records below this offset are known to be committed.
    committed: Offset,
    /// Leader and epoch, as last reported by the state machine.
    leader: Option<NodeId>,
    epoch: LeaderEpoch,
    /// Epoch that this node leads, with its start offset.
    led: Option<(LeaderEpoch, Offset)>,
    /// Bytes of the fetch response that the state machine is handling.
    fetched: Option<(CallId, Bytes)>,
    /// Append time of the latest applied batch, in milliseconds since 1970.
    applied_ms: i64,
    pub(crate) snapshots: Snapshots,
    events: VecDeque<kr_raft::Event>,
    changes: VecDeque<QuorumChange>,
    /// True if applied changes have not been published yet.
    unpublished: bool,
    /// False after records were applied in this turn and more are committed.
    may_apply: bool,
}

impl Quorum {
    /// Returns the cluster as this node sees it.
    pub(crate) fn view<'a>(&'a self, env: &'a Env) -> ClusterView<'a> {
        let Env { config, settings, properties, authorizer, tokens, quotas, now, .. } = env;
        ClusterView {
            image: self.image(),
            controller: self.leader(),
            raft: &self.raft,
            config,
            settings,
            properties,
            authorizer,
            tokens,
            quotas,
            now: *now,
        }
    }

    pub(crate) fn new(
        raft: Raft,
        log: Log,
        store: QuorumStore,
        image: Image,
        applied: Offset,
        snapshots: Snapshots,
        now: Now,
    ) -> Self {
        let mut loader = Loader::new();
        loader.install(image);
        Self {
            raft,
            log,
            store,
            loader,
            applied,
            committed: applied,
            leader: None,
            epoch: LeaderEpoch(0),
            led: None,
            fetched: None,
            applied_ms: now.wall_ms,
            snapshots,
            events: VecDeque::new(),
            changes: VecDeque::new(),
            unpublished: true,
            may_apply: true,
        }
    }

    /// Returns the oldest change that the node has not handled yet.
    pub(crate) fn next_change(&mut self) -> Option<QuorumChange> {
        self.changes.pop_front()
    }

    /// Makes the applied records visible in the image, and returns their changes.
    pub(crate) fn publish(&mut self) -> Option<Delta> {
        if std::mem::take(&mut self.unpublished) { self.loader.publish() } else { None }
    }

    /// Returns the leader of the quorum, if known.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// Allows more committed records to be applied, because a new turn has begun.
    pub(crate) fn allow_apply(&mut self) {
        self.may_apply = true;
    }

    /// Returns true if committed records are left for the next turn.
    pub(crate) fn is_behind(&self) -> bool {
        !self.may_apply && self.applied < self.committed
    }

    /// Returns the end offset of the applied records.
    pub(crate) fn applied(&self) -> Offset {
        self.applied
    }

    pub(crate) fn committed(&self) -> Offset {
        self.committed
    }

    pub(crate) fn applied_ms(&self) -> i64 {
        self.applied_ms
    }

    /// Returns true if a metadata transaction is open.
    pub(crate) fn in_transaction(&self) -> bool {
        self.loader.in_transaction()
    }

    /// Returns the committed metadata, including the changes of an open metadata transaction.
    pub(crate) fn replayed_image(&self) -> &Image {
        self.loader.current()
    }

    /// Returns the committed metadata.
    pub(crate) fn image(&self) -> &Image {
        self.loader.image()
    }

    /// Returns the epoch that this node leads, after it has applied all records of earlier epochs.
    pub(crate) fn led_epoch(&self) -> Option<LeaderEpoch> {
        self.led.filter(|(_, start)| self.applied > *start).map(|(epoch, _)| epoch)
    }

    /// Returns the address of the controller listener of a voter or the active controller.
    pub(crate) fn address(&self, id: NodeId) -> Option<(String, u16)> {
        self.raft.endpoints(id).first().map(|e| (e.host.clone(), e.port))
    }

    /// Appends records as the active controller, in one batch. Returns the start and end offset of the batch, or `None`
    /// if this node is not the leader.
    pub(crate) fn propose(
        &mut self,
        records: &[MetadataRecord],
        metadata_version: i16,
        now: Now,
    ) -> Result<Option<(Offset, Offset)>, kr_log::AppendError> {
        let Some(position) = self.raft.leader_position() else { return Ok(None) };
        let mut builder = BatchBuilder::new(position.next).leader_epoch(position.epoch);
        for record in records {
            let value = record.encode(record.version_for(metadata_version));
            builder.push(now.wall_ms, None, Some(&value), &[]);
        }
        let batch = builder.build();
        self.log.append_as_leader(&batch, position.epoch, AppendOrigin::Raft, now)?;
        let end = self.log.end_offset();
        // The state machine must know the new end offset immediately, in case another batch follows before its outputs
        // are performed.
        self.raft.handle(kr_raft::Event::Appended { epoch: position.epoch, end }, now);
        Ok(Some((position.next, end)))
    }
}

impl Quorum {
    fn apply(&mut self, bytes: &Bytes) -> Result<(), String> {
        self.unpublished = true;
        for batch in Batches::new(bytes) {
            let batch = batch.map_err(|error| format!("unreadable batch in the metadata log: {error}"))?;
            self.snapshots.bytes_since += batch.bytes().len() as u64;
            self.applied_ms = batch.header.max_timestamp;
            if !batch.header.attributes.is_control() {
                for record in records(&batch)? {
                    self.loader
                        .replay(&record)
                        .map_err(|error| format!("cannot replay a committed record: {error}"))?;
                }
            }
            self.applied = batch.header.next_offset();
        }
        Ok(())
    }
}

/// Decodes the records of a batch in the metadata log.
pub(crate) fn records(batch: &kr_wire::batch::Batch<'_>) -> Result<Vec<MetadataRecord>, String> {
    let payload = batch
        .payload(kr_wire::batch::Limit::default())
        .map_err(|error| format!("unreadable batch in the metadata log: {error}"))?;
    payload
        .records()
        .map(|record| {
            let record = record.map_err(|error| format!("unreadable record in the metadata log: {error}"))?;
            let value = record.value.ok_or("a record of the metadata log has no value")?;
            let (record, _) = MetadataRecord::decode(value)
                .map_err(|error| format!("unreadable record in the metadata log: {error}"))?;
            Ok(record)
        })
        .collect()
}
