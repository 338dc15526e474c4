//! Reads the state for `status`, `watch` and `gate` from ZooKeeper, the metadata log and every node. Unreachable
//! sources are part of the state, not an error.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{Listing, QuorumNode, QuorumStatus};
use kr_client::cluster_view::Broker;
use kr_client::{Address, Client, Error, ErrorClass, Topics};
use kr_health::FaultTolerance;
use kr_maps::CollectMap;
use kr_migrate::config::PROTOCOL_VERSION;
use kr_migrate::folder::is_before_migration;
use kr_migrate::model::Model;
use kr_migrate::phase::{Facts, Health, Node, Quorum, ZooKeeper, assess, is_silence_undecided};
use kr_migrate::source::dump::Dump;
use kr_migrate::source::kafka::{KafkaNode, Mode};
use kr_migrate::source::log_facts::LogFacts;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::source::zookeeper::PhaseNodes;
use kr_ops::error::Kind;
use kr_text::causes::with_causes;
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::inputs::Inputs;
use super::metadata::{CachedLog, MetadataArgs};
use super::nodes::{self, NODE_WAIT};
use super::source::{CachedSource, SourceArgs};
use crate::context::Context;
use crate::error::CliError;

/// Maximum number of requests to brokers that report no brokers, which happens briefly when the controller changes.
const TRIES: u32 = 5;

/// Pause between two of these requests.
const PAUSE: Duration = Duration::from_millis(300);

/// Pause between two polls of a registered broker that does not answer.
const SILENCE_PAUSE: Duration = Duration::from_secs(1);

/// Amount of data to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Depth {
    /// Like `PhaseOnly`, but without topics and settings, which only show what the phase waits for.
    Minimal,
    /// Only the ZooKeeper nodes that determine the phase, for frequent polling.
    PhaseOnly,
    /// All of ZooKeeper and of the metadata log, the log directories of the brokers, and the state of every partition.
    Everything,
}

/// Reader of the state. It remembers what it has read, so that a poll reads only the changes.
pub(super) struct StateReader<'a> {
    source: &'a SourceArgs,
    metadata: &'a MetadataArgs,
    tree: CachedSource,
    log: CachedLog,
    /// Time since which each address has not answered.
    silent_since: BTreeMap<String, Instant>,
    /// Reason why ZooKeeper did not respond to the last request.
    pub(super) outage: Option<CliError>,
}

impl<'a> StateReader<'a> {
    /// Creates a reader of these sources. It does not connect yet.
    pub(super) fn new(source: &'a SourceArgs, metadata: &'a MetadataArgs) -> Self {
        Self {
            source,
            metadata,
            tree: CachedSource::default(),
            log: CachedLog::default(),
            silent_since: BTreeMap::new(),
            outage: None,
        }
    }

    /// Closes the session with ZooKeeper.
    pub(super) async fn close(self) {
        self.tree.close().await;
    }

    /// Reads the facts that determine the phase.
    ///
    /// Returns an error if nothing was specified or a source is invalid. Unresponsive servers are not an error.
    pub(super) async fn read_phase(&mut self, context: &mut Context) -> Result<Facts, CliError> {
        self.read(context, Depth::PhaseOnly).await.map(|(facts, _)| facts)
    }

    /// Like [`StateReader::read_phase`], but the number of requests does not grow with the number of topics.
    pub(super) async fn read_minimal(&mut self, context: &mut Context) -> Result<Facts, CliError> {
        self.read(context, Depth::Minimal).await.map(|(facts, _)| facts)
    }

    /// Reads the whole state, adds it to the other inputs, and runs the checks.
    ///
    /// Returns the same errors as [`StateReader::read_phase`].
    pub(super) async fn read_with_verdict(
        &mut self,
        inputs: &mut Inputs,
        context: &mut Context,
    ) -> Result<Facts, CliError> {
        let (mut facts, mut whole) = self.read(context, Depth::Everything).await?;
        if is_silence_undecided(&facts, &assess(&facts)) {
            self.await_silent_brokers(context).await?;
            (facts, whole) = self.read(context, Depth::Everything).await?;
        }

        let brokers = facts.nodes.iter().filter(|node| !node.is_controller);
        inputs.nodes = brokers.filter_map(|node| node.seen.clone().ok()).collect();
        (inputs.zookeeper, inputs.log) = (whole.zookeeper, whole.log);
        inputs.require_own_cluster()?;
        inputs.adopt_version_in_use();
        Ok(Facts { verdict: Some(inputs.verdict()), ..facts })
    }

