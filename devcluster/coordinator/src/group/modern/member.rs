//! Member of a consumer, share or streams group. Kafka: `ModernGroupMember`.

use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;

use super::{ModernProtocol, Refusal};

/// Member epoch of a static member that left temporarily.
pub(crate) const STATIC_MEMBER_LEFT: i32 = -2;

/// Progress of a member towards its target assignment. Kafka: `MemberState`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum MemberState {
    /// The member has the target assignment of its epoch.
    #[default]
    Stable,
    /// The member must give up partitions or tasks and has not confirmed it yet.
    Unrevoked,
    /// The member waits for partitions or tasks that other members have not released.
    Unreleased,
    /// State written by a later version.
    Unknown(i8),
}

impl MemberState {
    /// Reads the state in a record. `stable` is the number of the first state, which depends on the protocol.
    pub(crate) fn from_record(value: i8, stable: i8) -> Self {
        match value.wrapping_sub(stable) {
            0 => Self::Stable,
            1 => Self::Unrevoked,
            2 => Self::Unreleased,
            _ => Self::Unknown(value),
        }
    }

    /// Returns the state for a record.
    pub(crate) fn to_record(self, stable: i8) -> i8 {
        match self {
            Self::Stable => stable,
            Self::Unrevoked => stable + 1,
            Self::Unreleased => stable + 2,
            Self::Unknown(value) => value,
        }
    }
}

/// Member of a consumer, share or streams group.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ModernMember<P: ModernProtocol> {
    pub(crate) id: Arc<str>,
    /// Client, subscription and timeouts as in the record. Lists are sorted.
    pub(crate) metadata: P::Metadata,
    pub(crate) epoch: i32,
    /// Previous epoch. A member that missed the last response still sends it.
    pub(crate) previous_epoch: i32,
    pub(crate) state: MemberState,
    pub(crate) assigned: P::Assigned,
    /// Partitions or tasks that the member must give up but may still have.
    pub(crate) pending_revocation: P::Assigned,
}

impl<P: ModernProtocol> ModernMember<P> {
    /// Creates a member that has not joined yet.
    pub(crate) fn new(id: Arc<str>) -> Self {
        Self {
            id,
            metadata: P::Metadata::default(),
            epoch: 0,
            previous_epoch: 0,
            state: MemberState::Stable,
            assigned: P::Assigned::default(),
            pending_revocation: P::Assigned::default(),
        }
    }

    /// Returns the `group.instance.id` of a static member.
    pub(crate) fn instance_id(&self) -> Option<&str> {
        P::instance_id(&self.metadata)
    }

    /// Returns the session timeout if the member uses the classic protocol.
    pub(crate) fn classic_session_timeout(&self) -> Option<Duration> {
        P::classic_session_timeout(&self.metadata)
    }

    /// Returns true if the member uses the classic protocol.
    pub(crate) fn is_classic(&self) -> bool {
        self.classic_session_timeout().is_some()
    }

    /// Returns true if the timeout to give up partitions or tasks applies. It does not apply to a static member that
    /// left temporarily.
    pub(crate) fn must_revoke(&self) -> bool {
        self.state == MemberState::Unrevoked && self.epoch != STATIC_MEMBER_LEFT && !self.is_classic()
    }

    /// Returns the maximum time to give up partitions or tasks, or to rejoin.
    pub(crate) fn rebalance_timeout(&self) -> Duration {
        Duration::from_millis(u64::try_from(P::rebalance_timeout_ms(&self.metadata)).unwrap_or(0))
    }

    /// Returns true if the member has its complete target assignment of `epoch`.
    pub(crate) fn is_reconciled_to(&self, epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == epoch
    }

    /// Checks that a request with the instance id of this member comes from this member.
    pub(crate) fn check_is_holder(&self, member_id: &str) -> Result<(), Refusal> {
        if *self.id == *member_id {
            return Ok(());
        }
        let instance_id = self.instance_id().unwrap_or_default();
        let message = format!("instance id {instance_id} now belongs to member {}", self.id);
        Err(Refusal::new(ErrorCode::FENCED_INSTANCE_ID, message))
    }
}
