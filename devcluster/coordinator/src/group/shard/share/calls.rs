//! Requests to the share coordinators, which create and delete the state of partitions, and the actions that follow.
//!
//! Heartbeats never wait for a share coordinator. If state cannot be created, the next heartbeat of a member tries
//! again.

use std::sync::Arc;

use kr_wire::message::StrBytes;
use kr_wire::messages::GroupId;
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::effects::Output;
use crate::group::shard::GroupShard;
use crate::group::shard::changes::Deferred;
use crate::group::share::Share;
use crate::group::share::calls::{Purpose, ShareCall, ShareCallId, ShareStateResults, by_topic};

impl GroupShard {
    /// Sends a request to the share coordinators.
    pub(crate) fn ask_share_coordinators(&mut self, call: ShareCall, now: Now) {
        let id = ShareCallId(self.share_calls.next);
        self.share_calls.next += 1;
        self.fx.output(Output::ShareState { id, requests: call.requests.clone() });
        self.share_calls.open.insert(id, (call, now.mono));
    }

    /// Reports the results of [`Output::ShareState`]. Must be called once for each request, even if it failed.
    pub fn share_state_answered(&mut self, id: ShareCallId, results: ShareStateResults, now: Now) {
        // While the group has a pending change, the call stays open and its results are handled later.
        let Some((call, _)) = self.share_calls.open.get(&id) else { return };
        if let Some(change) = self.changes.get_mut(&call.group) {
            return change.defer(Deferred::ShareState(id, results));
        }

        let Some((call, _)) = self.share_calls.open.remove(&id) else { return };
        let ShareCall { group, purpose, requests } = call;
        match purpose {
            // A newer request resets the state with a higher epoch. Until it is answered, no member may use the state.
            Purpose::Subscription if self.share_calls.asked_at(&group).is_some() => {}
            Purpose::Subscription => self.subscribed_partitions_initialized(&group, &results, now),
            Purpose::AlterOffsets(token, response) => {
                self.share_offsets_altered(&group, token, response, &results, now);
            }
            Purpose::DeleteOffsets(token, response) => {
                self.share_offsets_deleted(&group, token, response, &results, now);
            }
            Purpose::DeleteGroup(token) => {
                let failed = results.values().find(|code| !code.is_ok()).copied();
                let id = GroupId(StrBytes::from_string(group.to_string()));
                match failed {
                    None => self.delete_group_records(&id, token, now),
                    Some(error) => {
                        let call = ShareCall { group, requests, purpose: Purpose::DeleteGroup(token) };
                        if let Some((token, response)) = call.refuse(error) {
                            self.fx.reply(token, response);
                        }
                    }
                }
            }
        }
    }

    /// Asks the share coordinators to create the state of subscribed partitions, unless an earlier request is open.
    pub(crate) fn initialize_subscribed_partitions(&mut self, id: &Arc<str>, now: Now) {
        let Some(Group::Share(group)) = self.groups.get(id) else { return };
        let retry_interval = self.fx.config.share.initialize_retry_interval;
        let is_asked = self.share_calls.asked_at(id).is_some_and(|at| now.mono < at + retry_interval);
        if group.is_empty() || group.protocol_state.state.initializing.is_empty() || is_asked {
            return;
        }
        let requests = group.initialize_requests(id);
        let call = ShareCall { group: id.clone(), requests, purpose: Purpose::Subscription };
        self.ask_share_coordinators(call, now);
    }

    /// Marks the topics whose state was created. All partitions of a topic must succeed: if only some did, the next
    /// request would treat the others as added partitions and start them at offset 0.
    fn subscribed_partitions_initialized(&mut self, id: &Arc<str>, results: &ShareStateResults, now: Now) {
        let Some(mut draft) = self.draft::<Share>(id) else { return };
        draft.change_state(|state| {
            for (topic, outcome) in by_topic(results) {
                if outcome.values().all(|code| code.is_ok()) {
                    state.initialized(topic, &outcome.into_keys().collect());
                }
            }
        });
        // An empty draft would repeat the failed request at once, and endlessly if the error is permanent.
        if !draft.records.is_empty() {
            self.write_draft(draft, Completion::Nothing, now);
        }
    }
}
