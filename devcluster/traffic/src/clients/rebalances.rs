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
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::JoinGroupRequest;
use kr_wire::time::{Mono, Now};

use super::report::{ClientFinding, FindingKind};
use super::windows::{Burst, Peak, Threshold, seconds};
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
        let has = |code| served.errors.contains(&code);
        let is_removed = has(ErrorCode::UNKNOWN_MEMBER_ID) || has(ErrorCode::FENCED_MEMBER_EPOCH);
        // A heartbeat joins with member epoch 0, and leaves with a negative one.
        let of_epoch = |epoch: i32| match epoch {
            _ if is_removed => Some(Membership::Left),
            _ if served.has_failed() => None,
            0 => Some(Membership::Arrived),
            ..0 => Some(Membership::Left),
            _ => Some(Membership::Alive),
        };

        let (group, membership, reason) = match request {
            RequestKind::JoinGroup(join) => {
                let membership = match served.decoded_response()? {
                    _ if is_removed => Membership::Left,
                    _ if has(ErrorCode::MEMBER_ID_REQUIRED) => Membership::Arrived,
                    _ if served.has_failed() => return None,
                    _ if join.member_id.is_empty() => Membership::Arrived,
                    _ if join.protocol_type.as_str() != "consumer" => return None,
                    ResponseKind::JoinGroup(response) => Membership::Joined(response.generation_id),
                    _ => return None,
                };
                (&join.group_id, membership, join.reason.as_ref())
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
pub(super) struct Rebalances(HashMap<String, GroupHistory>);

impl Rebalances {
    /// Handles an event on a connection. Returns a finding for its client if the event continues a loop. `is_own` returns
    /// true for the open connections of this client.
    pub(super) fn add(
        &mut self,
        event: MemberEvent,
        conn: ConnKey,
        is_own: impl Fn(ConnKey) -> bool,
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
        let (pattern, peak, reason) = match membership {
            Membership::Alive => return None,
            Membership::Left => {
                // A removed member can learn of it several times, and only its first request has the reason.
                let earlier = history.departure.take().filter(|earlier| earlier.conn == conn);
                let reason = reason.or(earlier.and_then(|earlier| earlier.reason));
                history.departure = Some(Departure { at: now.mono, conn, reason });
                return None;
            }
            Membership::Arrived => match history.departure.take()? {
                left if is_own(left.conn) => {
                    (Pattern::Return, history.returns.add(now, RETURNS)?, left.reason)
                }
                left if now.mono - left.at <= REPLACEMENT_PAUSE => {
                    (Pattern::Replacement, history.replacements.add(now, REBALANCES)?, left.reason)
                }
                _ => return None,
            },
            Membership::Joined(generation) => (Pattern::NoChange, history.joined(generation, now)?, reason),
        };
        Some(pattern.finding(&group, peak, reason))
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
                "usually the processing takes longer than max.poll.interval.ms; raise it, or lower max.poll.records",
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
        let span = seconds(peak.span);
        ClientFinding {
            id: FindingKind::RebalanceLoop,
            evidence: format!("group \"{group}\" rebalanced {count} times in {span} {cause}{reason}"),
            advice: advice.to_owned(),
            last_seen_ms: peak.last.wall_ms,
        }
    }
}
