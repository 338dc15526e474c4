//! State of a cluster for a command that runs once. It has the facts of a [`Reading`], and the events of the metadata log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::{Client, Options, Route};
use kr_health::{Fact, Facts, Missing};
use kr_ops::error::OpsError;
use kr_ops::facts::{Reading, Wanted};
use kr_wire::ids::{NodeId, Offset};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::observer::{self, LogMessage, NonTopicState};
use super::{convert, diagnosis, requests};
use crate::clock::system_time;
use crate::event::Event;
use crate::snapshot::external::ExternalObservation;
use crate::snapshot::{
    BrokerPulse, Known, Observation, ObservedValue, Search, Source, TopicConfig, Topics, UnknownReason,
};
use crate::state::ClusterState;

/// Time to wait for the events after the facts have arrived.
const GRACE: Duration = Duration::from_millis(500);

/// Reads the facts, and derives the state from them. Only the reading must be used for a diagnosis.
pub async fn read(client: &Client, wanted: &Wanted) -> Result<(Reading, ClusterState), OpsError> {
    // The task ends when this set is dropped.
    let mut log = JoinSet::new();
    log.spawn(read_log(client.options().clone()));
    let reading = Reading::of(client, wanted).await?;
    let log = timeout(client.patience(GRACE), log.join_next()).await;
    let (events, registered) = log.ok().flatten().and_then(Result::ok).flatten().unzip();

    let mut state = ClusterState::default();
    state.external.expectations = Arc::clone(&wanted.expectations);
    let of_nodes = node_observations(client, &reading, registered).await?;
    for observation in of_nodes.into_iter().chain(other_observations(&reading)) {
        state.observe(observation);
    }
    state.observe(diagnosis::hidden(client).await);
    if wanted.connect.is_some() {
        let connectors = known(&reading.facts.connect).map(|facts| (**facts).clone());
        state.observe_external(ExternalObservation::Connectors(connectors));
    }

    state.apply_events(events.unwrap_or_default());
    // The configs are newer than the events, which may concern a deleted topic of the same name.
    state.observe(min_isrs(&reading.facts));
    state.tick(system_time());
    state.settle();
    Ok((reading, state))
}

/// Reads the metadata log up to its end, with a client of its own. Returns `None` if it is not available.
async fn read_log(options: Options) -> Option<(Vec<Event>, NonTopicState)> {
    let client = Client::connect(options).await.ok()?;
    let (sender, mut messages) = mpsc::channel(1);
    let collect = async {
        let mut events = Vec::new();
        loop {
            match messages.recv().await? {
                LogMessage::Events(more) => events.extend(more),
                LogMessage::Caught { rest, .. } => return Some((events, rest)),
                LogMessage::Lost(_) => return None,
                LogMessage::Past(_) | LogMessage::Changed { .. } => {}
            }
        }
    };

    tokio::select! {
        log = collect => log,
        () = observer::run(client, sender) => None,
    }
}

/// Returns the brokers, their answers and the quorum. Before Kafka 4.0, only the log has the fenced brokers.
async fn node_observations(
    client: &Client,
    Reading { facts, details, .. }: &Reading,
    registered: Option<NonTopicState>,
) -> Result<[Observation; 3], OpsError> {
    let info =
        details.cluster.as_ref().ok_or_else(|| OpsError::usage("controllers report no topics or groups"))?;
    let mut cluster = convert::cluster(&client.node_versions(Route::Any).await?, info);
    let is_new = |id| cluster.brokers.iter().all(|listed| listed.id != id);
    let mut fenced = registered.map(|state| state.brokers).unwrap_or_default();
    fenced.retain(|broker| broker.is_fenced && is_new(broker.id));
    cluster.brokers.extend(fenced);
    cluster.brokers.sort_by_key(|broker| broker.id);

    let quorum = match facts.quorum.why_missing() {
        Some(Missing::NotOffered) => Err(requests::why_no_quorum(client).await),
        _ => known(&facts.quorum)
            .and_then(|quorum| quorum.as_ref().map(convert::quorum).ok_or(UnknownReason::NotAsked)),
    };
    Ok([
        Observation::Cluster(observed(cluster)),
        Observation::Pulses(observed(pulses(facts, &details.applied))),
        Observation::Quorum(observed(quorum)),
    ])
}

fn pulses(facts: &Facts, applied: &BTreeMap<NodeId, Option<Offset>>) -> Vec<BrokerPulse> {
    let answering = applied.iter().map(|(&id, offset)| BrokerPulse {
        id,
        applied: offset.ok_or(UnknownReason::NotAsked),
        // Figures show the response times of the facts about the nodes.
        round_trip: Ok(Duration::ZERO),
    });
    let silent = facts.unreachable.iter().map(|(&id, why)| {
        let reason = UnknownReason::Unreachable(why.as_str().into());
        BrokerPulse { id, applied: Err(reason.clone()), round_trip: Err(reason) }
    });
    answering.chain(silent).collect()
}

fn other_observations(Reading { facts, details, .. }: &Reading) -> [Observation; 6] {
    let topics = facts.topics.iter().map(|topic| Arc::new(convert::topic_columns(topic))).collect();
    let moves = known(&facts.under_way).map(|under_way| convert::reassignments(under_way.clone()));
    let transactions = Search { found: facts.transactions.to_vec(), gap: known(&facts.transactions).err() };
    let listed = details.groups.iter().map(convert::group).collect();

    [
        Observation::Topics(observed(Topics { is_complete: true, topics, gone: Vec::new() })),
        Observation::OngoingReassignment(observed(moves)),
        Observation::Nodes(Box::new(observed(((*facts.nodes).clone(), None)))),
        Observation::Transactions(observed(transactions)),
        Observation::Groups(observed((listed, Vec::from_iter(known(&facts.groups).err())))),
        Observation::GroupSummaries(observed(facts.groups.to_vec())),
    ]
}

fn min_isrs(facts: &Facts) -> Observation {
    let configs = facts.topics.iter().filter_map(|topic| {
        let min_isr = Ok(facts.min_isr(topic)?.configured);
        Some(TopicConfig { topic: topic.name.as_str().into(), min_isr, overrides: Vec::new() })
    });
    Observation::Configs(observed(configs.collect()))
}

fn observed<T>(value: T) -> ObservedValue<T> {
    ObservedValue::new(value, system_time(), Source::Metadata)
}

/// Returns the value of a complete fact, or the reason why it is incomplete.
fn known<T>(fact: &Fact<T>) -> Known<&T> {
    match fact.why_missing() {
        None => Ok(fact),
        Some(Missing::NotRead) => Err(UnknownReason::NotAsked),
        Some(Missing::NotOffered) => Err(UnknownReason::Unsupported("the cluster does not offer it".into())),
        Some(Missing::Unavailable(why)) => Err(UnknownReason::Failed(why.as_str().into())),
        Some(Missing::NoAnswer(why)) => Err(UnknownReason::Unreachable(why.as_str().into())),
    }
}
