//! Requests to single nodes: connection attempts, log directories, configs, and the quorum that each one follows.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget, LogDir, QuorumStatus};
use kr_client::connection::probe::{self, Step};
use kr_client::connection::raw::dial;
use kr_client::expected_cluster::ExpectedCluster;
use kr_client::{Address, Client, Error, Options, Route, Topics};
use kr_health::nodes::{Disk, NodeFacts, Process, QuorumView, Setting, Settings, VoterProbe};
use kr_health::{BrokerState, ConfigChange, Data, Facts, FaultTolerance, Handover, ResponseTimes};
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::{CertificateReader, ThrottleWatch, offered, zookeeper};

/// Maximum time to wait for a node that may be down.
pub(crate) const NODE_WAIT: Duration = Duration::from_secs(2);
/// Configs of brokers that the causes depend on.
const CAUSE_KEYS: &[&str] = &["offsets.topic.replication.factor", RATES[0], RATES[1], Handover::TIMEOUT_KEY];
/// Configs in which a node lists the controllers.
const VOTER_KEYS: &[&str] = &["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
/// ApiVersions v0 from the client `kr`. A listener answers it before any login; one with TLS sends an alert.
const KNOCK: &[u8] = b"\0\0\0\x0c\0\x12\0\0\0\0\0\0\0\x02kr";

/// Nodes to ask, according to the metadata.
#[derive(Clone, Debug, Default)]
pub struct NodeRequest {
    /// Brokers to ask for their log directories.
    pub disks_of: Vec<NodeId>,
    /// Brokers to ask for their configs.
    pub configs_of: Vec<NodeId>,
    /// Brokers of which to check that they answer at their own address.
    pub identities_of: Vec<NodeId>,
    /// Brokers whose certificates to read.
    pub certificates_of: Vec<NodeId>,
    /// Certificates from earlier requests.
    pub certificates: CertificateReader,
    /// True to read all configs, and not only those that causes depend on.
    pub reads_all_configs: bool,
    /// Brokers that are fenced or do not answer.
    pub absent: Vec<(NodeId, Address)>,
    /// Last known state of the quorum.
    pub quorum: Option<QuorumStatus>,
    /// True if the quorum has no active controller now, or does not answer.
    pub is_quorum_lost: bool,
    /// Some topics that lack replicas.
    pub lagging_topics: Vec<String>,
    /// Measurements of the throttles of these topics, if the request is repeated.
    pub throttles: Option<ThrottleWatch>,
    /// Any topic. A request for its configs shows whether ZooKeeper answers.
    pub sample_topic: Option<String>,
    /// Changes of configs that may have stopped writes, if a running view has seen them.
    pub config_changes: Vec<ConfigChange>,
    /// Response times that such a view has measured.
    pub response_times: ResponseTimes,
}

impl NodeRequest {
    /// Maximum number of topics whose throttles are read.
    pub const TOPICS_MAX: usize = 200;

    /// Selects the nodes according to what is already known.
    pub fn of(facts: &Facts) -> Self {
        let (answering, absent): (Vec<_>, Vec<_>) =
            facts.brokers.iter().partition(|broker| facts.broker_state(broker.id) == BrokerState::Up);
        let answering: Vec<NodeId> = answering.iter().map(|broker| broker.id).collect();
        let lagging = facts
            .topics
            .iter()
            .filter(|topic| topic.partitions.iter().any(|at| at.isr.len() < at.replicas.len()));
        Self {
            disks_of: answering.clone(),
            identities_of: answering.clone(),
            certificates_of: answering.clone(),
            certificates: CertificateReader::default(),
            configs_of: answering,
            reads_all_configs: false,
            absent: absent.iter().map(|broker| (broker.id, broker.address.clone())).collect(),
            quorum: (*facts.quorum).clone(),
            is_quorum_lost: facts.is_quorum_lost(),
            lagging_topics: lagging.take(Self::TOPICS_MAX).map(|topic| topic.name.clone()).collect(),
            throttles: None,
            sample_topic: facts.topics.first().map(|topic| topic.name.clone()),
            config_changes: Vec::new(),
            response_times: ResponseTimes::default(),
        }
    }

    /// Asks all nodes at once. Also returns the errors, each with the data and the object that it leaves unknown.
    pub async fn send(&self, client: &Client) -> (NodeFacts, Vec<(Data, String, Error)>) {
        let brokers: Vec<_> = self.configs_of.iter().copied().map(ConfigTarget::Broker).collect();
        let keys = if self.reads_all_configs { None } else { Some(CAUSE_KEYS) };
        let (
            processes,
            voters,
            quorums,
            misrouted,
            dirs,
            (settings, config_errors),
            (certificates, certificate_errors),
            waits_for_zookeeper,
            writes_before_changes,
        ) = tokio::join!(
            self.processes(client),
            self.voters(client),
            self.quorum_views(client),
            misrouted(client, &self.identities_of),
            client.describe_log_dirs(&self.disks_of, Some(&[])),
            configs(client, &brokers, keys),
            self.certificates.read(client, &self.certificates_of),
            Box::pin(zookeeper::waiting_broker(client, self.sample_topic.as_deref())),
            Box::pin(crate::writes_before_changes(client, &self.config_changes)),
        );

        let mut facts = NodeFacts {
            processes,
            voters,
            quorums,
            misrouted,
            certificates,
            waits_for_zookeeper,
            writes_before_changes,
            response_times: self.response_times.clone(),
            ..NodeFacts::default()
        };
        facts.configs = settings
            .into_iter()
            .filter_map(|(id, settings)| Some((NodeId(id.parse().ok()?), settings)))
            .collect_map();
        self.add_throttled_replicas(client, &mut facts).await;
        if let Some(watch) = self.throttles.as_ref().filter(|_| !self.is_quorum_lost) {
            facts.throttle_shortfall = Box::pin(watch.poll(client, &facts)).await;
        }

        let mut errors: Vec<_> =
            config_errors.into_iter().map(|(target, error)| (Data::BrokerConfigs, target, error)).collect();
        for (broker, error) in certificate_errors {
            errors.push((Data::Certificates, format!("certificate of broker {broker}"), error));
        }
        for (broker, dirs) in dirs {
            if dirs.as_deref().is_ok_and(LogDir::are_cordoned) {
                facts.cordoned.insert(broker);
            }
            match dirs {
                Ok(dirs) => drop(facts.log_dirs.insert(broker, dirs.into_iter().map(disk).collect())),
                Err(error) => errors.push((Data::LogDirs, format!("directories of broker {broker}"), error)),
            }
        }

        note_not_offered(client, &mut facts, &mut errors).await;
        (facts, errors)
    }

    async fn processes(&self, client: &Client) -> BTreeMap<NodeId, Process> {
        let wait = client.patience(NODE_WAIT);
        let probes = self.absent.iter().cloned().map(|(id, address)| {
            let client = client.clone();
            async move { (id, probe_broker(&client, &address, wait).await) }
        });
        JoinSet::from_iter(probes).join_all().await.into_iter().collect_map()
    }

    /// Adds the throttled replicas of the lagging topics, if any broker has a throttle.
    async fn add_throttled_replicas(&self, client: &Client, facts: &mut NodeFacts) {
        let has_throttle =
            |settings: &Settings| RATES.iter().any(|key| settings.get(*key).is_some_and(|rate| rate.is_own));
        if !facts.configs.values().any(has_throttle) {
            return;
        }

        let [of_leaders, of_followers] = REPLICAS;
        let topics = self.lagging_topics.iter().cloned().map(ConfigTarget::Topic);
        for (topic, mut values) in config_values(client, topics, &REPLICAS).await {
            facts.throttled_leaders.extend(values.remove(of_leaders).map(|list| (topic.clone(), list)));
            facts.throttled.extend(values.remove(of_followers).map(|list| (topic, list)));
        }
    }

    async fn voters(&self, client: &Client) -> Vec<VoterProbe> {
        let lost =
            self.quorum.as_ref().map(|quorum| FaultTolerance::of(quorum, None).lost).unwrap_or_default();
        let nodes = self.quorum.iter().flat_map(|quorum| &quorum.nodes);
        let suspects = nodes.filter(|node| self.is_quorum_lost || lost.contains(&node.id));
        let known: Vec<_> =
            suspects.filter_map(|node| Some((Some(node.id), node.listeners.first()?.1.clone()))).collect();
        if self.is_quorum_lost && known.is_empty() {
            probe_voters(client).await
        } else {
            knock_all(client, known).await
        }
    }

    async fn quorum_views(&self, client: &Client) -> Vec<QuorumView> {
        let servers = &client.options().bootstrap;
        if servers.len() < 2 || self.quorum.is_none() || self.is_quorum_lost {
            return Vec::new();
        }
        let present =
            servers.iter().filter(|server| self.absent.iter().all(|(_, address)| address != *server));
        let asked = present
            .map(|address| timeout(client.patience(NODE_WAIT), quorum_view(client.clone(), address.clone())));
        let mut views: Vec<_> =
            JoinSet::from_iter(asked).join_all().await.into_iter().flatten().flatten().collect();
        views.sort_by(|one, other| one.address.cmp(&other.address));
        views
    }
}

/// Returns the brokers at whose address another one answers, with the error.
pub async fn misrouted(client: &Client, brokers: &[NodeId]) -> BTreeMap<NodeId, String> {
    let checks = brokers.iter().map(|&id| {
        let client = client.clone();
        async move {
            let checked = timeout(client.patience(NODE_WAIT), client.check_identity(id)).await.ok()?;
            Some((id, checked.err()?.with_causes()))
        }
    });
    JoinSet::from_iter(checks).join_all().await.into_iter().flatten().collect_map()
}

fn disk(dir: LogDir) -> Disk {
    let LogDir { path, failure, total_bytes, usable_bytes, .. } = dir;
    Disk { path, failure: failure.map(|error| error.to_string()), total_bytes, usable_bytes }
}

/// Returns the quorum that a bootstrap server follows. One of another cluster is a finding, and needs its own client.
async fn quorum_view(client: Client, address: Address) -> Option<QuorumView> {
    match read_quorum_view(&client, &address).await {
        Err(Error::OtherCluster(_)) => {
            let options = Options { cluster: ExpectedCluster::default(), ..client.options().clone() };
            read_quorum_view(&Client::unconnected(options).ok()?, &address).await.ok()?
        }
        view => view.ok()?,
    }
}

async fn read_quorum_view(client: &Client, address: &Address) -> Result<Option<QuorumView>, Error> {
    let route = Route::At(address);
    let cluster_id = async {
        if client.options().controllers {
            return None;
        }
        Some(
            client
                .metadata_bytes(route, Topics::Named(&[]))
                .await
                .ok()?
                .decode()
                .ok()?
                .cluster_id?
                .as_str()
                .to_owned(),
        )
    };
    let (quorum, cluster_id) = tokio::join!(client.describe_quorum_now(route), cluster_id);
    let quorum = quorum?;
    let voters =
        quorum.voters.iter().map(|voter| (voter.id, voter.directory.map(|id| id.to_string()))).collect();
    Ok(quorum.leader.map(|leader| QuorumView { address: address.to_string(), cluster_id, leader, voters }))
}

/// Lists the data that the cluster does not offer in the facts, and removes the errors that only mean this.
async fn note_not_offered(client: &Client, facts: &mut NodeFacts, errors: &mut Vec<(Data, String, Error)>) {
    if !client.options().controllers
        && let Ok(Ok(versions)) = timeout(NODE_WAIT, client.node_versions(Route::Any)).await
    {
        facts.not_offered = offered::without_api(&versions);
    }
    let refused: Vec<_> =
        errors.extract_if(.., |(data, _, error)| offered::is_refusal(*data, error, facts)).collect();
    facts.not_offered.extend(refused.into_iter().map(|(data, ..)| data));
    facts.not_offered.extend(offered::missing_in_answers(facts));
}

/// Finds the controllers without the help of a leader, and tries to connect to each. Empty if no node names them.
pub async fn probe_voters(client: &Client) -> Vec<VoterProbe> {
    let wait = client.patience(NODE_WAIT);
    let listed: Vec<_> = client.view().brokers().map(|node| (node.id, node.address.clone())).collect();
    // A client that is connected to controllers has them in its metadata.
    if client.options().controllers {
        return knock_all(client, listed.into_iter().map(|(id, address)| (Some(id), address)).collect())
            .await;
    }

    let brokers = listed.into_iter().map(|(id, _)| id);
    let mut asked = ask_for_voter_configs(client, brokers, wait);
    let mut configured = Vec::new();
    // The first answer that names any voters is used.
    while configured.is_empty()
        && let Some(answer) = asked.join_next().await
    {
        if let Ok(Some(values)) = answer {
            configured = voters_in(&values);
        }
    }

    let probes = knock_all(client, configured).await;
    // The bootstrap servers of a dynamic quorum have no ids, and may be only some of the voters.
    if let Some(running) = probes.iter().find(|probe| probe.id.is_none() && probe.process == Process::Running)
        && let Ok(address) = running.address.parse()
        && let Ok(Ok(registered)) = timeout(wait, client.controllers_at(&address)).await
        && !registered.is_empty()
    {
        return knock_all(client, registered.into_iter().map(|node| (Some(node.id), node.address)).collect())
            .await;
    }
    probes
}

/// Asks all brokers at once for their [`VOTER_KEYS`]. One that fails or is too slow has no values.
fn ask_for_voter_configs(
    client: &Client,
    brokers: impl Iterator<Item = NodeId>,
    wait: Duration,
) -> JoinSet<Option<BTreeMap<String, String>>> {
    let mut asked = JoinSet::new();
    for id in brokers {
        let client = client.clone();
        let answer = timeout(wait, async move {
            config_values(&client, [ConfigTarget::Broker(id)].into_iter(), VOTER_KEYS).await
        });
        asked.spawn(async move { answer.await.ok()?.into_values().next() });
    }
    asked
}

/// Returns the voters in the first of the [`VOTER_KEYS`] that is not empty.
fn voters_in(configs: &BTreeMap<String, String>) -> Vec<(Option<NodeId>, Address)> {
    let list = VOTER_KEYS.iter().find_map(|key| configs.get(*key).filter(|list| !list.is_empty()));
    let Some(list) = list else { return Vec::new() };
    list.split(',').filter_map(parse_voter).collect()
}

/// Parses `ID@HOST:PORT` or `HOST:PORT`.
fn parse_voter(entry: &str) -> Option<(Option<NodeId>, Address)> {
    let (id, address) = entry.trim().split_once('@').unwrap_or(("", entry.trim()));
    Some((id.parse().ok().map(NodeId), address.parse().ok()?))
}

async fn knock_all(client: &Client, voters: Vec<(Option<NodeId>, Address)>) -> Vec<VoterProbe> {
    let asked = voters.into_iter().map(|(id, address)| {
        let client = client.clone();
        async move { VoterProbe { id, process: knock(&client, &address).await, address: address.to_string() } }
    });
    let mut probes = JoinSet::from_iter(asked).join_all().await;
    probes.sort_by(|one, other| (one.id, &one.address).cmp(&(other.id, &other.address)));
    probes
}

/// Checks that a process answers. It sends no credentials, because a controller's listener has its own security settings.
async fn knock(client: &Client, address: &Address) -> Process {
    let wait = client.patience(NODE_WAIT);
    let mut stream = match timeout(wait, dial(address, &client.options().tunnel)).await {
        Ok(Ok(dialled)) => dialled.stream,
        Ok(Err(error)) => return not_connected(&error),
        Err(_) => return Process::NoRoute,
    };
    let answer = async {
        stream.write_all(KNOCK).await?;
        stream.read_u8().await
    };
    match timeout(wait, answer).await {
        Ok(Ok(_)) => Process::Running,
        Ok(Err(_)) => Process::Unreachable("the connection was closed".to_owned()),
        Err(_) => Process::Frozen,
    }
}

fn not_connected(error: &io::Error) -> Process {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => Process::Down,
        io::ErrorKind::TimedOut => Process::NoRoute,
        _ => Process::Unreachable(error.to_string()),
    }
}

