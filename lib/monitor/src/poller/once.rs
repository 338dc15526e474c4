//! Reads the state of a cluster once, with the polls of the screen.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::{Client, Error};
use kr_collect::NodeRequest;
use kr_health::{Expectations, shows_recent_failure};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::profile::MetadataStore;
use kr_kafka::rules::Rule;
use kr_ops::error::{Kind, OpsError};
use kr_text::duration::show_duration;
use kr_wire::ids::NodeId;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::explain;
use crate::poller::displayed::DisplayedContent;
use crate::poller::hedge::Hedge;
use crate::poller::{self, PollOptions, PollerCommand, connectors, diagnosis, requests};
use crate::requests::Purpose;
use crate::snapshot::{
    Broker, Observation, ObservedValue, Search, Source, TopicConfig, TopicList, UnknownReason,
};
use crate::state::ClusterState;
use crate::state::health::Criteria;

/// Time to wait for the metadata log and missing configs after everything else has arrived.
const GRACE: Duration = Duration::from_millis(500);
/// Time to continue after a failure: the poller retries, and lasting failures should not block the output.
const SECOND_TRY: Duration = Duration::from_secs(3);
/// Maximum time for the search for transactions.
const SEARCH_WAIT: Duration = Duration::from_secs(16);

/// Returns the state with everything that alarms depend on.
///
/// The poller collects the basic state. Meanwhile a second client finds a broker that is up to date, and then reads
/// the rest. `connecting` yields that client.
pub async fn read(
    mut options: PollOptions,
    connecting: impl Future<Output = Result<Client, OpsError>>,
) -> Result<ClusterState, OpsError> {
    options.client.needs.brokers = true;
    // The poller then reports a refused metadata log, so that nothing waits for it.
    options.needs_log = true;
    let connect = options.connect.take();
    let time_limit = options.client.timeout;
    let expectations = Arc::clone(&options.expectations);

    // Tasks end when this set is dropped.
    let mut early_groups = JoinSet::new();
    let preparing = prepare_client(connecting, Arc::clone(&expectations), &mut early_groups);
    // Only an error of the second client ends the wait early, so the poller's result is wrapped.
    let polling = async { Ok(poll_until_complete(options, time_limit, expectations).await) };
    let ((client, unfenced_brokers), polled) = tokio::try_join!(biased; preparing, polling)?;
    let mut cluster = polled?;

    let agrees_with_poller = unfenced_brokers == Some(in_service(cluster.brokers()));
    if !agrees_with_poller {
        // The search for groups may have asked the wrong brokers, so `search` repeats it.
        early_groups.shutdown().await;
        if client.outdated().is_none() {
            replace_if_outdated(&client, &mut cluster).await?;
        }
    }
    add_minimums(&client, &mut cluster).await?;

    let connectors = async { Some(connectors::read(connect.as_ref()?, &client).await) };
    let ((), connectors) = tokio::join!(search(&client, &mut cluster, early_groups), connectors);
    if let Some(seen) = connectors {
        cluster.observe_external(seen);
    }
    cluster.settle();
    Ok(cluster)
}

/// Connects the second client, fills its caches, and starts the search for groups in `early_groups`.
///
/// Returns the client, and the unfenced brokers if their request has succeeded.
async fn prepare_client(
    connecting: impl Future<Output = Result<Client, OpsError>>,
    expectations: Arc<Expectations>,
    early_groups: &mut JoinSet<[Observation; 3]>,
) -> Result<(Client, Option<Vec<NodeId>>), OpsError> {
    // This fails if the cluster is unavailable. The poller would retry forever.
    let client = connecting.await?;
    client.catch_up(&[]).await;
    // The topics are requested only to fill the client's metadata cache.
    let (described, _) = tokio::join!(requests::cluster(&client, &[]), client.visible_topics());

    // The groups take the most round trips. Their search starts now, and counts if all brokers turn out to answer.
    if let Ok(described) = &described {
        let client = client.clone();
        let brokers = described.brokers.clone();
        early_groups.spawn(async move {
            diagnosis::all_groups(&client, &brokers, &BTreeSet::new(), &expectations).await
        });
    }

    // The client caches this check of the user's rights, which `search` needs later.
    diagnosis::hidden(&client).await;
    Ok((client, described.ok().map(|described| in_service(&described.brokers))))
}

