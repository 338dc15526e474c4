//! Acknowledgements in a request: what they ask for, and the partitions whose outcome is not known yet.

use std::collections::{BTreeMap, BTreeSet};

use kr_coordinator::{AcknowledgeType, Acknowledgement, UpdateId, check_acknowledgements};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::topic_ref::TopicRef;

use super::sessions::ShareMember;
use super::{ShareDriver, ShareKey};
use crate::partition_key::PartitionKey;
use crate::request::Token;

/// Acknowledgements for one partition; `None` if a type is unknown.
pub(crate) type Asked = (PartitionKey, Option<Vec<Acknowledgement>>);

/// Outcomes of the acknowledgements in a request, by partition.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    pub(crate) codes: BTreeMap<PartitionKey, ErrorCode>,
    /// Partitions whose acknowledgements are not saved yet.
    pub(super) unsaved: BTreeSet<PartitionKey>,
}

/// Requests that wait until their acknowledgements are saved.
pub(super) type UnsavedAcknowledgements = BTreeMap<(ShareKey, UpdateId), Token>;

/// Reads one batch of acknowledgements of a request.
pub(crate) fn acknowledgement(first: i64, last: i64, types: &[i8]) -> Option<Acknowledgement> {
    let types = types.iter().map(|what| AcknowledgeType::from_wire(*what)).collect::<Option<Vec<_>>>()?;
    Some(Acknowledgement { first: Offset(first), last: Offset(last), types })
}

impl ShareDriver<'_> {
    /// Applies the acknowledgements of a request. `renews` allows it to renew locks.
    pub(crate) fn acknowledge_records(
        &mut self,
        token: Token,
        member: &ShareMember,
        asked: Vec<Asked>,
        renews: bool,
    ) -> Outcomes {
        let mut outcomes = Outcomes::default();
        for (partition, batches) in asked {
            match self.acknowledge_in_partition(token, member, partition, batches, renews) {
                Ok(true) => {
                    outcomes.codes.insert(partition, ErrorCode::NONE);
                }
                Ok(false) => {
                    outcomes.unsaved.insert(partition);
                }
                Err(code) => {
                    outcomes.codes.insert(partition, code);
                }
            }
        }
        outcomes
    }

    /// Returns true if the outcome is known.
    fn acknowledge_in_partition(
        &mut self,
        token: Token,
        member: &ShareMember,
        partition: PartitionKey,
        batches: Option<Vec<Acknowledgement>>,
        renews: bool,
    ) -> Result<bool, ErrorCode> {
        let batches = batches.filter(|batches| check_acknowledgements(batches, renews));
        let batches = batches.ok_or(ErrorCode::INVALID_REQUEST)?;
        let replicas = &*self.replicas;
        replicas.find_partition(self.quorum.image(), &TopicRef::Id(partition.topic), partition.partition)?;
        if batches.is_empty() {
            return Ok(true);
        }
        let config = self.view().share_config(&member.group);
        let now = self.env.now.mono;
        if !self.replicas.get(partition).is_some_and(|replica| replica.is_leader()) {
            return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
        }
        let key = ShareKey { partition, group: member.group.clone() };
        // The leader has lost the locks of this member (Kafka returns the same code).
        let shared = self.shares.partitions.open(&key).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
        let update = shared.acknowledge(&member.member, &batches, &config, now);
        self.shares.partitions.touch(&key);
        let Some(update) = update.map_err(kr_coordinator::AcknowledgeError::code)? else { return Ok(true) };
        self.shares.requests.unsaved.insert((key, update), token);
        Ok(false)
    }

    /// The share coordinator has saved acknowledgements, or has not.
    pub(super) fn acknowledgement_saved(&mut self, key: &ShareKey, update: UpdateId, code: ErrorCode) {
        let Some(token) = self.shares.requests.unsaved.remove(&(key.clone(), update)) else { return };
        self.acknowledgement_decided(token, key.partition, code);
    }

    /// A share partition was dropped before its acknowledgements were saved.
    pub(super) fn acknowledgements_lost(&mut self, key: &ShareKey, code: ErrorCode) {
        let unsaved = &mut self.shares.requests.unsaved;
        let lost = unsaved.keys().filter(|(of, _)| of == key).cloned().collect::<Vec<_>>();
        let lost: Vec<Token> = lost.iter().filter_map(|update| unsaved.remove(update)).collect();
        for token in lost {
            self.acknowledgement_decided(token, key.partition, code);
        }
    }
}