/// Opens a new connection to a broker, and waits this long for each step.
pub async fn probe_broker(client: &Client, address: &Address, wait: Duration) -> Process {
    let mut options = client.options().clone();
    (options.connect_timeout, options.request_timeout, options.timeout) = (wait, wait, wait);
    let Ok(found) = timeout(wait * 2, probe::probe(address, &options)).await else { return Process::Frozen };
    match found.failure() {
        None => Process::Running,
        Some((Step::Tcp, Error::Connect { source, .. })) => not_connected(source),
        Some((_, Error::NoAnswer { .. })) => Process::Frozen,
        Some((step, error)) => Process::Unreachable(format!("{}: {}", step.name(), error.with_causes())),
    }
}

/// Returns all configs, or those with these keys, by topic name or broker id. Also returns the errors with their objects.
pub async fn configs(
    client: &Client,
    targets: &[ConfigTarget],
    keys: Option<&[&str]>,
) -> (BTreeMap<String, Settings>, Vec<(String, Error)>) {
    let mut known = BTreeMap::new();
    let mut errors = Vec::new();
    if targets.is_empty() {
        return (known, errors);
    }

    let described =
        match client.describe_all_configs(targets, ConfigDetail { keys, ..ConfigDetail::default() }).await {
            Ok(described) => described,
            Err(error) => return (known, vec![("configs".to_owned(), error)]),
        };

    for (target, entries) in described {
        let is_own = |source| match target {
            ConfigTarget::Broker(_) => !matches!(source, ConfigSource::Default | ConfigSource::Static),
            _ => source == ConfigSource::Topic,
        };
        match entries {
            Ok(entries) => {
                let settings = entries.into_iter().filter_map(|entry| {
                    Some((entry.name, Setting { value: entry.value?, is_own: is_own(entry.source) }))
                });
                let (_, name) = target.resource();
                known.insert(name, settings.collect_map());
            }
            Err(error) => errors.push((format!("configs of {target}"), error)),
        }
    }
    (known, errors)
}

/// Returns the values of some configs by topic name or broker id. Those that cannot be read are left out.
pub async fn config_values(
    client: &Client,
    targets: impl Iterator<Item = ConfigTarget>,
    keys: &'static [&'static str],
) -> BTreeMap<String, BTreeMap<String, String>> {
    let (known, _) = configs(client, &targets.collect::<Vec<_>>(), Some(keys)).await;
    let values =
        |settings: Settings| settings.into_iter().map(|(key, setting)| (key, setting.value)).collect_map();
    known.into_iter().map(|(name, settings)| (name, values(settings))).collect_map()
}
