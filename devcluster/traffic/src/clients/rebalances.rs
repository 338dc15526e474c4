//! Finding about groups that rebalance again and again.
//!
//! A group that grows or shrinks makes no mistake, however often it rebalances. Three patterns count: a member that
//! leaves and returns while it stays connected, members that are replaced as soon as they have left, and rebalances
//! without any change of the members. Groups are tracked across clients, because each new member can have another id.
//!
//! Rebalances do not count if `kr dev` forces them, if a member subscribes to new topics, or if the group is not one of
//! consumers: Kafka Connect and MirrorMaker 2 rebalance for each change of a connector.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use kr_client::consumer_protocol::decode_subscription;
use kr_node::ServedRequest;
use kr_text::duration::show_duration;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::JoinGroupRequest;
use kr_wire::time::{Mono, Now};

use super::report::{ClientFinding, FindingKind};
use super::windows::{Burst, Peak, Threshold};
use super::{ClientNumber, ConnKey, shortened};

/// Returns of a connected member that make a finding. The time covers the default of `max.poll.interval.ms`.
const RETURNS: Threshold = Threshold { count: 3, within: Duration::from_secs(30 * 60) };
/// Replaced members, or rebalances without a change, that make a finding.
const REBALANCES: Threshold = Threshold { count: 5, within: Duration::from_secs(5 * 60) };
/// Maximum time between the departure of a member and the arrival of the one that replaces it.
const REPLACEMENT_PAUSE: Duration = Duration::from_secs(5);
/// Generations that a change of the members explains. Cooperative assignors need two.
const GENERATIONS_PER_CHANGE: u8 = 2;
/// Time in which the members of a group react to a forced rebalance. It covers several heartbeats.
const FORCED_REBALANCE_TIME: Duration = Duration::from_secs(15);
/// Number of different subscriptions to remember for a group.
const KNOWN_SUBSCRIPTIONS: usize = 32;
/// Maximum number of groups to remember.
const MAX_GROUPS: usize = 1000;

/// Meaning of a request for the membership in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Membership {
    /// A new member asks to join.
    Arrived,
    /// A classic member has completed this generation.
    Joined(i32),
    /// The member has sent a heartbeat.
    Alive,
    /// The member has left, or has learned that it was removed.
    Left,
}

impl Membership {
    /// Returns the meaning of a `JoinGroup` request, if it has one.
    fn of_join(join: &JoinGroupRequest, served: &ServedRequest) -> Option<Self> {
        let response = served.decoded_response()?;
        if is_removed(served) {
            return Some(Self::Left);
        }
        // A new member has no id. Since KIP-394, it gets one together with this error.
        if served.errors.contains(&ErrorCode::MEMBER_ID_REQUIRED) {
            return Some(Self::Arrived);
        }
        if served.has_failed() {
            return None;
        }
        if join.member_id.is_empty() {
            return Some(Self::Arrived);
        }

        let is_consumer = join.protocol_type.as_str() == "consumer";
        match response {
            ResponseKind::JoinGroup(response) if is_consumer => Some(Self::Joined(response.generation_id)),
            _ => None,
        }
    }

    /// Returns the meaning of a heartbeat, if it has one. A member joins with epoch 0, and leaves with a negative one.
    fn of_heartbeat(member_epoch: i32, served: &ServedRequest) -> Option<Self> {
        if is_removed(served) {
            return Some(Self::Left);
        }
        if served.has_failed() {
            return None;
        }
        Some(match member_epoch {
            ..0 => Self::Left,
            0 => Self::Arrived,
            1.. => Self::Alive,
        })
    }
}

/// Returns true if the response tells a member that it no longer belongs to its group.
fn is_removed(served: &ServedRequest) -> bool {
    served.errors.contains(&ErrorCode::UNKNOWN_MEMBER_ID)
        || served.errors.contains(&ErrorCode::FENCED_MEMBER_EPOCH)
}

/// Request of a member of a group.
#[derive(Debug)]
pub(super) struct MemberEvent {
    pub(super) group: String,
    pub(super) membership: Membership,
    /// Reason that the client has sent (KIP-800).
    pub(super) reason: Option<String>,
    /// Hash of the topics with which a classic consumer joins.
    pub(super) subscription: Option<u64>,
}

