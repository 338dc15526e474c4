//! Entry points of the share protocol: requests and timeouts of members.

mod alter_offsets;
mod calls;
mod delete_state;

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::messages::share_group_describe_response::DescribedGroup;
use kr_wire::messages::{GroupId, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::config::EffectiveTimes;
use crate::group::modern::{JOIN, LEAVE, ModernProtocol, Refusal, unknown_group};
use crate::group::request::{Caller, GroupResponse, SharePartitionsOfTopic};
use crate::group::shard::{GroupShard, TopicPartitions};
use crate::group::share::draft::ShareDraft;
use crate::group::share::{Share, heartbeat};
use crate::shard::Token;

impl GroupShard {
    /// Handles a ShareGroupHeartbeat. The response is sent after the changes are replicated.
    pub(crate) fn share_heartbeat(
        &mut self,
        request: &ShareGroupHeartbeatRequest,
        caller: &Caller,
        token: Token,
        now: Now,
    ) {
        match self.decide_share_heartbeat(request, caller, now) {
            Ok((draft, response)) => {
                let response = GroupResponse::ShareHeartbeat(response);
                self.write_draft(draft, Completion::reply(token, response), now);
            }
            Err(refusal) => {
                let response = ShareGroupHeartbeatResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(Some(refusal.into_message()));
                self.fx.reply(token, GroupResponse::ShareHeartbeat(response));
            }
        }
    }

    fn decide_share_heartbeat(
        &mut self,
        request: &ShareGroupHeartbeatRequest,
        caller: &Caller,
        now: Now,
    ) -> Result<(ShareDraft, ShareGroupHeartbeatResponse), Refusal> {
        heartbeat::check(request)?;
        let id: Arc<str> = request.group_id.as_str().into();
        let mut draft = self.open_group(&id, request.member_epoch == JOIN)?;
        let context = self.group_context(self.share_settings(&id), now);
        if request.member_epoch == LEAVE {
            let response = heartbeat::leave(&mut draft, request, &context.cluster)?;
            return Ok((draft, response));
        }
        let max_size = self.fx.config.share.max_size;
        let response = heartbeat::heartbeat(&mut draft, request, caller, max_size, &context)?;
        let member: Arc<str> = request.member_id.as_str().into();
        self.fx.start_session(&id, &member, context.settings.session_timeout, now.mono);
        Ok((draft, response))
    }

    /// Returns the timeouts and intervals of a group.
    pub(crate) fn share_settings(&self, id: &str) -> EffectiveTimes {
        self.fx.config.share.of_group(id, &self.cluster)
    }

    /// Removes a member whose session has expired.
    pub(crate) fn remove_expired_share_member(&mut self, id: &Arc<str>, member: &Arc<str>, now: Now) {
        let Some(mut draft) = self.draft_for_expired::<Share>(id, member) else { return };
        draft.delete_member(member, &self.cluster);
        self.write_draft(draft, Completion::Nothing, now);
    }

    /// Removes deleted topics from all share groups.
    pub(crate) fn forget_share_topics(&mut self, topics: &TopicPartitions, now: Now) {
        let affected = topics.keys().flat_map(|topic| self.share_topics.groups_of_topic(topic));
        // The next heartbeat removes them from groups with a pending change.
        let ids: BTreeSet<Arc<str>> =
            affected.filter(|id| !self.changes.contains_key(*id)).cloned().collect();

        for id in &ids {
            let Some(mut draft) = self.draft::<Share>(id) else { continue };
            draft.change_state(|state| {
                state.initializing.retain(|_, topic| !topics.contains_key(&topic.name));
                state.initialized.retain(|_, topic| !topics.contains_key(&topic.name));
                state.deleting.retain(|_, name| !topics.contains_key(name));
            });
            self.write_draft(draft, Completion::Nothing, now);
        }
    }

    /// Describes a group for ShareGroupDescribe.
    pub(crate) fn describe_share_group(&self, id: &GroupId) -> DescribedGroup {
        match self.groups.get(id.as_str()) {
            Some(Group::Share(group)) => group.describe(id, &self.cluster),
            _ => {
                let (code, message) = unknown_group(id, Share::NAME);
                let described = DescribedGroup::default().with_group_id(id.clone());
                described.with_error_code(code).with_error_message(message)
            }
        }
    }

    /// Returns the partitions for which a share group has state. Empty if the group does not exist.
    pub(crate) fn share_partitions(&self, id: &str) -> Vec<SharePartitionsOfTopic> {
        match self.groups.get(id) {
            Some(Group::Share(group)) => group.initialized_partitions(&self.cluster),
            _ => Vec::new(),
        }
    }
}
