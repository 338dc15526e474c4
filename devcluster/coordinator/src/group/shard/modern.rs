//! Finds the consumer, share or streams group for a request or a timeout.

use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use crate::group::any_group::{Group, GroupProtocol};
use crate::group::modern::{Draft, GroupContext, Refusal};
use crate::group::shard::GroupShard;
use crate::group::timer::Timer;

impl GroupShard {
    /// Returns a draft of a group without changes, or `None` if there is no such group of this protocol.
    pub(crate) fn draft<P: GroupProtocol>(&mut self, id: &Arc<str>) -> Option<Draft<P>> {
        let group = P::of(self.groups.get_mut(id)?)?;
        Some(Draft::new(id.clone(), group.clone()))
    }

    /// Returns a draft of the group for a heartbeat. A member that joins creates the group if it does not exist.
    pub(crate) fn open_group<P: GroupProtocol>(
        &mut self,
        id: &Arc<str>,
        is_joining: bool,
    ) -> Result<Draft<P>, Refusal> {
        let missing = |why: &str| Refusal::new(ErrorCode::GROUP_ID_NOT_FOUND, format!("group {id} {why}"));
        let mut new = Draft::new(id.clone(), Arc::default());
        match self.groups.get(id) {
            None if is_joining => Ok(new),
            None => Err(missing("does not exist")),
            Some(Group::Classic(group)) if is_joining && P::REPLACES_CLASSIC && group.is_empty() => {
                new.records.push(crate::group::classic::deletion(id));
                Ok(new)
            }
            Some(_) => self.draft(id).ok_or_else(|| missing(&format!("is not a {} group", P::NAME))),
        }
    }

    /// Returns a draft of the group from which a member must be removed, because a timeout expired. Returns `None` if
    /// the group does not have the member.
    pub(crate) fn draft_for_expired<P: GroupProtocol>(
        &mut self,
        id: &Arc<str>,
        member: &Arc<str>,
    ) -> Option<Draft<P>> {
        let draft = self.draft(id).filter(|draft| draft.group.members.contains_key(member))?;
        Some(Draft { expired: vec![member.clone()], ..draft })
    }

    /// Returns the time, configs and topics that the rules of a group depend on.
    pub(crate) fn group_context<S>(&self, settings: S, now: Now) -> GroupContext<S> {
        GroupContext { cluster: Arc::clone(&self.cluster), settings, now }
    }

    /// Starts the timers of a group's members after the shard was loaded.
    pub(crate) fn start_sessions<P: GroupProtocol>(
        &mut self,
        id: &Arc<str>,
        session_timeout: Duration,
        now: Now,
    ) {
        let Some(Draft { group, .. }) = self.draft::<P>(id) else { return };
        for member in group.members() {
            let session = member.classic_session_timeout().unwrap_or(session_timeout);
            self.fx.start_session(id, &member.id, session, now.mono);
            if member.must_revoke() {
                let timer = Timer::Revocation { group: id.clone(), member: member.id.clone() };
                self.fx.timers.set(timer, now.mono + member.rebalance_timeout());
            }
        }
    }
}
