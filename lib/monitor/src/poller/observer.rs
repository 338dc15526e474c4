//! Task that follows the metadata log. It finds the quorum leader, starts at the beginning of the log or at a snapshot,
//! and forwards the committed changes. If the leader changes, it continues at the same offset with the new one.
//!
//! [`crate::metadata_log`] interprets the records. If the cluster denies access to the log, this is reported once and
//! the poller continues without it.

use std::time::Duration;

use kr_client::admin::{FollowResult, LogBatch, MetadataFollower, MetadataLeader, MetadataLogResponse};
use kr_client::{Client, Error, Route};
use kr_kafka::profile::MetadataStore;
use kr_wire::fetch::SnapshotId;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio::time::{sleep, timeout};

use super::convert;
use crate::cluster_update::PastState;
use crate::event::Event;
use crate::metadata_log::LogState;
use crate::snapshot::{Broker, OngoingReassignment, PartitionElr, Topics, UnknownReason};

/// Maximum number of old records to read. A log of 100 MB has about a million.
const BACKFILL_RECORDS: i64 = 1_000_000;

/// Pauses between attempts to find the leader.
const PAUSES: [Duration; 4] =
    [Duration::from_millis(100), Duration::from_millis(300), Duration::from_secs(1), Duration::from_secs(5)];

/// Pause before the next attempt after the cluster refused.
const REFUSED_PAUSE: Duration = Duration::from_secs(120);

/// Pause between two checks whether the broker in use has left ZooKeeper mode. An open connection needs no request for that.
const MODE_PAUSE: Duration = Duration::from_secs(2);

/// Time without the log after which brokers are polled instead.
const LOST_AFTER: Duration = Duration::from_secs(2);

/// Maximum silence of a leader before other nodes are asked; a leader writes every 500 ms.
const SILENCE: Duration = Duration::from_millis(700);

/// Maximum time for a broker to report the leader, and the pause before the next one is asked.
const LEADER_TIMEOUT: Duration = Duration::from_millis(300);

/// Message of the observer.
#[derive(Clone, Debug)]
pub enum LogMessage {
    /// Changes before the end of the log was first reached, in order.
    Events(Vec<Event>),
    /// States before the start, in order; their events are also reported.
    Past(Vec<PastState>),
    /// The end of the log was reached. Contains the complete state.
    Caught {
        /// All topics.
        topics: Topics,
        /// State other than topics.
        rest: NonTopicState,
    },
    /// The cluster changed.
    Changed {
        /// Events in order.
        events: Vec<Event>,
        /// Topics that changed, if any.
        topics: Option<Topics>,
        /// State other than topics, if it changed.
        rest: Option<NonTopicState>,
    },
    /// The log cannot be followed at the moment, or not at all.
    Lost(UnknownReason),
}

/// State from the log other than topics.
#[derive(Clone, Debug)]
pub struct NonTopicState {
    /// All registered brokers.
    pub brokers: Vec<Broker>,
    /// Level of `metadata.version`.
    pub metadata_version: Option<i16>,
    /// Partitions with eligible replicas outside the ISR.
    pub eligible: Vec<PartitionElr>,
    /// Partitions that are being reassigned.
    pub moving: Vec<OngoingReassignment>,
    /// True if the controllers also write to ZooKeeper.
    pub is_dual_write: bool,
}

fn non_topic_state(state: &LogState) -> NonTopicState {
    NonTopicState {
        brokers: state.brokers(),
        metadata_version: state.metadata_version(),
        eligible: state.eligible(),
        moving: state.moving(),
        is_dual_write: state.is_dual_write(),
    }
}

/// Follows the log until the receiver is dropped. Retries after failures, and reports when the log is lost.
pub async fn run(client: Client, sender: mpsc::Sender<LogMessage>) {
    let mut observer =
        Observer { client, sender, leader: None, follower: None, failures: 0, read_at: Instant::now() };

    loop {
        match observer.step().await {
            Ok(StepOutcome::Progressed) => {
                observer.failures = 0;
                observer.read_at = Instant::now();
            }
            Ok(StepOutcome::ReceiverDropped) => return,
            Ok(StepOutcome::UnknownRecords) => {
                let gap = UnknownReason::Unsupported(
                    "the metadata log contains records that this version of kr does not know".into(),
                );
                if observer.sender.send(LogMessage::Lost(gap)).await.is_err() {
                    return;
                }
                sleep(REFUSED_PAUSE).await;
            }
            Err(error) => {
                let gap = convert::gap(&error);
                let is_refused = matches!(gap, UnknownReason::Denied(_) | UnknownReason::Unsupported(_));
                let backoff = PAUSES[observer.failures.min(PAUSES.len() - 1)];
                observer.failures += 1;
                observer.leader = None;

                // A new leader is usually found quickly. If not, the poller takes over.
                let is_lost = is_refused || observer.read_at.elapsed() > LOST_AFTER;
                if is_lost && observer.sender.send(LogMessage::Lost(gap)).await.is_err() {
                    return;
                }
                if is_refused {
                    pause_after_refusal(&observer.client).await;
                } else {
                    sleep(backoff).await;
                }
            }
        }
    }
}