    /// Polls until each silent broker has answered, has lost its registration, or has kept it for too long. `--timeout`
    /// ends the wait earlier.
    async fn await_silent_brokers(&mut self, context: &mut Context) -> Result<(), CliError> {
        context
            .note("a registered broker does not answer: waiting up to 30 s to tell a restart from an outage");
        let began = Instant::now();
        while context.global.timeout.is_none_or(|timeout| began.elapsed() + SILENCE_PAUSE < timeout) {
            tokio::time::sleep(SILENCE_PAUSE).await;
            context.start_poll();
            let facts = self.read_minimal(context).await?;
            if !is_silence_undecided(&facts, &assess(&facts)) {
                break;
            }
        }
        context.start_poll();
        Ok(())
    }

    /// Returns the time for which each silent node has not answered, and forgets the others.
    fn measure_silence(&mut self, nodes: &[Node]) -> BTreeMap<String, i64> {
        let now = Instant::now();
        let since = |address: &String| self.silent_since.get(address).copied().unwrap_or(now);
        let silent = nodes.iter().filter(|node| !node.is_running());
        self.silent_since = silent.map(|node| (node.address.clone(), since(&node.address))).collect_map();

        let elapsed_ms = |since: &Instant| i64::try_from((now - *since).as_millis()).unwrap_or(i64::MAX);
        self.silent_since.iter().map(|(address, since)| (address.clone(), elapsed_ms(since))).collect_map()
    }

    /// Reads ZooKeeper, the controllers, the metadata log and the brokers, as far as they are given. Returns the facts, and the
    /// data that the checks need.
    async fn read(&mut self, context: &mut Context, depth: Depth) -> Result<(Facts, CompleteData), CliError> {
        let has_brokers = self.has_brokers(context);
        if !self.source.has_tree() && !self.metadata.is_given() && !has_brokers {
            context.config.check()?;
            return Err(CliError::usage("specify what to check")
                .hint("use --zookeeper HOST:PORT, -b HOST:PORT for a broker, or --controllers"));
        }

        let mut facts = Facts::default();
        // Read ZooKeeper first, so that the log is at least as recent.
        let zookeeper = self.read_zookeeper(context, depth, &mut facts).await?;
        let mut data = CompleteData { zookeeper, log: None };

        let mut controllers = match self.metadata.client(context)? {
            Some(client) => Some(query_controllers(&client).await),
            None => None,
        };
        let quorum = controllers.as_ref().map(|controllers| &controllers.quorum);
        let has_leader = quorum.is_some_and(|quorum| quorum.leader.is_some());
        if controllers.as_ref().is_some_and(|controllers| self.are_not_started(controllers, &data)) {
            // Their silence is expected, so it is not reported.
            controllers = None;
        } else if self.metadata.is_live() && !has_leader {
            let refusal = quorum.and_then(|quorum| quorum.refusal.as_deref());
            let reason = refusal.unwrap_or("the controllers report no leader");
            context.warn(&format!("warning: {reason}, and their metadata log was not read"));
        } else if self.metadata.is_given() {
            data.log = self.read_log(context, depth, &mut facts).await?;
        }

        if has_brokers {
            self.query_brokers(context, &mut facts, data.cluster(), depth).await?;
        }
        if let Some(ControllerResponses { quorum, nodes }) = controllers {
            facts.quorum = Some(quorum);
            facts.nodes.extend(nodes);
        }

        facts.silent_ms = self.measure_silence(&facts.nodes);
        let has_live_data = self.source.is_live()
            || (self.metadata.is_live() && facts.log.is_some())
            || facts.nodes.iter().any(|node| node.seen.is_ok());
        facts.now_ms = if has_live_data { Timestamp::now().as_millisecond() } else { newest_ms(&facts) };
        Ok((facts, data))
    }