/// Reads the minimums that the polls have not reached yet, if even a full ISR can be too small.
async fn add_minimums(client: &Client, cluster: &mut ClusterState) -> Result<(), Error> {
    if cluster.profile().follows(Rule::CapsMinIsr) {
        return Ok(());
    }

    let names = cluster.topics.iter().map(|topic| &topic.columns.name);
    let missing: Vec<_> = names.filter(|name| !cluster.configs.contains_key(*name)).cloned().collect();
    if !missing.is_empty() {
        // Without ZooKeeper there is no response, and the search for that cause needs time as well.
        let request = requests::configs(client, &missing, Some(&[MIN_ISR]));
        let configs = match timeout(client.patience(client.options().timeout), request).await {
            Ok(configs) => configs?,
            Err(_) => missing.into_iter().map(late_config).collect(),
        };
        cluster.observe(Observation::Configs(ObservedValue::new(configs, cluster.now, Source::Configs)));
        cluster.settle();
    }
    Ok(())
}

fn late_config(topic: Arc<str>) -> TopicConfig {
    let reason = UnknownReason::Unreachable("the brokers did not report it in time".into());
    TopicConfig { topic, min_isr: Err(reason), overrides: Default::default() }
}

fn in_service(brokers: &[Broker]) -> Vec<NodeId> {
    brokers.iter().filter(|broker| !broker.is_fenced).map(|broker| broker.id).collect()
}

/// Asks the broker that the client has found to be up to date. The polls may have used one that is cut off.
async fn replace_if_outdated(client: &Client, cluster: &mut ClusterState) -> Result<(), Error> {
    let current = requests::cluster(client, cluster.brokers()).await?;
    if in_service(&current.brokers) != in_service(cluster.brokers()) {
        let (topics, _) =
            requests::topics(client, &[], &Hedge::default(), None, TopicList::default()).await?;
        cluster.observe(Observation::Cluster(ObservedValue::new(current, cluster.now, Source::Cluster)));
        cluster.observe(Observation::Topics(ObservedValue::new(topics, cluster.now, Source::Metadata)));
        cluster.settle();
    }
    Ok(())
}

/// Adds the results of the polls that the screen takes in turns, for all partitions, groups and nodes at once.
async fn search(client: &Client, cluster: &mut ClusterState, mut early_groups: JoinSet<[Observation; 3]>) {
    let ids = cluster.brokers().iter().map(|broker| broker.id);
    let silent: BTreeSet<NodeId> =
        ids.filter(|id| !cluster.pulses.contains_key(id) || cluster.is_silent(*id)).collect();
    let topics: Vec<_> = cluster.topics.iter().map(|topic| Arc::clone(&topic.columns)).collect();

    let mut nodes = NodeRequest::of(&cluster.facts());
    nodes.disks_of.retain(|id| !silent.contains(id));
    nodes.configs_of.retain(|id| !silent.contains(id));
    nodes.identities_of.retain(|id| !silent.contains(id));
    nodes.certificates_of.retain(|id| !silent.contains(id));

    let groups = async {
        if in_service(cluster.brokers()).iter().any(|id| silent.contains(id)) {
            early_groups.shutdown().await;
        }
        match early_groups.join_next().await {
            Some(Ok(groups)) => groups,
            _ => {
                diagnosis::all_groups(client, cluster.brokers(), &silent, &cluster.external.expectations)
                    .await
            }
        }
    };
    let (hidden, nodes, transactions, groups) = tokio::join!(
        diagnosis::hidden(client),
        diagnosis::nodes(client, &nodes),
        timeout(client.patience(SEARCH_WAIT), diagnosis::transactions(client, &topics, &silent)),
        groups,
    );

    let late = UnknownReason::Unreachable("the search did not end in time".into());
    cluster.diagnosis.transactions = Search { found: Vec::new(), gap: Some(late) };
    [hidden, nodes].into_iter().chain(transactions).chain(groups).for_each(|seen| cluster.observe(seen));
}

/// Polls until all data of the first page is available, or until the time is up.
///
/// Returns a partial state if at least the metadata has arrived, and otherwise an error.
async fn poll_until_complete(
    options: PollOptions,
    time_limit: Duration,
    expectations: Arc<Expectations>,
) -> Result<ClusterState, OpsError> {
    let (sender, mut messages) = mpsc::channel(256);
    let (commands, command_receiver) = mpsc::unbounded_channel();
    // Sending cannot fail, because the poller runs until this function ends.
    let _ =
        commands.send(PollerCommand::Focus(DisplayedContent { moves: true, ..DisplayedContent::default() }));
    let second_try = options.client.lengthened(SECOND_TRY);
    let poller = tokio::spawn(poller::run(options, command_receiver, sender));

    let mut progress = PollProgress::default();
    progress.cluster.external.expectations = expectations;
    let deadline = Instant::now() + time_limit;
    while !progress.has_all_data() {
        let received = tokio::time::timeout_at(progress.wait_until(deadline), messages.recv()).await;
        let Ok(Some(update)) = received else { break };
        progress.apply(update, second_try);
    }
    poller.abort();
    progress.finish(time_limit)
}