impl MemberEvent {
    /// Returns the meaning of a request for its group, if it has one.
    pub(super) fn of(request: &RequestKind, served: &ServedRequest) -> Option<Self> {
        let is_removed = is_removed(served);
        let of_epoch = |epoch| Membership::of_heartbeat(epoch, served);

        let (group, membership, reason) = match request {
            RequestKind::JoinGroup(join) => {
                (&join.group_id, Membership::of_join(join, served)?, join.reason.as_ref())
            }
            RequestKind::LeaveGroup(leave) => (
                &leave.group_id,
                Membership::Left,
                leave.members.first().and_then(|member| member.reason.as_ref()),
            ),
            // A classic heartbeat has no member epoch. Any positive one stands for a member that is alive.
            RequestKind::Heartbeat(beat) => (&beat.group_id, of_epoch(1)?, None),
            RequestKind::SyncGroup(sync) if is_removed => (&sync.group_id, Membership::Left, None),
            RequestKind::OffsetCommit(commit) if is_removed => (&commit.group_id, Membership::Left, None),
            RequestKind::ConsumerGroupHeartbeat(beat) => (&beat.group_id, of_epoch(beat.member_epoch)?, None),
            RequestKind::StreamsGroupHeartbeat(beat) => (&beat.group_id, of_epoch(beat.member_epoch)?, None),
            _ => return None,
        };

        let reason = reason.filter(|reason| !reason.is_empty()).map(|reason| shortened(reason));
        let subscription = if let RequestKind::JoinGroup(join) = request { subscription(join) } else { None };
        Some(Self { group: shortened(group), membership, reason, subscription })
    }
}

fn subscription(join: &JoinGroupRequest) -> Option<u64> {
    let topics = decode_subscription(&join.protocols.first()?.metadata).ok()?;
    // The order of the topics does not matter.
    let hashes = topics.iter().map(|topic| BuildHasherDefault::<DefaultHasher>::default().hash_one(topic));
    Some(hashes.fold(0, u64::wrapping_add))
}

/// Last member that has left a group.
#[derive(Debug)]
struct Departure {
    at: Mono,
    conn: ConnKey,
    reason: Option<String>,
}

#[derive(Debug, Default)]
struct GroupHistory {
    last_event: Mono,
    departure: Option<Departure>,
    /// End of the time in which rebalances are taken to be forced.
    forced_until: Mono,
    subscriptions: VecDeque<u64>,
    generation: i32,
    /// Number of further generations that the last change of the members explains.
    explained_generations: u8,
    /// Burst of rebalances without a change, if the current generation belongs to one.
    unexplained_peak: Option<Peak>,
    returns: Burst,
    replacements: Burst,
    unexplained: Burst,
    /// Client that got the last finding.
    blamed: Option<ClientNumber>,
}

/// Recent membership of all groups.
#[derive(Debug, Default)]
pub(super) struct Rebalances(HashMap<String, Box<GroupHistory>>);

impl Rebalances {
    /// Handles an event on a connection. Returns a finding for its client if the event continues a rebalance loop.
    /// `is_same_client` returns true for the open connections of this client.
    pub(super) fn add(
        &mut self,
        event: MemberEvent,
        conn: ConnKey,
        is_same_client: impl Fn(ConnKey) -> bool,
        now: Now,
    ) -> Option<ClientFinding> {
        let MemberEvent { group, membership, reason, subscription } = event;
        let history = self.history(&group, now.mono);

        // A new subscription, a forced rebalance or a change of the members is a good reason for the next generations.
        let has_new_subscription = subscription.is_some_and(|subscription| history.is_new(subscription));
        let is_forced = now.mono < history.forced_until;
        if has_new_subscription || is_forced || matches!(membership, Membership::Arrived | Membership::Left) {
            history.explained_generations = GENERATIONS_PER_CHANGE;
        }
        if is_forced {
            history.departure = None;
            return None;
        }

        // Each pattern is counted, and yields a peak only when it has occurred often enough.
        match membership {
            Membership::Alive => None,
            Membership::Left => {
                history.left(Departure { at: now.mono, conn, reason });
                None
            }
            Membership::Arrived => {
                let departure = history.departure.take()?;
                if is_same_client(departure.conn) {
                    let peak = history.returns.add(now, RETURNS)?;
                    Some(Pattern::Return.finding(&group, peak, departure.reason))
                } else if now.mono - departure.at <= REPLACEMENT_PAUSE {
                    let peak = history.replacements.add(now, REBALANCES)?;
                    Some(Pattern::Replacement.finding(&group, peak, departure.reason))
                } else {
                    None
                }
            }
            Membership::Joined(generation) => {
                let peak = history.joined(generation, now)?;
                Some(Pattern::NoChange.finding(&group, peak, reason))
            }
        }
    }