/// Waits for the next attempt. A cluster with ZooKeeper has no log until it is migrated.
async fn pause_after_refusal(client: &Client) {
    if client.profile().await.store != MetadataStore::ZooKeeper {
        return sleep(REFUSED_PAUSE).await;
    }
    loop {
        sleep(MODE_PAUSE).await;
        if client.profile().await.store == MetadataStore::KRaft {
            return;
        }
    }
}

enum StepOutcome {
    Progressed,
    ReceiverDropped,
    /// The log contains unreadable records, so the state is incomplete.
    UnknownRecords,
}

struct LogFollower {
    follow: MetadataFollower,
    state: LogState,
    has_caught_up: bool,
    /// True if the state at the beginning of the log was reported.
    has_past: bool,
}

impl LogFollower {
    /// Applies batches and returns their events. Until the end of the log is reached, it also returns the state after
    /// each batch.
    fn read(&mut self, batches: &[LogBatch]) -> Result<(Vec<Event>, Vec<PastState>), Error> {
        let mut events = Vec::new();
        let mut past = Vec::new();
        for batch in batches {
            let more = self.state.take(batch).map_err(|error| Error::Records {
                what: format!("read the metadata log at offset {}", batch.end),
                reason: error.to_string(),
            })?;
            if !self.has_caught_up {
                past.extend(self.state.past(batch.end, &more, !self.has_past));
                self.has_past |= !past.is_empty();
            }
            events.extend(more);
        }
        Ok((events, past))
    }
}

struct Observer {
    client: Client,
    sender: mpsc::Sender<LogMessage>,
    leader: Option<MetadataLeader>,
    follower: Option<LogFollower>,
    failures: usize,
    /// Time of the last successful read.
    read_at: Instant,
}

impl Observer {
    /// Performs the next step.
    async fn step(&mut self) -> Result<StepOutcome, Error> {
        let leader = match &self.leader {
            Some(leader) => leader.clone(),
            None => {
                // A quorum without a majority does not respond. Send the request first on its own, so that no other
                // request waits behind it.
                if self.failures > 0 {
                    self.client.describe_quorum_now(Route::Any).await?;
                }
                let leader = self.client.metadata_leader().await?;
                self.leader = Some(leader.clone());
                if let Some(follower) = &mut self.follower {
                    follower.follow.led_in(leader.epoch);
                }
                leader
            }
        };
        match self.follower.take() {
            None => {
                let (follow, state) = self.begin(&leader).await?;
                self.follower = Some(LogFollower { follow, state, has_caught_up: false, has_past: false });
                Ok(StepOutcome::Progressed)
            }
            Some(follower) => self.follow(&leader, follower).await,
        }
    }

    /// Finds the start position: the beginning of the log, unless there are too many records since then.
    async fn begin(&self, leader: &MetadataLeader) -> Result<(MetadataFollower, LogState), Error> {
        let at_start = self.client.probe_metadata_log(leader, Offset::ZERO, LeaderEpoch(0)).await?;
        let (newest, log_start) = match at_start {
            MetadataLogResponse::Part { .. } => {
                let follow = MetadataFollower::new(leader.epoch, Offset::ZERO, LeaderEpoch(0));
                return Ok((follow, LogState::default()));
            }
            MetadataLogResponse::Snapshot { id, log_start } => (id, log_start),
            other => return Err(unexpected(&other)),
        };
        // The leader's current epoch is accepted for every offset except the first.
        let after_start = self.client.probe_metadata_log(leader, log_start + 1, leader.epoch).await?;
        if let MetadataLogResponse::Part { batches, high_watermark, .. } = after_start
            && high_watermark.is_none_or(|end| end - log_start <= BACKFILL_RECORDS)
        {
            if log_start == Offset::ZERO {
                // A fetch of the first record is redirected to a snapshot, but all later records are available. The
                // first record only contains the leader at that time.
                let id = SnapshotId { end_offset: Offset::ZERO, epoch: LeaderEpoch(0) };
                let state = self.load(leader, id).await.unwrap_or_default();
                return Ok((MetadataFollower::new(leader.epoch, Offset(1), leader.epoch), state));
            }
            let first = self.client.first_metadata_snapshot(leader, log_start, &batches).await;
            if let Some((id, Ok(state))) = first.map(|(id, bytes)| (id, LogState::load(&bytes))) {
                return Ok((MetadataFollower::new(leader.epoch, id.end_offset, id.epoch), state));
            }
        }
        let state = self.load(leader, newest).await?;
        Ok((MetadataFollower::new(leader.epoch, newest.end_offset, newest.epoch), state))
    }

    async fn load(&self, leader: &MetadataLeader, id: SnapshotId) -> Result<LogState, Error> {
        let bytes = self.client.metadata_snapshot(leader, id).await?;
        let what = format!("read the snapshot of the metadata at offset {}", id.end_offset);
        LogState::load(&bytes).map_err(|error| Error::Records { what, reason: error.to_string() })
    }

