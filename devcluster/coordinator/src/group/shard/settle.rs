//! Results of appends: replicated, failed or timed out.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::OffsetDeleteResponse;
use kr_wire::messages::delete_groups_response::DeletableGroupResult;
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::request::GroupResponse;
use crate::group::shard::GroupShard;
use crate::shard::{AppendId, Token, append_error};

impl GroupShard {
    /// Handles the timeout of a request that waits for an append. The append itself may still succeed.
    pub(crate) fn on_request_timeout(&mut self, append: AppendId, waiting: Completion, now: Now) {
        let timed_out = Err(ErrorCode::REQUEST_TIMED_OUT);
        match waiting {
            Completion::Delete(..) => {
                if let Some((token, response)) = answer(waiting, timed_out) {
                    self.fx.reply(token, response);
                }
            }
            _ => self.complete(append, waiting, timed_out, now),
        }
    }

    /// Continues the action that waited for an append.
    pub(crate) fn complete(
        &mut self,
        append: AppendId,
        waiting: Completion,
        result: Result<(), ErrorCode>,
        now: Now,
    ) {
        match waiting {
            Completion::NewGroup(id) => {
                if let Err(error) = result {
                    self.revert_new_group(&id, append_error(error));
                }
            }
            Completion::Assignment { group, assignments } => {
                self.with_classic(&group, |group, fx| {
                    group.assignment_stored(append, assignments, result, fx, now);
                });
            }
            Completion::StaticMember(replacement) => {
                let id = replacement.group.clone();
                self.with_classic(&id, |group, fx| {
                    group.static_member_stored(*replacement, result, fx, now);
                });
            }
            Completion::ShareState(call) => match result {
                Ok(()) => self.ask_share_coordinators(*call, now),
                Err(error) => {
                    if let Some((token, response)) = call.refuse(append_error(error)) {
                        self.fx.reply(token, response);
                    }
                }
            },
            Completion::Delete(token, id, group) => {
                let mut response = DeletableGroupResult::default().with_group_id(id.clone());
                if let Err(error) = result {
                    response.error_code = append_error(error).0;
                    // The group is restored, unless a new one has taken its id in the meantime.
                    let restored = self.groups.entry(id.as_str().into()).or_insert(*group);
                    self.share_topics.add(&id, Some(restored));
                }
                self.fx.reply(token, GroupResponse::Delete(response));
            }
            waiting => {
                if let Some((token, response)) = answer(waiting, result) {
                    self.fx.reply(token, response);
                }
            }
        }
    }

    /// Removes a new group whose first record could not be written.
    fn revert_new_group(&mut self, id: &str, error: ErrorCode) {
        if let Some(Group::Classic(group)) = self.groups.get_mut(id)
            && group.is_in_first_join()
        {
            group.refuse_all(error, &mut self.fx);
            self.groups.remove(id);
        }
    }
}

/// Builds the response to a request that only waits for its append. `None` if there is no such request.
pub(crate) fn answer(waiting: Completion, result: Result<(), ErrorCode>) -> Option<(Token, GroupResponse)> {
    let error = result.err().map(append_error);
    Some(match waiting {
        Completion::Reply(token, response) => match error {
            Some(error) => (token, response.refused(error)),
            None => (token, *response),
        },
        Completion::ShareState(call) => return call.refuse(error.unwrap_or(ErrorCode::NOT_COORDINATOR)),
        Completion::OffsetCommit(token, mut response) => {
            if let Some(error) = error {
                let partitions = response.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
                partitions.for_each(|partition| partition.error_code = error.0);
            }
            (token, GroupResponse::OffsetCommit(response))
        }
        Completion::OffsetDelete(token, response) => {
            let refused = |error: ErrorCode| OffsetDeleteResponse::default().with_error_code(error.0);
            (token, GroupResponse::OffsetDelete(error.map_or(response, refused)))
        }
        Completion::Delete(token, id, _) => {
            let error = error.unwrap_or(ErrorCode::NONE);
            let response = DeletableGroupResult::default().with_group_id(id);
            (token, GroupResponse::Delete(response.with_error_code(error.0)))
        }
        Completion::Nothing
        | Completion::NewGroup(_)
        | Completion::Assignment { .. }
        | Completion::StaticMember(_) => return None,
    })
}
