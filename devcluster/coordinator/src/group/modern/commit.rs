//! Checks for members that commit or fetch offsets. Kafka: `ConsumerGroup.validateOffsetCommit`.

use kr_wire::error_code::ErrorCode;

use super::{ModernGroup, ModernMember, ModernProtocol};

/// First OffsetCommit version with member epochs.
const MEMBER_EPOCH_FROM: i16 = 9;

/// Sender of a commit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Committer<'a> {
    pub(crate) member_id: &'a str,
    pub(crate) instance_id: Option<&'a str>,
    /// Member epoch, or the generation of a classic member. Negative if the sender is not a member.
    pub(crate) epoch: i32,
    /// `true` if the commit is part of a transaction.
    pub(crate) is_transactional: bool,
    pub(crate) api_version: i16,
}

impl<P: ModernProtocol> ModernGroup<P> {
    /// Checks that the sender is a member and that all partitions were already assigned to it in the epoch of the
    /// request. Otherwise the commit is stale: another member may have had the partition since then.
    ///
    /// `assigned_in` returns the member epoch in which a partition was assigned, or `None` if the member does not have
    /// it.
    pub(crate) fn check_commit<T>(
        &self,
        committer: Committer<'_>,
        partitions: impl IntoIterator<Item = T>,
        assigned_in: impl Fn(&ModernMember<P>, T) -> Option<i32>,
    ) -> Result<(), ErrorCode> {
        let Committer { member_id, instance_id, epoch, is_transactional, api_version } = committer;
        let is_outsider = member_id.is_empty() && instance_id.is_none() && epoch == -1;
        if epoch < 0 && (self.is_empty() || is_transactional && is_outsider) {
            return Ok(());
        }
        let member = self.members.get(member_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
        if !is_transactional && !member.is_classic() && api_version < MEMBER_EPOCH_FROM {
            return Err(ErrorCode::UNSUPPORTED_VERSION);
        }
        let is_current =
            |partition: T| assigned_in(member, partition).is_some_and(|assigned| assigned <= epoch);
        match epoch == member.epoch || epoch < member.epoch && partitions.into_iter().all(is_current) {
            true => Ok(()),
            false => Err(stale(member.is_classic())),
        }
    }

    /// Checks the member epoch of an OffsetFetch request. Requests without a member are always allowed.
    pub(crate) fn check_fetch(&self, member_id: Option<&str>, epoch: i32) -> Result<(), ErrorCode> {
        if member_id.is_none() && epoch < 0 {
            return Ok(());
        }
        let member = self.members.get(member_id.unwrap_or_default()).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
        match member.epoch == epoch {
            true => Ok(()),
            false => Err(stale(member.is_classic())),
        }
    }
}

fn stale(is_classic: bool) -> ErrorCode {
    match is_classic {
        true => ErrorCode::ILLEGAL_GENERATION,
        false => ErrorCode::STALE_MEMBER_EPOCH,
    }
}