    /// Fetches once and forwards the result, or switches to a new leader. The follower is put back into `self`, even if the
    /// request fails. It is dropped if the log cannot be continued, so that the next step starts again.
    async fn follow(
        &mut self,
        leader: &MetadataLeader,
        mut follower: LogFollower,
    ) -> Result<StepOutcome, Error> {
        let request = follower.follow.wanted();
        let brokers: Vec<NodeId> = follower.state.brokers().iter().map(|broker| broker.id).collect();
        let answer = tokio::select! {
            answer = self.client.read_metadata_log(&leader.address, &request) => answer,
            // A frozen leader does not respond, so the fetch is abandoned once a broker knows a newer one.
            new_leader = self.successor(leader, &brokers) => {
                self.switch_leader(Some(new_leader), follower);
                return Ok(StepOutcome::Progressed);
            }
        };
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.follower = Some(follower);
                return Err(error);
            }
        };

        match follower.follow.take(answer) {
            FollowResult::Committed(batches) => self.forward(&batches, follower).await,
            FollowResult::Moved(answer) => {
                let new_leader = MetadataLeader::of(&answer);
                let is_same_leader = new_leader.as_ref() == Some(leader);
                self.switch_leader(new_leader, follower);
                // Asking the same leader again at once would get the same answer.
                if is_same_leader { Err(unexpected(&answer)) } else { Ok(StepOutcome::Progressed) }
            }
            FollowResult::Snapshot { .. } | FollowResult::Contradiction(_) => Err(Error::Records {
                what: format!("follow the metadata log at offset {}", follower.follow.position()),
                reason: "the log no longer contains this offset".to_owned(),
            }),
        }
    }

    /// Continues at the follower's offset with another leader. If that is unknown, the next step looks for it.
    fn switch_leader(&mut self, leader: Option<MetadataLeader>, mut follower: LogFollower) {
        if let Some(leader) = &leader {
            follower.follow.led_in(leader.epoch);
        }
        self.leader = leader;
        self.follower = Some(follower);
    }

    /// Applies committed batches and sends their changes. The follower is put back into `self` if all records were readable.
    async fn forward(
        &mut self,
        batches: &[LogBatch],
        mut follower: LogFollower,
    ) -> Result<StepOutcome, Error> {
        let (mut events, past) = follower.read(batches)?;
        if follower.state.unreadable() > 0 {
            return Ok(StepOutcome::UnknownRecords);
        }
        let state = messages_of(&mut follower, &mut events);
        self.follower = Some(follower);

        let events = (!events.is_empty()).then_some(LogMessage::Events(events));
        let past = (!past.is_empty()).then_some(LogMessage::Past(past));
        for message in [events, past, state].into_iter().flatten() {
            if self.sender.send(message).await.is_err() {
                return Ok(StepOutcome::ReceiverDropped);
            }
        }
        Ok(if self.sender.is_closed() { StepOutcome::ReceiverDropped } else { StepOutcome::Progressed })
    }

    /// Waits until there is another controller. A frozen controller keeps its connections open without responding, so
    /// the brokers are asked in turn with a short timeout.
    async fn successor(&self, leader: &MetadataLeader, brokers: &[NodeId]) -> MetadataLeader {
        sleep(SILENCE).await;
        for id in brokers.iter().cycle() {
            let asked = timeout(LEADER_TIMEOUT, self.client.describe_quorum_now(Route::Broker(*id)));
            if let Ok(Ok(status)) = asked.await
                && let Some(epoch) = status.leader_epoch.filter(|epoch| *epoch > leader.epoch)
                && let Some(node) = status.nodes.iter().find(|node| Some(node.id) == status.leader)
                && let Some((_, address)) = node.listeners.first()
            {
                return MetadataLeader { address: address.clone(), epoch };
            }
            sleep(LEADER_TIMEOUT).await;
        }
        // No broker is known.
        std::future::pending().await
    }
}

/// Returns the news after some batches: the whole state when the end is first reached, then changes with their events.
fn messages_of(follower: &mut LogFollower, events: &mut Vec<Event>) -> Option<LogMessage> {
    if !follower.has_caught_up {
        if !follower.follow.is_at_head() {
            return None;
        }
        follower.has_caught_up = true;
        follower.state.take_brokers_changed();
        return Some(LogMessage::Caught {
            topics: follower.state.all_topics(),
            rest: non_topic_state(&follower.state),
        });
    }
    let brokers_changed = follower.state.take_brokers_changed();
    let topics = follower.state.changed_topics();
    if !brokers_changed && topics.is_none() && events.is_empty() {
        return None;
    }
    Some(LogMessage::Changed {
        events: std::mem::take(events),
        topics,
        rest: Some(non_topic_state(&follower.state)),
    })
}

fn unexpected(answer: &MetadataLogResponse) -> Error {
    let reason = match answer {
        MetadataLogResponse::Moved { code, .. } => format!("another controller is active ({code})"),
        _ => "the response is for another partition".to_owned(),
    };
    Error::Records { what: "find the start of the metadata log".to_owned(), reason }
}
