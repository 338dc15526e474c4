//! Finds brokers that are listed as alive but do not respond, cannot be told from another one, or have outdated metadata.
//!
//! A broker reports its own metadata. If there is no controller, or the broker is cut off from it, it continues to
//! report a healthy cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::versions::NodeVersions;
use kr_client::{Client, ErrorClass, Route};
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use kr_text::duration::show_duration;
use kr_wire::ids::{NodeId, Offset};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::error::{Kind, SLOW_OR_BROKEN};
use crate::report::Failure;

/// Maximum time to wait for one broker.
const NODE_WAIT: Duration = Duration::from_secs(2);
/// Maximum time to wait for the active controller, long enough to ask a second broker when the first is silent.
const CONTROLLER_WAIT: Duration = Duration::from_secs(2);
/// Maximum number of metadata records that a broker may lag behind the others. An idle log grows by two records per
/// second, a busy one by some hundreds at once.
const BEHIND: i64 = 1000;
/// Number of the latest metadata records that a listing does not wait for. An idle broker of Apache Kafka learns up to
/// 500 ms late that a record is committed.
const IN_TRANSIT: i64 = 2;

/// Reason why a broker has not answered.
#[derive(Debug)]
pub struct Unanswered {
    /// Description of the error.
    pub why: String,
    /// True if another broker answers at its address, or may do so.
    pub is_wrong_broker: bool,
}

/// Results of the requests to all brokers.
#[derive(Debug, Default)]
pub struct UnconfirmedState {
    /// Brokers that are listed as alive but do not respond.
    pub brokers: BTreeSet<NodeId>,
    /// Failures of those among them at whose address another broker answers.
    pub wrong_brokers: Vec<Failure>,
    /// Reasons to doubt a good report on replicas: a failure for each broker that cannot confirm it, and one if there
    /// is no controller to change it.
    pub doubts: Vec<Failure>,
}

/// Returns the reasons to doubt a good report on replicas.
pub async fn doubts(client: &Client) -> Vec<Failure> {
    find_unconfirmed_state(client).await.doubts
}

/// Returns the failure of a command that confirms a state, if [`Client::catch_up`] found no broker that is up to date.
pub fn outdated(client: &Client) -> Option<Failure> {
    let failure = unconfirmed_failure("quorum", client.outdated()?.to_string()).hint(SLOW_OR_BROKEN);
    Some(Failure { kind: Kind::Unreachable, ..failure })
}

/// Returns a reason to doubt if no controller responds, or if the broker in use lags behind the controllers. Clusters that
/// do not support the request for the quorum cause no doubt.
pub async fn without_controller(client: &Client) -> Option<Failure> {
    let quorum = async {
        match client.take_early_progress().await {
            Some(Ok(progress)) => Ok((progress.quorum.clone(), Some(progress))),
            Some(Err(error)) if error.class() == ErrorClass::Denied => Err(error),
            _ => Ok((client.describe_quorum().await?, None)),
        }
    };
    let wait = client.patience(CONTROLLER_WAIT);
    match timeout(wait, quorum).await {
        Ok(Ok((quorum, early))) if quorum.leader.is_some() => {
            let settled = Offset(quorum.high_watermark?.0.saturating_sub(IN_TRANSIT));
            let message = "the broker that answered lags behind the controllers: its data may be outdated";
            let is_current = early.is_some_and(|progress| progress.has_applied(settled))
                || client.has_applied(Route::Any, settled).await;
            return (!is_current).then(|| unconfirmed_failure("quorum", message.to_owned()));
        }
        Ok(Err(error)) if !matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Temporary) => {
            return None;
        }
        _ => {}
    }

    let message = format!("{}: leaders and in-sync replicas may be outdated", no_controller_within(wait));
    Some(unconfirmed_failure("quorum", message).hint(SLOW_OR_BROKEN))
}

fn unconfirmed_failure(target: impl Into<String>, message: String) -> Failure {
    Failure::new("STALE", target, message).hint("see `kr doctor`")
}

/// Requests the API versions of all brokers at once, and waits at most `wait` for each. The answer of another broker does
/// not count.
pub async fn versions(
    client: &Client,
    brokers: impl IntoIterator<Item = NodeId>,
    wait: Duration,
) -> BTreeMap<NodeId, Result<NodeVersions, Unanswered>> {
    let mut asked = JoinSet::new();
    for id in brokers {
        let client = client.clone();
        asked.spawn(async move {
            let unanswered = |why, is_wrong_broker| Unanswered { why, is_wrong_broker };
            let versions = async {
                match timeout(wait, client.node_versions_now(Route::Broker(id))).await {
                    Ok(answer) => answer.map_err(|error| unanswered(with_causes(&error), false)),
                    Err(_) => Err(unanswered(no_answer_within(wait), false)),
                }
            };
            let answer = tokio::try_join!(versions, async { Ok(client.check_identity(id).await) }).and_then(
                |(versions, identity)| {
                    identity.map(|()| versions).map_err(|error| unanswered(with_causes(&error), true))
                },
            );
            (id, answer)
        });
    }
    asked.join_all().await.into_iter().collect_map()
}

/// Returns the message for a request that was not answered in this time.
pub fn no_answer_within(wait: Duration) -> String {
    format!("no answer within {}", show_duration(wait))
}

/// Returns the message for a request to the active controller that was not answered in this time.
pub fn no_controller_within(wait: Duration) -> String {
    format!("no controller answers within {}", show_duration(wait))
}

/// Returns the message for an active controller that commits records, but has not answered in this time.
pub fn slow_controller(wait: Duration) -> String {
    format!("the active controller works, but is slow: {}", no_answer_within(wait))
}

/// Sends a simple request to every broker and to the controller.
pub async fn find_unconfirmed_state(client: &Client) -> UnconfirmedState {
    let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
    let (answers, without_controller) =
        tokio::join!(versions(client, brokers, client.patience(NODE_WAIT)), without_controller(client));
    let silent = answers.iter().filter(|(_, answer)| answer.is_err()).map(|(id, _)| *id).collect();
    let newest = answers.values().flatten().filter_map(NodeVersions::applied_offset).max();
    let mut wrong_brokers = Vec::new();
    let of_broker = |(id, answer): (NodeId, Result<NodeVersions, Unanswered>)| {
        let why = match answer {
            Err(Unanswered { why, is_wrong_broker: true }) => {
                wrong_brokers.push(unconfirmed_failure(format!("broker {id}"), why));
                return wrong_brokers.last().cloned();
            }
            Err(_) => "does not answer: the state of its replicas, as reported by others, may be outdated"
                .to_owned(),
            Ok(versions) => {
                let behind = newest? - versions.applied_offset()?;
                (behind > BEHIND).then(|| format!("is {behind} metadata records behind the others"))?
            }
        };
        Some(unconfirmed_failure(format!("broker {id}"), format!("broker {id} {why}")))
    };
    let doubts = answers.into_iter().filter_map(of_broker).chain(without_controller).collect();
    UnconfirmedState { brokers: silent, wrong_brokers, doubts }
}
