//! Asks the quorum and each broker whether they answer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::QuorumStatus;
use kr_client::versions::NodeVersions;
use kr_client::{Client, Error, ErrorClass};
use kr_collect::QuorumError;
use kr_health::{Data, Fact, Missing};
use kr_text::causes::with_causes;
use kr_wire::ids::{NodeId, Offset};
use tokio::time::{Instant, sleep};

use super::{Gaps, NODE_TIMEOUT, OF_EACH_BROKER, Reading, silent};
use crate::cluster::unconfirmed::{self, Unanswered, no_answer_within};
use crate::report::Failure;

/// Maximum time in which the voters find a new leader, and the pause between two looks at them.
const NEW_LEADER_WAIT: Duration = Duration::from_millis(1_500);
const NEW_LEADER_POLL: Duration = Duration::from_millis(100);

/// Responses of the quorum and of each broker.
pub(super) struct NodeAnswers {
    quorum: Result<QuorumStatus, QuorumError>,
    quorum_time: Timestamp,
    /// Time that each node had.
    wait: Duration,
    versions: BTreeMap<NodeId, Result<NodeVersions, Unanswered>>,
}

impl NodeAnswers {
    /// Asks all at once, so that unavailable nodes cause only one delay.
    pub(super) async fn ask(client: &Client, brokers: BTreeSet<NodeId>) -> Self {
        let wait = client.patience(NODE_TIMEOUT);
        let quorum =
            async { (kr_collect::quorum(client, wait, established_quorum(client)).await, Timestamp::now()) };
        let ((quorum, quorum_time), versions) =
            tokio::join!(quorum, unconfirmed::versions(client, brokers, wait));
        Self { quorum, quorum_time, wait, versions }
    }

    /// Returns true if exactly these brokers were asked.
    pub(super) fn are_of(&self, brokers: &BTreeSet<NodeId>) -> bool {
        self.versions.keys().eq(brokers)
    }
}

impl Reading {
    /// Adds the quorum and the features of each broker, and notes the nodes that do not answer.
    pub(super) fn add_nodes(&mut self, NodeAnswers { quorum, quorum_time, wait, versions }: NodeAnswers) {
        self.facts.now_ms = quorum_time.as_millisecond();
        self.facts.quorum = match quorum {
            Ok(quorum) => Fact::complete(Some(quorum)),
            Err(error) => Fact::missing(missing_quorum(error, wait, &mut self.gaps)),
        };

        let mut features = BTreeMap::new();
        let mut unreachable = BTreeMap::new();
        for (broker, answer) in versions {
            match answer {
                Ok(versions) => {
                    self.details.applied.insert(broker, versions.applied_offset().map(Offset));
                    features.insert(broker, versions.features);
                }
                Err(Unanswered { why, .. }) => {
                    let target = format!("broker {broker}");
                    self.gaps.add(OF_EACH_BROKER, silent(&target, &format!("{target} does not answer")));
                    unreachable.insert(broker, why);
                }
            }
        }
        self.facts.features = Fact::complete(features);
        self.facts.unreachable = Fact::new(unreachable, self.facts.brokers.why_missing().cloned());
    }
}

/// Records the gap that an unknown quorum leaves, and returns its reason.
fn missing_quorum(error: QuorumError, wait: Duration, gaps: &mut Gaps) -> Missing {
    let why = match error {
        QuorumError::Failed(Error::Unsupported { .. }) => return Missing::NotOffered,
        QuorumError::Failed(error) if error.class() == ErrorClass::Denied || error.is_unsupported() => {
            return gaps.unavailable(Data::Quorum, Failure::of("quorum", &error));
        }
        QuorumError::Slow => {
            let late = silent("quorum", &unconfirmed::slow_controller(wait));
            return gaps.unavailable(Data::Quorum, late.hint("allow more time with --timeout"));
        }
        QuorumError::Failed(error) => with_causes(&error),
        QuorumError::Silent => no_answer_within(wait),
    };

    gaps.add(
        &[Data::Quorum, Data::Reassignments],
        silent("quorum", &unconfirmed::no_controller_within(wait)),
    );
    Missing::NoAnswer(why)
}

/// Describes the quorum, and gives a leader that was just elected the time to hear from the other voters.
///
/// Such a leader has no high watermark yet, and reports all voters as silent.
async fn established_quorum(client: &Client) -> Result<QuorumStatus, Error> {
    let give_up = Instant::now() + NEW_LEADER_WAIT;
    loop {
        let quorum = client.describe_quorum().await?;
        let is_leader_new = quorum.leader.is_some() && quorum.high_watermark.is_none();
        if !is_leader_new || Instant::now() >= give_up {
            return Ok(quorum);
        }
        sleep(NEW_LEADER_POLL).await;
    }
}
