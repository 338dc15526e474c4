//! Decides when a classic group becomes a consumer group, and the reverse (KIP-848).

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::classic;
use crate::group::consumer::ConsumerGroup;
use crate::group::consumer::draft::Draft;
use crate::group::migrate::converted;
use crate::group::modern::Refusal;
use crate::group::shard::GroupShard;

impl GroupShard {
    /// Converts a classic group with members to a consumer group, if that is allowed. Returns the draft with the records.
    pub(super) fn upgrade(&mut self, id: &Arc<str>, now: Now) -> Result<Draft, Refusal> {
        let refuse = |why: &str| {
            let message = format!("classic group {id} cannot become a consumer group: {why}");
            Err(Refusal::new(ErrorCode::GROUP_ID_NOT_FOUND, message))
        };

        let Some(Group::Classic(group)) = self.groups.get_mut(id) else { return refuse("it does not exist") };
        let config = &self.fx.config.consumer;
        if !config.migration.allows_upgrade() {
            return refuse("group.consumer.migration.policy does not allow it");
        }
        if !group.members_are_consumers() {
            return refuse("its members are not consumers");
        }
        if group.members().count() > config.max_size {
            return refuse("it has more members than group.consumer.max.size");
        }

        let upgraded = match converted(group, &self.cluster) {
            Ok(Some(upgraded)) => upgraded,
            Ok(None) => return refuse("its assignor keeps data that would be lost"),
            Err(_) => return refuse("a member's subscription or assignment cannot be read"),
        };

        // Members that wait for the classic rebalance rejoin and then find a consumer group.
        group.refuse_all(ErrorCode::REBALANCE_IN_PROGRESS, &mut self.fx);
        for member in group.members() {
            self.fx.start_session(id, &member.id, member.session_timeout, now.mono);
        }

        let mut draft = Draft::new(id.clone(), Arc::new(ConsumerGroup::default()));
        draft.records.push(classic::deletion(id));
        draft.write_group(&upgraded);
        Ok(draft)
    }

    /// Returns true if the group can become a classic group after these members are removed. This requires that all
    /// others use the classic protocol.
    pub(super) fn can_downgrade_without(&self, group: &ConsumerGroup, removed: &BTreeSet<Arc<str>>) -> bool {
        let rest: Vec<_> = group.members().filter(|member| !removed.contains(&member.id)).collect();
        !rest.is_empty()
            && rest.iter().all(|member| member.is_classic())
            && rest.len() <= self.fx.config.max_size
            && self.fx.config.consumer.migration.allows_downgrade()
    }
}