/// Results that the poller has sent so far.
#[derive(Default)]
struct PollProgress {
    cluster: ClusterState,
    has_metadata_log: bool,
    is_log_unreadable: bool,
    last_failure: Option<String>,
    quorum_failure: Option<String>,
    /// An earlier deadline, set after a failure or once only optional data is missing.
    grace_end: Option<Instant>,
    /// Later deadline for the metadata log, set once the cluster shows a recent failure.
    log_deadline: Option<Instant>,
}

impl PollProgress {
    /// Returns true if even the optional data has arrived: the metadata log, and the minimum ISR of each topic.
    fn has_all_data(&self) -> bool {
        has_required_data(&self.cluster) && self.has_metadata_log && self.cluster.counts.unknown_min == 0
    }

    /// Returns the end of the wait for the next update.
    fn wait_until(&self, deadline: Instant) -> Instant {
        // With ZooKeeper, other polls fail first if the silent broker is the controller. Only its own poll names it.
        let awaits_broker =
            self.cluster.profile().store == MetadataStore::ZooKeeper && !has_pulses(&self.cluster);
        let awaits_log = !self.has_metadata_log && !self.is_log_unreadable;
        let end = if awaits_log { self.log_deadline.or(self.grace_end) } else { self.grace_end };
        match end {
            Some(end) if !awaits_broker => end.min(deadline),
            _ => deadline,
        }
    }

    /// Applies an update. `second_try` limits the wait after the first failure, and the wait for the metadata log.
    fn apply(&mut self, update: ClusterUpdate, second_try: Duration) {
        match update {
            ClusterUpdate::Observed(seen) => {
                self.has_metadata_log |=
                    matches!(&seen, Observation::Topics(seen) if seen.source == Source::MetadataLog);
                self.cluster.observe(seen);
                self.cluster.settle();
            }
            ClusterUpdate::Events(events) => self.cluster.apply_events(events),
            ClusterUpdate::Failed(failed) if failed.purpose == Purpose::MetadataLog => {
                self.is_log_unreadable = true;
            }
            ClusterUpdate::Failed(failed) => {
                let error = failed.error.to_string();
                if failed.purpose == Purpose::Quorum {
                    self.quorum_failure = Some(error.clone());
                }
                self.last_failure = Some(error);
                self.grace_end.get_or_insert(Instant::now() + second_try);
            }
            _ => {}
        }

        if has_required_data(&self.cluster) {
            let latest_end = Instant::now() + GRACE;
            self.grace_end = Some(self.grace_end.map_or(latest_end, |end| end.min(latest_end)));
            if self.log_deadline.is_none() && needs_log(&self.cluster) {
                self.log_deadline = Some(Instant::now() + second_try);
            }
        }
    }

    /// Returns the state if at least the metadata has arrived, even if the controller or a broker does not respond.
    fn finish(self, time_limit: Duration) -> Result<ClusterState, OpsError> {
        let Self { mut cluster, last_failure, quorum_failure, has_metadata_log, .. } = self;
        cluster.traffic.is_exact = has_metadata_log;
        // Set the current time, on which alarms depend.
        cluster.tick(system_time());
        if !has_metadata(&cluster) {
            let why =
                last_failure.unwrap_or_else(|| format!("no answer within {}", show_duration(time_limit)));
            return Err(OpsError::new(
                Kind::Unreachable,
                format!("cannot read the state of the cluster: {why}"),
            ));
        }

        if cluster.quorum.is_none() {
            let why = quorum_failure.unwrap_or_else(|| "no answer; see `kr doctor`".to_owned());
            let gap = UnknownReason::Unreachable(why.into());
            cluster.quorum = Some(ObservedValue::new(Err(gap), cluster.now, Source::Quorum));
            cluster.settle();
        }
        Ok(cluster)
    }
}

fn has_required_data(cluster: &ClusterState) -> bool {
    has_metadata(cluster) && cluster.quorum.is_some() && cluster.moving.is_some() && has_pulses(cluster)
}

/// Returns true if the quorum works, and its log can decide whether something is an alarm.
fn needs_log(cluster: &ClusterState) -> bool {
    let criteria = Criteria::default();
    let partitions = cluster.topics.iter().flat_map(|topic| topic.columns.partitions());
    let partitions = partitions.map(|(_, partition)| criteria.replication(&partition));
    cluster.known_quorum().is_some() && shows_recent_failure(explain::margin(cluster).as_ref(), partitions)
}

/// Returns true if every broker in service has answered, or has failed to.
fn has_pulses(cluster: &ClusterState) -> bool {
    cluster.brokers().iter().all(|broker| broker.is_fenced || cluster.pulses.contains_key(&broker.id))
}

fn has_metadata(state: &ClusterState) -> bool {
    state.cluster.is_some() && state.topics_as_of.is_some()
}