    pub(super) fn forced(&mut self, group: &str, now: Mono) {
        self.history(group, now).forced_until = now + FORCED_REBALANCE_TIME;
    }

    /// Stores the client that got the last finding of a group, and returns the previous one.
    pub(super) fn blame(&mut self, group: &str, client: ClientNumber) -> Option<ClientNumber> {
        self.0.get_mut(group)?.blamed.replace(client)
    }

    fn history(&mut self, group: &str, now: Mono) -> &mut GroupHistory {
        if self.0.len() >= MAX_GROUPS
            && !self.0.contains_key(group)
            && let Some(oldest) = self.0.iter().min_by_key(|(_, history)| history.last_event)
        {
            self.0.remove(&oldest.0.clone());
        }
        let history = self.0.entry(group.to_owned()).or_default();
        history.last_event = now;
        history
    }
}

impl GroupHistory {
    /// Returns true if no member has had this subscription recently, and remembers it.
    fn is_new(&mut self, subscription: u64) -> bool {
        let is_new = !self.subscriptions.contains(&subscription);
        if is_new {
            self.subscriptions.truncate(KNOWN_SUBSCRIPTIONS - 1);
            self.subscriptions.push_front(subscription);
        }
        is_new
    }

    /// Remembers the last departure. A removed member can learn of it several times, and only its first request has the
    /// reason, so that one is kept.
    fn left(&mut self, mut departure: Departure) {
        let earlier = self.departure.take().filter(|earlier| earlier.conn == departure.conn);
        departure.reason = departure.reason.or(earlier.and_then(|earlier| earlier.reason));
        self.departure = Some(departure);
    }

    fn joined(&mut self, generation: i32, now: Now) -> Option<Peak> {
        if std::mem::replace(&mut self.generation, generation) != generation {
            self.unexplained_peak = None;
            match self.explained_generations.checked_sub(1) {
                Some(left) => self.explained_generations = left,
                None => self.unexplained_peak = self.unexplained.add(now, REBALANCES),
            }
        }
        self.unexplained_peak
    }
}

#[derive(Clone, Copy, Debug)]
enum Pattern {
    Return,
    Replacement,
    NoChange,
}

impl Pattern {
    fn finding(self, group: &str, peak: Peak, reason: Option<String>) -> ClientFinding {
        let (cause, advice) = match self {
            Self::Return => (
                "because a running member left and joined again",
                "usually the processing takes longer than max.poll.interval.ms; raise it, or poll fewer records (Java: max.poll.records)",
            ),
            Self::Replacement => (
                "because a member ended and a new one joined",
                "keep one consumer open instead of creating one for each poll, and check if the application crashes",
            ),
            Self::NoChange => (
                "although its members stayed the same",
                "subscribe once and not in the poll loop, and do not force rebalances",
            ),
        };

        let reason = reason.map(|reason| format!("; the client's reason: {reason}")).unwrap_or_default();
        let count = peak.count;
        let span = show_duration(peak.span);
        ClientFinding {
            id: FindingKind::RebalanceLoop,
            evidence: format!("group \"{group}\" rebalanced {count} times in {span} {cause}{reason}"),
            advice: advice.to_owned(),
            last_seen_ms: peak.last.wall_ms,
        }
    }
}
