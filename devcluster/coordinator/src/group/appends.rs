//! Appends that the log has not acknowledged yet, and the action that follows each of them.
//!
//! Results take effect in the order of the appends: the result of a later append is held back until all earlier appends
//! have theirs. A request can time out before that. Its records still take effect if they are replicated later.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::{GroupId, OffsetCommitResponse, OffsetDeleteResponse};

use crate::group::any_group::Group;
use crate::group::classic::Member;
use crate::group::request::GroupResponse;
use crate::group::share::ShareCall;
use crate::shard::{AppendId, Token};

/// Action that follows the result of an append.
#[derive(Debug)]
pub(crate) enum Completion {
    /// No action. Kafka also only logs the loss of such a record.
    Nothing,
    /// Completes the creation of a group. If the append fails, the group and its first members are removed.
    NewGroup(Arc<str>),
    /// Sends the assignments to the members of a generation.
    Assignment {
        /// Group id.
        group: Arc<str>,
        /// Assignments from the leader, by member id.
        assignments: Vec<(Arc<str>, Bytes)>,
    },
    /// Completes the rejoin of a static member that got a new member id without a rebalance.
    StaticMember(Box<Replacement>),
    /// Answers a request that changes a consumer group.
    Reply(Token, Box<GroupResponse>),
    /// Sends a request to the share coordinators.
    ShareState(Box<ShareCall>),
    /// Answers an OffsetCommit request.
    OffsetCommit(Token, OffsetCommitResponse),
    /// Answers an OffsetDelete request.
    OffsetDelete(Token, OffsetDeleteResponse),
    /// Answers a DeleteGroups request. If the tombstones cannot be written, the group is restored.
    Delete(Token, GroupId, Box<Group>),
}

impl Completion {
    /// Creates the action that answers a request.
    pub(crate) fn reply(token: Token, response: GroupResponse) -> Self {
        Self::Reply(token, Box::new(response))
    }
}

/// Change of a static member's member id, with the data to undo it.
#[derive(Debug)]
pub(crate) struct Replacement {
    /// Group id.
    pub(crate) group: Arc<str>,
    /// Member before the change.
    pub(crate) before: Member,
    /// New member id.
    pub(crate) new_id: Arc<str>,
    /// Leader before the change. Clients that use JoinGroup before v9 must not learn that they are the leader.
    pub(crate) leader_before: Option<Arc<str>>,
}

#[derive(Debug)]
struct Pending {
    id: AppendId,
    waiting: Option<Completion>,
    result: Option<Result<(), ErrorCode>>,
}

/// Append with its result. `waiting` is `None` if the request timed out before.
#[derive(Debug)]
pub(crate) struct Settled {
    pub(crate) id: AppendId,
    pub(crate) waiting: Option<Completion>,
    pub(crate) result: Result<(), ErrorCode>,
}

/// Appends without a result, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Appends {
    issued: u64,
    queue: VecDeque<Pending>,
}

impl Appends {
    /// Adds an append and returns its id.
    pub(crate) fn push(&mut self, waiting: Completion) -> AppendId {
        let id = AppendId(self.issued);
        self.issued += 1;
        self.queue.push_back(Pending { id, waiting: Some(waiting), result: None });
        id
    }

    /// Stores the result of an append. Ignores unknown appends and those that already have a result.
    pub(crate) fn settle(&mut self, id: AppendId, result: Result<(), ErrorCode>) {
        if let Some(pending) = self.find(id)
            && pending.result.is_none()
        {
            pending.result = Some(result);
        }
    }

    /// Removes and returns the oldest append if its result is known.
    pub(crate) fn pop_settled(&mut self) -> Option<Settled> {
        let result = self.queue.front()?.result?;
        let Pending { id, waiting, .. } = self.queue.pop_front()?;
        Some(Settled { id, waiting, result })
    }

    /// Removes and returns the action that follows an append. The append itself stays in the queue.
    pub(crate) fn stop_waiting(&mut self, id: AppendId) -> Option<Completion> {
        self.find(id)?.waiting.take()
    }

    /// Removes all appends and returns the actions that would have followed, oldest first.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = Completion> + use<> {
        std::mem::take(&mut self.queue).into_iter().filter_map(|pending| pending.waiting)
    }

    fn find(&mut self, id: AppendId) -> Option<&mut Pending> {
        let first = self.queue.front()?.id;
        let index = usize::try_from(id.0.checked_sub(first.0)?).ok()?;
        self.queue.get_mut(index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn appends_settle_in_order() {
        let mut appends = Appends::default();
        let first = appends.push(Completion::Nothing);
        let second = appends.push(Completion::Nothing);
        appends.settle(second, Ok(()));
        assert!(appends.pop_settled().is_none());
        appends.settle(first, Err(ErrorCode::NOT_ENOUGH_REPLICAS));
        assert_eq!(appends.pop_settled().map(|s| s.id), Some(first));
        assert_eq!(appends.pop_settled().map(|s| s.id), Some(second));
        assert!(appends.pop_settled().is_none());
    }

    #[test]
    fn an_append_settles_once() {
        let mut appends = Appends::default();
        let id = appends.push(Completion::Nothing);
        appends.settle(id, Ok(()));
        appends.settle(id, Err(ErrorCode::NOT_LEADER_OR_FOLLOWER));
        assert_eq!(appends.pop_settled().map(|s| s.result), Some(Ok(())));
        appends.settle(id, Ok(()));
        assert!(appends.pop_settled().is_none());
    }
}
