//! Share sessions (KIP-932): the partitions that a member fetches from this broker, and the epoch of its next request.
//!
//! A session belongs to a connection and ends with it, which releases the member's records (Kafka:
//! `ShareSessionCache`). A request with epoch 0 begins a session, and epoch -1 ends it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;

use crate::event::ConnId;
use crate::partition_key::PartitionKey;

/// Epoch of the request that begins a session.
pub(crate) const BEGINS: i32 = 0;
/// Epoch of the request that ends a session.
pub(crate) const ENDS: i32 = -1;

/// A member of a share group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShareMember {
    pub(crate) group: Arc<str>,
    pub(crate) member: Arc<str>,
}

/// Sessions of a broker.
#[derive(Debug, Default)]
pub(crate) struct ShareSessions {
    sessions: BTreeMap<ShareMember, Session>,
}

#[derive(Debug)]
struct Session {
    conn: ConnId,
    next_epoch: i32,
    partitions: Vec<PartitionKey>,
}

/// Changes of a session that a ShareFetch requests.
#[derive(Debug)]
pub(crate) struct SessionChange {
    pub(crate) epoch: i32,
    pub(crate) added: Vec<PartitionKey>,
    pub(crate) forgotten: BTreeSet<PartitionKey>,
    pub(crate) has_acknowledgements: bool,
}