    /// Returns true if brokers are to be asked.
    fn has_brokers(&self, context: &Context) -> bool {
        // The files may belong to a different cluster, so the current context is not used with them.
        let has_zookeeper_files = self.source.has_tree() && !self.source.is_live();
        let has_log_files = self.metadata.is_given() && !self.metadata.is_live();
        let has_files = has_zookeeper_files || has_log_files;
        context.config.names_cluster() || (!has_files && !context.config.bootstrap.source.is_default())
    }

    /// Returns true if the controllers are only planned so far: none of them runs, and the migration has not begun.
    fn are_not_started(&self, controllers: &ControllerResponses, data: &CompleteData) -> bool {
        self.metadata.is_planned
            && self.metadata.is_live()
            && data.zookeeper.as_ref().is_some_and(|(_, model)| is_before_migration(model))
            && !controllers.nodes.iter().any(Node::is_running)
    }

    /// Reads ZooKeeper into `facts`, and returns its data. Returns `None` if it is not given or is unreachable; the latter is
    /// recorded as an outage in `facts` and `self`.
    async fn read_zookeeper(
        &mut self,
        context: &mut Context,
        depth: Depth,
        facts: &mut Facts,
    ) -> Result<Option<(Dump, Model)>, CliError> {
        self.outage = None;
        if !self.source.has_tree() {
            return Ok(None);
        }

        let nodes = if depth == Depth::Minimal { PhaseNodes::Basic } else { PhaseNodes::Topics };
        let read = match depth {
            Depth::Minimal | Depth::PhaseOnly => self
                .source
                .phase_nodes(nodes, &mut self.tree, context)
                .await
                .map(|tree| Dump { tree, ..Dump::default() }),
            Depth::Everything => self.source.tree(context).await,
        };

        match read {
            Ok(dump) => {
                let model = Model::read(&dump.tree);
                let is_copy = !self.source.is_live();
                facts.zookeeper = Some(ZooKeeper { is_copy, ..ZooKeeper::of(&dump.tree, &model) });
                Ok(Some((dump, model)))
            }
            Err(error) if error.kind == Kind::Unreachable => {
                facts.outage = Some(with_causes(&error));
                self.outage = Some(error);
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    async fn read_log(
        &mut self,
        context: &mut Context,
        depth: Depth,
        facts: &mut Facts,
    ) -> Result<Option<MetadataLog>, CliError> {
        let read = match depth {
            Depth::Minimal | Depth::PhaseOnly => {
                self.metadata.facts(&mut self.log, context).await.map(|log_facts| (log_facts, None))
            }
            Depth::Everything => {
                self.metadata.read(None, context).await.map(|log| (LogFacts::of(&log), Some(log)))
            }
        };
        match read {
            Ok((log_facts, log)) => {
                facts.log = Some(log_facts);
                Ok(log)
            }
            // Controllers that are down or deny access are part of the state. A wrong path is an error.
            Err(error) if self.metadata.is_live() => {
                context.warn(&format!("warning: {}", with_causes(&error)));
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Adds the brokers and their health to `facts`, or one unreachable node if none answers. Fails if they do not belong to
    /// `cluster`, which is the cluster id in ZooKeeper.
    async fn query_brokers(
        &self,
        context: &mut Context,
        facts: &mut Facts,
        cluster: Option<&str>,
        depth: Depth,
    ) -> Result<(), CliError> {
        let responses = match context.client_without_waiting().await {
            Ok(client) => {
                brokers(&client, facts.zookeeper.as_ref(), depth, context).await.map_err(CliError::from)
            }
            Err(error) => Err(error),
        };

        match responses {
            Ok(responses) => {
                if let (Some(ours), Some(theirs)) = (cluster, &responses.cluster)
                    && ours != theirs
                {
                    let source = &context.config.bootstrap.source;
                    return Err(CliError::usage(format!(
                        "ZooKeeper belongs to cluster {ours}, but the brokers to {theirs}"
                    ))
                    .hint(format!(
                        "the brokers were set by {source}; select a broker of {ours} with -b HOST:PORT"
                    )));
                }
                facts.nodes = responses.nodes;
                facts.health = responses.health;
            }
            Err(error) if error.kind == Kind::Unreachable => {
                let address = context.config.bootstrap.value.join(",");
                let seen = Err(with_causes(&error));
                facts.nodes.push(Node { id: None, address, is_controller: false, seen, is_refusing: false });
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

/// Data that was read in full, as input for the checks.
#[derive(Default)]
struct CompleteData {
    zookeeper: Option<(Dump, Model)>,
    log: Option<MetadataLog>,
}

impl CompleteData {
    /// Id of the cluster in ZooKeeper.
    fn cluster(&self) -> Option<&str> {
        let (_, model) = self.zookeeper.as_ref()?;
        model.cluster_id.as_ref()?.as_deref().ok()
    }
}

/// Responses of the controllers.
struct ControllerResponses {
    quorum: Quorum,
    nodes: Vec<Node>,
}

/// Responses of the brokers.
struct BrokerResponses {
    cluster: Option<String>,
    nodes: Vec<Node>,
    health: Option<Health>,
}

/// Sends requests to every broker.
async fn brokers(
    client: &Client,
    zookeeper: Option<&ZooKeeper>,
    depth: Depth,
    context: &mut Context,
) -> Result<BrokerResponses, Error> {
    let mut cluster = client.describe_cluster().await?;
    for _ in 1..TRIES {
        if !cluster.brokers.is_empty() {
            break;
        }
        tokio::time::sleep(PAUSE).await;
        cluster = client.describe_cluster().await?;
    }

    let listed = match cluster.brokers.is_empty() {
        true => find_unlisted(client, zookeeper).await,
        false => cluster.brokers.into_iter().map(|broker| (Some(broker.id), broker.address)).collect(),
    };
    let mut nodes = nodes::versions(client, listed).await;
    nodes::mark_missing_metadata(client, &mut nodes).await;

    let mut answered: Vec<&mut KafkaNode> =
        nodes.iter_mut().filter_map(|node| node.seen.as_mut().ok()).collect();
    answered.iter_mut().for_each(|node| node.cluster_id.clone_from(&cluster.cluster_id));
    answered.retain(|node| match depth {
        Depth::Minimal => false,
        Depth::PhaseOnly => node.mode() == Mode::ZooKeeper,
        Depth::Everything => true,
    });
    nodes::add_settings(client, answered, (depth == Depth::PhaseOnly).then_some(&[PROTOCOL_VERSION])).await;
    let mut health = None;
    if depth == Depth::Everything {
        let responding = nodes.iter_mut().filter_map(|node| node.seen.as_mut().ok()).collect();
        nodes::add_log_dirs(client, responding, context).await;
        health = partitions(client, &nodes).await?;
    }
    Ok(BrokerResponses { cluster: cluster.cluster_id, nodes, health })
}

/// Finds the brokers after one of them has listed none: from another bootstrap server, or else from ZooKeeper.
async fn find_unlisted(client: &Client, zookeeper: Option<&ZooKeeper>) -> Vec<(Option<NodeId>, Address)> {
    let lists = nodes::listed_at(client, client.options().bootstrap.clone()).await;
    let mut found: BTreeMap<NodeId, Address> =
        lists.values().flatten().map(|broker| (broker.id, broker.address.clone())).collect_map();
    if found.is_empty()
        && let Some(zookeeper) = zookeeper
    {
        let registered = lists.keys().flat_map(|address| zookeeper.brokers_beside(&address.to_string()));
        found.extend(registered.filter_map(|(id, address)| Some((NodeId(id), address.parse().ok()?))));
    }
    if found.is_empty() {
        return lists.into_keys().map(|address| (None, address)).collect();
    }

    // Requests for configs and log directories address a broker by its id.
    for (id, address) in &found {
        client.view().learn_broker(Broker { id: *id, address: address.clone(), rack: None });
    }
    found.into_iter().map(|(id, address)| (Some(id), address)).collect()
}

/// Returns the health of the partitions, or `None` if no broker has metadata.
async fn partitions(client: &Client, brokers: &[Node]) -> Result<Option<Health>, Error> {
    // A broker without metadata lists no topic, which would look healthy.
    let topics = if brokers.iter().any(Node::lacks_metadata) {
        let mut serving = brokers.iter().filter(|node| node.seen.is_ok() && !node.lacks_metadata());
        let Some(address) = serving.find_map(|node| node.address.parse().ok()) else { return Ok(None) };
        nodes::view_at(client, &address, Topics::All).await?.topics().cloned().collect()
    } else {
        client.list_topics().await?
    };

    let hidden = client.hidden(Listing::Topics).await.map(|hidden| hidden.to_string());
    let mut health = Health { hidden, ..Health::default() };
    for topic in topics {
        for partition in &topic.partitions {
            let is_out = |id: &&NodeId| partition.leader.is_none() || !partition.isr.contains(id);
            let out: Vec<i32> = partition.replicas.iter().filter(is_out).map(|id| id.0).collect();
            if !out.is_empty() {
                health.out_of_sync.push((format!("{}-{}", topic.name, partition.id), out));
            }
        }
    }
    Ok(Some(health))
}

/// Sends requests to the specified controllers, and to the other voters if the quorum reports their addresses (Kafka
/// 3.9).
async fn query_controllers(client: &Client) -> ControllerResponses {
    let specified = client.options().bootstrap.iter().map(|address| (None, address.clone())).collect();
    let nodes = controller_versions(client, specified).await;

    // A rollback asks while all controllers are stopped and no leaders are elected, so it must not wait for them.
    if nodes.iter().all(|node| node.seen.is_err()) {
        let refusing = nodes.iter().find(|node| node.is_refusing);
        let reason = refusing.and_then(|node| node.seen.as_ref().err());
        let quorum = reason.map_or_else(Quorum::default, |reason| refused_quorum(reason));
        return ControllerResponses { quorum, nodes };
    }

    match tokio::time::timeout(client.patience(NODE_WAIT), client.describe_quorum()).await {
        Ok(Ok(status)) => {
            let quorum = quorum_of(&status);
            let voters: Vec<_> = status.nodes.into_iter().filter_map(id_and_address).collect();
            let nodes = if voters.is_empty() { nodes } else { controller_versions(client, voters).await };
            ControllerResponses { quorum, nodes }
        }
        Ok(Err(error)) if error.class() == ErrorClass::Denied => {
            ControllerResponses { quorum: refused_quorum(&with_causes(&error)), nodes }
        }
        // The state of the quorum is unknown after another error or a timeout.
        Ok(Err(_)) | Err(_) => ControllerResponses { quorum: Quorum::default(), nodes },
    }
}

/// Requests the API versions of controllers.
async fn controller_versions(client: &Client, controllers: Vec<(Option<NodeId>, Address)>) -> Vec<Node> {
    let nodes = nodes::versions(client, controllers).await;
    nodes.into_iter().map(|node| Node { is_controller: true, ..node }).collect()
}

/// Returns the id of a voter and the address of its first listener, if it has one.
fn id_and_address(voter: QuorumNode) -> Option<(Option<NodeId>, Address)> {
    let (_, address) = voter.listeners.into_iter().next()?;
    Some((Some(voter.id), address))
}

fn quorum_of(status: &QuorumStatus) -> Quorum {
    Quorum {
        leader: status.leader.map(|id| id.0),
        epoch: status.leader_epoch.map(|epoch| epoch.0),
        high_watermark: status.high_watermark.map(|offset| offset.0),
        absent: FaultTolerance::of(status, None).lost.into_iter().map(|id| id.0).collect(),
        refusal: None,
    }
}

/// Returns a quorum that the controllers refused to describe.
fn refused_quorum(reason: &str) -> Quorum {
    Quorum { refusal: Some(format!("the controllers refused the request: {reason}")), ..Quorum::default() }
}

/// Returns the latest time in the files, which may be old copies.
fn newest_ms(facts: &Facts) -> i64 {
    let zookeeper = facts.zookeeper.iter();
    let written = zookeeper.clone().filter_map(|zookeeper| Some(zookeeper.migration()?.modified_ms));
    let registered = zookeeper.flat_map(|zookeeper| zookeeper.brokers.values().copied());
    let appended = facts.log.iter().map(|log| log.appended_ms);
    written.chain(registered).chain(appended).max().unwrap_or_else(|| Timestamp::now().as_millisecond())
}
