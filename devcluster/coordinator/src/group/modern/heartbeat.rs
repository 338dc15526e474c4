//! Finds the member that sent a heartbeat, and checks that it may join, stay or leave.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;

use super::{Draft, MemberState, ModernGroup, ModernMember, ModernProtocol, Refusal, STATIC_MEMBER_LEFT};

/// Member epoch of a member that joins.
pub(crate) const JOIN: i32 = 0;
/// Member epoch of a member that leaves.
pub(crate) const LEAVE: i32 = -1;

impl<P: ModernProtocol> ModernGroup<P> {
    /// Checks that the group is not full. Existing members and static members that return are always accepted.
    pub(crate) fn check_room(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        max_size: usize,
    ) -> Result<(), Refusal> {
        let is_member = self.members.contains_key(member_id)
            || instance_id.is_some_and(|instance_id| self.static_member(instance_id).is_some());
        if is_member || self.members.len() < max_size {
            return Ok(());
        }
        let message = format!("the group has {max_size} members, which is the maximum");
        Err(Refusal::new(ErrorCode::GROUP_MAX_SIZE_REACHED, message))
    }

    /// Returns the member with this id. A static member must be the holder of its instance id.
    pub(crate) fn existing_member(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
    ) -> Result<Arc<ModernMember<P>>, Refusal> {
        let Some(instance_id) = instance_id else { return self.member(member_id).cloned() };
        let holder = self.static_member(instance_id).ok_or_else(|| Refusal::unknown_instance(instance_id))?;
        holder.check_is_holder(member_id)?;
        Ok(holder.clone())
    }
}

impl<P: ModernProtocol> Draft<P> {
    /// Takes the whole assignment from a member if a forced rebalance is waiting for it. Returns true if it did; the
    /// member then makes no other step in this heartbeat. `epoch` is the member epoch of the request.
    pub(crate) fn revoke_if_forced(&mut self, member_id: &str, epoch: i32) -> bool {
        if !self.group.forced_to_revoke.contains(member_id) {
            return false;
        }
        Arc::make_mut(&mut self.group).forced_to_revoke.remove(member_id);
        let Ok(member) = self.group.member(member_id) else { return false };
        // A member that joins or has missed a response would not confirm the revocation of what it never had.
        let knows_assignment = epoch == member.epoch && member.state != MemberState::Unrevoked;
        if !knows_assignment || member.assigned == P::Assigned::default() {
            return false;
        }
        let mut next = ModernMember::clone(member);
        let revoked = std::mem::take(&mut next.assigned);
        if P::AWAITS_REVOCATION {
            next.state = MemberState::Unrevoked;
            next.pending_revocation = revoked;
        }
        self.write_assignment(&next);
        true
    }

    /// Returns the member that sent a heartbeat with this member epoch, or creates it if it joins.
    ///
    /// A member that missed the last response still sends its previous epoch. `may_have_missed_response` returns false
    /// if its report contradicts that.
    pub(crate) fn sender(
        &mut self,
        member_id: &Arc<str>,
        instance_id: Option<&str>,
        epoch: i32,
        may_have_missed_response: impl Fn(&P::Assigned) -> bool,
    ) -> Result<ModernMember<P>, Refusal> {
        if epoch == JOIN {
            return self.joining_member(member_id, instance_id);
        }

        let member = self.group.existing_member(member_id, instance_id)?;
        let sends_previous_epoch = epoch < member.epoch && epoch == member.previous_epoch;
        if epoch == member.epoch || (sends_previous_epoch && may_have_missed_response(&member.assigned)) {
            Ok(ModernMember::clone(&member))
        } else {
            Err(fenced(&member, epoch))
        }
    }

    /// Returns the member that joins, and creates it if it is new. A static member replaces the holder of its instance
    /// id, if that one has left temporarily or uses the classic protocol.
    fn joining_member(
        &mut self,
        member_id: &Arc<str>,
        instance_id: Option<&str>,
    ) -> Result<ModernMember<P>, Refusal> {
        if let Some(instance_id) = instance_id
            && let Some(holder) = self.group.static_member(instance_id).cloned()
        {
            if holder.epoch != STATIC_MEMBER_LEFT && !holder.is_classic() {
                let message = format!("instance id {instance_id} is in use by member {}", holder.id);
                return Err(Refusal::new(ErrorCode::UNRELEASED_INSTANCE_ID, message));
            }
            return Ok(self.replace_static_member(&holder, member_id));
        }

        match self.group.member(member_id) {
            Ok(known) => Ok(ModernMember::clone(known)),
            Err(_) => Ok(ModernMember::new(Arc::clone(member_id))),
        }
    }
}

fn fenced<P: ModernProtocol>(member: &ModernMember<P>, epoch: i32) -> Refusal {
    let message = format!(
        "member epoch {epoch} is not the current one, {}; the member must give up its {} and rejoin",
        member.epoch,
        P::ASSIGNED
    );
    Refusal::new(ErrorCode::FENCED_MEMBER_EPOCH, message)
}