impl ShareSessions {
    /// Begins, continues or ends a session. Returns the partitions to fetch, the next in turn first.
    ///
    /// # Errors
    /// SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED, or INVALID_REQUEST for
    /// acknowledgements in the first request of a session.
    pub(crate) fn fetch(
        &mut self,
        member: &ShareMember,
        conn: ConnId,
        change: SessionChange,
        max_sessions: usize,
    ) -> Result<Vec<PartitionKey>, ErrorCode> {
        if change.epoch != BEGINS {
            let session = self.check(member, change.epoch)?;
            if change.epoch == ENDS {
                return Ok(Vec::new());
            }

            let mut known: BTreeSet<_> = session.partitions.iter().copied().collect();
            session.partitions.extend(change.added.into_iter().filter(|key| known.insert(*key)));
            session.partitions.retain(|key| !change.forgotten.contains(key));

            // The epoch grows with each request, so each partition gets its turn to be first.
            let mut partitions = session.partitions.clone();
            let turn = usize::try_from(change.epoch).unwrap_or(0) % partitions.len().max(1);
            partitions.rotate_left(turn);
            return Ok(partitions);
        }

        if change.has_acknowledgements {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        // An earlier session of the member is replaced, and does not count against the limit.
        self.sessions.remove(member);
        if self.sessions.len() >= max_sessions {
            return Err(ErrorCode::SHARE_SESSION_LIMIT_REACHED);
        }

        let partitions = change.added;
        let session = Session { conn, next_epoch: 1, partitions: partitions.clone() };
        self.sessions.insert(member.clone(), session);
        Ok(partitions)
    }

    /// Continues a session without a fetch.
    ///
    /// # Errors
    /// As [`fetch`](Self::fetch): acknowledgements cannot begin a session.
    pub(crate) fn acknowledge(&mut self, member: &ShareMember, epoch: i32) -> Result<(), ErrorCode> {
        if epoch == BEGINS {
            return Err(ErrorCode::INVALID_SHARE_SESSION_EPOCH);
        }
        self.check(member, epoch).map(|_| ())
    }

    /// Checks the epoch of a request, and moves to the next one.
    fn check(&mut self, member: &ShareMember, epoch: i32) -> Result<&mut Session, ErrorCode> {
        let session = self.sessions.get_mut(member).ok_or(ErrorCode::SHARE_SESSION_NOT_FOUND)?;
        if epoch != ENDS {
            if epoch != session.next_epoch {
                return Err(ErrorCode::INVALID_SHARE_SESSION_EPOCH);
            }
            session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        }
        Ok(session)
    }

    /// Returns the partitions in the session of a member.
    pub(crate) fn partitions(&self, member: &ShareMember) -> &[PartitionKey] {
        self.sessions.get(member).map_or(&[], |session| &session.partitions)
    }

    /// Ends a session.
    pub(crate) fn end(&mut self, member: &ShareMember) {
        self.sessions.remove(member);
    }

    /// Members whose sessions belong to a connection.
    pub(crate) fn of_connection(&self, conn: ConnId) -> Vec<ShareMember> {
        let own = self.sessions.iter().filter(|(_, session)| session.conn == conn);
        own.map(|(member, _)| member.clone()).collect()
    }

    /// Returns true if a member of the group has a session.
    pub(crate) fn has_members(&self, group: &str) -> bool {
        self.sessions.keys().any(|member| &*member.group == group)
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{PartitionId, TopicId, Uuid};

    use super::*;

    fn member(name: &str) -> ShareMember {
        ShareMember { group: "workers".into(), member: name.into() }
    }

    fn key(partition: i32) -> PartitionKey {
        PartitionKey { topic: TopicId(Uuid::from_u128(1)), partition: PartitionId(partition) }
    }

    fn change(epoch: i32, added: &[i32]) -> SessionChange {
        let added = added.iter().map(|partition| key(*partition)).collect();
        SessionChange { epoch, added, forgotten: BTreeSet::new(), has_acknowledgements: false }
    }

    fn fetch(sessions: &mut ShareSessions, name: &str, change: SessionChange) -> Result<Vec<i32>, ErrorCode> {
        let partitions = sessions.fetch(&member(name), ConnId(1), change, 2)?;
        Ok(partitions.iter().map(|key| key.partition.0).collect())
    }

    #[test]
    fn session_keeps_its_partitions_and_takes_turns() {
        let mut sessions = ShareSessions::default();
        assert_eq!(fetch(&mut sessions, "a", change(0, &[0, 1])), Ok(vec![0, 1]));
        assert_eq!(fetch(&mut sessions, "a", change(1, &[2])), Ok(vec![1, 2, 0]));
        let forget = SessionChange { forgotten: [key(1)].into(), ..change(2, &[]) };
        assert_eq!(fetch(&mut sessions, "a", forget), Ok(vec![0, 2]));
        assert_eq!(fetch(&mut sessions, "a", change(-1, &[])), Ok(vec![]));
    }

    #[test]
    fn requests_outside_the_order_of_epochs_are_rejected() {
        let mut sessions = ShareSessions::default();
        assert_eq!(fetch(&mut sessions, "a", change(1, &[0])), Err(ErrorCode::SHARE_SESSION_NOT_FOUND));
        assert_eq!(fetch(&mut sessions, "a", change(-1, &[0])), Err(ErrorCode::SHARE_SESSION_NOT_FOUND));
        fetch(&mut sessions, "a", change(0, &[0])).unwrap();
        assert_eq!(fetch(&mut sessions, "a", change(2, &[])), Err(ErrorCode::INVALID_SHARE_SESSION_EPOCH));
        assert_eq!(sessions.acknowledge(&member("a"), 0), Err(ErrorCode::INVALID_SHARE_SESSION_EPOCH));
        assert_eq!(sessions.acknowledge(&member("a"), 1), Ok(()));
        assert_eq!(sessions.acknowledge(&member("a"), 1), Err(ErrorCode::INVALID_SHARE_SESSION_EPOCH));
        let early = SessionChange { has_acknowledgements: true, ..change(0, &[0]) };
        assert_eq!(fetch(&mut sessions, "a", early), Err(ErrorCode::INVALID_REQUEST));
    }

    #[test]
    fn sessions_are_limited_and_end_with_their_connection() {
        let mut sessions = ShareSessions::default();
        fetch(&mut sessions, "a", change(0, &[0])).unwrap();
        fetch(&mut sessions, "b", change(0, &[0])).unwrap();
        assert_eq!(fetch(&mut sessions, "c", change(0, &[0])), Err(ErrorCode::SHARE_SESSION_LIMIT_REACHED));
        fetch(&mut sessions, "b", change(0, &[0])).unwrap();
        assert_eq!(sessions.of_connection(ConnId(1)), [member("a"), member("b")]);
        sessions.end(&member("a"));
        sessions.end(&member("b"));
        assert!(!sessions.has_members("workers"));
    }
}
